// Locks a log's directory for this process.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "eventlog/options.h"

namespace eventlog::inline v1::internal {

struct LockedDirectory {
  // A file system that keeps accessing the same directory even if it is renamed. Null if the
  // application has set its own LogOptions::file_system.
  std::unique_ptr<FileSystem> files;
  std::unique_ptr<File> lock;
};

// Locks the directory, and creates it if `mode` allows. Does not wait for another process. Fails
// like Log::Open.
absl::StatusOr<LockedDirectory> LockLogDirectory(const LogOptions& options, OpenMode mode);

}  // namespace eventlog::inline v1::internal
