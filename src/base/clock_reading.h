// Reads the wall clock and the monotonic clock together, in milliseconds. Every append needs both.
#pragma once

#include <cstdint>

#include "eventlog/clock.h"

namespace eventlog::inline v1::internal {

struct ClockReading {
  int64_t wall_ms = 0;       // Unix time
  int64_t monotonic_ms = 0;  // since the clock's arbitrary origin
};

// Returns clock->Now() and clock->Monotonic() in milliseconds, both rounded down. For the system
// clock, returns a cached reading as long as the CPU's timestamp counter shows that both clocks are
// still in the same millisecond. If the wall clock is set to another time, the result reflects that
// within a millisecond. Thread-safe.
ClockReading ReadClock(Clock* clock);

}  // namespace eventlog::inline v1::internal
