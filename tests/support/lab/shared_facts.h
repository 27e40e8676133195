// Facts that a process reports to its parent through shared memory. They survive a kill at any
// moment.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "support/lab/oracle.h"
#include "support/lab/shared_memory.h"

namespace eventlog::test {

// Invariant: a fact is counted only when it is stored completely.
class SharedFacts {
 public:
  // Adds a fact. Must not be called concurrently. If the buffer is full, sleeps until the process
  // is killed.
  void Report(const Fact& fact);
  // Reports an error. Call it once.
  void Fail(const std::string& what);

  // Returns the number of facts since the last Take. May run concurrently with Report.
  int64_t count() const { return memory_->count.load(std::memory_order_acquire); }
  // Removes and returns the facts, in order. Must not run concurrently with Report.
  std::vector<Fact> Take();
  std::string failure() const { return memory_->failure.data(); }

 private:
  static constexpr std::size_t kBytes = std::size_t{32} << 20;
  struct Memory {
    std::atomic<int64_t> count = 0;
    std::size_t bytes = 0;  // total size of the counted facts
    std::array<char, 2048> failure;
    std::array<char, kBytes> facts;
  };
  SharedMemory<Memory> memory_;
};

}  // namespace eventlog::test
