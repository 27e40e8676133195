#include "kafka/request/brokers.h"

#include <algorithm>
#include <initializer_list>
#include <iterator>

#include "fmt/format.h"
#include "kafka/request/request_json.h"

namespace eventlog::inline v1::kafka {
namespace {

using OrderedJson = nlohmann::ordered_json;

constexpr int16_t kForLeaders[] = {api::kProduce.key,           api::kFetch.key,
                                   api::kListOffsets.key,       api::kDeleteRecords.key,
                                   api::kDescribeProducers.key, api::kOffsetForLeaderEpoch.key,
                                   api::kShareFetch.key,        api::kShareAcknowledge.key};

// Collects the names in a field, which is a string, a list of strings or a list of group objects.
void AddNames(const OrderedJson& field, std::vector<std::string>* names) {
  if (field.is_string()) names->push_back(field.get<std::string>());
  if (field.is_object()) AddNames(field.at("group_id"), names);
  if (!field.is_array()) return;
  for (const OrderedJson& element : field) AddNames(element, names);
}

// Returns the group ids or transactional ids whose coordinator must handle the request.
std::vector<std::string> KeysOf(const OrderedJson& request, const Api& api) {
  std::vector<std::string> keys;
  const auto add = [&](std::initializer_list<const char*> fields) {
    for (const char* const field : fields) {
      if (request.contains(field)) AddNames(request.at(field), &keys);
    }
  };
  if (api.key != api::kAddOffsetsToTxn.key) add({"group_id", "groups", "group_ids"});
  if (keys.empty()) add({"transactional_id", "transactional_ids"});
  return keys;
}

}  // namespace

bool IsForLeader(int16_t api_key) {
  return std::ranges::find(kForLeaders, api_key) != std::end(kForLeaders);
}

absl::Status Brokers::AddListener(const std::string& advertised) {
  Listener& listener = listeners_.emplace_back();
  if (advertised.empty()) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(listener.advertised, net::ParseAddress(advertised));
  return absl::OkStatus();
}

Cluster Brokers::Describe(const net::Peer& peer) const {
  if (replicas_ != nullptr) return ClusterOf(replicas_->Describe(), peer);
  if (listeners_.empty()) return {};
  const Listener& listener = listeners_[peer.listener];
  Cluster cluster = {.self = ReachedBy(peer), .controller = kFirst, .replicas = {kFirst}};
  for (const uint16_t port : listener.ports) {
    const auto number = static_cast<int32_t>(cluster.brokers.size());
    if (listener.advertised.has_value()) {
      cluster.brokers.push_back(
          {kFirst + number, listener.advertised->host, listener.advertised->port + number, {}});
    } else {
      cluster.brokers.push_back({kFirst + number, peer.local_host, port, {}});
    }
  }
  return cluster;
}

int32_t Brokers::ReachedBy(const net::Peer& peer) const {
  const std::vector<uint16_t>& ports = listeners_[peer.listener].ports;
  const auto port = std::find(ports.begin(), ports.end(), peer.local_port);
  return kFirst + static_cast<int32_t>(port - ports.begin());
}

int32_t Brokers::LeaderOf(const std::string& topic, int32_t partition) const {
  internal::MutexLock lock(&mutex_);
  const auto moved = leaders_.find({topic, partition});
  if (moved != leaders_.end()) return moved->second;
  return kFirst + partition % count();
}

int32_t Brokers::CoordinatorOf(const std::string& key) const {
  internal::MutexLock lock(&mutex_);
  const auto moved = coordinators_.find(key);
  return moved == coordinators_.end() ? kFirst : moved->second;
}

void Brokers::KeepLocal(const net::Peer& peer, ListGroupsResponse* listed) const {
  std::erase_if(listed->groups, [&](const auto& group) {
    return CoordinatorOf(group.group_id) != ReachedBy(peer);
  });
}

void Brokers::KeepLocal(const net::Peer& peer, ListTransactionsResponse* listed) const {
  std::erase_if(listed->transactions, [&](const auto& transaction) {
    return CoordinatorOf(transaction.transactional_id) != ReachedBy(peer);
  });
}

void Brokers::KeepLocal(const net::Peer& peer, DescribeLogDirsResponse* listed) const {
  for (auto& directory : listed->results) {
    for (auto& topic : directory.topics) {
      std::erase_if(topic.partitions, [&](const auto& partition) {
        return LeaderOf(topic.name, partition.index) != ReachedBy(peer);
      });
    }
    std::erase_if(directory.topics, [](const auto& topic) { return topic.partitions.empty(); });
  }
}

absl::Status Brokers::Check(int32_t broker) const {
  const auto last = count();
  if (broker >= kFirst && broker <= last) return absl::OkStatus();
  return absl::InvalidArgumentError(
      fmt::format("there is no broker {}: valid ids are {} to {}", broker, kFirst, last));
}

absl::Status Brokers::MoveLeader(const std::string& topic, int32_t partition, int32_t to) {
  EVENTLOG_RETURN_IF_ERROR(Check(to));
  internal::MutexLock lock(&mutex_);
  leaders_[{topic, partition}] = to;
  return absl::OkStatus();
}

absl::Status Brokers::MoveCoordinator(const std::string& key, int32_t to) {
  EVENTLOG_RETURN_IF_ERROR(Check(to));
  internal::MutexLock lock(&mutex_);
  coordinators_[key] = to;
  return absl::OkStatus();
}

void Brokers::Reset() {
  internal::MutexLock lock(&mutex_);
  leaders_.clear();
  coordinators_.clear();
}

ErrorCode Brokers::Redirect(const Exchange& exchange, TopicFinder* topics) const {
  if (count() == 1) return ErrorCode::kNone;
  if (IsForLeader(exchange.api().key)) {
    return LeadsAll(exchange, topics) ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
  }
  return CoordinatesAll(exchange) ? ErrorCode::kNone : ErrorCode::kNotCoordinator;
}

bool Brokers::LeadsAll(const Exchange& exchange, TopicFinder* topics) const {
  const std::optional<OrderedJson> request = ToJson(exchange);
  // the request is malformed; its handler will close the connection
  if (!request.has_value()) return true;
  const int32_t reached = ReachedBy(exchange.peer());
  for (const OrderedJson& topic : request->at("topics")) {
    const auto found = topic.contains("name")
                           ? topics->ByName(topic.at("name").get<std::string>())
                           : topics->ById(IdFromText(topic.at("topic_id").get<std::string>()));
    if (found.topic == nullptr) continue;  // any broker can report an unknown topic
    const std::string name = *found.topic->name();
    for (const OrderedJson& partition : topic.at("partitions")) {
      const auto number = partition.is_object() ? partition.at("index") : partition;
      if (LeaderOf(name, number.get<int32_t>()) != reached) return false;
    }
  }
  return true;
}

bool Brokers::CoordinatesAll(const Exchange& exchange) const {
  const std::optional<OrderedJson> request = ToJson(exchange);
  if (!request.has_value()) return true;
  const std::vector<std::string> keys = KeysOf(*request, exchange.api());
  const int32_t reached = ReachedBy(exchange.peer());
  return std::all_of(keys.begin(), keys.end(),
                     [&](const std::string& key) { return CoordinatorOf(key) == reached; });
}

}  // namespace eventlog::inline v1::kafka
