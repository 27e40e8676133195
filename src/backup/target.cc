#include "backup/target.h"

#include <string_view>

#include "backup/backup_directory.h"
#include "base/error.h"
#include "catalog/checkpoint_file.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/leader_epoch.h"
#include "io/durable_file.h"
#include "io/posix_file_system.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::string_view kMarkerText =
    "This directory is a backup of an eventlog log. Restore it with `eventlog restore`.\n"
    "While this file exists, the directory cannot be opened for writing.\n";

absl::Status NotReplaceable(const std::string& directory, std::string_view why) {
  return absl::AlreadyExistsError(fmt::format(
      "{} {}; choose another target directory, or move this one elsewhere", directory, why));
}

}  // namespace

absl::StatusOr<std::unique_ptr<BackupTarget>> BackupTarget::Open(FileSystem* file_system,
                                                                 const std::string& directory,
                                                                 const std::string& source,
                                                                 const Uuid& log_id) {
  std::unique_ptr<BackupTarget> target(
      new BackupTarget(file_system, ResolveTarget(file_system, directory), log_id));
  EVENTLOG_RETURN_IF_ERROR(target->Prepare(source));
  return target;
}

BackupTarget::~BackupTarget() {
  if (lock_ != nullptr) RemoveBackupDirectory(file_system_, staging_, std::move(lock_));
}

// Returns true if the target contains a backup of this log, and false if it is missing or empty.
// Fails if it contains anything else.
absl::StatusOr<bool> BackupTarget::HasPrevious() const {
  const auto names = ListWithoutOsMetadata(file_system_, directory_);
  if (absl::IsNotFound(names.status())) return false;
  if (absl::IsFailedPrecondition(names.status())) {
    return NotReplaceable(directory_, "is not a directory");
  }
  EVENTLOG_RETURN_IF_ERROR(names);
  if (names->empty()) return false;
  const auto checkpoint = ReadCheckpoint(file_system_, directory_);
  if (ReasonOf(checkpoint.status()) == ErrorReason::kDurableDataMissing) {
    return NotReplaceable(directory_, "is not empty, and lacks the checkpoint file of a backup");
  }
  if (!checkpoint.ok()) {
    return NotReplaceable(directory_, fmt::format("has an unreadable checkpoint ({})",
                                                  std::string(checkpoint.status().message())));
  }
  if (checkpoint->log_id != log_id_) return NotReplaceable(directory_, "contains a different log");
  if (!IsBackupEpoch(checkpoint->leader_epoch)) {
    return NotReplaceable(directory_,
                          "is the log itself, or a backup that was opened for writing and may "
                          "have records of its own");
  }
  EVENTLOG_ASSIGN_OR_RETURN(const auto foreign, FindForeignFile(file_system_, directory_));
  if (!foreign.has_value()) return true;
  return NotReplaceable(directory_,
                        fmt::format("contains {}, which is not part of a backup", *foreign));
}

absl::Status BackupTarget::Prepare(const std::string& source) {
  EVENTLOG_RETURN_IF_ERROR(CheckTargetPath(file_system_, directory_));
  EVENTLOG_ASSIGN_OR_RETURN(has_previous_, HasPrevious());
  EVENTLOG_RETURN_IF_ERROR(CheckIsLeftover(file_system_, aside_, source));
  EVENTLOG_ASSIGN_OR_RETURN(lock_, PrepareStagingDirectory(file_system_, staging_, source));
  // Check again with the lock held, because another backup run may have just finished.
  EVENTLOG_ASSIGN_OR_RETURN(has_previous_, HasPrevious());
  if (!has_previous_) {
    // Remove the empty target now. If it cannot be replaced, for example because it is a mount
    // point, the backup then fails before anything is copied.
    const absl::Status removed = RemoveTree(file_system_, directory_, /*depth=*/0);
    EVENTLOG_RETURN_IF_ERROR(
        Annotate(removed, "cannot replace the target; if it is a mount point, use a subdirectory"));
    // If a crash interrupted Publish between its two renames, move the previous backup back.
    // Only a missing checkpoint proves that there is none.
    const absl::Status aside = ReadCheckpoint(file_system_, aside_).status();
    if (ReasonOf(aside) != ErrorReason::kDurableDataMissing) {
      EVENTLOG_RETURN_IF_ERROR(
          Annotate(aside, "cannot read the previous backup; move it elsewhere"));
      EVENTLOG_RETURN_IF_ERROR(file_system_->Rename(aside_, directory_));
      has_previous_ = true;
    }
  }
  RemoveBackupDirectory(file_system_, aside_);
  return absl::OkStatus();
}

// Swaps the staging and target directories atomically if the system supports that. Otherwise uses
// two renames.
absl::Status BackupTarget::Publish() {
  EVENTLOG_RETURN_IF_ERROR(ReplaceFile(file_system_, BackupMarkerPath(staging_), kMarkerText));
  std::unique_ptr<File> previous_lock;
  if (has_previous_) {  // a process may have opened the previous backup since Prepare
    EVENTLOG_ASSIGN_OR_RETURN(previous_lock, LockTarget(file_system_, directory_));
    EVENTLOG_RETURN_IF_ERROR(HasPrevious());
  }
  // From here on, the destructor does not remove the staging directory. After a failed rename or
  // fsync, it is unknown which backup has which name on disk, so both must be kept.
  std::unique_ptr<File> lock = std::move(lock_);
  std::string replaced = staging_;
  absl::Status renamed = has_previous_
                             ? ExchangePosixNames(file_system_, staging_, directory_)
                             : RenameLockedDirectory(file_system_, staging_, directory_, &lock);
  if (absl::IsUnimplemented(renamed)) {
    replaced = aside_;
    EVENTLOG_RETURN_IF_ERROR(
        RenameLockedDirectory(file_system_, directory_, aside_, &previous_lock));
    renamed = RenameLockedDirectory(file_system_, staging_, directory_, &lock);
    if (!renamed.ok()) file_system_->Rename(aside_, directory_).IgnoreError();
  }
  EVENTLOG_RETURN_IF_ERROR(renamed);
  EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(ParentDirectory(directory_)));
  if (has_previous_) RemoveBackupDirectory(file_system_, replaced);
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
