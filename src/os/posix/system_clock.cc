// Clock::System(): the kernel's clocks, with nanosecond resolution.
#include <time.h>

#include "base/assert.h"
#include "base/monotonic.h"
#include "eventlog/clock.h"
#include "os/posix/timespec.h"

namespace eventlog::inline v1 {
namespace {

// Stops while the machine is suspended, so that no timeout expires then.
#ifdef __APPLE__
const clockid_t kMonotonicClock = CLOCK_UPTIME_RAW;
#else
const clockid_t kMonotonicClock = CLOCK_MONOTONIC;
#endif

int64_t ReadNs(clockid_t clock) {
  timespec now;
  EVENTLOG_ASSERT(clock_gettime(clock, &now) == 0);
  return internal::ToNanoseconds(now);
}

class SystemClock final : public Clock {
 public:
  absl::Time Now() override { return absl::FromUnixNanos(ReadNs(CLOCK_REALTIME)); }
  absl::Duration Monotonic() override { return absl::Nanoseconds(ReadNs(kMonotonicClock)); }
};

}  // namespace

Clock* Clock::System() {
  static Clock* const clock = new SystemClock;
  return clock;
}

int64_t internal::MonotonicNs() { return ReadNs(kMonotonicClock); }

}  // namespace eventlog::inline v1
