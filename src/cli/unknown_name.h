// Adds "did you mean" suggestions to unknown-topic and unknown-group errors.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::cli {

// If `status` is an unknown-topic or unknown-group error, these functions append the most similar
// existing name to its message. Any other status is returned unchanged. `topics` and `group` are
// the names that the user specified.
absl::Status WithNearestTopic(const absl::Status& status, const std::vector<std::string>& topics,
                              const Log& log);
absl::Status WithNearestGroup(const absl::Status& status, const std::string& group, const Log& log);

}  // namespace eventlog::inline v1::cli
