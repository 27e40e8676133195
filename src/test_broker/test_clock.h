// The system clock plus an offset that a test can increase.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "absl/time/time.h"
#include "eventlog/clock.h"

namespace eventlog::inline v1::kafka {

// Thread-safe.
class TestClock final : public Clock {
 public:
  absl::Time Now() override { return System()->Now() + ahead(); }
  absl::Duration Monotonic() override { return System()->Monotonic() + ahead(); }
  // Moves the clock forward. The total offset is capped at 200 years, so that times still fit into
  // 64-bit nanoseconds.
  void Advance(absl::Duration by) {
    constexpr absl::Duration kMaxAdvance = absl::Hours(24 * 365 * 200);
    int64_t ahead = ahead_ns_.load();
    while (!ahead_ns_.compare_exchange_weak(
        ahead, absl::ToInt64Nanoseconds(std::min(absl::Nanoseconds(ahead) + by, kMaxAdvance)))) {
    }
  }

 private:
  absl::Duration ahead() const { return absl::Nanoseconds(ahead_ns_.load()); }

  std::atomic<int64_t> ahead_ns_{0};
};

}  // namespace eventlog::inline v1::kafka
