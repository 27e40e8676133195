// The typed part of foreign-key joins between two tables.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/streams/internal/bytes.h"
#include "eventlog/streams/internal/functions.h"
#include "eventlog/streams/internal/held_results.h"
#include "eventlog/streams/internal/joiner.h"
#include "eventlog/streams/internal/table_operators.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/kstream.h"
#include "eventlog/streams/ktable.h"

namespace eventlog::inline v1 {
namespace streams_internal {

// A join in which values of the left table refer to keys of the right table.
struct ForeignKeyJoin {
  using Bytes = std::optional<std::string>;
  using UseValue = absl::FunctionRef<absl::Status(const void* value, int64_t timestamp)>;

  std::string name = {};
  bool is_inner = false;
  int left_node = 0;
  int right_node = 0;
  int right_store = 0;
  EntryTypes left_types = {};
  std::size_t left_window_bytes = 0;  // see Result::window_bytes
  std::size_t right_window_bytes = 0;

  Bytes (*left_key)(const void* key) = nullptr;
  Bytes (*left_value)(const void* value) = nullptr;
  Bytes (*right_key)(const void* key) = nullptr;
  // Extracts the foreign key. nullopt: the value refers to no key.
  std::function<absl::StatusOr<Bytes>(const void* key, const void* value)> foreign_key = {};
  // Calls `use` with the right table's value for the key, or with null if there is none.
  std::function<absl::Status(StreamTask& task, std::string_view key, UseValue use)> look_up = {};
  // Joins two values. nullopt: there is no result.
  std::function<absl::StatusOr<Bytes>(std::string_view key, std::string_view left,
                                      const void* right)>
      join = {};
  absl::Status (*tell)(const Held& result, Next next) = nullptr;
};

// Returns the node that emits the changes of the result, partitioned by key.
int AddForeignKeyJoin(Topology& topology, ForeignKeyJoin join);

}  // namespace streams_internal

template <typename K, typename V>
template <typename KOther, typename VOther, typename ForeignKey, typename Joiner>
auto KTable<K, V>::JoinByForeignKey(const KTable<KOther, VOther>& other, const std::string& name,
                                    ForeignKey foreign_key, Joiner joiner) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  using R = typename Joiner::Result;
  using Bytes = ForeignKeyJoin::Bytes;
  static_assert(CheckFunction<ForeignKey, K, V>());
  static_assert(Serializable<V> && Serializable<R>,
                "the value of this table or the result has no Serde, so it cannot be stored");
  ForeignKeyJoin join = {.name = name,
                         .is_inner = Joiner::kNeedsRight,
                         .left_node = node_,
                         .right_node = other.node_,
                         .right_store = other.store_,
                         .left_types = kEntryTypes<K, V>,
                         .left_window_bytes = kWindowBytes<K>,
                         .right_window_bytes = kWindowBytes<KOther>,
                         .left_key = BytesOf<K>,
                         .left_value = BytesOf<V>,
                         .right_key = BytesOf<KOther>,
                         .tell = TellHeld<K, R>};
  join.foreign_key = [foreign_key](const void* key, const void* value) -> absl::StatusOr<Bytes> {
    const auto found = Call<std::optional<KOther>, K, V>(foreign_key, {.key = key, .value = value});
    if (!found.ok()) return found.status();
    return BytesOf<KOther>(PointerTo(*found));
  };
  join.look_up = [lookup = other.lookup_](StreamTask& task, std::string_view key_bytes,
                                          ForeignKeyJoin::UseValue use) -> absl::Status {
    const auto key = SerdeFor<KOther>::Deserialize(key_bytes);
    if (!key.ok()) return key.status();
    const auto found = lookup(task, *key, kNewest);
    return found.ok() ? use(found->pointer(), found->timestamp) : found.status();
  };
  join.join = [joiner](std::string_view key_bytes, std::string_view left_bytes,
                       const void* right) -> absl::StatusOr<Bytes> {
    const auto key = SerdeFor<K>::Deserialize(key_bytes);
    if (!key.ok()) return key.status();
    const auto left = SerdeFor<V>::Deserialize(left_bytes);
    if (!left.ok()) return left.status();
    const auto result = joiner(&*key, &*left, right);
    if (!result.ok()) return result.status();
    return BytesOf<R>(PointerTo(*result));
  };
  const bool is_own = topology_->RequireOwn(other.topology_.get(), "Join");
  const int node = is_own ? AddForeignKeyJoin(*topology_, std::move(join)) : node_;
  return KStream<K, R>(topology_, node, /*key_changed=*/false).ToTable(name);
}

template <typename K, typename V>
template <typename KOther, typename VOther, typename ForeignKey, typename F>
auto KTable<K, V>::Join(const KTable<KOther, VOther>& other, const std::string& name,
                        ForeignKey foreign_key, F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  return JoinByForeignKey(other, name, std::move(foreign_key),
                          JoinerOf<JoinKind::kInner, K, V, VOther>(std::move(f)));
}

template <typename K, typename V>
template <typename KOther, typename VOther, typename ForeignKey, typename F>
auto KTable<K, V>::LeftJoin(const KTable<KOther, VOther>& other, const std::string& name,
                            ForeignKey foreign_key, F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  return JoinByForeignKey(other, name, std::move(foreign_key),
                          JoinerOf<JoinKind::kLeft, K, V, VOther>(std::move(f)));
}

}  // namespace eventlog::inline v1
