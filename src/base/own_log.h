// Rejects a log that is backed by a Kafka cluster, for features that need an embedded log.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

// Returns Unimplemented if the log is a Kafka cluster (OpenKafka). `who` names the feature in the
// error.
inline absl::Status CheckIsOwnLog(const Log& log, std::string_view who) {
  const LogOptions& options = log.options();
  const bool is_own = options.memory || !options.directory.empty();
  if (is_own || !log.CheckWritable().ok()) return absl::OkStatus();
  return absl::UnimplementedError(std::string(who) +
                                  " needs a log in a directory or in memory, not a Kafka cluster");
}

}  // namespace eventlog::inline v1::internal
