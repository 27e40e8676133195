// The brokers as one client sees them at one moment.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "eventlog/replica_description.h"
#include "kafka/protocol/cluster_messages.h"
#include "net/frame_server.h"

namespace eventlog::inline v1::kafka {

inline constexpr int32_t kNoBroker = -1;

// The brokers that have one partition.
struct PartitionReplicas {
  int32_t leader = kNoBroker;
  std::vector<int32_t> all = {};
  std::vector<int32_t> in_sync = {};
  std::vector<int32_t> offline = {};
};

struct Cluster {
  // Returns null if the client cannot reach such a broker.
  const Broker* Find(int32_t broker) const;

  std::vector<Broker> brokers = {};
  int32_t self = kNoBroker;        // the broker that describes the cluster
  int32_t controller = kNoBroker;  // in a replica set, it also leads and coordinates everything

  // --- only for a replica set
  bool is_replicated = false;
  bool is_current = true;  // otherwise this replica may lack topics
  std::string id = {};
  int32_t epoch = 0;
  PartitionReplicas replicas = {};  // of every partition
};

// Each member is a broker.
Cluster ClusterOf(const ReplicaSetDescription& set, const net::Peer& peer);

}  // namespace eventlog::inline v1::kafka
