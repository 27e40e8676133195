// Which sliding windows a record changes or makes. The store has no records, only windows: each has
// the time of its latest record, and a new one is made from its neighbour.
#include <algorithm>
#include <iterator>
#include <map>

#include "eventlog/streams/internal/window_aggregations.h"

namespace eventlog::inline v1::streams_internal {
namespace {

using Kind = SlidingUpdate::Kind;
using WindowsByStart = std::map<int64_t, StoredValue>;

// The window behind the record has the later records of `neighbour`, if there are some.
void CopyBehind(const WindowsByStart& windows, const StoredValue& neighbour, int64_t time,
                std::vector<SlidingUpdate>* updates) {
  if (neighbour.timestamp <= time || windows.contains(time + 1)) return;
  updates->push_back({Kind::kCopy, time + 1, neighbour});
}

// No window starts before 1970, so all records up to the first end share the first window.
std::vector<SlidingUpdate> UpdatesAtTheBeginning(const WindowsByStart& windows, int64_t time) {
  std::vector<SlidingUpdate> updates;
  const auto behind = windows.upper_bound(time);
  for (auto window = windows.upper_bound(0); window != behind; ++window) {
    updates.push_back({Kind::kAdd, window->first, window->second});
  }
  if (behind != windows.begin()) CopyBehind(windows, std::prev(behind)->second, time, &updates);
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

// `start` is that of the window which ends with the record.
std::vector<SlidingUpdate> UpdatesOf(const WindowsByStart& windows, int64_t start, int64_t time) {
  std::vector<SlidingUpdate> updates;
  const auto first = windows.lower_bound(start);  // these two enclose the windows of the record
  const auto behind = windows.upper_bound(time);
  for (auto window = behind; window != first;) {
    --window;
    updates.push_back({Kind::kAdd, window->first, window->second});
  }
  const bool ends_one = first != windows.end() && first->first == start;
  // A record before has had this time, and has made the windows.
  if (ends_one && first->second.timestamp == time) return updates;

  // The record before this one is the latest of the window before.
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
  if (behind != first && std::prev(behind)->first > start) {
    CopyBehind(windows, std::prev(behind)->second, time, &updates);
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
