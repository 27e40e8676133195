// The segments of one partition that need an fsync, and whether its directory needs one.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

class Segment;

// Thread-safe. Add and Forget never wait for an fsync. The fsyncs run one at a time, and none is
// retried after one has failed (R19).
class UnsyncedFiles {
 public:
  UnsyncedFiles(FileSystem* file_system, std::string directory)
      : file_system_(file_system), directory_(std::move(directory)) {}

  // Call these after the change.
  void Add(const std::shared_ptr<Segment>& segment);
  void AddDirectory();
  // The directory was created, so its next fsync must be followed by one of its parent.
  void AddParent();
  void Forget(const std::shared_ptr<Segment>& segment);
  // Forgets all changes, and a failure.
  void Clear();
  // Whether nothing was added since the last Sync began.
  bool empty() const;
  bool has_directory() const;

  // Makes all changes durable that were added before the call.
  absl::Status Sync();
  // Renames a file of the directory durably.
  absl::Status Rename(const std::string& from, const std::string& to);
  // Removes the directory if it is empty. It then needs no fsync.
  void RemoveDirectory();

 private:
  absl::Status NoteResult(absl::Status synced) ABSL_EXCLUSIVE_LOCKS_REQUIRED(sync_mutex_);

  FileSystem* const file_system_;
  const std::string directory_;
  Mutex sync_mutex_;  // acquired before mutex_
  absl::Status failure_ ABSL_GUARDED_BY(sync_mutex_);
  mutable Mutex mutex_;
  std::vector<std::shared_ptr<Segment>> segments_ ABSL_GUARDED_BY(mutex_);
  bool has_directory_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_parent_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace eventlog::inline v1::internal
