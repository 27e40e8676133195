// The target directory of a backup. The new backup is assembled in a sibling staging directory.
// Once it is complete, it replaces the previous backup.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/uuid.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

class BackupTarget {
 public:
  // `source` and `log_id` are the directory and ID of the log to back up. AlreadyExists:
  // `directory` contains something other than a backup of this log, is inside a log, or is in use
  // by another backup run.
  static absl::StatusOr<std::unique_ptr<BackupTarget>> Open(FileSystem* file_system,
                                                            const std::string& directory,
                                                            const std::string& source,
                                                            const Uuid& log_id);
  // Removes the staging directory unless Publish has started to rename it.
  ~BackupTarget();
  BackupTarget(const BackupTarget&) = delete;
  BackupTarget& operator=(const BackupTarget&) = delete;

  // Returns the empty staging directory, in which the caller assembles the new backup.
  const std::string& staging() const { return staging_; }
  // Returns the directory of the previous backup, or an empty string if there is none.
  std::string previous() const { return has_previous_ ? directory_ : std::string(); }
  // Renames the staging directory to the target, and removes the previous backup. The files of the
  // new backup must already be durable.
  absl::Status Publish();

 private:
  BackupTarget(FileSystem* file_system, std::string directory, const Uuid& log_id)
      : file_system_(file_system),
        directory_(std::move(directory)),
        staging_(directory_ + ".eventlog-new.tmp"),
        aside_(directory_ + ".eventlog-old.tmp"),
        log_id_(log_id) {}
  absl::StatusOr<bool> HasPrevious() const;
  absl::Status Prepare(const std::string& source);

  FileSystem* const file_system_;
  const std::string directory_;
  // A backup run deletes the contents of these two directories, so they have names that no user
  // would choose.
  const std::string staging_;
  const std::string aside_;  // holds the previous backup between the two renames in Publish
  const Uuid log_id_;
  bool has_previous_ = false;
  // Lock on the staging directory. Null unless this object owns that directory.
  std::unique_ptr<File> lock_;
};

}  // namespace eventlog::inline v1::internal
