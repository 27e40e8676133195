// Baseline for busy-wait latency: an atomic number on which one thread spins until another changes
// it.
#pragma once

#include <atomic>
#include <cstdint>

namespace eventlog::bench {

class Slot {
 public:
  void Store(int64_t value) { value_.store(value, std::memory_order_release); }
  // Spins until the value differs from `seen`, and returns it.
  int64_t SpinPast(int64_t seen) const {
    int64_t value = seen;
    while (value == seen) value = value_.load(std::memory_order_acquire);
    return value;
  }

 private:
  alignas(64) std::atomic<int64_t> value_{0};
};

}  // namespace eventlog::bench
