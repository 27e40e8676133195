// The status of the replica in a directory, as `replica status` and `stats` print it.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "format/replica_status.h"

namespace eventlog::inline v1::cli {

struct ReplicaReport {
  internal::ReplicaStatus status = {};
  int64_t age_ms = 0;  // time since the replica wrote the status
};

// Reads the replica's status file. Returns nullopt if the directory has never been opened as a
// replica.
absl::StatusOr<std::optional<ReplicaReport>> ReadReplicaReport(const std::string& directory);
// Formats the report as one status line, followed by the replica's last error if there is one.
std::string ToText(const ReplicaReport& report);
// Returns why the set needs attention, or an empty string.
std::string DegradationOf(const ReplicaReport& report);
// Formats the members, followed by the degradation if there is one.
std::string MembersText(const ReplicaReport& report);
nlohmann::ordered_json ToJson(const ReplicaReport& report);

}  // namespace eventlog::inline v1::cli
