// Helpers for backup directories. They recognize the files that belong to a backup, and remove
// those files without touching any others.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Like FileSystem::List, but omits the metadata files that macOS and Windows create in directories.
absl::StatusOr<std::vector<std::string>> ListWithoutOsMetadata(FileSystem* file_system,
                                                               const std::string& directory);

// Searches `directory` for a file that cannot belong to a complete or interrupted backup. Returns
// its relative path, or nullopt if there is no such file.
absl::StatusOr<std::optional<std::string>> FindForeignFile(FileSystem* file_system,
                                                           const std::string& directory);

// A restore from a store keeps the segments of an interrupted one, to download less.
enum class LeftoverSegments { kRemove, kKeep };

// Removes all files of a backup except the lock file. The checkpoint is removed first, so that a
// partly removed backup cannot be opened as a log.
absl::Status RemoveBackupFiles(FileSystem* file_system, const std::string& directory,
                               LeftoverSegments segments = LeftoverSegments::kRemove);
// Like RemoveBackupFiles, but also removes the lock file and the directory. Errors are ignored,
// because the next backup or restore removes any remaining files.
// `lock` is the directory's lock, if the caller holds it.
void RemoveBackupDirectory(FileSystem* file_system, const std::string& directory,
                           std::unique_ptr<File> lock = nullptr);

// Creates and locks the staging directory, in which a copy of the log in `source` is assembled.
// Removes any files that an interrupted backup or restore left in it. AlreadyExists: the directory
// is locked, or contains other files.
absl::StatusOr<std::unique_ptr<File>> PrepareStagingDirectory(
    FileSystem* file_system, const std::string& directory, const std::string& source,
    LeftoverSegments segments = LeftoverSegments::kRemove);
// Checks that `directory` is safe to delete: it is missing, or contains only files left by an
// earlier backup or restore of the log in `source`, or of any log if `source` is empty. Returns
// AlreadyExists otherwise.
absl::Status CheckIsLeftover(FileSystem* file_system, const std::string& directory,
                             const std::string& source);

// Like FileSystem::LockDirectory, but returns AlreadyExists if the directory is already locked.
absl::StatusOr<std::unique_ptr<File>> LockTarget(FileSystem* file_system,
                                                 const std::string& directory);

// Renames a directory whose `lock` the caller holds. Windows rejects that, so the lock is released
// if necessary. There, the rename also fails if another process has locked the directory since.
absl::Status RenameLockedDirectory(FileSystem* file_system, const std::string& from,
                                   const std::string& to, std::unique_ptr<File>* lock);

// Removes trailing slashes and resolves symbolic links. If the path is a symbolic link, the copy
// then replaces the directory that it points to, and not the link itself.
std::string ResolveTarget(FileSystem* file_system, std::string directory);
// Validates the target path of a backup or restore. NotFound (kDirectoryNotFound): even the
// grandparent directory is missing, or the directory or its parent is a dangling symbolic link.
// Both cases suggest a mistyped path or an unmounted disk. AlreadyExists: the path is inside the
// directory of a log.
absl::Status CheckTargetPath(FileSystem* file_system, const std::string& directory);

}  // namespace eventlog::inline v1::internal
