// A simulated network for failover tests: replicas in one process, with time and faults under the
// test's control. Link eventlog::replication.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "eventlog/replica.h"

namespace eventlog::inline v1 {

// Connects replicas, and provides the coordinator through which they elect a leader. Thread-safe;
// must outlive every Replica on it.
//
// If all replicas share a manual clock, they run without threads: a blocking call on any replica
// runs the due tasks of all of them. Advance the clock in steps shorter than
// ReplicaOptions::replica_lag_time_max, or the replicas consider each other failed.
class FaultNetwork {
 public:
  // `clock` times delayed messages. It must outlive this object.
  explicit FaultNetwork(Clock* clock);
  ~FaultNetwork();
  FaultNetwork(const FaultNetwork&) = delete;
  FaultNetwork& operator=(const FaultNetwork&) = delete;

  // Returns the options for a replica on this network: Replica::Open(log_options,
  // network.Node("a")). The first replica to be opened becomes the leader immediately.
  ReplicaOptions Node(const std::string& name);

  // Partitions a node from the other nodes and from the coordinator.
  void Isolate(const std::string& name);
  // Starts losing, delaying, duplicating and reordering messages between nodes at random. The same
  // seed produces the same faults. The coordinator is unaffected.
  void Disturb(uint64_t seed);
  // Undoes Isolate and Disturb.
  void Heal();

 private:
  struct State;
  const std::shared_ptr<State> state_;
};

}  // namespace eventlog::inline v1
