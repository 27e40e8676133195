// Runs the deferred work of a remote log's event stores, which only the client knows.
#pragma once

#include <optional>

#include "engine/maintenance/scheduler.h"
#include "engine/maintenance/work_runner.h"

namespace eventlog::inline v1::remote {

// Thread-safe. It has a thread only once it is used.
class ClientWork {
 public:
  explicit ClientWork(const LogOptions& options)
      : scheduler_(Clock::System(), /*background=*/true, [this] { runner_.Dispatch(); }),
        runner_(options, /*is_replicated=*/true, &scheduler_) {}

  // Returns null after Stop, or if no thread can be started.
  internal::WorkRunner* runner() {
    internal::MutexLock lock(&mutex_);
    if (!runs_.has_value()) runs_ = scheduler_.Start().ok();
    return *runs_ ? &runner_ : nullptr;
  }
  void Interrupt() { runner_.Interrupt(); }
  void Stop() {
    {
      internal::MutexLock lock(&mutex_);
      runs_ = false;
    }
    internal::MutexLock lock(&stop_mutex_);
    scheduler_.Stop();
    runner_.Stop();
  }

 private:
  internal::Scheduler scheduler_;
  internal::WorkRunner runner_;
  internal::Mutex mutex_;
  internal::Mutex stop_mutex_;
  std::optional<bool> runs_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::remote
