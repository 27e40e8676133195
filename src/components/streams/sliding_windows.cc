// Computes which sliding windows a record updates or creates. The store holds only the aggregate of
// each window, not the individual records, so a new window's aggregate is derived from a
// neighboring window. Each window is stored with the timestamp of its latest record.
#include <algorithm>
#include <iterator>
#include <map>

#include "eventlog/streams/internal/window_aggregations.h"

namespace eventlog::inline v1::streams_internal {
namespace {

using Kind = SlidingUpdate::Kind;
using WindowsByStart = std::map<int64_t, StoredValue>;

// Creates the window that starts 1 ms after the new record's `time`, by copying the window
// `neighbour`. Does nothing if that window exists, or if `neighbour` contains no record later than
// `time`.
void CopyToNextWindow(const WindowsByStart& windows, const StoredValue& neighbour, int64_t time,
                      std::vector<SlidingUpdate>* updates) {
  if (neighbour.timestamp <= time || windows.contains(time + 1)) return;
  updates->push_back({Kind::kCopy, time + 1, neighbour});
}

// Returns the window updates for a record whose timestamp is less than one window size after 1970.
// No window starts before 1970, so all such records belong to the window that starts at time 0.
std::vector<SlidingUpdate> UpdatesAtTheBeginning(const WindowsByStart& windows, int64_t time) {
  std::vector<SlidingUpdate> updates;
  const auto after = windows.upper_bound(time);
  for (auto window = windows.upper_bound(0); window != after; ++window) {
    updates.push_back({Kind::kAdd, window->first, window->second});
  }
  if (after != windows.begin()) CopyToNextWindow(windows, std::prev(after)->second, time, &updates);
  const auto first = windows.find(0);
  if (first == windows.end()) {
    updates.push_back({Kind::kCreate, 0});
    return updates;
  }
  const int64_t previous = first->second.timestamp;
  if (previous < time && !windows.contains(previous + 1)) {
    updates.push_back({Kind::kCreate, previous + 1});
  }
  updates.push_back({Kind::kAdd, 0, first->second});
  return updates;
}

// Returns the window updates for a record with the timestamp `time`. `start` is the start of the
// window that ends at `time`.
std::vector<SlidingUpdate> UpdatesOf(const WindowsByStart& windows, int64_t start, int64_t time) {
  std::vector<SlidingUpdate> updates;
  // The windows in the range [first, after) contain the new record.
  const auto first = windows.lower_bound(start);
  const auto after = windows.upper_bound(time);
  for (auto window = after; window != first;) {
    --window;
    updates.push_back({Kind::kAdd, window->first, window->second});
  }
  const bool ends_one = first != windows.end() && first->first == start;
  // If a record with the same timestamp was processed before, all required windows already exist.
  if (ends_one && first->second.timestamp == time) return updates;

  // Find the timestamp of the record that precedes the new one in event time. It is the timestamp
  // of the last window that ends before the new record, or else of the window that ends at it.
  const StoredValue* before = ends_one ? &first->second : nullptr;
  if (first != windows.begin()) before = &std::prev(first)->second;
  const int64_t previous = before == nullptr ? -1 : before->timestamp;
  if (before != nullptr && previous + 1 > start && !windows.contains(previous + 1)) {
    updates.push_back({Kind::kCreate, previous + 1});
  }
  if (!ends_one) {
    updates.push_back({Kind::kCreate, start});
    if (before != nullptr && previous >= start) updates.back().base = *before;
  }
  if (after != first && std::prev(after)->first > start) {
    CopyToNextWindow(windows, std::prev(after)->second, time, &updates);
  }
  return updates;
}

}  // namespace

std::vector<SlidingUpdate> SlidingUpdates(StateStore& store, const WindowPlan& plan,
                                          const std::string& key, int64_t time) {
  WindowsByStart windows;
  store.Scan(WindowsBetween(key, absl::FromUnixMillis(time - 2 * plan.size),
                            absl::FromUnixMillis(time + 1), kWindowBytes<Windowed<int>>),
             [&](std::string_view store_key, const StoredValue& value) {
               windows.emplace_hint(windows.end(), FromOrdered(store_key), value);
               return true;
             });
  return time < plan.size ? UpdatesAtTheBeginning(windows, time)
                          : UpdatesOf(windows, time - plan.size, time);
}

}  // namespace eventlog::inline v1::streams_internal
