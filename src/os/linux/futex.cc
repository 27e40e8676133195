#include "base/futex.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <limits>

#include "os/posix/timespec.h"

namespace eventlog::inline v1::internal {
namespace {

// The kernel reads four bytes at the futex's address.
static_assert(sizeof(Futex) == sizeof(uint32_t));

// The timeout of SYS_futex. On a 32-bit system with a 64-bit time_t, timespec is larger.
struct FutexTimeout {
  long tv_sec;
  long tv_nsec;
};

}  // namespace

void FutexWait(Futex* word, uint32_t value, absl::Duration timeout) {
  const bool is_bounded = timeout != absl::InfiniteDuration();
  const auto bound = TimespecOf<FutexTimeout>(timeout);
  syscall(SYS_futex, word, FUTEX_WAIT_PRIVATE, value, is_bounded ? &bound : nullptr);
}

void FutexWakeOne(Futex* word) { syscall(SYS_futex, word, FUTEX_WAKE_PRIVATE, 1); }

void FutexWakeAll(Futex* word) {
  syscall(SYS_futex, word, FUTEX_WAKE_PRIVATE, std::numeric_limits<int>::max());
}

}  // namespace eventlog::inline v1::internal
