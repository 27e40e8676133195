// Runs a Shipper on a thread, retries its errors, and reports its state.
#pragma once

#include <atomic>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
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

  absl::Status Start();
  ContinuousBackupDescription Describe() const;
  absl::Status CatchUp(absl::Duration timeout) EVENTLOG_LOCKS(turn_mutex_) EVENTLOG_LOCKS(mutex_);
  absl::Status FinishMaintenance(absl::Duration timeout) EVENTLOG_LOCKS(turn_mutex_)
      EVENTLOG_LOCKS(mutex_);
  void Close();

 private:
  // Does one step, and returns the time until the next one is due.
  absl::Duration Turn() EVENTLOG_LOCKS(turn_mutex_) EVENTLOG_LOCKS(mutex_);
  void Ship() ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_mutex_) EVENTLOG_LOCKS(mutex_);
  bool Maintain() ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_mutex_) EVENTLOG_LOCKS(mutex_);
  void Publish(const absl::Status& status, bool is_maintenance)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(turn_mutex_) EVENTLOG_LOCKS(mutex_);

  const ContinuousBackupOptions options_;
  const absl::Duration started_;
  Worker worker_;
  Mutex close_mutex_;
  std::atomic<int> awaiting_maintenance_{0};  // calls of FinishMaintenance

  Mutex turn_mutex_;  // acquired before mutex_
  Shipper shipper_ ABSL_GUARDED_BY(turn_mutex_);
  absl::Duration next_point_ ABSL_GUARDED_BY(turn_mutex_) = -absl::InfiniteDuration();
  absl::Duration backoff_ ABSL_GUARDED_BY(turn_mutex_);
  int64_t cuts_at_request_ ABSL_GUARDED_BY(turn_mutex_) = 0;  // see Shipper::Report::cuts
  bool is_caught_up_ ABSL_GUARDED_BY(turn_mutex_) = false;    // with that request
  std::string shipper_warning_ ABSL_GUARDED_BY(turn_mutex_);

  mutable Mutex mutex_;
  ContinuousBackupDescription description_ ABSL_GUARDED_BY(mutex_);
  absl::Duration complete_upto_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::internal
