// Implements FileSystem::Posix(), and a variant that keeps using one directory even after that
// directory is moved.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Returns a file system that resolves `directory` and everything below it through an open
// descriptor instead of by path. A log therefore keeps using its own files after its directory is
// moved or replaced, and after chroot(2). Other paths work as in FileSystem::Posix(). Fails like
// FileSystem::List of `directory`.
absl::StatusOr<std::unique_ptr<FileSystem>> PosixFilesOf(const std::string& directory);
// Closes the directory of a result of PosixFilesOf, so that its volume can be unmounted. No call of
// that file system may be in progress. Does nothing for other file systems or null.
void ClosePosixDirectory(FileSystem* file_system);

// Whether it is safe for a reader to fsync the writer's files. Before Linux 4.13, the kernel
// reported a write-back error to only one fsync call. If the reader received that error, the
// writer would miss it and acknowledge lost records.
bool MayReadersSync();

// Atomically exchanges the names of two files or directories. Returns Unimplemented if the file
// system does not support that.
absl::Status ExchangePosixNames(FileSystem* file_system, const std::string& first,
                                const std::string& second);

}  // namespace eventlog::inline v1::internal
