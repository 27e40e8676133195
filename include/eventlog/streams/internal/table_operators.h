// The creation of KTables, and their stateless operators.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/streams/internal/bytes.h"
#include "eventlog/streams/internal/functions.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/kstream.h"
#include "eventlog/streams/ktable.h"

namespace eventlog::inline v1 {

template <typename K, typename V>
KTable<K, V> KStream<K, V>::ToTable(std::string name) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  const KStream by_key = ByKey(name);
  constexpr EntryTypes kTypes = kEntryTypes<K, V>;
  const int store = topology_->AddStore({.name = std::move(name), .types = kTypes});
  const auto keep = [store](StreamTask& task, const Item& item, Next next) -> absl::Status {
    if (item.key == nullptr) return Dropped(task);
    const std::string key = ToBytes(*static_cast<const K*>(item.key));
    const auto old = Load<V>(task.store(store).Get(key));
    if (!old.ok()) return old.status();
    task.store(store).Put(key, BytesOf<V>(item.value), item.timestamp);
    return next({.key = item.key,
                 .value = item.value,
                 .old_value = old->pointer(),
                 .timestamp = item.timestamp});
  };
  return KTable<K, V>(topology_, topology_->AddStep("ToTable", by_key.node_, keep, {store}), store);
}

template <typename K, typename V>
template <typename F>
KTable<K, V> KTable<K, V>::Filter(F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  if constexpr (!CheckFunction<F, K, V>()) {
    return *this;
  } else {
    // Returns null if the filter rejects the value.
    const auto keep = [f](const void* key, const void* value) -> absl::StatusOr<const void*> {
      if (value == nullptr) return value;
      const auto kept = Call<bool, K, V>(f, {.key = key, .value = value});
      if (!kept.ok()) return kept.status();
      return *kept ? value : nullptr;
    };
    const auto step = [keep, is_versioned = history_.has_value()](StreamTask&, const Item& item,
                                                                  Next next) -> absl::Status {
      const auto value = keep(item.key, item.value);
      if (!value.ok()) return value.status();
      const auto old_value = keep(item.key, item.old_value);
      if (!old_value.ok()) return old_value.status();
      // Nothing changes downstream of the filter, unless the table is versioned.
      if (*value == nullptr && *old_value == nullptr && !is_versioned) return absl::OkStatus();
      return next({item.key, *value, *old_value, item.timestamp, item.is_latest});
    };
    const auto find = [keep, lookup = lookup_](StreamTask& task, const K& key,
                                               int64_t time) -> absl::StatusOr<Loaded<V>> {
      auto found = lookup(task, key, time);
      if (!found.ok()) return found;
      const auto value = keep(&key, found->pointer());
      if (!value.ok()) return value.status();
      if (*value == nullptr) return Loaded<V>();
      return found;
    };
    return KTable(*this, topology_->AddStep("TableFilter", node_, step), find, history_);
  }
}

template <typename K, typename V>
template <typename F>
auto KTable<K, V>::MapValues(F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  if constexpr (CheckFunction<F, K, V>()) {
    using R = Owned<typename ResultOf<F, K, V>::type>;
    const auto map = [f](const void* key, const void* value) -> absl::StatusOr<std::optional<R>> {
      if (value == nullptr) return std::optional<R>();
      auto mapped = Call<R, K, V>(f, {.key = key, .value = value});
      if (!mapped.ok()) return std::move(mapped).status();
      return std::optional<R>(*std::move(mapped));
    };
    const auto step = [map](StreamTask&, const Item& item, Next next) -> absl::Status {
      const auto value = map(item.key, item.value);
      if (!value.ok()) return value.status();
      const auto old_value = map(item.key, item.old_value);
      if (!old_value.ok()) return old_value.status();
      return next(
          {item.key, PointerTo(*value), PointerTo(*old_value), item.timestamp, item.is_latest});
    };
    const auto find = [map, lookup = lookup_](StreamTask& task, const K& key,
                                              int64_t time) -> absl::StatusOr<Loaded<R>> {
      const auto found = lookup(task, key, time);
      if (!found.ok()) return found.status();
      auto value = map(&key, found->pointer());
      if (!value.ok()) return std::move(value).status();
      return Loaded<R>{*std::move(value), found->timestamp};
    };
    return KTable<K, R>(*this, topology_->AddStep("TableMapValues", node_, step), find, history_);
  }
}

}  // namespace eventlog::inline v1
