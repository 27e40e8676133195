// The files that make up a backup: recognizing them, and removing them without touching others.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// As FileSystem::List, without the metadata files that macOS and Windows leave in directories.
absl::StatusOr<std::vector<std::string>> ListWithoutOsMetadata(FileSystem* file_system,
                                                               const std::string& directory);

// The relative path of a file that no backup has, whether complete or interrupted.
absl::StatusOr<std::optional<std::string>> FindForeignFile(FileSystem* file_system,
                                                           const std::string& directory);

// Removes all files of a backup except the lock. The checkpoint goes first, so that the rest cannot
// be opened as a log.
absl::Status RemoveBackupFiles(FileSystem* file_system, const std::string& directory);
// Removes the lock and the directory too. The next run removes what is left after an error.
void RemoveBackupDirectory(FileSystem* file_system, const std::string& directory);

// Creates and locks the directory in which a copy of the log in `source` is assembled, and removes
// what an interrupted run has left there. AlreadyExists: it is locked, or has anything else.
absl::StatusOr<std::unique_ptr<File>> PrepareStagingDirectory(FileSystem* file_system,
                                                              const std::string& directory,
                                                              const std::string& source);
// AlreadyExists unless the directory is missing, or has only what a run has left that copied the
// log in `source`.
absl::Status CheckIsLeftover(FileSystem* file_system, const std::string& directory,
                             const std::string& source);

// As FileSystem::LockDirectory, but AlreadyExists if the directory is locked.
absl::StatusOr<std::unique_ptr<File>> LockTarget(FileSystem* file_system,
                                                 const std::string& directory);

// Removes trailing slashes and resolves symbolic links, so that a link to the target stays one.
std::string ResolveTarget(FileSystem* file_system, std::string directory);
// NotFound (kDirectoryNotFound): more than the directory and its parent are missing, or one of the
// two is a dangling symbolic link. Both suggest a mistyped path or a disk that is not mounted.
// AlreadyExists: the directory lies inside a log.
absl::Status CheckTargetPath(FileSystem* file_system, const std::string& directory);

}  // namespace eventlog::inline v1::internal
