// Takes the directory of a log for this process.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "eventlog/options.h"

namespace eventlog::inline v1::internal {

struct LockedDirectory {
  // The files, wherever the directory is moved. Null: options.file_system is not the system's.
  std::unique_ptr<FileSystem> files;
  std::unique_ptr<File> lock;
};

// Creates the directory if `mode` allows that. Does not wait for another process. Errors as
// Log::Open.
absl::StatusOr<LockedDirectory> LockLogDirectory(const LogOptions& options, OpenMode mode);

}  // namespace eventlog::inline v1::internal
