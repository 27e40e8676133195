// Lets threads that need a refresh at the same time share one, as group commit shares an fsync. If
// each took a lock and ran its own, threads that poll in a loop could starve the others.
#pragma once

#include <cstdint>

#include "absl/cleanup/cleanup.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/mutex.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Runs one refresh at a time.
class RefreshCoalescer {
 public:
  enum class Scope { kTopics, kEverything };  // kEverything includes kTopics

  // Blocks until a refresh of `scope` that began after this call has succeeded on another thread,
  // or else runs `refresh` and returns its result. Unless a refresh fails, a caller waits for at
  // most the running refresh and the next one.
  absl::Status Run(Scope scope, absl::FunctionRef<absl::Status()> refresh) EVENTLOG_LOCKS(mutex_) {
    if (!Begin(scope)) return absl::OkStatus();
    bool has_succeeded = false;
    const absl::Cleanup end = [&] { End(scope, has_succeeded); };
    absl::Status status = refresh();
    has_succeeded = status.ok();
    return status;
  }

  // The number of calls of Run that are waiting for another thread.
  int waiting() const {
    MutexLock lock(&mutex_);
    return waiting_;
  }

 private:
  // Returns false if another thread has done the refresh.
  bool Begin(Scope scope) EVENTLOG_LOCKS(mutex_) {
    MutexLock lock(&mutex_);
    const bool is_everything = scope == Scope::kEverything;
    const int64_t begun_before = begun_;
    is_everything_wanted_ |= is_everything;
    for (;;) {
      if ((is_everything ? everything_refreshed_ : topics_refreshed_) > begun_before) return false;
      if (!is_running_ && (is_everything || !is_everything_wanted_)) break;
      ++waiting_;
      ended_.Wait(&mutex_);
      --waiting_;
    }
    is_running_ = true;
    is_everything_wanted_ = false;
    ++begun_;
    return true;
  }

  void End(Scope scope, bool has_succeeded) EVENTLOG_LOCKS(mutex_) {
    MutexLock lock(&mutex_);
    is_running_ = false;
    if (has_succeeded) topics_refreshed_ = begun_;
    if (has_succeeded && scope == Scope::kEverything) everything_refreshed_ = begun_;
    ended_.NotifyAll();
  }

  mutable Mutex mutex_;
  CondVar ended_;
  int waiting_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_running_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_everything_wanted_ ABSL_GUARDED_BY(mutex_) = false;  // of the next refresh
  // Refreshes are numbered from 1: the last that has begun, and the last that have succeeded.
  int64_t begun_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t topics_refreshed_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t everything_refreshed_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace eventlog::inline v1::internal
