// Lets the test suite run an unchanged test on another kind of log (tests/support/permutations).
// They are set before any log is opened, and never in an application.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

struct TestOverrides {
  // Opens the logs that are neither shared nor read-only. It may call Log::Open itself.
  absl::StatusOr<Log> (*open)(LogOptions options) = nullptr;
  // Receives the Engine, or the ClusterLog of a remote log.
  void (*after_close)(const void* log) = nullptr;
  // If positive, replaces the default segment size. It may be below the minimum of the option.
  int64_t segment_bytes = 0;
};

inline constinit TestOverrides test_overrides;

}  // namespace eventlog::inline v1::internal
