// Runs the log's maintenance tasks when they are due, either on one background thread that sleeps
// between tasks, or on a caller's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/fork_guard.h"
#include "base/mutex.h"
#include "base/thread.h"
#include "eventlog/clock.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Tasks run one at a time, and may call Schedule. In a forked child no task runs.
class Scheduler {
 public:
  using TaskId = std::size_t;
  enum class Runs { kInWriter, kInAnyRole };

  // `after_task` runs after each task, on the same thread and with no lock held. Application
  // callbacks must be run from `after_task` and not from a task, because they may block or call
  // this class.
  Scheduler(Clock* clock, bool background, std::function<void()> after_task = {});
  ~Scheduler();

  // Starts the background thread, if one is configured. Without it, tasks run only when a caller
  // runs them. Fails with ResourceExhausted if the thread cannot be created.
  absl::Status Start(ThreadName name = "eventlog-tasks");
  // Adds a task, which becomes due only when it is scheduled. Call it before the first Schedule.
  TaskId Add(std::function<void()> run, Runs runs = Runs::kInWriter);
  // Makes the task due after `delay`, unless it is already due earlier.
  void Schedule(TaskId task, absl::Duration delay);
  // Runs all due tasks on the calling thread. A task that reschedules itself without a delay runs
  // again. Stops after about `budget`.
  void RunDue(absl::Duration budget) EVENTLOG_LOCKS(run_mutex_) EVENTLOG_LOCKS(mutex_);
  // Runs the task on this thread, whether it is due or not. Waits for a running task first. Does
  // nothing after Stop.
  void RunNow(TaskId task);
  // Returns the time until the next task is due: zero if one is due now, infinite if none is
  // scheduled.
  absl::Duration UntilDue() const;
  // Whether blocking API calls must run the tasks themselves, because there is no background thread
  // or the clock is manual.
  bool callers_run_tasks() const { return !background_ || clock_->IsManual(); }
  // Notified when a task is scheduled, for callers that run the tasks while they wait.
  WaitSet* waiters() { return &waiters_; }
  // Runs `work` while no task is running.
  void RunAlone(absl::FunctionRef<void()> work);
  // Postpones the tasks of Runs::kInWriter until ResumeWriterTasks. Waits for a running task.
  void HoldWriterTasks() EVENTLOG_LOCKS(run_mutex_) EVENTLOG_LOCKS(mutex_);
  void ResumeWriterTasks();
  // Stops the background thread. Waits until a running task has finished, on any thread, and until
  // `after_task` has returned on the background thread. Nothing can be scheduled afterwards. Must
  // not be called from a task or from `after_task`.
  void Stop();

 private:
  struct Task {
    std::function<void()> run;
    Runs runs;
    absl::Duration due = absl::InfiniteDuration();
  };
  void ThreadMain() EVENTLOG_LOCKS(run_mutex_) EVENTLOG_LOCKS(mutex_);
  absl::Duration DueOf(const Task& task) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return is_held_ && task.runs == Runs::kInWriter ? absl::InfiniteDuration() : task.due;
  }
  absl::Duration NextDue() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool RunOneDue() EVENTLOG_LOCKS(run_mutex_) EVENTLOG_LOCKS(mutex_);
  void RunAfterTask() const;

  Clock* const clock_;
  const bool background_;
  const ForkGuard fork_guard_;
  const std::function<void()> after_task_;
  Mutex run_mutex_;  // one task at a time; acquired before mutex_
  mutable Mutex mutex_;
  CondVar changed_;  // for the background thread
  WaitSet waiters_{&mutex_};
  std::vector<Task> tasks_ ABSL_GUARDED_BY(mutex_);
  bool stopped_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_held_ ABSL_GUARDED_BY(mutex_) = false;
  Thread thread_;  // used by Start and Stop
};

}  // namespace eventlog::inline v1::internal
