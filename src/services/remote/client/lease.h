// Until when the server keeps a client's groups and jobs.
#pragma once

#include <algorithm>

#include "base/mutex.h"
#include "remote/protocol/envelopes.h"

namespace eventlog::inline v1::remote {

// The server counts the timeout from when it receives a message, and the client from when it has
// sent it. So the lease ends here first. Thread-safe.
class Lease {
 public:
  explicit Lease(absl::Duration timeout) : timeout_(timeout) {}

  absl::Duration timeout() const { return timeout_; }
  bool has_expired() const {
    internal::MutexLock lock(&mutex_);
    return end_ <= MonotonicNow();
  }
  // Call it when a server has confirmed a message that was sent at this time. Does nothing once the
  // lease has expired.
  void Extend(absl::Duration sent) {
    internal::MutexLock lock(&mutex_);
    if (MonotonicNow() < end_) end_ = std::max(end_, sent + timeout_);
  }
  // Call it when the client has forgotten its groups and jobs.
  void Restart(absl::Duration sent) {
    internal::MutexLock lock(&mutex_);
    end_ = sent + timeout_;
  }

 private:
  const absl::Duration timeout_;
  mutable internal::Mutex mutex_;
  absl::Duration end_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::remote
