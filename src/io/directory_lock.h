// One opener per directory: the lock behind FileSystem::LockDirectory of the POSIX file system.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// As FileSystem::LockDirectory says, for the directory that openat(2) finds at `relative`. `path`
// is for messages.
absl::StatusOr<std::unique_ptr<File>> LockPosixDirectory(int parent_fd, const std::string& relative,
                                                         const std::string& path);

// The owner of the directory's lock, for a message: "process 4711" or "another process"; nullopt:
// nobody. Takes nothing and changes nothing, and the answer may be old when it is there. NotFound:
// there is no such directory; PermissionDenied.
absl::StatusOr<std::optional<std::string>> FindPosixLockHolder(const std::string& path);

// Whether a process has the log in this directory open and has recovered it: then the checkpoint is
// newer than the lock. As far as can be seen, so the answer may be false.
bool IsPosixLogOpen(const std::string& path);

// PermissionDenied if this process runs as root and another user owns the directory. That user
// could not lock a log that root creates in it.
absl::Status CheckRootOwnsDirectory(const std::string& path);

}  // namespace eventlog::inline v1::internal
