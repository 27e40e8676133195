// Reads the system's monotonic clock as integer nanoseconds, for hot paths. Converting to
// absl::Duration would cost more than reading the clock.
#pragma once

#include <cstdint>

namespace eventlog::inline v1::internal {

int64_t MonotonicNs();

}  // namespace eventlog::inline v1::internal
