// Counts how often each cell of the table was verified after each fault.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "system/modes/plan.h"
#include "system/modes/table.h"

namespace eventlog::test::modes {

// Can be placed in shared memory. Not thread-safe.
class Coverage {
 public:
  void Count(std::size_t feature, Mode mode, Fault fault) {
    ++counts_[feature][static_cast<std::size_t>(mode)][static_cast<std::size_t>(fault)];
  }
  // Whether the plan could check a combination that has not been checked.
  bool IsExtendedBy(const Plan& plan) const;
  bool IsComplete() const;
  // Returns a table with each cell's count under its least frequent fault, and a summary line.
  std::string ToString() const;

 private:
  // Returns the count under the least frequent fault.
  int64_t FewestChecks(std::size_t feature, Mode mode) const;

  using ByFault = std::array<int64_t, kFaultNames.size()>;
  std::array<std::array<ByFault, kModeNames.size()>, kMaxFeatures> counts_ = {};
};

}  // namespace eventlog::test::modes
