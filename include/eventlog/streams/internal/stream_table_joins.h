// Joins of a stream with a table or a global table.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "eventlog/streams/internal/bytes.h"
#include "eventlog/streams/internal/functions.h"
#include "eventlog/streams/internal/held_results.h"
#include "eventlog/streams/internal/joiner.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/kstream.h"
#include "eventlog/streams/ktable.h"

namespace eventlog::inline v1 {

template <typename K, typename V>
template <typename VTable, typename Joiner>
auto KStream<K, V>::JoinTable(const KTable<K, VTable>& table, Joiner joiner) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  const std::string name = Joiner::kNeedsRight ? "Join" : "LeftJoin";
  topology_->Require(!key_changed_,
                     name +
                         ": the key of the stream has changed; call Repartition(\"a name\") first, "
                         "so that the stream is co-partitioned with the table");
  const bool is_own = topology_->RequireOwn(table.topology_.get(), name);
  const auto joined = Then<K, typename Joiner::Result>(
      name,
      [joiner = std::move(joiner), lookup = table.lookup_](StreamTask& task, const Item& item,
                                                           Next next) -> absl::Status {
        if (item.value == nullptr || (item.key == nullptr && Joiner::kNeedsRight)) {
          return Dropped(task);
        }
        const auto found = item.key == nullptr
                               ? Loaded<VTable>()
                               : lookup(task, *static_cast<const K*>(item.key), item.timestamp);
        if (!found.ok()) return found.status();
        return joiner.Tell(item.key, item.value, found->pointer(), item.timestamp, next);
      },
      /*key_changed=*/false);
  if (!is_own) return joined;
  joined.node().stores = {table.store_};
  joined.node().table = table.node_;
  return joined;
}

template <typename K, typename V>
template <typename KTab, typename VTable, typename KeyOf, typename Joiner>
auto KStream<K, V>::JoinGlobalTable(const GlobalKTable<KTab, VTable>& table, KeyOf key_of,
                                    Joiner joiner) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  if constexpr (CheckFunction<KeyOf, K, V>()) {
    const std::string name = Joiner::kNeedsRight ? "GlobalJoin" : "GlobalLeftJoin";
    const auto joined = Then<K, typename Joiner::Result>(
        name,
        [joiner = std::move(joiner), key_of = std::move(key_of), store = table.store_](
            StreamTask& task, const Item& item, Next next) -> absl::Status {
          if (item.value == nullptr) return Dropped(task);
          const auto key = Call<std::optional<KTab>, K, V>(key_of, item);
          if (!key.ok()) return key.status();
          if (!key->has_value() && Joiner::kNeedsRight) return Dropped(task);
          const auto found =
              Load<VTable>(key->has_value() ? task.FindGlobal(store, ToBytes(**key)) : nullptr);
          if (!found.ok()) return GlobalValueError(found.status());
          return joiner.Tell(item.key, item.value, found->pointer(), item.timestamp, next);
        },
        key_changed_);
    if (topology_->RequireOwn(table.topology_.get(), name)) joined.node().global = table.store_;
    return joined;
  }
}

template <typename K, typename V>
template <typename VTable, typename F>
auto KStream<K, V>::Join(const KTable<K, VTable>& table, F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  return JoinTable(table, JoinerOf<JoinKind::kInner, K, V, VTable>(std::move(f)));
}

template <typename K, typename V>
template <typename VTable, typename F>
auto KStream<K, V>::LeftJoin(const KTable<K, VTable>& table, F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  return JoinTable(table, JoinerOf<JoinKind::kLeft, K, V, VTable>(std::move(f)));
}

template <typename K, typename V>
template <typename VTable, typename F>
auto KStream<K, V>::Join(const KTable<K, VTable>& table, absl::Duration grace,
                         const std::string& name, F f) const {
  return WaitFor(table, grace, name).Join(table, std::move(f));
}

template <typename K, typename V>
template <typename VTable, typename F>
auto KStream<K, V>::LeftJoin(const KTable<K, VTable>& table, absl::Duration grace,
                             const std::string& name, F f) const {
  return WaitFor(table, grace, name).LeftJoin(table, std::move(f));
}

template <typename K, typename V>
template <typename KTab, typename VTable, typename KeyOf, typename F>
auto KStream<K, V>::Join(const GlobalKTable<KTab, VTable>& table, KeyOf key_of, F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  return JoinGlobalTable(table, std::move(key_of),
                         JoinerOf<JoinKind::kInner, K, V, VTable>(std::move(f)));
}

template <typename K, typename V>
template <typename KTab, typename VTable, typename KeyOf, typename F>
auto KStream<K, V>::LeftJoin(const GlobalKTable<KTab, VTable>& table, KeyOf key_of, F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  return JoinGlobalTable(table, std::move(key_of),
                         JoinerOf<JoinKind::kLeft, K, V, VTable>(std::move(f)));
}

}  // namespace eventlog::inline v1
