#include "event_store/erasure_timer.h"

#include <algorithm>

#include "base/error.h"
#include "event_store/erasure.h"
#include "eventlog/internal/leadership.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

// Deadlines are in wall time, which can jump, and which continues while the machine is suspended.
constexpr absl::Duration kMaxTimerWait = absl::Minutes(1);
// About five minutes. The process that holds the lock may then be suspended.
constexpr int kAttemptsWithLock = 10;

}  // namespace

void ErasureTimer::AttachTo(const std::shared_ptr<Store>& store) {
  const auto timer = std::static_pointer_cast<ErasureTimer>(
      internal::AttachWork(store->topic(), std::make_shared<ErasureTimer>(store)));
  if (timer != nullptr) store->Join(timer, *timer->store_);
  Update(*store);
}

void ErasureTimer::Update(const Store& store) {
  if (const auto timer = store.timer()) internal::CheckWorkWithin(store.topic(), timer->UntilDue());
}

absl::Status ErasureTimer::LastError(const Store& store) {
  const std::shared_ptr<ErasureTimer> timer = store.timer();
  if (timer == nullptr) return absl::OkStatus();
  const internal::MutexLock lock(&timer->mutex_);
  return timer->retries_.has_value() ? internal::OwnCopy(timer->retries_->error) : absl::OkStatus();
}

absl::Duration ErasureTimer::UntilDue() {
  if (store_->log().options().open_mode == OpenMode::kReadOnly) return absl::InfiniteDuration();
  const absl::StatusOr<StoreView> view = store_->View();
  const ErrorReason reason = ReasonOf(view.status());
  if (reason == ErrorReason::kClosed || reason == ErrorReason::kForked) {
    return absl::InfiniteDuration();
  }
  if (!internal::LeaderTerm(store_->log()).ok()) return absl::InfiniteDuration();
  Clock* const clock = store_->clock();
  // Run reports and retries any other error.
  const absl::Duration until_start =
      view.ok() ? view->unfinished.FirstStart() - clock->Now() : absl::ZeroDuration();
  const absl::Duration now = clock->Monotonic();
  const internal::MutexLock lock(&mutex_);
  if (until_start <= absl::ZeroDuration()) {
    return retries_.has_value() ? retries_->next - now : absl::ZeroDuration();
  }
  retries_.reset();  // another caller has finished what was due
  return view->unfinished.empty() ? absl::InfiniteDuration() : std::min(until_start, kMaxTimerWait);
}

void ErasureTimer::Run() {
  bool needs_lock = true;
  {
    const internal::MutexLock lock(&mutex_);
    needs_lock = !retries_.has_value() || retries_->attempts < kAttemptsWithLock;
  }
  const absl::Status status =
      needs_lock ? ResumeErasures(store_.get()) : RemoveHiddenEvents(store_.get());
  if (ReasonOf(status) == ErrorReason::kForked) return;
  const absl::Duration now = store_->clock()->Monotonic();
  const internal::MutexLock lock(&mutex_);
  if (status.ok()) return retries_.reset();
  if (!retries_.has_value()) retries_.emplace(Retries());
  ++retries_->attempts;
  retries_->next = now + retries_->backoff.Next();
  const bool is_running_elsewhere =
      ReasonOf(status) == ErrorReason::kGroupActive || ReasonOf(status) == ErrorReason::kNotLeader;
  retries_->error = is_running_elsewhere ? absl::OkStatus() : internal::OwnCopy(status);
}

}  // namespace eventlog::inline v1::event_store_internal
