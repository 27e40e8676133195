#include <algorithm>
#include <string>
#include <vector>

#include "backup/restore_target.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/validation_errors.h"
#include "catalog/checkpoint_file.h"
#include "catalog/topic_config.h"
#include "continuous_backup/lineage.h"
#include "continuous_backup/log_download.h"
#include "continuous_backup/option_defaults.h"
#include "continuous_backup/point_selection.h"
#include "continuous_backup/retrying_store.h"
#include "continuous_backup/topic_import.h"
#include "eventlog/continuous_backup.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace internal {
namespace {

class StoreRestore {
 public:
  explicit StoreRestore(const StoreRestoreOptions& options)
      : options_(options),
        store_(options.store.get(), options.clock, options.retry_period, warn_) {}

  absl::StatusOr<RestorePoint> Run();

 private:
  absl::Status Select();
  // `Target` is RestoreTarget or TopicImport.
  template <typename Target>
  absl::Status DownloadInto(Target* target);
  absl::Status RestoreLog();
  absl::Status RestoreTopic();
  absl::Status TakeOverStore(const std::string& staging);
  absl::Status StoreAsNewest(const std::string& staging) const;

  const StoreRestoreOptions& options_;
  Mutex warning_mutex_;
  const LogDownload::Warn warn_ = [this](const std::string& message) {
    MutexLock lock(&warning_mutex_);
    if (options_.on_warning) options_.on_warning(message);
  };
  RetryingStore store_;
  SelectedPoint selected_;
  std::vector<LostRecords> losses_;
};

absl::Status StoreRestore::Select() {
  EVENTLOG_ASSIGN_OR_RETURN(selected_, SelectPoint(&store_, options_.at));
  for (const std::string& warning : selected_.warnings) warn_(warning);
  if (selected_.loss.ok()) return absl::OkStatus();
  if (!options_.salvage || selected_.point.number == 0) {
    return ExplainLoss(&store_, selected_, {.point = selected_.lost_point}, selected_.loss);
  }
  warn_(fmt::format("the changes after {} are lost: {}", TimeOfPoint(selected_.point),
                    std::string(selected_.loss.message())));
  return absl::OkStatus();
}

template <typename Target>
absl::Status StoreRestore::DownloadInto(Target* target) {
  LogDownload download(options_, &store_, selected_.point, target->staging(), warn_);
  const absl::Status downloaded = download.Run();
  if (downloaded.ok()) {
    selected_.point = download.point();
    losses_ = download.losses();
    return absl::OkStatus();
  }
  if (!store_.has_failed() || absl::IsDataLoss(downloaded)) {
    return options_.salvage ? downloaded
                            : ExplainLoss(&store_, selected_, download.lost(), downloaded);
  }
  target->KeepStaging();
  return {downloaded.code(), fmt::format("{}; repeat the restore to resume it, or remove {}",
                                         std::string(downloaded.message()), target->staging())};
}

absl::Status StoreRestore::TakeOverStore(const std::string& staging) {
  const PointHeader& point = selected_.point;
  const auto prepare = [&](PointHeader start) -> absl::StatusOr<PointHeader> {
    if (start.log_id != point.log_id) {
      return absl::FailedPreconditionError(store_.location() + " now has another log");
    }
    BeginGeneration(&start);
    start.leader_epoch = ResumedEpoch(std::max(start.leader_epoch, point.leader_epoch));
    return start;
  };
  FileSystem* const file_system = options_.file_system;
  EVENTLOG_ASSIGN_OR_RETURN(Checkpoint checkpoint, ReadCheckpoint(file_system, staging));
  EVENTLOG_ASSIGN_OR_RETURN(const PointHeader start, PutStartPoint(&store_, prepare));
  checkpoint.leader_epoch = start.leader_epoch;
  EVENTLOG_RETURN_IF_ERROR(
      ReplaceFile(file_system, CheckpointPath(staging), EncodeCheckpoint(checkpoint)));
  const bool goes_back = options_.at != absl::InfiniteFuture() && start.previous != point.number;
  return goes_back ? StoreAsNewest(staging) : absl::OkStatus();
}

// Stores a restore point of the restored log. Otherwise the abandoned changes would remain the
// newest state in the store until the application's backup runs.
absl::Status StoreRestore::StoreAsNewest(const std::string& staging) const {
  EVENTLOG_ASSIGN_OR_RETURN(ContinuousBackup backup,
                            ContinuousBackup::Start({.directory = staging,
                                                     .store = options_.store,
                                                     .file_system = options_.file_system,
                                                     .clock = options_.clock}));
  for (;;) {
    const absl::Status stored = backup.CatchUp(std::max(options_.retry_period, absl::Seconds(1)));
    const bool is_uploading = absl::IsDeadlineExceeded(stored) && backup.Describe().error.ok();
    if (!is_uploading)
      return Annotate(stored, "cannot store the restored state; repeat the restore");
  }
}

absl::Status StoreRestore::RestoreLog() {
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto target,
      RestoreTarget::Open(options_.file_system, options_.directory, /*backup=*/""));
  EVENTLOG_RETURN_IF_ERROR(DownloadInto(target.get()));
  const absl::Status resumed =
      options_.resume ? TakeOverStore(target->staging()) : absl::OkStatus();
  if (store_.has_failed()) target->KeepStaging();
  return resumed.ok() ? target->Publish() : resumed;
}

absl::Status StoreRestore::RestoreTopic() {
  const int64_t newest = selected_.point.number;
  if (options_.at == absl::InfiniteFuture()) {
    EVENTLOG_ASSIGN_OR_RETURN(selected_.point,
                              FindPointWithTopic(&store_, selected_.point, options_.topic));
  }
  const bool precedes_deletion = selected_.point.number != newest;
  EVENTLOG_ASSIGN_OR_RETURN(const auto import, TopicImport::Open(options_));
  EVENTLOG_RETURN_IF_ERROR(DownloadInto(import.get()));
  return import->Commit(selected_.point.leader_epoch, precedes_deletion);
}

absl::StatusOr<RestorePoint> StoreRestore::Run() {
  EVENTLOG_RETURN_IF_ERROR(Select());
  EVENTLOG_RETURN_IF_ERROR(options_.topic.empty() ? RestoreLog() : RestoreTopic());
  for (const LostRecords& lost : losses_) {
    if (options_.on_loss) options_.on_loss(lost);
  }
  return DescribePoint(selected_.point);
}

}  // namespace
}  // namespace internal

absl::StatusOr<RestorePoint> RestoreFromStore(const StoreRestoreOptions& options) {
  const StoreRestoreOptions complete = internal::WithSystemDefaults(options);
  internal::ValidationErrors errors;
  errors.Require(!options.directory.empty(), "directory must not be empty");
  errors.Require(options.store != nullptr, "store must not be null");
  errors.Require(options.retry_period >= absl::ZeroDuration(), "retry_period must not be negative");
  errors.Require(options.topic.empty() || !options.resume, "topic and resume exclude each other");
  errors.Require(options.topic.empty() || internal::CheckUserTopicName(options.topic).ok(),
                 "topic must be a valid name, and not that of an internal topic");
  EVENTLOG_RETURN_IF_ERROR(errors.Check("StoreRestoreOptions"));
  return internal::StoreRestore(complete).Run();
}

}  // namespace eventlog::inline v1
