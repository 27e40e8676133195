// Deletes a log that is not open.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Removes the log's files, and the directory if it is then empty. Errors: NotFound
// (kDirectoryNotFound), FailedPrecondition (kLocked, or not a log), PermissionDenied.
absl::Status DestroyLog(FileSystem* file_system, const std::string& directory);

}  // namespace eventlog::inline v1::internal
