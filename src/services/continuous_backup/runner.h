// Runs a Shipper on two threads, retries its errors, and reports its state.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/backoff.h"
#include "base/fork_guard.h"
#include "base/mutex.h"
#include "base/worker.h"
#include "continuous_backup/shipper.h"
#include "eventlog/continuous_backup.h"

namespace eventlog::inline v1::internal {

// Implements ContinuousBackup. Thread-safe.
class BackupRunner {
 public:
  explicit BackupRunner(const ContinuousBackupOptions& options);
  ~BackupRunner() { Close(); }

  // If true, this is a forked child, which must neither use nor destroy the runner.
  bool Forked() const { return fork_guard_.Forked(); }

  absl::Status Start();
  ContinuousBackupDescription Describe() const EVENTLOG_LOCKS(mutex_);
  absl::Status CatchUp(absl::Duration timeout) EVENTLOG_LOCKS(turn_mutex_)
      EVENTLOG_LOCKS(maintenance_mutex_) EVENTLOG_LOCKS(mutex_);
  absl::Status FinishMaintenance(absl::Duration timeout) EVENTLOG_LOCKS(turn_mutex_)
      EVENTLOG_LOCKS(maintenance_mutex_) EVENTLOG_LOCKS(mutex_);
  void Close();

 private:
  // These do one step, and return the time until the next one is due.
  absl::Duration ShipTurn() EVENTLOG_LOCKS(turn_mutex_) EVENTLOG_LOCKS(mutex_);
  absl::Duration MaintenanceTurn() EVENTLOG_LOCKS(maintenance_mutex_) EVENTLOG_LOCKS(mutex_);
  void Ship() ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_mutex_) EVENTLOG_LOCKS(mutex_);
  void PublishPoint(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_mutex_)
      EVENTLOG_LOCKS(mutex_);
  void PublishError(const absl::Status& error, bool is_maintenance) EVENTLOG_LOCKS(mutex_);
  absl::Status Await(Worker* worker, int64_t request, absl::Duration end) const
      EVENTLOG_LOCKS(mutex_);

  const ContinuousBackupOptions options_;
  const absl::Duration started_;
  Shipper shipper_;
  const ForkGuard fork_guard_;
  Worker worker_;  // stores points
  Worker maintenance_worker_;
  Mutex close_mutex_;
  Mutex maintenance_mutex_;  // held during Shipper::Maintain; acquired before mutex_

  Mutex turn_mutex_;  // held during Shipper::Ship; acquired before mutex_
  absl::Duration next_point_ ABSL_GUARDED_BY(turn_mutex_) = -absl::InfiniteDuration();
  RetryBackoff backoff_ ABSL_GUARDED_BY(turn_mutex_);
  int64_t cuts_at_request_ ABSL_GUARDED_BY(turn_mutex_) = 0;  // see Shipper::Report::cuts
  bool is_caught_up_ ABSL_GUARDED_BY(turn_mutex_) = false;    // with that request
  std::string shipper_warning_ ABSL_GUARDED_BY(turn_mutex_);

  mutable Mutex mutex_;
  ContinuousBackupDescription description_ ABSL_GUARDED_BY(mutex_);
  absl::Duration complete_upto_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::internal
