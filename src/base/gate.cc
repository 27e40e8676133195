#include "base/gate.h"

#include "base/error.h"
#include "eventlog/clock.h"

namespace eventlog::inline v1::internal {

absl::Status Gate::EnterSlowPath() {
  Leave();
  MutexLock lock(&mutex_);
  while (is_paused_) resumed_.Wait(&mutex_);
  if (why_.ok()) state_.fetch_add(1);
  return OwnCopy(why_);
}

void Gate::EnterAgain() {
  if (state_.fetch_add(1) < kShut) return;
  Leave();
  MutexLock lock(&mutex_);
  while (is_paused_) resumed_.Wait(&mutex_);
  state_.fetch_add(1);
}

void Gate::NotifyLeft() {
  MutexLock lock(&mutex_);
  left_.NotifyAll();
}

void Gate::Update() {
  const bool is_open = why_.ok() && !is_paused_;
  if (is_open != (state_.load() < kShut)) state_.fetch_add(is_open ? -kShut : kShut);
  shut_.store(!why_.ok());
  open_.store(is_open);
}

bool Gate::AwaitLeft(absl::Duration timeout) {
  const absl::Duration start = Clock::System()->Monotonic();
  while (state_.load() != kShut) {
    const absl::Duration waited = Clock::System()->Monotonic() - start;
    if (waited >= timeout) return false;
    left_.WaitFor(&mutex_, timeout - waited);
  }
  return true;
}

bool Gate::Shut(const absl::Status& why, absl::Duration timeout) {
  MutexLock lock(&mutex_);
  why_ = OwnCopy(why);
  Update();
  return AwaitLeft(timeout);
}

void Gate::Open() {
  MutexLock lock(&mutex_);
  why_ = absl::OkStatus();
  Update();
}

bool Gate::Pause(absl::Duration timeout) {
  MutexLock lock(&mutex_);
  is_paused_ = true;
  Update();
  return AwaitLeft(timeout);
}

void Gate::Resume() {
  MutexLock lock(&mutex_);
  is_paused_ = false;
  Update();
  resumed_.NotifyAll();
}

}  // namespace eventlog::inline v1::internal
