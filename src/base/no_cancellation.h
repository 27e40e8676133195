// Keeps pthread_cancel from acting inside the library. A cancelled thread would unwind out of a
// commit that other threads wait for, or out of a destructor, which terminates the process.
#pragma once

#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace eventlog::inline v1::internal {

// Disables cancellation of the calling thread for the lifetime of this object. A request stays
// pending until the application reaches a cancellation point. Preserves errno. Must enclose every
// system call that is a cancellation point, and every call of a library that may make one.
class NoCancellation {
 public:
  NoCancellation() {
    if (depth_++ == 0) Disable();
  }
  ~NoCancellation() {
    if (--depth_ == 0) Restore();
  }
  NoCancellation(const NoCancellation&) = delete;
  NoCancellation& operator=(const NoCancellation&) = delete;

 private:
  void Disable();
  void Restore();

  static inline thread_local constinit int depth_ = 0;
  [[maybe_unused]] int previous_state_ = 0;
};

// Like absl::SleepFor, but not a cancellation point.
inline void UncancellableSleep(absl::Duration duration) {
  const NoCancellation no_cancellation;
  absl::SleepFor(duration);
}

}  // namespace eventlog::inline v1::internal
