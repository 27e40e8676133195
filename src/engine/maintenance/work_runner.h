// Runs the work that components have attached to topics (eventlog/internal/deferred_work.h).
//
// A task of the scheduler only requests a check. The work itself uses the public API, and can take
// minutes, so it runs outside the scheduler's lock, and not on its thread.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "base/fork_guard.h"
#include "base/mutex.h"
#include "base/thread.h"
#include "engine/maintenance/scheduler.h"
#include "eventlog/options.h"

namespace eventlog::inline v1::internal {

class DeferredWork;
class TopicState;

// Thread-safe. Checks and work run one at a time.
class WorkRunner {
 public:
  // The arguments must outlive this object.
  WorkRunner(const LogOptions& options, bool is_replicated, Scheduler* scheduler);

  std::shared_ptr<DeferredWork> Attach(std::shared_ptr<const TopicState> topic,
                                       std::shared_ptr<DeferredWork> work);
  void CheckWithin(absl::Duration delay);
  // Makes the check that the scheduler has requested, if any, and starts the work that is due. Call
  // it after each task, with no lock held.
  void Dispatch() EVENTLOG_LOCKS(mutex_);
  // Waits for running work, and then makes a check. Not from a callback.
  void CheckNow() EVENTLOG_LOCKS(mutex_);
  // Ends the waits of running work for another process, now and in the future.
  void Interrupt() { is_interrupted_.store(true); }
  // Joins the thread and releases all work, whose handles would keep the log alive. Call it after
  // the scheduler has stopped.
  void Stop();

 private:
  using Works = std::vector<std::shared_ptr<DeferredWork>>;

  // These run while is_busy_ is set, and clear it.
  void Check() EVENTLOG_LOCKS(mutex_);
  void Run(const Works& due) EVENTLOG_LOCKS(mutex_);
  void Finish(absl::Duration next_check) EVENTLOG_LOCKS(mutex_);
  bool StartThread(const Works& due) EVENTLOG_LOCKS(mutex_);
  void DropDeletedTopics() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Scheduler* const scheduler_;
  const absl::Duration poll_interval_;
  const Scheduler::TaskId task_;
  const ForkGuard fork_guard_;
  std::atomic<bool> is_requested_{false};
  std::atomic<bool> is_interrupted_{false};
  Mutex mutex_;
  CondVar finished_;
  std::map<std::shared_ptr<const TopicState>, std::shared_ptr<DeferredWork>> works_
      ABSL_GUARDED_BY(mutex_);
  bool is_busy_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
  Thread thread_;  // guarded by mutex_ until is_stopped_ is set
};

}  // namespace eventlog::inline v1::internal
