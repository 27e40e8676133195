#include "base/log_time.h"

#include <algorithm>
#include <string>

#include "base/boot_id.h"
#include "base/checksum.h"

namespace eventlog::inline v1::internal {
namespace {

// 2000-01-01. A wall-clock time before this means that the clock was not set: a device without a
// clock battery boots in 1970. The age of a checkpoint with such a time is unknown.
constexpr int64_t kWallClockIsSetMs = 946'684'800'000;
constexpr int64_t kConfirmationMs = 86'400'000;
constexpr int64_t kLeastGapMs = 60'000;  // the two clocks drift apart

uint64_t BootOf(const Clock* clock) {
  if (clock->IsManual()) return 1;
  if (clock != Clock::System()) return 0;
  const std::string id = BootId();
  return id.empty() ? 0 : Hash64(id);
}

}  // namespace

LogTime::LogTime(Clock* clock, bool trusts_clock)
    : clock_(clock),
      opened_(ReadClock(clock)),
      start_ms_(opened_.wall_ms),
      trusts_clock_(trusts_clock),
      boot_(BootOf(clock)) {}

int64_t LogTime::TrustedPart(int64_t closed_ms, const LogMoment& last,
                             const ClockHistory& history) const {
  if (trusts_clock_) return closed_ms;
  const int64_t measured_ms = history.origin_ms + opened_.monotonic_ms - last.log_ms;
  if (is_same_boot_ && measured_ms > 0) return std::min(closed_ms, measured_ms);
  return closed_ms <= kConfirmationMs ? closed_ms : 0;
}

void LogTime::ContinueFrom(const LogMoment& last, const ClockHistory& history) {
  MutexLock lock(&mutex_);
  if (gaps_.empty()) gaps_ = history.gaps;
  if (trusts_clock_) std::erase_if(gaps_, [](const ClockGap& gap) { return gap.end_wall_ms != 0; });
  if (continued_ || last.wall_ms == 0) return;
  continued_ = true;
  is_same_boot_ = boot_ != 0 && boot_ == history.boot;
  const bool was_set = last.wall_ms >= kWallClockIsSetMs;
  const int64_t closed_ms = was_set ? std::max<int64_t>(opened_.wall_ms - last.wall_ms, 0) : 0;
  start_ms_ = last.log_ms + closed_ms;
  const int64_t gap_ms = closed_ms - TrustedPart(closed_ms, last, history);
  if (gap_ms < kLeastGapMs) return;
  if (gaps_.size() == ClockHistory::kMaxGaps) {  // merging keeps the records between them longer
    gaps_[1].length_ms += gaps_[0].length_ms;
    gaps_.erase(gaps_.begin());
  }
  gaps_.push_back({start_ms_, gap_ms, opened_.wall_ms});
}

std::vector<ClockGap> LogTime::SettleGaps() const {
  const LogMoment now = Now();
  MutexLock lock(&mutex_);
  int64_t unmeasured_ms = 0;  // since the gap's end
  for (auto each = gaps_.rbegin(); each != gaps_.rend(); ++each) {
    ClockGap& gap = *each;
    const int64_t passed_ms = now.log_ms - gap.end_ms;
    const bool is_due = gap.end_wall_ms != 0 && passed_ms - unmeasured_ms >= kConfirmationMs;
    if (is_same_boot_) unmeasured_ms += gap.length_ms;
    if (!is_due) continue;
    const int64_t set_back_ms = gap.end_wall_ms + passed_ms - now.wall_ms;
    gap = {gap.end_ms, std::min(gap.length_ms, set_back_ms)};
  }
  std::erase_if(gaps_, [](const ClockGap& gap) { return gap.length_ms < kLeastGapMs; });
  return gaps_;
}

int64_t LogTime::WithGaps(int64_t age_ms) const {
  const std::vector<ClockGap> gaps = SettleGaps();
  const int64_t now_ms = NowMs();
  for (auto gap = gaps.rbegin(); gap != gaps.rend(); ++gap) {
    if (now_ms - age_ms < gap->end_ms) age_ms += gap->length_ms;
  }
  return age_ms;
}

ClockHistory LogTime::history() const {
  return {boot_, start_ms_ - opened_.monotonic_ms, SettleGaps()};
}

}  // namespace eventlog::inline v1::internal
