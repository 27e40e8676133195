#include "kafka/request/cluster.h"

#include <algorithm>
#include <optional>

#include "net/address.h"

namespace eventlog::inline v1::kafka {
namespace {

// Java clients number their connections to coordinators downwards from the highest int32.
int32_t BrokerIdOf(uint64_t replica) { return 1 + static_cast<int32_t>(replica % 999'999'999); }

// A server that listens on all addresses is advertised with the host of its replica.
std::optional<Broker> BrokerOf(const ReplicaDescription& member, const net::Peer& peer) {
  if (peer.listener >= member.kafka_addresses.size()) return std::nullopt;
  absl::StatusOr<net::Address> address = net::ParseAddress(member.kafka_addresses[peer.listener]);
  if (!address.ok()) return std::nullopt;
  if (!net::CheckReachable(*address).ok()) {
    const absl::StatusOr<net::Address> replica = net::ParseAddress(member.name);
    const bool is_usable = replica.ok() && (!replica->is_local() || peer.local_host.empty());
    address->host = is_usable ? replica->host : peer.local_host;
  }
  return Broker{BrokerIdOf(member.id), address->host, address->port, {}};
}

}  // namespace

const Broker* Cluster::Find(int32_t broker) const {
  const auto found = std::ranges::find(brokers, broker, &Broker::node_id);
  return found == brokers.end() ? nullptr : &*found;
}

Cluster ClusterOf(const ReplicaSetDescription& set, const net::Peer& peer) {
  Cluster cluster = {.self = BrokerIdOf(set.self),
                     .is_replicated = true,
                     .is_current = set.is_ready,
                     .id = set.log_id,
                     .epoch = static_cast<int32_t>(set.epoch)};
  const bool hears_leader = std::ranges::any_of(
      set.replicas, [](const auto& member) { return member.is_leader && member.is_online; });
  for (const ReplicaDescription& member : set.replicas) {
    const int32_t id = BrokerIdOf(member.id);
    cluster.replicas.all.push_back(id);
    if (member.is_in_sync) cluster.replicas.in_sync.push_back(id);
    if (!member.is_online) cluster.replicas.offline.push_back(id);
    // A replica that is cut off lists the others anyway, so that its clients can turn to them.
    const bool is_listed = member.is_online || !set.is_ready || !hears_leader;
    const std::optional<Broker> broker = BrokerOf(member, peer);
    if (!broker.has_value() || !is_listed) continue;
    cluster.brokers.push_back(*broker);
    const bool serves = member.id == set.self ? set.is_ready : member.is_online;
    if (member.is_leader && serves) cluster.controller = cluster.replicas.leader = id;
  }
  return cluster;
}

}  // namespace eventlog::inline v1::kafka
