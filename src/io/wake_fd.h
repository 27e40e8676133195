// Lets any thread interrupt another one that waits for descriptors.
#pragma once

#include <utility>

#include "base/mutex.h"
#include "io/event_fd.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class WakeFd {
 public:
  explicit WakeFd(EventFd fd) : fd_(std::move(fd)) {}

  // Readable from Wake until Take.
  int fd() const { return fd_.fd(); }
  void Wake() {
    MutexLock lock(&mutex_);
    if (!std::exchange(is_raised_, true)) fd_.Raise();
  }
  // Returns whether Wake was called since the last call.
  bool Take() {
    MutexLock lock(&mutex_);
    if (is_raised_) fd_.Lower();
    return std::exchange(is_raised_, false);
  }

 private:
  EventFd fd_;
  Mutex mutex_;
  bool is_raised_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace eventlog::inline v1::internal
