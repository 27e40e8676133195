// Gives the library access to the private contents of an OffsetSpec.
#pragma once

#include <cstdint>
#include <tuple>

#include "eventlog/options.h"

namespace eventlog::inline v1::internal {

struct OffsetSpecAccess {
  using Kind = OffsetSpec::Kind;
  static Kind kind(const OffsetSpec& spec) { return spec.kind_; }
  // Returns the argument of the spec. For kAt it is the offset, for kForTimestamp the Unix time in
  // milliseconds (rounded down), and for kLast the number of records (at least 0).
  static int64_t value(const OffsetSpec& spec) { return spec.value_; }
  static auto Fields(OffsetSpec& spec) { return std::tie(spec.kind_, spec.value_); }
};

}  // namespace eventlog::inline v1::internal
