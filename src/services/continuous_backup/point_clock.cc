#include "continuous_backup/point_clock.h"

#include <algorithm>

#include "continuous_backup/history.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kMaxDowntimeMs = int64_t{24} * 3600 * 1000;
// After a smaller step back, times advance by a millisecond until the clock has caught up.
constexpr int64_t kMaxHiddenStepMs = 5000;

int64_t PointTimeMs(absl::Time time) {
  return std::clamp<int64_t>(absl::ToUnixMillis(time), 0, kMaxPointTimeMs);
}

}  // namespace

PointClock::PointClock(Clock* clock, const PointHeader& start)
    : started_(clock->Monotonic()), keep_ms_(start.keep_ms) {
  const int64_t most = std::min(keep_ms_, kMaxDowntimeMs);
  const int64_t downtime =
      start.previous == 0 ? 0
                          : std::clamp<int64_t>(PointTimeMs(clock->Now()) - start.time_ms, 0, most);
  steady_ms_ = start.steady_ms + downtime;
  downtime_ms_ = std::clamp(start.downtime_ms, downtime, most);
}

int64_t PointClock::SteadyMs(absl::Duration monotonic) const {
  return steady_ms_ + absl::ToInt64Milliseconds(monotonic - started_);
}

// The downtime no longer matters once the points before it have expired.
int64_t PointClock::DowntimeMs(absl::Duration monotonic) const {
  return SteadyMs(monotonic) - steady_ms_ > keep_ms_ + downtime_ms_ ? 0 : downtime_ms_;
}

int64_t PointClock::CutoffMs(absl::Duration monotonic) const {
  return SteadyMs(monotonic) - keep_ms_ - DowntimeMs(monotonic);
}

std::string PointClock::Date(const CutTime& cut, absl::Duration unchanged_until,
                             PointHeader* next) const {
  const int64_t before_ms = next->time_ms;
  const int64_t wall_ms = PointTimeMs(cut.wall);
  const bool was_set_back = wall_ms < before_ms - kMaxHiddenStepMs;
  if (was_set_back) next->ordered_from = next->number;
  next->time_ms =
      was_set_back ? wall_ms : std::min(std::max(wall_ms, before_ms + 1), kMaxPointTimeMs);
  next->unchanged_until_ms = PointTimeMs(cut.wall - (cut.found - unchanged_until));
  next->steady_ms = std::max(next->steady_ms, SteadyMs(cut.found));
  next->downtime_ms = DowntimeMs(cut.found);
  if (!was_set_back) return "";
  return fmt::format(
      "the clock was set back: it is {}, but the previous restore point is dated {}. The restore "
      "points of the wrong clock keep their dates",
      FormatPointTime(wall_ms), FormatPointTime(before_ms));
}

}  // namespace eventlog::inline v1::internal
