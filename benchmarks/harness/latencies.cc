#include "harness/latencies.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "harness/measure.h"

namespace eventlog::bench {

void Latencies::Add(int64_t nanoseconds) {
  const auto value = static_cast<uint64_t>(std::max<int64_t>(nanoseconds, 0));
  const auto shift = static_cast<uint64_t>(std::bit_width(value >> (kPrecisionBits + 1)));
  std::atomic<int64_t>& count = counts_[(shift << kPrecisionBits) + (value >> shift)];
  count.store(count.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
}

void Latencies::AddAll(const Latencies& other) {
  for (std::size_t i = 0; i < counts_.size(); ++i) counts_[i] += other.counts_[i].load();
}

int64_t Latencies::Count() const {
  int64_t all = 0;
  for (const auto& count : counts_) all += count.load();
  return all;
}

Latency Latencies::Summary() const {
  Check(Count() > 0, "no operation completed during the measurement");
  return {.p50_us = Microseconds(0.5), .p99_us = Microseconds(0.99)};
}

// Returns the middle of the bucket that contains the quantile.
double Latencies::Microseconds(double part) const {
  auto rank = static_cast<int64_t>(std::ceil(part * static_cast<double>(Count())));
  std::size_t bucket = 0;
  while ((rank -= counts_[bucket].load()) > 0) ++bucket;
  const std::size_t shift = std::max<std::size_t>(bucket >> kPrecisionBits, 1) - 1;
  const std::size_t lowest = (bucket - (shift << kPrecisionBits)) << shift;
  return static_cast<double>(lowest + (std::size_t{1} << shift) / 2) / 1e3;
}

}  // namespace eventlog::bench
