// A replica's status, for operators and the CLI: a small text file in its directory, overwritten
// every few seconds. It is purely informational.
//
//   leads 1
//   leader 10.0.0.1:7000
//   member 1 1 0 10.0.0.1:7000
//   ...
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace eventlog::inline v1::internal {

struct ReplicaStatus {
  // See ReplicaDescription.
  struct Member {
    bool is_leader = false;
    bool is_in_sync = false;
    int64_t lag_ms = 0;
    std::string name = {};
  };

  bool leads = false;
  std::string leader = {};      // the leader's address; empty: unknown
  int64_t epoch = 0;            // increases with each new leader
  int64_t in_sync = 0;          // ISR size including the leader, as known to this replica
  int64_t lag_ms = -1;          // how far the replica is behind; -1 before it reaches a leader
  int64_t written_ms = 0;       // Unix time
  int64_t interval_ms = 0;      // the time between two writes of the status; 0: unknown
  std::string problem = {};     // why the replica has stopped; empty if it is running
  std::string last_error = {};  // from the last call to the leader or coordinator, if any
  int64_t min_in_sync = 1;
  std::string degraded = {};  // ReplicaSetDescription::problem
  std::vector<Member> members = {};
};

std::string ReplicaStatusPath(const std::string& log_directory);
std::string ToText(const ReplicaStatus& status);
// Parses the output of ToText. Ignores lines with unknown keys.
ReplicaStatus ParseReplicaStatus(std::string_view text);

}  // namespace eventlog::inline v1::internal
