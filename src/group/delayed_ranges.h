// Runs of consecutive delayed records. One entry stands for a whole run, and stores only its
// earliest due time. At that time the run is read again, which delays the other records anew.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace eventlog::inline v1::internal {

// Not thread-safe.
class DelayedRanges {
 public:
  // Bounds the number of records that are read again for one that is due.
  static constexpr int64_t kMaxLength = 256;
  struct Range {
    int64_t begin = 0;
    int64_t due_ms = 0;  // Unix time
  };
  using Ranges = std::map<int64_t, Range>;     // by exclusive end
  using Bounds = std::pair<int64_t, int64_t>;  // begin and exclusive end

  const Ranges& ranges() const { return ranges_; }
  bool empty() const { return ranges_.empty(); }
  int64_t earliest_due_ms() const { return by_due_.begin()->first; }  // must not be empty

  // Adds an offset that is in no range.
  void Add(int64_t offset, int64_t due_ms);
  // Each removes and returns one range, if any is due or overlaps [`begin`, `end`).
  std::optional<Bounds> TakeDue(int64_t now_ms);
  std::optional<Bounds> TakeOverlapping(int64_t begin, int64_t end);

 private:
  Bounds Take(Ranges::iterator range);

  Ranges ranges_;
  std::set<std::pair<int64_t, int64_t>> by_due_;  // due_ms and end
};

}  // namespace eventlog::inline v1::internal
