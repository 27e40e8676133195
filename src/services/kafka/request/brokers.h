// The brokers that clients see, and their addresses. A server is one broker, and lists those of its
// log's other replicas. A test can have several, all backed by the same log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/replicas/replicas.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/transaction_messages.h"
#include "kafka/request/cluster.h"
#include "kafka/request/topology.h"
#include "net/address.h"

namespace eventlog::inline v1::kafka {

// Whether requests with this key must reach the leader of their partitions.
bool IsForLeader(int16_t api_key);

// Thread-safe, except for AddListener and Add.
class Brokers {
 public:
  // `replicas` is null unless the log is replicated. Without a `topology`, there is one broker.
  explicit Brokers(const internal::Replicas* replicas = nullptr, Topology* topology = nullptr)
      : replicas_(replicas), topology_(topology == nullptr ? &single_ : topology) {}
  Brokers(const Brokers&) = delete;
  Brokers& operator=(const Brokers&) = delete;

  // Adds a listener, which has one address per broker. Metadata tells the listener's clients that
  // the first broker is at `advertised`, and the others are at the following ports. If `advertised`
  // is empty, metadata contains the address that the client connected to. Clients of other
  // listeners never see these addresses. Fails with InvalidArgument (kInvalidOption). Call it
  // before the first request.
  absl::Status AddListener(const std::string& advertised);
  // Adds a broker with this port to a listener (0 is the first). Call it before the first request.
  void Add(std::size_t listener, uint16_t port) { listeners_[listener].ports.push_back(port); }
  // Returns a broker's address for a listener, which has `host` unless one is advertised.
  net::Address AddressOf(std::size_t listener, const std::string& host,
                         int32_t broker = Topology::kFirst) const;
  // Returns the hosts of the listeners that advertise a fixed address.
  std::vector<std::string> advertised_hosts() const;

  // Returns the running brokers, with the addresses that are advertised to this client.
  Cluster Describe(const net::Peer& peer) const;
  // `cluster` is a result of Describe.
  PartitionReplicas ReplicasOf(const Cluster& cluster, const internal::TopicState& topic,
                               int32_t partition) const {
    return cluster.is_replicated ? cluster.replicas : topology_->ReplicasOf(topic, partition);
  }
  int32_t FactorOf(const internal::TopicConfig& config) const;

  // --- The remaining methods know only the brokers of this server.
  Topology* topology() const { return topology_; }
  // Returns the id of the broker that the client is connected to.
  int32_t ReachedBy(const net::Peer& peer) const;
  // Removes from the response all groups or transactions whose coordinator is not the broker that
  // the client is connected to.
  void KeepLocal(const net::Peer& peer, ListGroupsResponse* listed) const;
  void KeepLocal(const net::Peer& peer, ListTransactionsResponse* listed) const;

 private:
  struct Listener {
    std::optional<net::Address> advertised = {};
    std::vector<uint16_t> ports = {};  // one port for each broker
  };

  const internal::Replicas* const replicas_;
  Topology single_;
  Topology* const topology_;
  std::vector<Listener> listeners_;
};

}  // namespace eventlog::inline v1::kafka
