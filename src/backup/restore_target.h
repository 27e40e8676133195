// The target directory of a restore. It cannot be opened as a log until the restore is complete.
//
// If the directory does not exist, the log is assembled in a sibling directory, which is then
// renamed. If the directory exists and is empty, the log is assembled in a subdirectory, and its
// files are then moved up, with the checkpoint last. An existing directory thus keeps its owner,
// mode and encryption policy, and may be a mount point.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

class RestoreTarget {
 public:
  // `backup` is the directory to restore from, or empty if the source is a store. In that case, the
  // staging directory keeps the segments of an interrupted restore.
  // AlreadyExists: `directory` is not empty, is inside a log, or is in use. PermissionDenied: the
  // process runs as root, and the directory belongs to another user.
  static absl::StatusOr<std::unique_ptr<RestoreTarget>> Open(FileSystem* file_system,
                                                             const std::string& directory,
                                                             const std::string& backup);
  // Removes the staging directory unless Publish or KeepStaging was called.
  ~RestoreTarget();
  RestoreTarget(const RestoreTarget&) = delete;
  RestoreTarget& operator=(const RestoreTarget&) = delete;

  // Returns the staging directory, in which the caller assembles the restored log.
  const std::string& staging() const { return staging_; }
  // Moves the restored log from the staging directory to the target. Its files must already be
  // durable.
  absl::Status Publish();
  void KeepStaging() { staging_lock_.reset(); }

 private:
  RestoreTarget(FileSystem* file_system, std::string directory)
      : file_system_(file_system), directory_(std::move(directory)) {}
  absl::Status Prepare(const std::string& backup);
  absl::StatusOr<bool> CheckIsEmpty() const;
  absl::Status MoveIntoDirectory();

  FileSystem* const file_system_;
  const std::string directory_;
  std::string staging_;
  std::unique_ptr<File> directory_lock_;  // null if the target directory did not exist
  std::unique_ptr<File> staging_lock_;    // null unless this object owns the staging directory
};

}  // namespace eventlog::inline v1::internal
