// Operators that buffer items for a time: KTable::Suppress, and the grace period of a stream-table
// join.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/streams/internal/bytes.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/kstream.h"
#include "eventlog/streams/ktable.h"
#include "eventlog/streams/windows.h"

namespace eventlog::inline v1 {
namespace streams_internal {

// A serialized item.
struct Held {
  std::string key = {};
  int64_t window_end = kLatestTime;  // not part of a serialized Windowed key
  std::optional<std::string> value = {};
  std::optional<std::string> old_value = {};
  int64_t timestamp = 0;
};

// The functions that handle the types of the buffered items.
struct HeldTypes {
  EntryTypes names;
  Held (*to_bytes)(const Item& item);
  absl::Status (*tell)(const Held& held, Next next);
};

template <typename K, typename V>
Held ToHeld(const Item& item) {
  const K& key = *static_cast<const K*>(item.key);
  Held held = {ToBytes(key), kLatestTime, BytesOf<V>(item.value), BytesOf<V>(item.old_value),
               item.timestamp};
  if constexpr (kWindowBytes<K> == kWindowBytes<Windowed<K>>) {
    held.window_end = absl::ToUnixMillis(key.end);
  }
  return held;
}

template <typename K, typename V>
absl::Status TellHeld(const Held& held, Next next) {
  auto key = SerdeFor<K>::Deserialize(held.key);
  if (!key.ok()) return std::move(key).status();
  if constexpr (kWindowBytes<K> == kWindowBytes<Windowed<K>>) {
    if (held.window_end < kLatestTime) key->end = absl::FromUnixMillis(held.window_end);
  }
  const auto value = Parse<V>(held.value);
  if (!value.ok()) return value.status();
  const auto old_value = Parse<V>(held.old_value);
  if (!old_value.ok()) return old_value.status();
  return next({&*key, PointerTo(*value), PointerTo(*old_value), held.timestamp});
}

template <typename K, typename V>
inline constexpr HeldTypes kHeldTypes = {kEntryTypes<K, V>, ToHeld<K, V>, TellHeld<K, V>};

// These two functions return a node that buffers the items of `parent` in its only store.
int AddSuppress(Topology& topology, const std::string& name, int parent, const Suppressed& limits,
                const HeldTypes& types);
int AddBuffer(Topology& topology, const std::string& name, int parent, absl::Duration grace,
              const HeldTypes& types);

// Returns the change that a Suppress has buffered for a key, or nullopt.
absl::StatusOr<std::optional<Held>> FindHeld(StateStore& store, std::string_view key);

}  // namespace streams_internal

template <typename K, typename V>
KTable<K, V> KTable<K, V>::Suppress(const std::string& name, const Suppressed& limits) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  static_assert(Serializable<V>, "the value of this table has no Serde, so it cannot be buffered");
  topology_->Require(!history_.has_value(),
                     "Suppress \"" + name + "\" does not support a versioned table");
  const int node = AddSuppress(*topology_, name, node_, limits, kHeldTypes<K, V>);
  const int store = topology_->nodes.back().stores.front();
  // Lookups see the last emitted value.
  const auto find = [store, lookup = lookup_](StreamTask& task, const K& key,
                                              int64_t time) -> absl::StatusOr<Loaded<V>> {
    const auto held = FindHeld(task.store(store), ToBytes(key));
    if (!held.ok()) return held.status();
    if (!held->has_value()) return lookup(task, key, time);
    auto told = Parse<V>((*held)->old_value);
    if (!told.ok()) return std::move(told).status();
    return Loaded<V>{*std::move(told)};
  };
  return KTable(*this, node, find, std::nullopt);
}

template <typename K, typename V>
template <typename VTable>
KStream<K, V> KStream<K, V>::WaitFor(const KTable<K, VTable>& table, absl::Duration grace,
                                     const std::string& name) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  static_assert(Serializable<V>, "the value of this stream has no Serde, so it cannot be buffered");
  topology_->Require(grace >= absl::ZeroDuration() && table.history_ >= grace,
                     "the grace of \"" + name +
                         "\" must be between 0 and the table's history_retention, and the table "
                         "must be versioned");
  return KStream(topology_, AddBuffer(*topology_, name, node_, grace, kHeldTypes<K, V>),
                 key_changed_);
}

}  // namespace eventlog::inline v1
