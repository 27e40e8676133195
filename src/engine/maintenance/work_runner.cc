#include "engine/maintenance/work_runner.h"

#include <algorithm>
#include <utility>

#include "engine/cluster_handles.h"
#include "engine/topics/topic_state.h"
#include "eventlog/internal/deferred_work.h"
#include "eventlog/interruptible.h"

namespace eventlog::inline v1::internal {

// With a manual clock, a task that is always scheduled would make a Poll advance the clock forever.
WorkRunner::WorkRunner(const LogOptions& options, bool is_replicated, Scheduler* scheduler)
    : scheduler_(scheduler),
      poll_interval_((options.shared || is_replicated) && !options.clock->IsManual()
                         ? absl::Seconds(1)
                         : absl::InfiniteDuration()),
      task_(scheduler->Add([this] { is_requested_.store(true); }, Scheduler::Runs::kInAnyRole)) {}

std::shared_ptr<DeferredWork> WorkRunner::Attach(std::shared_ptr<const TopicState> topic,
                                                 std::shared_ptr<DeferredWork> work) {
  MutexLock lock(&mutex_);
  if (is_stopped_) return work;
  DropDeletedTopics();
  CheckWithin(poll_interval_);
  return works_.try_emplace(std::move(topic), std::move(work)).first->second;
}

void WorkRunner::CheckWithin(absl::Duration delay) {
  if (delay != absl::InfiniteDuration()) scheduler_->Schedule(task_, delay);
}

void WorkRunner::Dispatch() {
  if (fork_guard_.Forked() || !is_requested_.load()) return;
  {
    MutexLock lock(&mutex_);
    if (std::exchange(is_busy_, true)) return;  // Finish schedules the check again
  }
  Check();
}

void WorkRunner::CheckNow() {
  if (fork_guard_.Forked()) return;
  {
    MutexLock lock(&mutex_);
    while (is_busy_) finished_.Wait(&mutex_);
    if (works_.empty()) return;
    is_busy_ = true;
  }
  Check();
}

void WorkRunner::Check() {
  is_requested_.store(false);
  Works works;
  {
    MutexLock lock(&mutex_);
    DropDeletedTopics();
    for (const auto& [topic, work] : works_) works.push_back(work);
  }
  absl::Duration next_check = works.empty() ? absl::InfiniteDuration() : poll_interval_;
  std::erase_if(works, [&next_check](const std::shared_ptr<DeferredWork>& work) {
    const absl::Duration until_due = work->UntilDue();
    next_check = std::min(next_check, until_due);
    return until_due > absl::ZeroDuration();
  });
  if (works.empty()) return Finish(next_check);
  if (scheduler_->callers_run_tasks() || !StartThread(works)) Run(works);
}

bool WorkRunner::StartThread(const Works& due) {
  MutexLock lock(&mutex_);
  if (is_stopped_) return false;
  if (thread_.joinable()) thread_.Join();  // it has already called Finish
  return thread_.Start("eventlog-work", [this, due] { Run(due); }).ok();
}

void WorkRunner::Run(const Works& due) {
  const Interruptible interruptible([this] { return is_interrupted_.load(); });
  for (const std::shared_ptr<DeferredWork>& work : due) work->Run();
  Finish(absl::ZeroDuration());
}

void WorkRunner::Finish(absl::Duration next_check) {
  if (fork_guard_.Forked()) return;  // in a callback
  MutexLock lock(&mutex_);
  is_busy_ = false;
  finished_.NotifyAll();
  CheckWithin(is_requested_.load() ? absl::ZeroDuration() : next_check);
}

void WorkRunner::DropDeletedTopics() {
  std::erase_if(works_, [](const auto& each) {
    const ClusterTopic* const remote = each.first->cluster();
    return remote != nullptr ? remote->is_deleted() : !each.first->CheckNotDeleted().ok();
  });
}

void WorkRunner::Stop() {
  {
    MutexLock lock(&mutex_);
    is_stopped_ = true;
    works_.clear();
  }
  if (thread_.joinable()) thread_.Join();
}

}  // namespace eventlog::inline v1::internal
