// The condition of a ManagedTopic::Write, in the form in which the key table checks it.
#pragma once

#include <cstdint>
#include <vector>

namespace eventlog::inline v1::internal {

// Holds if no record at or after `from` has all the hashes of one of `selectors`.
struct ManagedCondition {
  int64_t from = 0;
  std::vector<std::vector<uint64_t>> selectors = {};
};

}  // namespace eventlog::inline v1::internal
