// Marks a log as handed over, that is, permanently migrated to another system.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/catalog_file.h"

namespace eventlog::inline v1::internal {

// Returns the log's hand-over state. Fails like TopicCatalog::Load.
absl::StatusOr<HandOver> ReadHandOver(FileSystem* file_system, const std::string& directory);
// Durably sets the hand-over state of a log that is not open. Can also fail with FailedPrecondition
// (kLocked).
absl::Status SetHandOver(FileSystem* file_system, const std::string& directory, HandOver hand_over);
// Returns the error for an attempt to write to a log that was handed over.
absl::Status HandedOverError(const std::string& directory, HandOver hand_over);

}  // namespace eventlog::inline v1::internal
