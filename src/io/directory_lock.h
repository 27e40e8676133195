// Exclusive directory locks: the POSIX implementation of FileSystem::LockDirectory.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Implements FileSystem::LockDirectory for the directory `relative`, resolved as by openat(2).
// `path` is for error messages.
absl::StatusOr<std::unique_ptr<File>> LockPosixDirectory(int parent_fd, const std::string& relative,
                                                         const std::string& path);

// Describes the process that holds the directory's lock, for use in a message: "process 4711" or
// "another process". Returns nullopt if the directory is not locked. Acquires no lock and changes
// nothing, so the result may already be stale. Fails with NotFound if the directory does not exist,
// or with PermissionDenied.
absl::StatusOr<std::optional<std::string>> FindPosixLockHolder(const std::string& path);

// Returns whether a process has the log in this directory open and has finished its recovery.
// Recovery counts as finished if the checkpoint is newer than the lock file. This is a best-effort
// check.
bool IsPosixLogOpen(const std::string& path);

// Returns PermissionDenied if this process runs as root and another user owns the directory. If
// root created a log there, that user would be unable to open its lock file.
absl::Status CheckRootOwnsDirectory(const std::string& path);

}  // namespace eventlog::inline v1::internal
