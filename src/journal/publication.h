// The guests of a shared log learn that a journal group is synced just before the owner's
// partitions do. A read in the owner waits for that step to end, or it could miss a record that a
// guest has already returned.
#pragma once

#include <atomic>

#include "absl/functional/function_ref.h"
#include "base/mutex.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class Publication {
 public:
  // Runs `publish`, which must not wait for I/O.
  void Run(absl::FunctionRef<void()> publish) {
    MutexLock lock(&mutex_);
    is_running_.store(true);
    publish();
    is_running_.store(false);
  }
  // Waits for a Run whose effects another thread or process may have seen.
  void Await() {
    if (!is_running_.load()) return;
    MutexLock lock(&mutex_);
  }

 private:
  Mutex mutex_;  // acquired before the lock of a partition
  std::atomic<bool> is_running_{false};
};

}  // namespace eventlog::inline v1::internal
