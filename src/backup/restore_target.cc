#include "backup/restore_target.h"

#include <algorithm>

#include "backup/backup_directory.h"
#include "base/error.h"
#include "catalog/checkpoint_file.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/restore_staging.h"
#include "io/directory_lock.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<std::unique_ptr<RestoreTarget>> RestoreTarget::Open(FileSystem* file_system,
                                                                   const std::string& directory,
                                                                   const std::string& backup) {
  std::unique_ptr<RestoreTarget> target(
      new RestoreTarget(file_system, ResolveTarget(file_system, directory)));
  EVENTLOG_RETURN_IF_ERROR(target->Prepare(backup));
  return target;
}

RestoreTarget::~RestoreTarget() {
  if (staging_lock_ != nullptr) {
    RemoveBackupDirectory(file_system_, staging_, std::move(staging_lock_));
  }
}

// Fails unless the target directory is empty or contains only files that an interrupted Publish
// moved into it. Returns true in the second case, which is recognized by the checkpoint still being
// in the staging directory.
absl::StatusOr<bool> RestoreTarget::CheckIsEmpty() const {
  auto names = ListWithoutOsMetadata(file_system_, directory_);
  if (absl::IsFailedPrecondition(names.status())) {
    return absl::AlreadyExistsError(directory_ + " is not a directory");
  }
  EVENTLOG_RETURN_IF_ERROR(names);
  const bool is_interrupted = ReadCheckpoint(file_system_, staging_).ok();
  std::erase_if(*names, [is_interrupted](const std::string& name) {
    return name == "lock" || name == "lost+found" || name == kRestoreStagingName ||
           (is_interrupted && (name == "segments" || name == "journal" || name == "catalog"));
  });
  if (names->empty()) return is_interrupted;
  return absl::AlreadyExistsError(
      fmt::format("cannot restore into {}: it must be missing or empty, but contains {}; move its "
                  "contents away first",
                  directory_, *std::min_element(names->begin(), names->end())));
}

absl::Status RestoreTarget::Prepare(const std::string& backup) {
  EVENTLOG_RETURN_IF_ERROR(CheckTargetPath(file_system_, directory_));
  const std::string sibling = directory_ + std::string(kRestoreStagingName);
  const absl::Status listed = file_system_->List(directory_).status();
  if (absl::IsInternal(listed)) return listed;
  if (absl::IsNotFound(listed)) {
    staging_ = sibling;
  } else {
    staging_ = fmt::format("{}/{}", directory_, kRestoreStagingName);
    EVENTLOG_RETURN_IF_ERROR(CheckIsEmpty());  // check before locking creates a lock file
    if (IsPosix(file_system_)) EVENTLOG_RETURN_IF_ERROR(CheckRootOwnsDirectory(directory_));
    EVENTLOG_ASSIGN_OR_RETURN(directory_lock_, LockTarget(file_system_, directory_));
    EVENTLOG_ASSIGN_OR_RETURN(const bool is_interrupted, CheckIsEmpty());
    // An earlier run may have started before the directory existed.
    if (file_system_->List(sibling).ok()) {
      EVENTLOG_ASSIGN_OR_RETURN(auto lock, PrepareStagingDirectory(file_system_, sibling, backup));
      RemoveBackupDirectory(file_system_, sibling, std::move(lock));
    }
    if (is_interrupted) {
      EVENTLOG_RETURN_IF_ERROR(RemoveBackupFiles(file_system_, directory_));
      EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(directory_));
    }
  }
  const auto segments = backup.empty() ? LeftoverSegments::kKeep : LeftoverSegments::kRemove;
  EVENTLOG_ASSIGN_OR_RETURN(staging_lock_,
                            PrepareStagingDirectory(file_system_, staging_, backup, segments));
  return absl::OkStatus();
}

// Moves the checkpoint last. Until then, Log::Open rejects the incomplete directory, because it has
// segments or topics but no checkpoint.
absl::Status RestoreTarget::MoveIntoDirectory() {
  for (const auto path_of : {CatalogPath, SegmentsDirectory, JournalDirectory, CheckpointPath}) {
    EVENTLOG_RETURN_IF_ERROR(file_system_->Rename(path_of(staging_), path_of(directory_)));
    EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(directory_));
    EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(staging_));
  }
  return absl::OkStatus();
}

absl::Status RestoreTarget::Publish() {
  // From here on, the destructor does not remove the staging directory. After an error, the next
  // restore removes it.
  std::unique_ptr<File> lock = std::move(staging_lock_);
  if (directory_lock_ != nullptr) {
    EVENTLOG_RETURN_IF_ERROR(MoveIntoDirectory());
    RemoveBackupDirectory(file_system_, staging_, std::move(lock));
    return absl::OkStatus();
  }
  EVENTLOG_RETURN_IF_ERROR(RenameLockedDirectory(file_system_, staging_, directory_, &lock));
  return file_system_->SyncDirectory(ParentDirectory(directory_));
}

}  // namespace eventlog::inline v1::internal
