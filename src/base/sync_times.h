// Histogram of fsync latencies, in buckets with upper bounds as in Prometheus.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "base/monotonic.h"

namespace eventlog::inline v1::internal {

// Thread-safe and lock-free.
class SyncTimes {
 public:
  // Upper bounds of the buckets. They cover fsync latencies from those of a battery-backed write
  // cache to those of a failing disk.
  static constexpr std::array<int64_t, 17> kBoundsNs = {
      50'000,      100'000,       250'000,       500'000,       1'000'000,     2'500'000,
      5'000'000,   10'000'000,    25'000'000,    50'000'000,    100'000'000,   250'000'000,
      500'000'000, 1'000'000'000, 2'500'000'000, 5'000'000'000, 10'000'000'000};

  // Calls `sync`, adds its duration to the histogram, and returns its result.
  template <typename Sync>
  absl::Status Measure(const Sync& sync) {
    const int64_t begun = MonotonicNs();
    absl::Status synced = sync();
    const int64_t ns = MonotonicNs() - begun;
    const auto bound =
        std::find_if(kBoundsNs.begin(), kBoundsNs.end(), [ns](int64_t most) { return ns <= most; });
    counts_[static_cast<std::size_t>(bound - kBoundsNs.begin())].fetch_add(1);
    total_ns_.fetch_add(ns);
    return synced;
  }
  // Returns the number of fsyncs in the bucket with index `bound`: those that took at most
  // kBoundsNs[bound], and longer than the previous bound. The index kBoundsNs.size() counts all
  // slower fsyncs.
  int64_t count(std::size_t bound) const { return counts_[bound].load(); }
  int64_t total_ns() const { return total_ns_.load(); }

 private:
  std::array<std::atomic<int64_t>, kBoundsNs.size() + 1> counts_ = {};
  std::atomic<int64_t> total_ns_{0};
};

}  // namespace eventlog::inline v1::internal
