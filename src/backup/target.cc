#include "backup/target.h"

#include <string_view>

#include "backup/backup_directory.h"
#include "base/error.h"
#include "catalog/checkpoint_file.h"
#include "fmt/format.h"
#include "format/leader_epoch.h"
#include "io/durable_file.h"
#include "io/posix_file_system.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status NotReplaceable(const std::string& directory, std::string_view why) {
  return absl::AlreadyExistsError(
      fmt::format("{} {}; choose another directory, or move this one away", directory, why));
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
  if (lock_ != nullptr) RemoveBackupDirectory(file_system_, staging_);
}

// False: the directory is missing or empty.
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
    return NotReplaceable(directory_, "is neither empty nor a backup");
  }
  if (!checkpoint.ok()) {
    return NotReplaceable(directory_, fmt::format("has an unreadable checkpoint ({})",
                                                  std::string(checkpoint.status().message())));
  }
  if (checkpoint->log_id != log_id_) return NotReplaceable(directory_, "has another log");
  if (!IsBackupEpoch(checkpoint->leader_epoch)) {
    return NotReplaceable(directory_,
                          "is the log itself, or a backup that was opened for writing and may "
                          "have records of its own");
  }
  EVENTLOG_ASSIGN_OR_RETURN(const auto foreign, FindForeignFile(file_system_, directory_));
  if (!foreign.has_value()) return true;
  return NotReplaceable(directory_, fmt::format("has {}, which no backup has", *foreign));
}

absl::Status BackupTarget::Prepare(const std::string& source) {
  EVENTLOG_RETURN_IF_ERROR(CheckTargetPath(file_system_, directory_));
  EVENTLOG_ASSIGN_OR_RETURN(has_previous_, HasPrevious());
  EVENTLOG_RETURN_IF_ERROR(CheckIsLeftover(file_system_, aside_, source));
  EVENTLOG_ASSIGN_OR_RETURN(lock_, PrepareStagingDirectory(file_system_, staging_, source));
  EVENTLOG_ASSIGN_OR_RETURN(has_previous_, HasPrevious());  // another run may have just ended
  if (!has_previous_) {
    // An empty directory that cannot be replaced, such as a mount point, fails before the copy.
    const absl::Status removed = RemoveTree(file_system_, directory_, /*depth=*/0);
    EVENTLOG_RETURN_IF_ERROR(
        Annotate(removed, "cannot replace the target; if it is a mount point, use a subdirectory"));
    // A crash may have interrupted Publish.
    if (ReadCheckpoint(file_system_, aside_).ok()) {
      EVENTLOG_RETURN_IF_ERROR(file_system_->Rename(aside_, directory_));
      has_previous_ = true;
    }
  }
  RemoveBackupDirectory(file_system_, aside_);
  return absl::OkStatus();
}

// Exchanges the two directories atomically where the system can. Elsewhere it takes two renames.
absl::Status BackupTarget::Publish() {
  std::unique_ptr<File> previous_lock;
  if (has_previous_) {  // a process may have opened it since
    EVENTLOG_ASSIGN_OR_RETURN(previous_lock, LockTarget(file_system_, directory_));
    EVENTLOG_RETURN_IF_ERROR(HasPrevious());
  }
  // After an error it is unknown which name each directory has on the device, so both stay.
  const std::unique_ptr<File> lock = std::move(lock_);
  std::string replaced = staging_;
  absl::Status renamed = has_previous_ ? ExchangePosixNames(file_system_, staging_, directory_)
                                       : file_system_->Rename(staging_, directory_);
  if (absl::IsUnimplemented(renamed)) {
    replaced = aside_;
    EVENTLOG_RETURN_IF_ERROR(file_system_->Rename(directory_, aside_));
    renamed = file_system_->Rename(staging_, directory_);
    if (!renamed.ok()) file_system_->Rename(aside_, directory_).IgnoreError();
  }
  EVENTLOG_RETURN_IF_ERROR(renamed);
  EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(ParentDirectory(directory_)));
  if (has_previous_) RemoveBackupDirectory(file_system_, replaced);
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
