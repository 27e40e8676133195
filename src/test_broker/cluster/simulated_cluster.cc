#include "test_broker/cluster/simulated_cluster.h"

#include <algorithm>
#include <iterator>
#include <nlohmann/json.hpp>
#include <utility>

#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::kafka {
namespace {

bool HasBroker(const std::vector<int32_t>& brokers, int32_t broker) {
  return std::ranges::find(brokers, broker) != brokers.end();
}

absl::Status CheckRequest(const ReplicaRequest& request, int32_t brokers) {
  if (request.assignment.empty() && (request.factor < 1 || request.factor > brokers)) {
    return absl::InvalidArgumentError(fmt::format(
        "the replication factor is {}, but the cluster has {} brokers", request.factor, brokers));
  }
  for (const std::vector<int32_t>& replicas : request.assignment) {
    const std::set<int32_t> distinct(replicas.begin(), replicas.end());
    const bool is_valid = !replicas.empty() && distinct.size() == replicas.size() &&
                          replicas.size() == request.assignment.front().size() &&
                          *distinct.begin() >= Topology::kFirst && *distinct.rbegin() <= brokers;
    if (is_valid) continue;
    return absl::InvalidArgumentError(fmt::format(
        "each partition needs the same number of different brokers, with IDs from 1 to {}",
        brokers));
  }
  return absl::OkStatus();
}

bool AllowsUncleanElection(const internal::TopicConfig& config) {
  return std::ranges::any_of(config.kafka, [](const auto& each) {
    const auto& [name, value] = each;
    return name == "kafka.unclean.leader.election.enable" && value == "true";
  });
}

// The stored form of a request is JSON: its factor, or its assignment. Anything else gives a
// request that CheckRequest rejects.
ReplicaRequest ParseReplicaRequest(const std::string& text) {
  const auto json = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  const auto number = [](const auto& value) {
    return value.is_number_integer() ? value.template get<int32_t>() : kNoBroker;
  };
  if (!json.is_array()) return {.factor = number(json)};
  ReplicaRequest request;
  for (const auto& replicas : json) {
    std::ranges::transform(replicas, std::back_inserter(request.assignment.emplace_back()), number);
    request.factor = static_cast<int32_t>(request.assignment.back().size());
  }
  return request;
}

}  // namespace

bool SimulatedCluster::IsRunning(int32_t broker) const {
  const internal::MutexLock lock(&mutex_);
  return !stopped_.contains(broker);
}

int32_t SimulatedCluster::Controller() const {
  const internal::MutexLock lock(&mutex_);
  return controller_;
}

int32_t SimulatedCluster::CoordinatorOf(const std::string& key) const {
  const internal::MutexLock lock(&mutex_);
  const auto moved = coordinators_.find(key);
  return moved == coordinators_.end() ? controller_ : moved->second;
}

PartitionReplicas SimulatedCluster::ReplicasOf(const internal::TopicState& topic,
                                               int32_t partition) {
  const internal::MutexLock lock(&mutex_);
  return Placed(topic, partition);
}

int32_t SimulatedCluster::FactorOf(const internal::TopicConfig& config) const {
  return RequestOf(config).factor;
}

// The request is one of the topic's configs, so that baselines and resets treat it like the others.
absl::Status SimulatedCluster::Request(const ReplicaRequest& request, TopicOptions* options) const {
  if (size_ == 1 || (request.factor == -1 && request.assignment.empty())) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(CheckRequest(request, size_));
  return SetConfig(options, kReplicasConfig,
                   request.assignment.empty() ? std::to_string(request.factor)
                                              : nlohmann::json(request.assignment).dump());
}

ReplicaRequest SimulatedCluster::RequestOf(const internal::TopicConfig& config) const {
  for (const auto& [name, value] : config.kafka) {
    if (name != kReplicasConfig) continue;
    ReplicaRequest request = ParseReplicaRequest(value);
    if (CheckRequest(request, size_).ok()) return request;
  }
  return {.factor = default_factor_};
}

ErrorCode SimulatedCluster::ElectPreferred(const internal::TopicState& topic, int32_t partition) {
  const internal::MutexLock lock(&mutex_);
  PartitionReplicas& replicas = Placed(topic, partition);
  const int32_t preferred = replicas.all.front();
  if (replicas.leader == preferred) return ErrorCode::kElectionNotNeeded;
  if (replicas.leader == kNoBroker || !HasBroker(replicas.in_sync, preferred)) {
    return ErrorCode::kPreferredLeaderNotAvailable;
  }
  replicas.leader = preferred;
  return ErrorCode::kNone;
}

absl::Status SimulatedCluster::CheckExists(int32_t broker) const {
  if (broker >= kFirst && broker <= size_) return absl::OkStatus();
  return absl::InvalidArgumentError(
      fmt::format("there is no broker {}: valid ids are {} to {}", broker, kFirst, size_));
}

absl::Status SimulatedCluster::CheckRuns(int32_t broker) const {
  if (!stopped_.contains(broker)) return CheckExists(broker);
  return absl::InvalidArgumentError(fmt::format("broker {} is stopped: start it first", broker));
}

absl::Status SimulatedCluster::SetRunning(int32_t broker, bool runs,
                                          const internal::OpenTopics& topics) {
  EVENTLOG_RETURN_IF_ERROR(CheckExists(broker));
  const std::vector<std::string> names = topics.Names();
  const internal::MutexLock lock(&mutex_);
  std::set<int32_t> unclean;
  for (const std::string& name : names) {
    const auto topic = topics.Find(name);
    if (!topic.ok()) continue;
    if (AllowsUncleanElection((*topic)->config())) unclean.insert((*topic)->id());
    for (int32_t i = 0; i < std::ssize((*topic)->partitions()); ++i) Placed(**topic, i);
  }
  runs ? static_cast<void>(stopped_.erase(broker)) : static_cast<void>(stopped_.insert(broker));
  for (auto& [id, partitions] : topics_) {
    for (PartitionReplicas& replicas : partitions) {
      const bool is_candidate = runs && unclean.contains(id) && HasBroker(replicas.all, broker);
      if (is_candidate && replicas.leader == kNoBroker) replicas.in_sync = {broker};
      Elect(&replicas);
    }
  }
  MoveOffStopped(&controller_);
  for (auto& [key, coordinator] : coordinators_) MoveOffStopped(&coordinator);
  return absl::OkStatus();
}

absl::Status SimulatedCluster::MoveLeader(const TopicPartition& partition, int32_t to) {
  const internal::MutexLock lock(&mutex_);
  EVENTLOG_RETURN_IF_ERROR(CheckRuns(to));
  moves_[partition] = to;
  return absl::OkStatus();
}

absl::Status SimulatedCluster::MoveCoordinator(const std::string& key, int32_t to) {
  const internal::MutexLock lock(&mutex_);
  EVENTLOG_RETURN_IF_ERROR(CheckRuns(to));
  coordinators_[key] = to;
  return absl::OkStatus();
}

void SimulatedCluster::Reset() {
  const internal::MutexLock lock(&mutex_);
  topics_.clear();
  moves_.clear();
  controller_ = kFirst;
  coordinators_.clear();
}

PartitionReplicas& SimulatedCluster::Placed(const internal::TopicState& topic, int32_t partition) {
  std::vector<PartitionReplicas>& placed = topics_[topic.id()];
  if (partition >= std::ssize(placed)) {
    const ReplicaRequest request = RequestOf(topic.config());
    const std::size_t count =
        std::max(topic.partitions().size(), static_cast<std::size_t>(partition) + 1);
    for (std::size_t i = placed.size(); i < count; ++i) {
      const std::vector<int32_t> all =
          i < request.assignment.size() ? request.assignment[i]
                                        : ChooseReplicas(static_cast<int32_t>(i), request.factor);
      Elect(&placed.emplace_back(PartitionReplicas{.all = all, .in_sync = all}));
    }
  }
  PartitionReplicas& replicas = placed[static_cast<std::size_t>(partition)];
  if (moves_.empty()) return replicas;
  const auto move = moves_.extract({*topic.name(), partition});
  if (move.empty() || stopped_.contains(move.mapped())) return replicas;
  if (!HasBroker(replicas.all, move.mapped())) {
    const int32_t replaced = replicas.leader == kNoBroker ? replicas.all.front() : replicas.leader;
    std::ranges::replace(replicas.all, replaced, move.mapped());
  }
  replicas.leader = move.mapped();
  replicas.in_sync = {replicas.leader};
  Elect(&replicas);
  return replicas;
}

// As in Kafka, stopped brokers receive replicas only if too few are running.
std::vector<int32_t> SimulatedCluster::ChooseReplicas(int32_t partition, int32_t factor) const {
  std::vector<int32_t> brokers;
  for (const bool is_stopped : {false, true}) {
    for (int32_t i = 0; i < size_ && std::ssize(brokers) < factor; ++i) {
      const int32_t broker = kFirst + (partition + i) % size_;
      if (stopped_.contains(broker) == is_stopped) brokers.push_back(broker);
    }
  }
  return brokers;
}

void SimulatedCluster::Elect(PartitionReplicas* replicas) const {
  std::vector<int32_t> running;
  replicas->offline.clear();
  for (const int32_t broker : replicas->all) {
    (stopped_.contains(broker) ? replicas->offline : running).push_back(broker);
  }
  // Without a leader, the last in-sync replica stays listed, because only it has all records.
  const auto successor = std::ranges::find_first_of(running, replicas->in_sync);
  const bool has_leader = successor != running.end();
  if (!HasBroker(running, replicas->leader)) replicas->leader = has_leader ? *successor : kNoBroker;
  if (has_leader) replicas->in_sync = std::move(running);
}

void SimulatedCluster::MoveOffStopped(int32_t* broker) const {
  for (int32_t other = kFirst; other <= size_ && stopped_.contains(*broker); ++other) {
    if (!stopped_.contains(other)) *broker = other;
  }
}

}  // namespace eventlog::inline v1::kafka
