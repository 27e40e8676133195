// Limits how much memory a decoder may allocate, relative to the size of its input.
#pragma once

#include <cstddef>

#include "base/assert.h"

namespace eventlog::test {

// Returns the total bytes that operator new has allocated on this thread. Allocations by C
// libraries, such as LZ4's context, are not counted.
std::size_t AllocatedBytes();

// Allowance for error messages and for a decoder's fixed overhead.
inline constexpr std::size_t kSmallAllocations = 8 << 10;

// Runs `decode` and asserts that its allocations do not exceed the budget.
template <typename Decode>
auto WithBudget(std::size_t budget_bytes, Decode decode) {
  const std::size_t before = AllocatedBytes();
  auto decoded = decode();
  EVENTLOG_ASSERT(AllocatedBytes() - before <= budget_bytes + kSmallAllocations);
  return decoded;
}

}  // namespace eventlog::test
