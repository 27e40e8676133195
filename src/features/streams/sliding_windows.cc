// Computes which sliding windows a record updates or creates. The store holds only the aggregate of
// each window, not the individual records, so a new window's aggregate is derived from a
// neighboring window. Each window is stored with the timestamp of its latest record.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "eventlog/streams/internal/window_aggregations.h"

namespace eventlog::inline v1::streams_internal {
namespace {

using Kind = SlidingUpdate::Kind;

// The stored windows of a key around the timestamp of a new record.
struct NearbyWindows {
  bool Contains(int64_t start) const {
    const auto found =
        std::partition_point(containing.begin(), containing.end(),
                             [start](const SlidingUpdate& window) { return window.start < start; });
    return found != containing.end() && found->start == start;
  }

  std::optional<StoredValue> before = {};  // the last window that ends before the record
  // A kAdd update for each window that contains the record, in the order of their starts.
  std::vector<SlidingUpdate> containing = {};
  bool has_next = false;  // whether a window starts 1 ms after the record
};

// Returns the timestamp of the latest record in a window, or -1 if the window does not exist.
int64_t LatestIn(const std::optional<StoredValue>& window) {
  return window.has_value() ? window->timestamp : -1;
}

// Creates the window that starts 1 ms after the new record's `time`, by copying the last window
// that contains the record. Does nothing if the new window exists or would be empty.
void CopyToNextWindow(const NearbyWindows& windows, int64_t time,
                      std::vector<SlidingUpdate>* updates) {
  const std::optional<StoredValue>& last = windows.containing.back().base;
  if (windows.has_next || LatestIn(last) <= time) return;
  updates->push_back({Kind::kCopy, time + 1, last});
}

std::vector<SlidingUpdate> Concatenated(std::vector<SlidingUpdate> first,
                                        std::vector<SlidingUpdate> second) {
  for (SlidingUpdate& update : second) first.push_back(std::move(update));
  return first;
}

// Returns the window updates for a record whose timestamp is less than one window size after 1970.
// No window starts before 1970, so all such records belong to the window that starts at time 0.
std::vector<SlidingUpdate> UpdatesAtTheBeginning(NearbyWindows windows, int64_t time) {
  std::vector<SlidingUpdate> last;
  if (!windows.containing.empty()) CopyToNextWindow(windows, time, &last);
  if (!windows.Contains(0)) {
    last.push_back({Kind::kCreate, 0});
    return Concatenated(std::move(windows.containing), std::move(last));
  }
  const int64_t previous = LatestIn(windows.containing.front().base);
  if (previous < time && !windows.Contains(previous + 1)) {
    last.push_back({Kind::kCreate, previous + 1});
  }
  last.push_back(std::move(windows.containing.front()));
  windows.containing.erase(windows.containing.begin());
  return Concatenated(std::move(windows.containing), std::move(last));
}

// Returns the windows that a record with the timestamp `time` creates. `start` is the start of the
// window that ends at `time`.
std::vector<SlidingUpdate> NewWindows(const NearbyWindows& windows, int64_t start, int64_t time) {
  std::vector<SlidingUpdate> updates;
  const bool ends_one = windows.Contains(start);
  const int64_t ending = ends_one ? LatestIn(windows.containing.front().base) : -1;
  // If a record with the same timestamp was processed before, all required windows already exist.
  if (ending == time) return updates;

  // Find the timestamp of the record that precedes the new one in event time. It is the timestamp
  // of the last window that ends before the new record, or else of the window that ends at it.
  const int64_t previous = windows.before.has_value() ? windows.before->timestamp : ending;
  if (previous >= start && !windows.Contains(previous + 1)) {
    updates.push_back({Kind::kCreate, previous + 1});
  }
  if (!ends_one) {
    updates.push_back({Kind::kCreate, start});
    if (previous >= start) updates.back().base = windows.before;
  }
  if (!windows.containing.empty() && windows.containing.back().start > start) {
    CopyToNextWindow(windows, time, &updates);
  }
  return updates;
}

}  // namespace

std::vector<SlidingUpdate> SlidingUpdates(StateStore& store, const WindowPlan& plan,
                                          const std::string& key, int64_t time) {
  const int64_t start = time - plan.size;
  NearbyWindows windows;
  store.Scan(WindowsBetween(key, absl::FromUnixMillis(start - plan.size),
                            absl::FromUnixMillis(time + 1), kWindowBytes<Windowed<int>>),
             [&](std::string_view store_key, const StoredValue& value) {
               const int64_t window = FromOrdered(store_key);
               if (window < start) {
                 windows.before = value;
               } else if (window <= time) {
                 windows.containing.push_back({Kind::kAdd, window, value});
               } else {
                 windows.has_next = true;
               }
               return true;
             });
  if (start < 0) return UpdatesAtTheBeginning(std::move(windows), time);
  std::vector<SlidingUpdate> created = NewWindows(windows, start, time);
  std::reverse(windows.containing.begin(), windows.containing.end());
  return Concatenated(std::move(windows.containing), std::move(created));
}

}  // namespace eventlog::inline v1::streams_internal
