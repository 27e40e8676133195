// The directory that receives a backup. The copy is assembled in a sibling directory, which
// replaces the previous backup when it is complete.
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
  // `source`, `log_id`: of the log that is copied. AlreadyExists: `directory` has anything but a
  // backup of this log, lies inside a log, or is in use by another backup run.
  static absl::StatusOr<std::unique_ptr<BackupTarget>> Open(FileSystem* file_system,
                                                            const std::string& directory,
                                                            const std::string& source,
                                                            const Uuid& log_id);
  // Removes a copy that was not published.
  ~BackupTarget();
  BackupTarget(const BackupTarget&) = delete;
  BackupTarget& operator=(const BackupTarget&) = delete;

  // An empty directory for the copy.
  const std::string& staging() const { return staging_; }
  // The previous backup. Empty if there is none.
  std::string previous() const { return has_previous_ ? directory_ : std::string(); }
  // Renames the copy, which must be durable, into place, and removes the previous backup.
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
  // A run deletes backups in these two directories, so they have names that no user would choose.
  const std::string staging_;
  const std::string aside_;  // has the previous backup between the two renames of Publish
  const Uuid log_id_;
  bool has_previous_ = false;
  std::unique_ptr<File> lock_;  // of the staging directory; null: this object does not own it
};

}  // namespace eventlog::inline v1::internal
