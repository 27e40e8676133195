#include "engine/maintenance/scheduler.h"

#include <algorithm>
#include <utility>

namespace eventlog::inline v1::internal {

Scheduler::Scheduler(Clock* clock, bool background, std::function<void()> after_task)
    : clock_(clock), background_(background), after_task_(std::move(after_task)) {}

Scheduler::~Scheduler() { Stop(); }

absl::Status Scheduler::Start(ThreadName name) {
  if (!background_) return absl::OkStatus();
  return thread_.Start(name, [this] { ThreadMain(); });
}

Scheduler::TaskId Scheduler::Add(std::function<void()> run, Runs runs) {
  MutexLock lock(&mutex_);
  tasks_.push_back({std::move(run), runs});
  return tasks_.size() - 1;
}

void Scheduler::Schedule(TaskId task, absl::Duration delay) {
  const absl::Duration due = clock_->Monotonic() + delay;
  Wakeups wakeups;
  MutexLock lock(&mutex_);
  if (stopped_ || tasks_[task].due <= due) return;
  tasks_[task].due = due;
  changed_.NotifyOne();
  waiters_.NotifyLocked(&wakeups);
}

absl::Duration Scheduler::NextDue() const {
  absl::Duration next = absl::InfiniteDuration();
  for (const Task& task : tasks_) next = std::min(next, DueOf(task));
  return next;
}

absl::Duration Scheduler::UntilDue() const {
  MutexLock lock(&mutex_);
  const absl::Duration next = stopped_ ? absl::InfiniteDuration() : NextDue();
  if (next == absl::InfiniteDuration()) return next;
  return std::max(absl::ZeroDuration(), next - clock_->Monotonic());
}

bool Scheduler::RunOneDue() {
  if (fork_guard_.Forked()) return false;
  {
    MutexLock running(&run_mutex_);
    std::function<void()> run;
    {
      MutexLock lock(&mutex_);
      auto due = tasks_.begin();
      for (auto task = due; task != tasks_.end(); ++task) {
        if (DueOf(*task) < DueOf(*due)) due = task;
      }
      if (stopped_ || due == tasks_.end() || DueOf(*due) > clock_->Monotonic()) return false;
      due->due = absl::InfiniteDuration();
      run = due->run;
    }
    run();
  }
  RunAfterTask();
  return true;
}

void Scheduler::RunNow(TaskId task) {
  if (fork_guard_.Forked()) return;
  {
    MutexLock running(&run_mutex_);
    std::function<void()> run;
    {
      MutexLock lock(&mutex_);
      if (stopped_) return;
      tasks_[task].due = absl::InfiniteDuration();
      run = tasks_[task].run;
    }
    run();
  }
  RunAfterTask();
}

void Scheduler::RunAfterTask() const {
  if (after_task_) after_task_();
}

void Scheduler::RunDue(absl::Duration budget) {
  const absl::Duration end = clock_->Monotonic() + budget;
  while (RunOneDue() && clock_->Monotonic() < end) {
  }
}

void Scheduler::ThreadMain() {
  // A callback may call fork(). The child process then continues here, and must leave the loop.
  while (!fork_guard_.Forked()) {
    {
      MutexLock lock(&mutex_);
      if (stopped_) return;
      const absl::Duration wait = NextDue() - clock_->Monotonic();
      if (wait > absl::ZeroDuration()) changed_.WaitFor(&mutex_, wait);
      if (stopped_) return;
    }
    RunOneDue();
  }
}

void Scheduler::RunAlone(absl::FunctionRef<void()> work) {
  MutexLock running(&run_mutex_);
  work();
}

void Scheduler::HoldWriterTasks() {
  {
    MutexLock lock(&mutex_);
    is_held_ = true;
  }
  MutexLock running(&run_mutex_);
}

void Scheduler::ResumeWriterTasks() {
  Wakeups wakeups;
  MutexLock lock(&mutex_);
  is_held_ = false;
  changed_.NotifyOne();
  waiters_.NotifyLocked(&wakeups);
}

void Scheduler::Stop() {
  {
    MutexLock lock(&mutex_);
    stopped_ = true;
    changed_.NotifyAll();
  }
  if (thread_.joinable()) thread_.Join();
  MutexLock running(&run_mutex_);  // wait for a task on a caller's thread
}

}  // namespace eventlog::inline v1::internal
