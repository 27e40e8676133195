// Operators that buffer records: Suppress, and the grace period of a stream-table join. The
// timestamp of a buffer entry is the event time at which the entry was first buffered.
#include "eventlog/streams/internal/held_results.h"

#include <cstddef>
#include <limits>

#include "base/error.h"
#include "fmt/format.h"
#include "streams/operator_state.h"

namespace eventlog::inline v1::streams_internal {
namespace {

struct Holder {
  // Advances the operator's event time to `time`. Then emits buffered entries, oldest first, while
  // they have waited long enough or the buffer is over its capacity.
  absl::Status Release(StreamTask& task, int64_t time, Next next) const {
    task.Observe(clock, time);
    const int64_t due = task.Time(clock) - wait;
    StateStore& held = task.store(store);
    absl::Status status;
    held.ScanTimes(0, kLatestTime, [&](std::string_view key, const StoredValue& stored) {
      if (stored.timestamp > due && held.held() <= most) return false;
      held.Put(key, std::nullopt, stored.timestamp);
      status = task.OfHeldResults(store, EmitEntry(task, stored.bytes, next));
      return status.ok();
    });
    return status;
  }
  absl::Status EmitEntry(StreamTask& task, std::string_view bytes, Next next) const {
    EVENTLOG_ASSIGN_OR_RETURN(const HeldItem item, DecodeHeld(bytes));
    return task.WithHeaders(item.headers.view(), [&] { return types.tell(item.held, next); });
  }

  HeldTypes types;
  int store = 0;
  int clock = 0;
  int64_t wait = 0;
  std::size_t most = std::numeric_limits<std::size_t>::max();
};

Holder NewHolder(Topology& topology, const std::string& name, StoreKind kind, absl::Duration wait,
                 const HeldTypes& types) {
  return {.types = types,
          .store = topology.AddStore({.name = name, .types = types.names, .kind = kind}),
          .clock = topology.AddClock({name}),
          .wait = ToMilliseconds(wait)};
}

int AddHolder(Topology& topology, std::string_view name, int parent, const Holder& holder,
              Step step) {
  const int node = topology.AddStep(name, parent, std::move(step), {holder.store});
  topology.nodes.back().timers = {{[holder](StreamTask& task, int64_t time, Next next) {
    return holder.Release(task, time, next);
  }}};
  return node;
}

}  // namespace

int AddSuppress(Topology& topology, const std::string& name, int parent, const Suppressed& limits,
                const HeldTypes& types) {
  const Suppressed none;
  topology.Require(
      limits.time_limit >= absl::ZeroDuration() && limits.max_records >= 1 &&
          (limits.time_limit != none.time_limit || limits.max_records != none.max_records),
      fmt::format("Suppress \"{}\" requires time_limit or max_records to be set; 'time_limit' must "
                  "not be negative, and 'max_records' must be at least 1",
                  name));
  Holder holder =
      NewHolder(topology, name + "-store", StoreKind::kHeldKeys, limits.time_limit, types);
  holder.most = static_cast<std::size_t>(limits.max_records);
  const auto step = [holder](StreamTask& task, const Item& item, Next next) -> absl::Status {
    StateStore& store = task.store(holder.store);
    Held held = holder.types.to_bytes(item);
    int64_t since = item.timestamp;
    if (const StoredValue* const stored = store.Get(held.key)) {
      EVENTLOG_ASSIGN_OR_RETURN(HeldItem before, DecodeHeld(stored->bytes));
      held.old_value = std::move(before.held.old_value);
      since = stored->timestamp;
    }
    store.Put(held.key, EncodeHeld(held, task.headers()), since);
    return holder.Release(task, item.timestamp, next);
  };
  return AddHolder(topology, "Suppress", parent, holder, step);
}

int AddBuffer(Topology& topology, const std::string& name, int parent, absl::Duration grace,
              const HeldTypes& types) {
  const Holder holder =
      NewHolder(topology, name + "-Buffer", StoreKind::kHeldRecords, grace, types);
  const auto step = [holder](StreamTask& task, const Item& item, Next next) -> absl::Status {
    const bool is_due = item.timestamp <= task.Time(holder.clock) - holder.wait;
    if (item.key == nullptr || item.value == nullptr || is_due) return next(item);
    StateStore& store = task.store(holder.store);
    const Held held = holder.types.to_bytes(item);
    store.Put(held.key + ToBytes(store.NextNumber()), EncodeHeld(held, task.headers()),
              item.timestamp);
    return holder.Release(task, item.timestamp, next);
  };
  return AddHolder(topology, "Buffer", parent, holder, step);
}

absl::StatusOr<std::optional<Held>> FindHeld(StateStore& store, std::string_view key) {
  const StoredValue* const stored = store.Get(key);
  if (stored == nullptr) return std::optional<Held>();
  EVENTLOG_ASSIGN_OR_RETURN(HeldItem item, DecodeHeld(stored->bytes));
  return std::optional(std::move(item.held));
}

}  // namespace eventlog::inline v1::streams_internal
