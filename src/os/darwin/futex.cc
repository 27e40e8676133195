#include "base/futex.h"

#include <algorithm>
#include <cstddef>

// From <os/os_sync_wait_on_address.h> of macOS 14.4, which cross toolchains do not include.
// NOLINTBEGIN(readability-identifier-naming,readability-redundant-declaration)
extern "C" {
int os_sync_wait_on_address_with_timeout(void* address, uint64_t value, std::size_t size,
                                         uint32_t flags, uint32_t clock, uint64_t timeout_ns);
int os_sync_wake_by_address_any(void* address, std::size_t size, uint32_t flags);
int os_sync_wake_by_address_all(void* address, std::size_t size, uint32_t flags);
}
// NOLINTEND(readability-identifier-naming,readability-redundant-declaration)

namespace eventlog::inline v1::internal {

void FutexWait(Futex* word, uint32_t value, absl::Duration timeout) {
  constexpr uint32_t kMachAbsoluteTime = 32;  // OS_CLOCK_MACH_ABSOLUTE_TIME
  const int64_t ns = absl::ToInt64Nanoseconds(std::min(timeout, absl::Hours(1000)));
  if (ns <= 0) return;  // the call would reject it
  os_sync_wait_on_address_with_timeout(word, value, sizeof *word, 0, kMachAbsoluteTime,
                                       static_cast<uint64_t>(ns));
}

void FutexWakeOne(Futex* word) { os_sync_wake_by_address_any(word, sizeof *word, 0); }

void FutexWakeAll(Futex* word) { os_sync_wake_by_address_all(word, sizeof *word, 0); }

}  // namespace eventlog::inline v1::internal
