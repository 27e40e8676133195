// Converts between timespec and Abseil's types. Abseil's own functions cannot be used: on a 32-bit
// system, it may have been compiled with a 32-bit time_t, whereas this library's has 64 bits. The
// names here must differ from Abseil's, which argument-dependent lookup would also find.
#pragma once

#include <time.h>

#include <algorithm>
#include <cstdint>

#include "absl/time/time.h"

namespace eventlog::inline v1::internal {

inline int64_t ToNanoseconds(const timespec& time) {
  return int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
}

inline absl::Time TimeOf(const timespec& time) {
  return absl::FromUnixSeconds(time.tv_sec) + absl::Nanoseconds(time.tv_nsec);
}

// Limits `timeout` to the range from 0 to 1,000 hours, whose seconds fit into 32 bits.
template <typename Timespec = timespec>
Timespec TimespecOf(absl::Duration timeout) {
  const int64_t ns =
      absl::ToInt64Nanoseconds(std::clamp(timeout, absl::ZeroDuration(), absl::Hours(1000)));
  Timespec time = {};
  time.tv_sec = static_cast<int32_t>(ns / 1'000'000'000);
  time.tv_nsec = static_cast<int32_t>(ns % 1'000'000'000);
  return time;
}

}  // namespace eventlog::inline v1::internal
