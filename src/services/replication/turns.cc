#include "replication/turns.h"

#include <algorithm>
#include <utility>

namespace eventlog::inline v1::internal {
namespace {

// The schedulers that have a task running on this thread. If such a task waits, only the other
// schedulers are run, so that no scheduler is re-entered.
thread_local std::vector<const Scheduler*> running_here;

bool IsRunningHere(const Scheduler* scheduler) {
  return std::find(running_here.begin(), running_here.end(), scheduler) != running_here.end();
}

}  // namespace

std::shared_ptr<Scheduler> Turns::NewScheduler() {
  auto scheduler = std::make_shared<Scheduler>(clock_, /*background=*/false);
  MutexLock lock(&mutex_);
  schedulers_.push_back(scheduler);
  return scheduler;
}

std::vector<std::shared_ptr<Scheduler>> Turns::Schedulers() const {
  std::vector<std::shared_ptr<Scheduler>> schedulers;
  MutexLock lock(&mutex_);
  std::erase_if(schedulers_, [](const auto& scheduler) { return scheduler.expired(); });
  for (const auto& weak : schedulers_) {
    std::shared_ptr<Scheduler> scheduler = weak.lock();
    if (!IsRunningHere(scheduler.get())) schedulers.push_back(std::move(scheduler));
  }
  return schedulers;
}

// Loops until no task is due, because a task may schedule work on a scheduler that has already run
// in this iteration.
void Turns::RunDue() {
  do {
    for (const auto& scheduler : Schedulers()) {
      running_here.push_back(scheduler.get());
      scheduler->RunDue(absl::InfiniteDuration());
      running_here.pop_back();
    }
  } while (UntilDue() <= absl::ZeroDuration());
}

absl::Duration Turns::UntilDue() const {
  absl::Duration until = absl::InfiniteDuration();
  for (const auto& scheduler : Schedulers()) until = std::min(until, scheduler->UntilDue());
  return until;
}

void Turns::RunUntil(absl::Duration deadline, const std::function<bool()>& done) {
  while (!done() && clock_->Monotonic() < deadline) {
    RunDue();
    if (done()) return;
    const absl::Duration next = std::min(deadline, clock_->Monotonic() + UntilDue());
    if (next == absl::InfiniteDuration()) return;
    clock_->AdvanceTo(next);
  }
}

}  // namespace eventlog::inline v1::internal
