// The history has an entry for the end of each version: its key and its timestamp are the time at
// which the version was replaced, and its value is what the key had until then, if anything. So the
// first entry after a time has the value at that time, and the retention of the store removes what
// no look-up can reach.
#include "eventlog/streams/internal/versioned_table.h"

#include <utility>

#include "fmt/format.h"
#include "streams/operator_state.h"

namespace eventlog::inline v1::streams_internal {
namespace {

// Of the version that the key had at `time`. nullopt: that is the newest one.
std::optional<StoredValue> EndOfVersion(StateStore& history, const std::string& prefix,
                                        int64_t time) {
  KeyRange later = KeysWithPrefix(prefix);
  later.from.first += Ordered(time + 1);
  std::optional<StoredValue> found;
  history.Scan(later, [&](std::string_view, const StoredValue& value) {
    found = value;
    return false;
  });
  return found;
}

}  // namespace

Versions::Versions(Topology& topology, const std::string& name, const EntryTypes& types,
                   absl::Duration retention)
    : clock_(topology.AddClock({name})),
      newest_(topology.AddStore({.name = name, .types = types})),
      history_(topology.AddStore({.name = name + "-history",
                                  .types = types,
                                  .kind = StoreKind::kKeyValue,
                                  .retention = absl::Milliseconds(ToMilliseconds(retention)),
                                  .clock = clock_})),
      retention_(ToMilliseconds(retention)) {
  topology.Require(retention >= absl::ZeroDuration(),
                   fmt::format("the history_retention of \"{}\" is negative", name));
}

bool Versions::IsTooOld(const StreamTask& task, int64_t time) const {
  return time < task.Time(clock_) - retention_;
}

bool Versions::Put(StreamTask& task, std::string_view key, std::optional<std::string> value,
                   int64_t time) const {
  task.Observe(clock_, time);
  StateStore& history = task.store(history_);
  const std::string prefix = SizedKey(key);
  std::optional<StoredValue> end = EndOfVersion(history, prefix, time);
  std::string replaced = end.has_value() ? end->bytes : EncodeNullable(std::nullopt);
  const StoredValue* const newest = task.store(newest_).Get(key);
  if (newest != nullptr && !end.has_value()) {
    // It is later only in a table that had no versions when it came.
    if (newest->timestamp > time) end = {.timestamp = newest->timestamp};
    if (newest->timestamp < time) replaced = EncodeNullable(newest->bytes);
  }
  const std::string begin = prefix + Ordered(time);
  if (history.Get(begin) == nullptr) history.Put(begin, std::move(replaced), time);
  if (end.has_value()) {
    history.Put(prefix + Ordered(end->timestamp), EncodeNullable(value), end->timestamp);
    return false;
  }
  task.store(newest_).Put(key, std::move(value), time);
  return true;
}

std::optional<StoredValue> Versions::Get(StreamTask& task, std::string_view key,
                                         int64_t time) const {
  const StoredValue* const newest = task.store(newest_).Get(key);
  if (newest != nullptr && newest->timestamp <= time) return *newest;
  if (IsTooOld(task, time)) return std::nullopt;
  const std::optional<StoredValue> end = EndOfVersion(task.store(history_), SizedKey(key), time);
  std::optional<std::string> value = end.has_value() ? DecodeNullable(end->bytes) : std::nullopt;
  if (!value.has_value()) return std::nullopt;
  return StoredValue{*std::move(value), time};
}

}  // namespace eventlog::inline v1::streams_internal
