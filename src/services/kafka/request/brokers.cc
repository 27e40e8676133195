#include "kafka/request/brokers.h"

#include <algorithm>
#include <iterator>

#include "eventlog/status_macros.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr int16_t kForLeaders[] = {api::kProduce.key,           api::kFetch.key,
                                   api::kListOffsets.key,       api::kDeleteRecords.key,
                                   api::kDescribeProducers.key, api::kOffsetForLeaderEpoch.key,
                                   api::kShareFetch.key,        api::kShareAcknowledge.key};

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

net::Address Brokers::AddressOf(std::size_t listener, const std::string& host,
                                int32_t broker) const {
  const Listener& own = listeners_[listener];
  const auto number = static_cast<std::size_t>(broker - Topology::kFirst);
  if (!own.advertised.has_value()) return {host, own.ports[number]};
  return {own.advertised->host, static_cast<uint16_t>(own.advertised->port + number)};
}

std::vector<std::string> Brokers::advertised_hosts() const {
  std::vector<std::string> hosts;
  for (const Listener& listener : listeners_) {
    if (listener.advertised.has_value()) hosts.push_back(listener.advertised->host);
  }
  return hosts;
}

Cluster Brokers::Describe(const net::Peer& peer) const {
  if (replicas_ != nullptr) return ClusterOf(replicas_->Describe(), peer);
  if (listeners_.empty()) return {};
  Cluster cluster = {.self = ReachedBy(peer), .controller = topology_->Controller()};
  for (int32_t broker = Topology::kFirst; broker <= topology_->size(); ++broker) {
    if (!topology_->IsRunning(broker)) continue;
    const net::Address address = AddressOf(peer.listener, peer.local_host, broker);
    cluster.brokers.push_back({broker, address.host, address.port, {}});
  }
  return cluster;
}

int32_t Brokers::FactorOf(const internal::TopicConfig& config) const {
  if (replicas_ == nullptr) return topology_->FactorOf(config);
  return static_cast<int32_t>(replicas_->Describe().replicas.size());
}

int32_t Brokers::ReachedBy(const net::Peer& peer) const {
  const std::vector<uint16_t>& ports = listeners_[peer.listener].ports;
  const auto port = std::find(ports.begin(), ports.end(), peer.local_port);
  if (port == ports.end()) return topology_->Controller();  // the entrance of a test cluster
  return Topology::kFirst + static_cast<int32_t>(port - ports.begin());
}

void Brokers::KeepLocal(const net::Peer& peer, ListGroupsResponse* listed) const {
  std::erase_if(listed->groups, [&](const auto& group) {
    return topology_->CoordinatorOf(group.group_id) != ReachedBy(peer);
  });
}

void Brokers::KeepLocal(const net::Peer& peer, ListTransactionsResponse* listed) const {
  std::erase_if(listed->transactions, [&](const auto& transaction) {
    return topology_->CoordinatorOf(transaction.transactional_id) != ReachedBy(peer);
  });
}

}  // namespace eventlog::inline v1::kafka
