// Clock::System(): the kernel's clocks, with nanosecond resolution.
#include <time.h>

#include "base/assert.h"
#include "base/monotonic.h"
#include "eventlog/clock.h"

namespace eventlog::inline v1 {
namespace {

// Stops while the machine is suspended, so that no timeout expires then.
#ifdef __APPLE__
const clockid_t kMonotonicClock = CLOCK_UPTIME_RAW;
#else
const clockid_t kMonotonicClock = CLOCK_MONOTONIC;
#endif

timespec Read(clockid_t clock) {
  timespec now;
  EVENTLOG_ASSERT(clock_gettime(clock, &now) == 0);
  return now;
}

class SystemClock final : public Clock {
 public:
  absl::Time Now() override { return absl::TimeFromTimespec(Read(CLOCK_REALTIME)); }
  absl::Duration Monotonic() override { return absl::DurationFromTimespec(Read(kMonotonicClock)); }
};

}  // namespace

Clock* Clock::System() {
  static Clock* const clock = new SystemClock;
  return clock;
}

int64_t internal::MonotonicNs() {
  const timespec now = Read(kMonotonicClock);
  return int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

}  // namespace eventlog::inline v1
