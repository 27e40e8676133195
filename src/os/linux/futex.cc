#include "base/futex.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <limits>

namespace eventlog::inline v1::internal {
namespace {

// The kernel reads four bytes at the futex's address.
static_assert(sizeof(Futex) == sizeof(uint32_t));
// SYS_futex takes a timespec whose tv_sec is a long. That would not match libc's timespec on a
// 32-bit platform with a 64-bit time_t.
static_assert(sizeof(timespec::tv_sec) == sizeof(long));

}  // namespace

void FutexWait(Futex* word, uint32_t value, absl::Duration timeout) {
  const bool is_bounded = timeout != absl::InfiniteDuration();
  const timespec bound =
      absl::ToTimespec(std::clamp(timeout, absl::ZeroDuration(), absl::Hours(1000)));
  syscall(SYS_futex, word, FUTEX_WAIT_PRIVATE, value, is_bounded ? &bound : nullptr);
}

void FutexWakeOne(Futex* word) { syscall(SYS_futex, word, FUTEX_WAKE_PRIVATE, 1); }

void FutexWakeAll(Futex* word) {
  syscall(SYS_futex, word, FUTEX_WAKE_PRIVATE, std::numeric_limits<int>::max());
}

}  // namespace eventlog::inline v1::internal
