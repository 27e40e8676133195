#include "backup/backup.h"

#include <utility>

#include "backup/copier.h"
#include "backup/loss_check.h"
#include "backup/restore_target.h"
#include "backup/source.h"
#include "backup/target.h"
#include "base/error.h"
#include "base/log_time.h"
#include "fmt/format.h"
#include "format/leader_epoch.h"

namespace eventlog::inline v1::internal {
namespace {

// The steps that are common to a backup and a restore.
class CopyRun {
 public:
  explicit CopyRun(const BackupInput& input) : input_(input), time_(input.clock) {}

  absl::Status Start();
  const Uuid& log_id() const { return log_id_; }
  const CutSource& source() const { return source_; }
  // Finds a consistent cut of the source and copies it. Returns the catalog and checkpoint of that
  // cut.
  absl::StatusOr<LogMetadataFiles> CopyWith(LogCopier* copier);

 private:
  const BackupInput& input_;
  LogTime time_;
  LogMoment started_;
  Uuid log_id_;
  CutSource source_;
};

absl::Status CopyRun::Start() {
  if (input_.directory.empty()) {
    return MakeError(ErrorReason::kInvalidOption, "the name of the target directory is empty");
  }
  if (input_.directory.starts_with("s3://")) {
    return MakeError(ErrorReason::kInvalidOption,
                     input_.directory +
                         " is not a directory; to back up to S3, use `eventlog backup` "
                         "(ContinuousBackup)");
  }
  LogMetadataFiles metadata;
  EVENTLOG_ASSIGN_OR_RETURN(source_,
                            OpenCutSource(input_.file_system, input_.log_directory, &metadata));
  source_.hold_metadata = input_.hold_metadata;
  time_.ContinueFrom(metadata.checkpoint.made, metadata.checkpoint.clock);
  started_ = time_.Now();
  log_id_ = metadata.checkpoint.log_id;
  return absl::OkStatus();
}

absl::StatusOr<LogMetadataFiles> CopyRun::CopyWith(LogCopier* copier) {
  LogMetadataFiles copied;
  const auto copy = [&]() -> absl::Status {
    EVENTLOG_RETURN_IF_ERROR(input_.on_copied(0));
    source_.short_lived = copier->short_lived();
    EVENTLOG_ASSIGN_OR_RETURN(LogCut cut, FindCut(source_));
    if (cut.metadata.checkpoint.log_id != log_id_) {
      return absl::FailedPreconditionError(input_.log_directory +
                                           " was replaced by another log during the copy");
    }
    EVENTLOG_RETURN_IF_ERROR(copier->Copy(cut, started_, time_.history()));
    copied = std::move(cut.metadata);
    return absl::OkStatus();
  };
  EVENTLOG_RETURN_IF_ERROR(RetryWhileChanging(copy));
  return copied;
}

absl::Status WithRemedy(const absl::Status& status, std::string_view remedy) {
  if (!absl::IsDataLoss(status)) return status;
  return MakeError(ReasonOf(status), fmt::format("{}; {}", std::string(status.message()), remedy));
}

}  // namespace

absl::Status BackUp(const BackupInput& input) {
  CopyRun run(input);
  EVENTLOG_RETURN_IF_ERROR(WithRemedy(run.Start(),
                                      "no backup was made or replaced. The log's metadata cannot "
                                      "be repaired; restore the log from a backup"));
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto target,
      BackupTarget::Open(input.file_system, input.directory, input.log_directory, run.log_id()));
  LogCopier copier(
      run.source(), target->staging(), target->previous(),
      {.verify_all = input.options.verify, .overlap = input.overlap, .on_copied = input.on_copied});
  const auto source = run.CopyWith(&copier);
  EVENTLOG_RETURN_IF_ERROR(WithRemedy(
      source.status(),
      "no backup was made or replaced. Replace the corrupt segment with its copy from a backup, or "
      "discard its records with `eventlog recover --mode skip`; then run the backup again"));
  if (!target->previous().empty() && (!input.options.force || input.findings != nullptr)) {
    auto repaired = CompareBackups(
        {input.file_system, target->previous(), target->staging(), &*source, &copier});
    if (!repaired.ok() && !input.options.force) {
      return WithRemedy(
          repaired.status(),
          fmt::format("{} was not replaced. Back up to another directory, or discard its records "
                      "with --force (BackupOptions::force)",
                      input.directory));
    }
    if (input.findings != nullptr) {
      input.findings->overridden = repaired.status();
      if (repaired.ok()) input.findings->repaired = *std::move(repaired);
    }
  }
  return target->Publish();
}

absl::Status Restore(const BackupInput& input) {
  CopyRun run(input);
  EVENTLOG_RETURN_IF_ERROR(
      WithRemedy(run.Start(),
                 "nothing was restored. Use another backup, or print the records of each segment "
                 "of this one with `eventlog dump FILE --records`"));
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto target,
      RestoreTarget::Open(input.file_system, input.directory, input.log_directory));
  LogCopier copier(run.source(), target->staging(), /*previous=*/"",
                   {.may_link = false, .overlap = input.overlap, .on_copied = input.on_copied});
  EVENTLOG_RETURN_IF_ERROR(
      WithRemedy(run.CopyWith(&copier).status(),
                 "nothing was restored. If the log still exists, repair the backup with `eventlog "
                 "backup --verify`. Otherwise use another backup, or copy this one, remove "
                 "the copy's file this-is-a-backup, and run `eventlog recover --mode skip` on it"));
  return target->Publish();
}

absl::StatusOr<absl::Time> ReadBackupTime(FileSystem* file_system, const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto metadata, ReadSourceMetadata(file_system, directory));
  if (IsBackupEpoch(metadata.checkpoint.leader_epoch)) {
    return absl::FromUnixMillis(metadata.checkpoint.made.wall_ms);
  }
  return absl::FailedPreconditionError(
      directory + " is not a backup: it is a log that has been opened for writing");
}

}  // namespace eventlog::inline v1::internal
