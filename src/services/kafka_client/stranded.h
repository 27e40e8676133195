// Finds what a hand-over would leave behind: state that the cluster does not receive, and that is
// of no use in a read-only log.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::kafka_client {

// Returns one message, with its remedy, for each event store, open transaction, unfinished queue
// and connector other than `mirror`. Blocks until it has read the unfinished and dead jobs.
absl::StatusOr<std::vector<std::string>> FindStranded(Log& log, const std::string& mirror);

}  // namespace eventlog::inline v1::kafka_client
