// The topics and records of a test as JSON Lines. docs/kafka.md describes the file.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/engine.h"

namespace eventlog::inline v1::kafka {

// Creates the topics and appends the records of a file, in any encoding that text::TextDecoder
// reads. `num_partitions`: the least of a topic that no line describes. An error names its line;
// one in the file's syntax is found before anything is done.
absl::Status LoadLines(std::string file, const std::shared_ptr<internal::Engine>& engine,
                       int32_t num_partitions);

// The committed records of these topics, or of all without any, by topic, partition and offset.
// A topic with several partitions begins with a line that says how many. NotFound (kUnknownTopic).
absl::StatusOr<std::string> SaveLines(std::vector<std::string> topics,
                                      const std::shared_ptr<internal::Engine>& engine);

}  // namespace eventlog::inline v1::kafka
