// The stateless operators of KStream.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/streams/internal/functions.h"
#include "eventlog/streams/internal/topic_steps.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/kstream.h"

namespace eventlog::inline v1 {

template <typename K, typename V>
template <typename F>
KStream<K, V> KStream<K, V>::Filter(F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  if constexpr (!CheckFunction<F, K, V>()) {
    return *this;
  } else {
    return Then<K, V>(
        "Filter",
        [f = std::move(f)](StreamTask&, const Item& item, Next next) -> absl::Status {
          if (IsNotFor<F, K, V>(item)) return next(item);
          const auto keep = Call<bool, K, V>(f, item);
          if (!keep.ok()) return keep.status();
          return *keep ? next(item) : absl::OkStatus();
        },
        key_changed_);
  }
}

template <typename K, typename V>
template <typename... F>
auto KStream<K, V>::Branch(F... f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  constexpr std::size_t kBranches = sizeof...(F) + 1;
  if constexpr ((CheckFunction<F, K, V>() && ...)) {
    // Returns the index of the first function that returns true.
    const auto choose = [f...](const Item& item) -> absl::StatusOr<std::size_t> {
      std::size_t branch = 0;
      absl::Status status;
      const auto refuses = [&]<typename Function>(const Function& function) {
        absl::StatusOr<bool> takes = false;
        if (!IsNotFor<Function, K, V>(item)) takes = Call<bool, K, V>(function, item);
        if (!takes.ok()) status = takes.status();
        if (!takes.ok() || *takes) return false;
        ++branch;
        return true;
      };
      static_cast<void>((refuses(f) && ...));
      if (!status.ok()) return status;
      return branch;
    };
    const auto make = [&](std::size_t branch) {
      return Then<K, V>(
          "Branch",
          [choose, branch](StreamTask&, const Item& item, Next next) -> absl::Status {
            const auto chosen = choose(item);
            if (!chosen.ok()) return chosen.status();
            return *chosen == branch ? next(item) : absl::OkStatus();
          },
          key_changed_);
    };
    return [&]<std::size_t... kBranch>(std::index_sequence<kBranch...>) {
      return std::array<KStream, kBranches>{make(kBranch)...};
    }(std::make_index_sequence<kBranches>());
  }
}

template <typename K, typename V>
template <typename F>
auto KStream<K, V>::MapValues(F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  if constexpr (CheckFunction<F, K, V>()) {
    using R = ResultValue<Plain<typename ResultOf<F, K, V>::type>, kReturnsDeletions<F, K, V>>;
    return Then<K, typename R::Type>(
        "MapValues",
        [f = std::move(f)](StreamTask&, const Item& item, Next next) -> absl::Status {
          if (IsNotFor<F, K, V>(item)) return next(item);
          const auto value = Call<typename R::Kept, K, V>(f, item);
          if (!value.ok()) return value.status();
          return next({.key = item.key, .value = R::Pointer(*value), .timestamp = item.timestamp});
        },
        key_changed_);
  }
}

template <typename K, typename V>
template <typename F>
auto KStream<K, V>::FlatMapValues(F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  if constexpr (CheckFunction<F, K, V>()) {
    using Range = Plain<typename ResultOf<F, K, V>::type>;
    using Element = std::remove_cvref_t<decltype(*std::declval<const Range&>().begin())>;
    using R = ResultValue<Element, kReturnsDeletions<F, K, V>>;
    return Then<K, typename R::Type>(
        "FlatMapValues",
        [f = std::move(f)](StreamTask& task, const Item& item, Next next) -> absl::Status {
          if (IsNotFor<F, K, V>(item)) return Dropped(task);
          const auto& taken = ValueOf<kTakesDeletions<F, K, V>, V>(item);
          const auto range = CallOn<Range, K, V>(f, item, taken);
          if (!range.ok()) return range.status();
          for (const auto& element : *range) {
            const typename R::Kept value(element);
            absl::Status status =
                next({.key = item.key, .value = R::Pointer(value), .timestamp = item.timestamp});
            if (!status.ok()) return status;
          }
          return absl::OkStatus();
        },
        key_changed_);
  }
}

template <typename K, typename V>
template <typename F>
auto KStream<K, V>::Map(F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  if constexpr (CheckFunction<F, K, V>()) {
    using Pair = Plain<typename ResultOf<F, K, V>::type>;
    using K2 = Owned<typename Pair::first_type>;
    using R =
        ResultValue<std::remove_cvref_t<typename Pair::second_type>, kReturnsDeletions<F, K, V>>;
    return Then<K2, typename R::Type>(
        "Map",
        [f = std::move(f)](StreamTask& task, const Item& item, Next next) -> absl::Status {
          if (IsNotFor<F, K, V>(item)) return Dropped(task);
          const auto pair = Call<std::pair<K2, typename R::Kept>, K, V>(f, item);
          if (!pair.ok()) return pair.status();
          return next({.key = &pair->first,
                       .value = R::Pointer(pair->second),
                       .timestamp = item.timestamp});
        },
        /*key_changed=*/true);
  }
}

template <typename K, typename V>
template <typename F>
auto KStream<K, V>::FlatMap(F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  if constexpr (CheckFunction<F, K, V>()) {
    using Range = Plain<typename ResultOf<F, K, V>::type>;
    using Pair = std::remove_cvref_t<decltype(*std::declval<const Range&>().begin())>;
    using K2 = Owned<typename Pair::first_type>;
    using R =
        ResultValue<std::remove_cvref_t<typename Pair::second_type>, kReturnsDeletions<F, K, V>>;
    return Then<K2, typename R::Type>(
        "FlatMap",
        [f = std::move(f)](StreamTask& task, const Item& item, Next next) -> absl::Status {
          if (IsNotFor<F, K, V>(item)) return Dropped(task);
          const auto& taken = ValueOf<kTakesDeletions<F, K, V>, V>(item);
          const auto range = CallOn<Range, K, V>(f, item, taken);
          if (!range.ok()) return range.status();
          for (const auto& pair : *range) {
            const K2 key(pair.first);
            const typename R::Kept value(pair.second);
            absl::Status status =
                next({.key = &key, .value = R::Pointer(value), .timestamp = item.timestamp});
            if (!status.ok()) return status;
          }
          return absl::OkStatus();
        },
        /*key_changed=*/true);
  }
}

template <typename K, typename V>
template <typename F>
auto KStream<K, V>::SelectKey(F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  if constexpr (CheckFunction<F, K, V>()) {
    using K2 = Owned<typename ResultOf<F, K, V>::type>;
    return Then<K2, V>(
        "SelectKey",
        [f = std::move(f)](StreamTask& task, const Item& item, Next next) -> absl::Status {
          if (IsNotFor<F, K, V>(item)) return Dropped(task);
          const auto key = Call<K2, K, V>(f, item);
          if (!key.ok()) return key.status();
          return next({.key = &*key, .value = item.value, .timestamp = item.timestamp});
        },
        /*key_changed=*/true);
  }
}

template <typename K, typename V>
template <typename F>
KStream<K, V> KStream<K, V>::Peek(F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  if constexpr (!CheckFunction<F, K, V>()) {
    return *this;
  } else {
    return Then<K, V>(
        "Peek",
        [f = std::move(f)](StreamTask&, const Item& item, Next next) -> absl::Status {
          if (IsNotFor<F, K, V>(item)) return next(item);
          const auto& value = ValueOf<kTakesDeletions<F, K, V>, V>(item);
          if constexpr (TakesValue<F, K, V>) {
            f(value);
          } else {
            if (item.key == nullptr) return NoKeyError();
            f(*static_cast<const K*>(item.key), value);
          }
          return next(item);
        },
        key_changed_);
  }
}

template <typename K, typename V>
KStream<K, V> KStream<K, V>::Merge(const KStream& other) const {
  if (!topology_->RequireOwn(other.topology_.get(), "Merge")) return *this;
  const int node = topology_->AddMerge("Merge", {node_, other.node_});
  return KStream(topology_, node, key_changed_ || other.key_changed_);
}

template <typename K, typename V>
void KStream<K, V>::To(const std::string& topic) const {
  static_assert(Serializable<K>, "the key of this stream has no Serde, so it cannot be stored");
  static_assert(Serializable<V>, "the value of this stream has no Serde, so it cannot be stored");
  if constexpr (Serializable<K> && Serializable<V>) {
    const int sink = topology_->AddTopic(topic);
    topology_->AddSink(sink, node_, streams_internal::SinkStep<K, V>(sink));
  }
}

template <typename K, typename V>
template <typename F>
  requires(!std::convertible_to<F, std::string>)
void KStream<K, V>::To(F f) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  static_assert(Serializable<K> && Serializable<V>, "the key or the value has no Serde");
  if constexpr (CheckFunction<F, K, V>() && Serializable<K> && Serializable<V>) {
    topology_->AddStep("SinkByRecord", node_, ChoosingSinkStep<K, V>(std::move(f)));
  }
}

template <typename K, typename V>
KStream<K, V> KStream<K, V>::Repartition(const std::string& name) const {
  static_assert(Serializable<K>, "the key of this stream has no Serde, so it cannot be grouped");
  static_assert(Serializable<V>, "the value of this stream has no Serde, so it cannot be grouped");
  if constexpr (Serializable<K> && Serializable<V>) {
    const int node = streams_internal::AddRepartition<K, V>(*topology_, name, node_);
    return KStream(topology_, node, /*key_changed=*/false);
  }
}

}  // namespace eventlog::inline v1
