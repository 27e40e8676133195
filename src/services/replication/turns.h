// Runs the background tasks of replicas that share a manual clock, without any threads. Whenever a
// call on one replica has to wait, the calling thread runs the due tasks of all the replicas.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "engine/maintenance/scheduler.h"
#include "eventlog/clock.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class Turns {
 public:
  explicit Turns(Clock* clock) : clock_(clock) {}

  // Creates a scheduler whose tasks this object runs until the scheduler is destroyed.
  std::shared_ptr<Scheduler> NewScheduler();
  void RunDue() EVENTLOG_LOCKS(mutex_);
  absl::Duration UntilDue() const EVENTLOG_LOCKS(mutex_);
  // Runs due tasks and advances the clock until `done` returns true or the monotonic clock reaches
  // `deadline`.
  void RunUntil(absl::Duration deadline, const std::function<bool()>& done) EVENTLOG_LOCKS(mutex_);

 private:
  std::vector<std::shared_ptr<Scheduler>> Schedulers() const EVENTLOG_LOCKS(mutex_);

  Clock* const clock_;
  mutable Mutex mutex_;
  mutable std::vector<std::weak_ptr<Scheduler>> schedulers_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
