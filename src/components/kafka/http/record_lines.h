// Loads and saves a test's topics and records as JSON Lines. docs/kafka.md describes the format.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/engine.h"

namespace eventlog::inline v1::kafka {

// Creates the topics and appends the records of a JSON Lines file, in any encoding that
// text::TextDecoder supports. A topic that no line defines is created with at least
// `num_partitions` partitions. Errors include the line number. Syntax errors are detected before
// anything is changed.
absl::Status LoadLines(std::string file, const std::shared_ptr<internal::Engine>& engine,
                       int32_t num_partitions);

// Returns the committed records of `topics` (of all topics if it is empty) as JSON Lines, ordered
// by topic, partition and offset. A topic with several partitions starts with a line that states
// its partition count. Fails with NotFound (kUnknownTopic).
absl::StatusOr<std::string> SaveLines(std::vector<std::string> topics,
                                      const std::shared_ptr<internal::Engine>& engine);

}  // namespace eventlog::inline v1::kafka
