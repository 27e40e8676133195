#include "group/delayed_ranges.h"

#include <algorithm>

namespace eventlog::inline v1::internal {

void DelayedRanges::Add(int64_t offset, int64_t due_ms) {
  Range range = {offset, due_ms};
  const auto before = ranges_.find(offset);
  if (before != ranges_.end() && offset - before->second.begin < kMaxLength) {
    range = {before->second.begin, std::min(due_ms, before->second.due_ms)};
    Take(before);
  }
  ranges_.emplace(offset + 1, range);
  by_due_.emplace(range.due_ms, offset + 1);
}

std::optional<DelayedRanges::Bounds> DelayedRanges::TakeDue(int64_t now_ms) {
  if (empty() || earliest_due_ms() > now_ms) return std::nullopt;
  return Take(ranges_.find(by_due_.begin()->second));
}

std::optional<DelayedRanges::Bounds> DelayedRanges::TakeOverlapping(int64_t begin, int64_t end) {
  const auto range = ranges_.upper_bound(begin);
  if (range == ranges_.end() || range->second.begin >= end) return std::nullopt;
  return Take(range);
}

DelayedRanges::Bounds DelayedRanges::Take(Ranges::iterator range) {
  const Bounds bounds = {range->second.begin, range->first};
  by_due_.erase({range->second.due_ms, range->first});
  ranges_.erase(range);
  return bounds;
}

}  // namespace eventlog::inline v1::internal
