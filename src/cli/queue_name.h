// Finds the queue that a command names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "inspect/stored_log.h"

namespace eventlog::inline v1::cli {

// Returns the share group of the queue that Python or Django calls `name`. Returns `name` itself if
// it is a share group, or if the log in `directory` has no such queue.
absl::StatusOr<std::string> GroupOfQueue(const std::string& directory, const std::string& name);

// Returns the state of the queue with this group. NotFound (kUnknownGroup), whose message includes
// `hint`.
absl::StatusOr<std::vector<inspect::StoredLog::QueueState>> ReadQueue(const std::string& directory,
                                                                      const std::string& group,
                                                                      std::string_view hint = "");

}  // namespace eventlog::inline v1::cli
