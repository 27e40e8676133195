// The directory that receives a restored log. It cannot be opened as a log before it is complete.
//
// A missing directory is assembled as a sibling and renamed into place. An empty one is filled from
// a subdirectory, with the checkpoint last. So it keeps its owner, mode and encryption policy, and
// may be a mount point.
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
  // AlreadyExists: `directory` is not empty, lies inside a log, or is in use. PermissionDenied:
  // root restores into another user's directory.
  static absl::StatusOr<std::unique_ptr<RestoreTarget>> Open(FileSystem* file_system,
                                                             const std::string& directory,
                                                             const std::string& backup);
  // Removes a copy that was not published.
  ~RestoreTarget();
  RestoreTarget(const RestoreTarget&) = delete;
  RestoreTarget& operator=(const RestoreTarget&) = delete;

  // An empty directory for the copy.
  const std::string& staging() const { return staging_; }
  // Moves the copy, which must be durable, into place.
  absl::Status Publish();

 private:
  RestoreTarget(FileSystem* file_system, std::string directory)
      : file_system_(file_system), directory_(std::move(directory)) {}
  absl::Status Prepare(const std::string& backup);
  absl::StatusOr<bool> CheckIsEmpty() const;
  absl::Status MoveIntoDirectory();

  FileSystem* const file_system_;
  const std::string directory_;
  std::string staging_;
  std::unique_ptr<File> directory_lock_;  // null: the directory did not exist
  std::unique_ptr<File> staging_lock_;    // null: this object does not own the staging directory
};

}  // namespace eventlog::inline v1::internal
