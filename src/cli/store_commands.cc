// backup, backup-init, backup-status and restore for the store of a continuous backup.
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "cli/commands.h"
#include "cli/disk_usage.h"
#include "cli/duration_arg.h"
#include "cli/open_store.h"
#include "cli/progress.h"
#include "cli/result.h"
#include "cli/stop.h"
#include "cli/table.h"
#include "eventlog/continuous_backup.h"
#include "eventlog/errors.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "text/time_text.h"
#ifdef EVENTLOG_HAS_KAFKA
#include "net/metrics_server.h"
#endif

namespace eventlog::inline v1::cli {
namespace {

using BackupState = ContinuousBackupDescription::State;

constexpr absl::Duration kBackupCheckInterval = absl::Milliseconds(100);

std::string TimeOf(const RestorePoint& point) {
  return text::TimeText(absl::ToUnixMillis(point.time));
}

bool HasStopped(const ContinuousBackupDescription& status) {
  return status.state == BackupState::kFenced || status.state == BackupState::kFailed;
}

// Later, such errors are retried, because credentials may be renewed and disks mounted again.
bool IsMisconfigured(const ContinuousBackupDescription& status) {
  return status.uploaded_bytes == 0 &&
         (absl::IsUnauthenticated(status.error) || absl::IsPermissionDenied(status.error) ||
          absl::IsNotFound(status.error));
}

// A time in the future is probably a local time, and would select the state that is to be undone.
absl::Status CheckNotInFuture(const StoreRestoreOptions& options) {
  const absl::Time now = Clock::System()->Now();
  if (options.at <= now + absl::Seconds(1) || options.at == absl::InfiniteFuture()) {
    return absl::OkStatus();
  }
  const auto store = CheckStore({.store = options.store});
  // The clock of the backup's machine may be ahead of this one.
  if (!store.ok() || options.at <= store->newest.time) return absl::OkStatus();
  return absl::InvalidArgumentError(fmt::format(
      "--at is in the future: it is now {}. Write a local time with its offset, such as "
      "+02:00 instead of Z, or omit --at to restore the newest state",
      text::TimeText(absl::ToUnixMillis(now))));
}

absl::StatusOr<int> ExitAfter(const absl::Status& error) {
  if (!absl::IsAborted(error)) return error;
  Note(std::string(error.message()));
  return kExitFenced;
}

std::string RestoreSummary(const RestoreCommand& command, const RestorePoint& point,
                           const std::vector<LostRecords>& losses) {
  std::string text;
  for (const LostRecords& lost : losses) {
    text += fmt::format("lost offsets {} to {} of {}-{}\n", lost.first_offset, lost.end_offset - 1,
                        lost.topic, lost.partition);
  }
  if (!command.topic.empty()) {
    return text + fmt::format("restored the topic {} into {} as of {}\n", command.topic,
                              command.directory, TimeOf(point));
  }
  const std::string extent = losses.empty() ? HumanBytes(point.bytes) + " verified"
                                            : "verified, without the lost offsets above";
  return text + fmt::format("restored {} as of {}: {}{}\n", command.directory, TimeOf(point),
                            extent,
                            command.resume ? "; only this log can continue the backup" : "");
}

// Prints each change of a backup's status on standard error.
class StatusNotes {
 public:
  explicit StatusNotes(std::string store) : store_(std::move(store)) {}

  void NoteWarning(const ContinuousBackupDescription& status) {
    if (std::exchange(warning_, status.warning) != status.warning) Note("warning: " + warning_);
  }
  void NoteState(const ContinuousBackupDescription& status) {
    // The messages of one outage differ in details, such as the names of objects.
    const std::pair state(status.state, status.error.code());
    if (std::exchange(state_, state) == state) return;
    if (status.state == BackupState::kCurrent) return Note(store_ + " is up to date");
    Note(fmt::format("{} is behind: {}", store_,
                     status.error.ok() ? "uploading" : Describe(status.error)));
  }

 private:
  const std::string store_;
  std::string warning_;
  std::optional<std::pair<BackupState, absl::StatusCode>> state_;
};

// Gives up if the attempts fail for about ten seconds without progress.
absl::Status UploadOnce(const BackupCommand& command, ContinuousBackup* backup,
                        StatusNotes* notes) {
  constexpr absl::Duration kMaxFailure = absl::Seconds(10);
  Progress progress({.what = "backing up " + command.directory,
                     .total = BytesUnder(internal::SegmentsDirectory(command.directory), ".log")},
                    command.progress);
  absl::Time progressed = Clock::System()->Now();
  for (int64_t uploaded = 0;; absl::SleepFor(kBackupCheckInterval)) {
    const ContinuousBackupDescription status = backup->Describe();
    notes->NoteWarning(status);
    if (status.points > 0) return absl::OkStatus();
    if (status.error.ok() || status.uploaded_bytes > uploaded) progressed = Clock::System()->Now();
    progress.Add(status.uploaded_bytes - std::exchange(uploaded, status.uploaded_bytes));
    if (HasStopped(status) || IsMisconfigured(status) ||
        Clock::System()->Now() - progressed > kMaxFailure)
      return status.error;
  }
}

absl::Status Follow(const BackupCommand& command, ContinuousBackup* backup, StatusNotes* notes) {
  constexpr absl::Duration kLastUpload = absl::Seconds(30);
#ifdef EVENTLOG_HAS_KAFKA
  std::unique_ptr<net::MetricsServer> metrics;
  if (!command.metrics.empty()) {
    const auto text = [backup] { return PrometheusText(backup->Describe()); };
    const auto owner = command.allow_local_users ? std::nullopt : std::optional(command.directory);
    EVENTLOG_ASSIGN_OR_RETURN(metrics, net::MetricsServer::Start(command.metrics, owner, text));
    Note(fmt::format("metrics are at http://{}/metrics", metrics->address()));
  }
#else
  if (!command.metrics.empty()) {
    return absl::UnimplementedError("--metrics needs an executable with EVENTLOG_BUILD_KAFKA");
  }
#endif
  for (; !StopRequested(); absl::SleepFor(kBackupCheckInterval)) {
    const ContinuousBackupDescription status = backup->Describe();
    if (HasStopped(status) || IsMisconfigured(status)) return status.error;
    notes->NoteWarning(status);
    notes->NoteState(status);
  }
  Note("uploading the last changes");
  return backup->CatchUp(kLastUpload);
}

}  // namespace

absl::StatusOr<int> RunStoreBackup(const BackupCommand& command, Output* output) {
  ContinuousBackupOptions options = {
      .directory = command.directory, .force = command.force, .verify = command.verify};
  EVENTLOG_ASSIGN_OR_RETURN(options.interval,
                            ParseDurationArg("--every", command.every, options.interval));
  if (!command.keep.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(options.keep, ParseDurationArg("--keep", command.keep, {}));
  }
  EVENTLOG_ASSIGN_OR_RETURN(options.store, OpenStore(command.target, command.store));
  if (command.follow) StopOnSignals();
  StatusNotes notes(command.target);
  EVENTLOG_ASSIGN_OR_RETURN(ContinuousBackup backup, ContinuousBackup::Start(options));
  absl::Status done = (command.follow ? Follow : UploadOnce)(command, &backup, &notes);
  if (done.ok() && !command.follow) {
    done = backup.FinishMaintenance(absl::InfiniteDuration());
    notes.NoteWarning(backup.Describe());
  }
  if (!done.ok()) return ExitAfter(done);
  const ContinuousBackupDescription status = backup.Describe();
  backup.Close();
  // Unless the maintenance has just checked them, objects may have disappeared.
  if (command.follow || status.errors > 0) {
    EVENTLOG_RETURN_IF_ERROR(CheckStore({.store = options.store}));
  }
  return PrintReport(fmt::format("{} is up to date: {} uploaded\n", command.target,
                                 HumanBytes(status.uploaded_bytes)),
                     output);
}

absl::StatusOr<int> RunBackupInit(const BackupInitCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto store, OpenStore(command.location, command.store));
  EVENTLOG_RETURN_IF_ERROR(InitializeStore(store.get()));
  return PrintReport("initialized " + command.location + "\n", output);
}

absl::StatusOr<int> RunStoreRestore(const RestoreCommand& command, Output* output) {
  StoreRestoreOptions options = {.directory = command.directory,
                                 .resume = command.resume,
                                 .topic = command.topic,
                                 .salvage = command.salvage};
  EVENTLOG_ASSIGN_OR_RETURN(options.retry_period, ParseDurationArg("--retry-for", command.retry_for,
                                                                   options.retry_period));
  if (!command.at.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t time_ms, text::ParseTimeMs("--at", command.at));
    options.at = absl::FromUnixMillis(time_ms);
  }
  EVENTLOG_ASSIGN_OR_RETURN(options.store, OpenStore(command.backup, command.store));
  EVENTLOG_RETURN_IF_ERROR(CheckNotInFuture(options));
  // The restore reports or retries the errors of the store itself.
  const absl::StatusOr<bool> is_new = command.if_missing ? IsNewStore(options.store.get()) : false;
  if (ReasonOf(is_new.status()) == ErrorReason::kDirectoryNotFound) return is_new.status();
  if (is_new.value_or(false)) {
    return PrintReport(command.backup + " is new: nothing to restore\n", output);
  }
  std::vector<LostRecords> losses;
  options.on_loss = [&losses](const LostRecords& lost) { losses.push_back(lost); };
  options.on_warning = [](const std::string& message) { Note("warning: " + message); };
  std::optional<Progress> progress;
  options.on_progress = [&, shown = int64_t{0}](int64_t bytes, int64_t total) mutable {
    if (!progress.has_value()) {
      progress.emplace(Progress::Work{.what = "restoring " + command.backup, .total = total},
                       command.progress);
    }
    progress->Add(bytes - std::exchange(shown, bytes));
  };
  const absl::StatusOr<RestorePoint> point = RestoreFromStore(options);
  progress.reset();
  EVENTLOG_RETURN_IF_ERROR(point);
  if (command.topic.empty()) {
    NoteRootOwnership(command.directory);
  } else {
    Note(
        "warning: records that were erased or deleted after that time are back; repeat those "
        "erasures");
  }
  return PrintReport(RestoreSummary(command, *point, losses), output);
}

absl::StatusOr<int> RunStoreStatus(const BackupStatusCommand& command, Output* output) {
  StoreCheckOptions options = {.directory = command.log};
  EVENTLOG_ASSIGN_OR_RETURN(options.max_lag,
                            ParseDurationArg("--max-behind", command.max_behind, options.max_lag));
  EVENTLOG_ASSIGN_OR_RETURN(
      const absl::Duration max_age,
      ParseDurationArg("--max-age", command.max_age, absl::InfiniteDuration()));
  EVENTLOG_ASSIGN_OR_RETURN(options.store, OpenStore(command.backup, command.store));
  const absl::StatusOr<StoreDescription> store = CheckStore(options);
  if (!store.ok() && !absl::IsInvalidArgument(store.status()) && !command.log.empty()) {
    Note(fmt::format("{} may be behind {}, because the two cannot be compared", command.backup,
                     command.log));
  }
  EVENTLOG_RETURN_IF_ERROR(store);
  const absl::Duration age = Clock::System()->Now() - store->newest.time;
  const bool is_behind = store->lag > options.max_lag;
  const bool is_old = absl::AbsDuration(age) > max_age;
  nlohmann::ordered_json json = {{"ok", !is_behind && !is_old},
                                 {"time", absl::ToUnixMillis(store->newest.time)},
                                 {"age_ms", absl::ToInt64Milliseconds(age)},
                                 {"oldest_time", absl::ToUnixMillis(store->oldest.time)},
                                 {"generation", store->newest.generation},
                                 {"restore_bytes", store->newest.bytes}};
  std::string line =
      fmt::format("{} can restore {} to {}, generation {}", command.backup, TimeOf(store->oldest),
                  TimeOf(store->newest), store->newest.generation);
  if (store->lag.has_value()) {
    json["lag_ms"] = absl::ToInt64Milliseconds(*store->lag);
    const std::string lag = absl::FormatDuration(absl::Ceil(*store->lag, absl::Milliseconds(100)));
    line +=
        store->lag == absl::ZeroDuration()
            ? ": up to date"
            : fmt::format(": {}, the lag is at most {}", is_behind ? "behind" : "keeping up", lag);
  }
  if (age < -absl::Minutes(5)) line += ": dated in the future (check the clocks)";
  if (is_old) line += ": older than " + command.max_age;
  const absl::Status printed = output->Append(command.json ? JsonReport(json) : line + "\n");
  if (is_behind || is_old) return kExitFailed;
  EVENTLOG_RETURN_IF_ERROR(printed);
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
