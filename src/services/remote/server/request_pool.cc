#include "remote/server/request_pool.h"

#include <utility>

#include "eventlog/clock.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::remote {

absl::Status RequestPool::Start() {
  internal::MutexLock lock(&mutex_);
  return AddThread();
}

absl::Status RequestPool::AddThread() {
  EVENTLOG_RETURN_IF_ERROR(threads_.Start("eventlog-calls", [this] { Work(); }));
  ++count_;
  return absl::OkStatus();
}

void RequestPool::Post(std::function<void()> task) {
  {
    internal::MutexLock lock(&mutex_);
    tasks_.push_back(std::move(task));
    if (tasks_.size() > idle_ && count_ < kMaxThreads) AddThread().IgnoreError();  // others run it
  }
  changed_.NotifyOne();
}

void RequestPool::Work() {
  constexpr absl::Duration kMaxIdle = absl::Seconds(2);
  for (;;) {
    std::function<void()> task;
    {
      internal::MutexLock lock(&mutex_);
      const absl::Duration end = Clock::System()->Monotonic() + kMaxIdle;
      while (tasks_.empty()) {
        const absl::Duration left =
            count_ == 1 ? absl::InfiniteDuration() : end - Clock::System()->Monotonic();
        if (is_stopping_ || left <= absl::ZeroDuration()) {
          --count_;
          return;
        }
        ++idle_;
        changed_.WaitFor(&mutex_, left);
        --idle_;
      }
      task = std::move(tasks_.front());
      tasks_.pop_front();
    }
    task();
  }
}

void RequestPool::Reap() {
  internal::MutexLock lock(&mutex_);
  threads_.Join(/*all=*/false);
}

void RequestPool::Stop() {
  {
    internal::MutexLock lock(&mutex_);
    is_stopping_ = true;
  }
  changed_.NotifyAll();
  threads_.Join(/*all=*/true);
}

}  // namespace eventlog::inline v1::remote
