// Baseline for wakeup latency: a futex counter on which one thread sleeps until another increments
// it.
#pragma once

#include <atomic>
#include <cstdint>

namespace eventlog::bench {

class Futex {
 public:
  void Raise();
  // Sleeps until the number is above `seen`, and returns it.
  uint32_t WaitAbove(uint32_t seen);

 private:
  std::atomic<uint32_t> number_ = 0;
};

}  // namespace eventlog::bench
