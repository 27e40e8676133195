// Finds records that a Kafka cluster would delete although the log keeps them. For retention, Kafka
// measures the age of a record from its timestamp, whereas eventlog measures it from the time of
// the append. A cluster therefore soon deletes records that were imported with old timestamps.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::kafka_client {

// Returns a message that describes the first record of the topic that the cluster would delete too
// early, or an empty string if there is none. `remote_retention` is the topic's retention in the
// cluster.
absl::StatusOr<std::string> FindRemoteDeletion(Log& log, const std::string& topic,
                                               absl::Duration remote_retention);

}  // namespace eventlog::inline v1::kafka_client
