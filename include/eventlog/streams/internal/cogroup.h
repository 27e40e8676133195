// Aggregates several streams together: each record is wrapped in an Addition, and the streams of
// additions are merged.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/streams/grouped.h"
#include "eventlog/streams/internal/aggregations.h"
#include "eventlog/streams/internal/functions.h"
#include "eventlog/streams/internal/session_aggregations.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/internal/window_aggregations.h"
#include "eventlog/streams/kstream.h"

namespace eventlog::inline v1 {
namespace streams_internal {

// A type-erased record of any of the streams, with the functions that handle its type.
template <typename A>
struct Addition {
  using Add = std::function<Aggregated<A>(const Item& item, A so_far)>;

  static Aggregated<A> AddTo(const Addition& addition, A so_far) {
    return (*addition.add)(*addition.item, std::move(so_far));
  }

  const Item* item = nullptr;
  const Add* add = nullptr;
  std::optional<std::string> (*bytes_of)(const void* value) = nullptr;
};

}  // namespace streams_internal

// Writes a late record to the late topic in its original form. Additions are never deserialized.
template <typename A>
struct Serde<streams_internal::Addition<A>> {
  static void Serialize(const streams_internal::Addition<A>& addition, std::string* out) {
    out->append(*addition.bytes_of(addition.item->value));
  }
  static absl::StatusOr<streams_internal::Addition<A>> Deserialize(std::string_view) {
    return absl::InternalError(
        "cannot deserialize a cogroup record: the streams are merged after their topics");
  }
};

template <typename K, typename V>
template <typename A, typename F>
CogroupedKStream<K, A> KGroupedStream<K, V>::Cogroup(F f) const {
  return CogroupedKStream<K, A>().Cogroup(*this, std::move(f));
}

template <typename K, typename A>
template <typename V, typename F>
CogroupedKStream<K, A> CogroupedKStream<K, A>::Cogroup(const KGroupedStream<K, V>& other,
                                                       F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  static_assert(TakesOther<F, K, V, A>,
                "this function must take (const V&, A), or the key before both");
  const typename Addition<A>::Add add = [f = std::move(f)](const Item& item, A so_far) {
    return CallWith<std::optional<A>, K, V>(f, item, std::move(so_far));
  };
  const auto step = [add](StreamTask& task, const Item& item, Next next) {
    if (item.value == nullptr) return Dropped(task);
    const Addition<A> addition = {&item, &add, BytesOf<V>};
    return next({.key = item.key, .value = &addition, .timestamp = item.timestamp});
  };
  CogroupedKStream more = *this;
  more.streams_.push_back([stream = other.stream_, step](const std::string& name) {
    return stream.ByKey(name).template Then<K, Addition<A>>("Cogroup", step, /*key_changed=*/false);
  });
  return more;
}

template <typename K, typename A>
KGroupedStream<K, streams_internal::Addition<A>> CogroupedKStream<K, A>::Merged(
    const std::string& name) const {
  Additions all = streams_.front()(name + "-1");
  for (std::size_t i = 1; i < streams_.size(); ++i) {
    all = all.Merge(streams_[i](name + "-" + std::to_string(i + 1)));
  }
  return all.GroupByKey();
}

template <typename K, typename A>
KTable<K, A> CogroupedKStream<K, A>::Aggregate(const std::string& name, A initial) const {
  return Merged(name).Aggregate(name, std::move(initial), streams_internal::Addition<A>::AddTo);
}

template <typename K, typename A>
template <typename Windows>
KTable<Windowed<K>, A> CogroupedKStream<K, A>::Aggregate(const std::string& name, A initial,
                                                         Windows windows) const {
  return Merged(name)
      .WindowedBy(std::move(windows))
      .Aggregate(name, std::move(initial), streams_internal::Addition<A>::AddTo);
}

template <typename K, typename A>
template <typename M>
KTable<Session<K>, A> CogroupedKStream<K, A>::Aggregate(const std::string& name, A initial,
                                                        SessionWindows windows, M merge) const {
  return Merged(name)
      .WindowedBy(std::move(windows))
      .Aggregate(name, std::move(initial), streams_internal::Addition<A>::AddTo, std::move(merge));
}

}  // namespace eventlog::inline v1
