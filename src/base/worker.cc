#include "base/worker.h"

#include <utility>

namespace eventlog::inline v1::internal {
namespace {

constexpr absl::Duration kWakeInterval = absl::Milliseconds(100);

}  // namespace

absl::Status Worker::Start(ThreadName name, std::function<absl::Duration()> turn) {
  return thread_.Start(name, [this, turn = std::move(turn)] {
    while (!has_ended()) Pause(turn());
    MutexLock lock(&mutex_);
    thread_ended_ = true;
    changed_.NotifyAll();
  });
}

bool Worker::WaitUntil(absl::Duration end) {
  const absl::Duration left = end - clock_->Monotonic();
  if (left <= absl::ZeroDuration()) return false;
  changed_.WaitFor(&mutex_, left);
  return true;
}

void Worker::Pause(absl::Duration pause) {
  if (pause <= absl::ZeroDuration()) return;
  MutexLock lock(&mutex_);
  const absl::Duration end = clock_->Monotonic() + pause;
  while (!has_ended_ && !hurry_ && WaitUntil(end)) {
  }
  hurry_ = false;
}

int64_t Worker::Ask() {
  MutexLock lock(&mutex_);
  hurry_ = true;
  changed_.NotifyAll();
  return ++asked_;
}

bool Worker::HasServed(int64_t request) {
  MutexLock lock(&mutex_);
  return served_ >= request;
}

Worker::Outcome Worker::Await(int64_t request, absl::Duration end) {
  MutexLock lock(&mutex_);
  while (served_ < request) {
    if (has_ended_) return Outcome::kEnded;
    if (!WaitUntil(end)) return Outcome::kTimedOut;
  }
  return Outcome::kCaughtUp;
}

bool Worker::BeginServing() {
  MutexLock lock(&mutex_);
  if (serving_ != 0 || asked_ == served_) return false;
  serving_ = asked_;
  return true;
}

bool Worker::is_serving() {
  MutexLock lock(&mutex_);
  return serving_ != 0;
}

void Worker::FinishServing() {
  MutexLock lock(&mutex_);
  if (serving_ == 0) return;
  served_ = std::exchange(serving_, 0);
  changed_.NotifyAll();
}

void Worker::AbandonServing() {
  MutexLock lock(&mutex_);
  serving_ = 0;
}

void Worker::End() {
  MutexLock lock(&mutex_);
  has_ended_ = true;
  changed_.NotifyAll();
}

bool Worker::has_ended() {
  MutexLock lock(&mutex_);
  return has_ended_;
}

void Worker::Join(absl::FunctionRef<void()> wake) {
  if (!thread_.joinable()) return;
  while (true) {
    wake();
    MutexLock lock(&mutex_);
    if (!thread_ended_) changed_.WaitFor(&mutex_, kWakeInterval);
    if (thread_ended_) break;
  }
  thread_.Join();
}

}  // namespace eventlog::inline v1::internal
