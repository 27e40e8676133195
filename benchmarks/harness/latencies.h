// A histogram of the latencies of single operations.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "harness/benchmark.h"

namespace eventlog::bench {

// Returns the time of a monotonic clock that is the same in all processes.
inline int64_t NowNanoseconds() {
  return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

// Has a resolution of 1 %. It contains no pointers, so it can be placed in shared memory. Only one
// thread at a time may add to it, but any thread or process may read it concurrently.
class Latencies {
 public:
  // A negative latency counts as zero.
  void Add(int64_t nanoseconds);
  void AddAll(const Latencies& other);

  int64_t Count() const;
  // Exits if the histogram is empty.
  Latency Summary() const;

 private:
  // Each power of two is divided into 2^kPrecisionBits buckets.
  static constexpr int kPrecisionBits = 6;

  double Microseconds(double part) const;

  std::array<std::atomic<int64_t>, std::size_t{64 - kPrecisionBits} << kPrecisionBits> counts_ = {};
};

}  // namespace eventlog::bench
