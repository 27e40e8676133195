// The due times of the records of a SharePartition, in milliseconds.
#pragma once

#include <algorithm>
#include <cstdint>

#include "absl/time/time.h"

namespace eventlog::inline v1::internal {

// A due time that has always passed. A stored time of 0 means that the record is held.
inline constexpr int64_t kDueNow = 1;

// Returns the time by which retries are due. A manual clock may start at 0.
inline int64_t RetryTime(int64_t log_ms) { return std::max(log_ms, kDueNow); }

inline absl::Duration UntilTime(int64_t due_ms, int64_t now_ms) {
  return due_ms <= now_ms ? absl::ZeroDuration() : absl::Milliseconds(due_ms - now_ms);
}

}  // namespace eventlog::inline v1::internal
