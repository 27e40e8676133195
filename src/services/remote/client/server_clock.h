// The clock of a remote log.
#pragma once

#include "base/mutex.h"
#include "eventlog/clock.h"
#include "remote/protocol/envelopes.h"

namespace eventlog::inline v1::remote {

// Continues the server's wall time by the monotonic clock, so this machine's wall clock is unused.
class ServerClock final : public Clock {
 public:
  // Call it when a response with the server's time arrives.
  void Set(absl::Time now) {
    internal::MutexLock lock(&mutex_);
    origin_ = now - MonotonicNow();
  }
  absl::Time Now() override {
    internal::MutexLock lock(&mutex_);
    return origin_ + MonotonicNow();
  }
  absl::Duration Monotonic() override { return MonotonicNow(); }

 private:
  internal::Mutex mutex_;
  absl::Time origin_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::remote
