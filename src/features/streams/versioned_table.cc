// Versioned tables, which can look up the value that a key had at a given time.
//
// The history store has one entry for each update of a key. The entry's key and timestamp contain
// the time of the update. Its value is the key's old value, if there was one. The value at time T
// is therefore in the first entry with a timestamp later than T. The store's retention removes the
// entries that are too old for any lookup.
#include "eventlog/streams/internal/versioned_table.h"

#include <utility>

#include "fmt/format.h"
#include "streams/operator_state.h"

namespace eventlog::inline v1::streams_internal {
namespace {

// Returns the history entry with the value that the key had at `time`. Returns nullopt if that
// value has not been replaced since.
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
  topology.Require(
      retention >= absl::ZeroDuration(),
      fmt::format("the option 'history_retention' of the table \"{}\" must not be negative", name));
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
    // No history entry is later than `time`. The current value can still be later than `time`, but
    // only if it was written before the table was made a versioned table.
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
