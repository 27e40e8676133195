// The state of a replica set, as Replica::Describe returns it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"

namespace eventlog::inline v1 {

// One member of a replica set.
struct ReplicaDescription {
  uint64_t id = 0;  // identifies its directory; a replica that has lost its disk gets a new one
  std::string name = {};    // its advertised address, or without one, `id` in hexadecimal
  bool is_leader = false;   // it was elected
  bool is_in_sync = false;  // it has every acknowledged record, and writes wait for it
  bool is_online = false;   // the describing replica has heard from it recently
  // How long it takes to acknowledge a write, or has been missing one, as the leader measures it.
  absl::Duration lag = absl::ZeroDuration();
  std::vector<std::string> kafka_addresses = {};  // of its KafkaServer, one for each listener
  std::string error = {};                         // why it cannot lead, follow or erase
};

// What one replica knows about its set. A follower's knowledge is up to a fifth of
// ReplicaOptions::replica_lag_time_max old.
struct ReplicaSetDescription {
  std::string log_id = {};  // changes when a leader is forced or promoted; empty if not known yet
  uint64_t self = 0;        // the ID of the describing replica
  // Whether the describing replica accepts writes, or is an in-sync follower of a leader.
  bool is_ready = false;
  int64_t epoch = 0;                              // increases with each election
  int32_t min_in_sync = 1;                        // writes fail if fewer in-sync replicas respond
  std::vector<ReplicaDescription> replicas = {};  // all members, also stopped ones, sorted by name
  // Why the set is degraded. Empty if a leader accepts writes, and all members are in sync and
  // without an error.
  std::string problem = {};
};

}  // namespace eventlog::inline v1
