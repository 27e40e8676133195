// Dates the points of one writer, so that a wrong wall clock neither expires points early nor
// misdates later ones.
//
// A point's *time* is that of the wall clock. When that is set back, the point begins a new run of
// increasing times (PointHeader::ordered_from).
//
// Expiry uses *steady time* instead, which follows the monotonic clock. Between two writers, it
// advances by the wall clock's difference, but at most by a day or the retention period. Even that
// may be due to a jump, so expiry waits longer by the longest such advance
// (PointHeader::downtime_ms).
#pragma once

#include <cstdint>
#include <string>

#include "absl/time/time.h"
#include "continuous_backup/object_format.h"
#include "eventlog/clock.h"

namespace eventlog::inline v1::internal {

// When a cut was found.
struct CutTime {
  int64_t number = 0;                                // counts a writer's cuts from 1
  absl::Duration begun = -absl::InfiniteDuration();  // by the monotonic clock
  absl::Duration found = {};                         // likewise
  absl::Time wall = {};                              // at `found`
  absl::Duration replica_lag = {};
};

// Immutable.
class PointClock {
 public:
  // `start` is the writer's start point, which was just stored.
  PointClock(Clock* clock, const PointHeader& start);

  // Sets the times of `next`, which has the previous point's and its own number. The log had the
  // previous point's state at the monotonic time `unchanged_until`. Returns a warning, or "".
  std::string Date(const CutTime& cut, absl::Duration unchanged_until, PointHeader* next) const;
  int64_t SteadyMs(absl::Duration monotonic) const;
  // Returns the steady time up to which points are older than the retention period.
  int64_t CutoffMs(absl::Duration monotonic) const;

 private:
  int64_t DowntimeMs(absl::Duration monotonic) const;

  absl::Duration started_;
  int64_t keep_ms_;
  int64_t steady_ms_;  // at started_
  int64_t downtime_ms_;
};

}  // namespace eventlog::inline v1::internal
