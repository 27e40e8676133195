#include "continuous_backup/runner.h"

#include <utility>

#include "base/error.h"

namespace eventlog::inline v1::internal {
namespace {

using State = ContinuousBackupDescription::State;

constexpr absl::Duration kMinBackoff = absl::Milliseconds(50);
constexpr absl::Duration kMaxBackoff = absl::Seconds(5);
constexpr absl::Duration kMaxDelay = absl::Seconds(5);  // beyond the interval

bool IsFinal(const absl::Status& status) {
  return absl::IsAborted(status) || absl::IsFailedPrecondition(status) ||
         absl::IsUnimplemented(status);
}

}  // namespace

BackupRunner::BackupRunner(const ContinuousBackupOptions& options)
    : options_(options),
      started_(options.clock->Monotonic()),
      shipper_(options),
      worker_(options.clock),
      maintenance_worker_(options.clock),
      backoff_(kMinBackoff, kMaxBackoff),
      description_{.state = State::kBehind} {}

absl::Status BackupRunner::Start() {
  if (options_.clock->IsManual()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(
      maintenance_worker_.Start("eventlog-backup", [this] { return MaintenanceTurn(); }));
  return worker_.Start("eventlog-backup", [this] { return ShipTurn(); });
}

void BackupRunner::PublishError(const absl::Status& error, bool is_maintenance) {
  {
    MutexLock lock(&mutex_);
    if (worker_.has_ended()) return;  // Close has interrupted the store
    ++description_.errors;
    if (is_maintenance && !IsFinal(error)) {
      description_.warning = "maintenance failed: " + std::string(error.message());
    } else {
      description_.error = OwnCopy(error);
    }
    if (!IsFinal(error)) return;
    description_.state = absl::IsAborted(error) ? State::kFenced : State::kFailed;
    worker_.End();
  }
  maintenance_worker_.End();
}

void BackupRunner::PublishPoint(const absl::Status& status) {
  if (!status.ok()) PublishError(status, /*is_maintenance=*/false);
  const Shipper::Report& report = shipper_.report();
  MutexLock lock(&mutex_);
  complete_upto_ = report.complete.begun - report.complete.replica_lag;
  description_.points = report.points;
  if (std::exchange(shipper_warning_, report.warning) != report.warning) {
    description_.warning = report.warning;
  }
  if (!status.ok() || description_.error.ok() || worker_.has_ended()) return;
  // A caller of Describe may have missed a brief error.
  description_.warning =
      "recovered from " + description_.error.ToString(absl::StatusToStringMode::kWithNoExtraData);
  description_.error = absl::OkStatus();
}

void BackupRunner::Ship() {
  const absl::Duration now = options_.clock->Monotonic();
  const absl::StatusOr<bool> is_done = shipper_.Ship();
  PublishPoint(is_done.status());
  maintenance_worker_.Ask();
  if (!is_done.ok()) {
    next_point_ = options_.clock->Monotonic() + backoff_.Next();
    return;
  }
  backoff_.Reset();
  // A base may describe a cut that is older than the request, or than this call.
  const CutTime& complete = shipper_.report().complete;
  const bool is_complete = *is_done && complete.number > cuts_at_request_;
  is_caught_up_ = is_caught_up_ || is_complete;
  next_point_ = is_complete ? complete.begun + options_.interval : now;
}

absl::Duration BackupRunner::ShipTurn() {
  MutexLock lock(&turn_mutex_);
  const bool is_requested = worker_.BeginServing();
  if (is_requested) {
    cuts_at_request_ = shipper_.report().cuts;
    is_caught_up_ = false;
  }
  if (is_requested || options_.clock->Monotonic() >= next_point_) Ship();
  if (!is_caught_up_ || !worker_.is_serving()) return next_point_ - options_.clock->Monotonic();
  worker_.FinishServing();
  return absl::ZeroDuration();  // another request may be waiting
}

// Each point requests a turn, so this thread needs no timer.
absl::Duration BackupRunner::MaintenanceTurn() {
  MutexLock lock(&maintenance_mutex_);
  maintenance_worker_.BeginServing();
  if (!maintenance_worker_.is_serving()) return absl::Hours(1);
  const absl::StatusOr<bool> has_more = shipper_.Maintain();
  if (!has_more.ok()) PublishError(has_more.status(), /*is_maintenance=*/true);
  if (!has_more.value_or(false)) maintenance_worker_.FinishServing();
  return absl::ZeroDuration();
}

ContinuousBackupDescription BackupRunner::Describe() const {
  MutexLock lock(&mutex_);
  ContinuousBackupDescription description = description_;
  description.error = OwnCopy(description_.error);
  description.uploaded_bytes = shipper_.uploaded_bytes();
  const absl::Duration now = options_.clock->Monotonic();
  description.lag = now - (description.points > 0 ? complete_upto_ : started_);
  if (description.state == State::kBehind && description.error.ok() &&
      now - complete_upto_ <= options_.interval + kMaxDelay) {
    description.state = State::kCurrent;
  }
  return description;
}

absl::Status BackupRunner::Await(Worker* worker, int64_t request, absl::Duration end) const {
  const Worker::Outcome outcome = worker->Await(request, end);
  if (outcome == Worker::Outcome::kCaughtUp) return absl::OkStatus();
  const ContinuousBackupDescription description = Describe();
  if (description.state == State::kFenced || description.state == State::kFailed) {
    return description.error;
  }
  if (outcome == Worker::Outcome::kEnded) {
    return MakeError(ErrorReason::kClosed, "the backup is closed");
  }
  const std::string why(description.error.ok() ? "it is still uploading"
                                               : description.error.message());
  return MakeError(ErrorReason::kTimedOut, "the backup has not caught up: " + why);
}

absl::Status BackupRunner::CatchUp(absl::Duration timeout) {
  const int64_t request = worker_.Ask();
  if (options_.clock->IsManual()) {
    worker_.AbandonServing();
    while (!worker_.has_ended() && ShipTurn() <= absl::ZeroDuration()) continue;
    while (!worker_.has_ended() && MaintenanceTurn() <= absl::ZeroDuration()) continue;
    timeout = absl::ZeroDuration();
  }
  return Await(&worker_, request, options_.clock->Monotonic() + timeout);
}

absl::Status BackupRunner::FinishMaintenance(absl::Duration timeout) {
  const absl::Duration end = options_.clock->Monotonic() + timeout;
  EVENTLOG_RETURN_IF_ERROR(CatchUp(timeout));
  if (!options_.clock->IsManual()) {
    EVENTLOG_RETURN_IF_ERROR(Await(&maintenance_worker_, maintenance_worker_.Ask(), end));
  }
  return CatchUp(end - options_.clock->Monotonic());  // a point commits a new base
}

void BackupRunner::Close() {
  MutexLock closing(&close_mutex_);
  worker_.End();
  maintenance_worker_.End();
  shipper_.Cancel();
  for (Worker* const worker : {&worker_, &maintenance_worker_}) {
    worker->Join([this] { options_.store->Interrupt(); });
  }
  MutexLock lock(&mutex_);
  description_.state = State::kClosed;
}

}  // namespace eventlog::inline v1::internal
