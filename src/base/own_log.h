// Rejects a log that is remote or a Kafka cluster, for features that need an embedded log.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

// Returns Unimplemented for a log from OpenKafka or OpenRemote. `who` names the feature in the
// error.
absl::Status CheckIsOwnLog(const Log& log, std::string_view who);

}  // namespace eventlog::inline v1::internal
