// Source and sink operators, which convert between a topic's bytes and the application's types.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/record.h"
#include "eventlog/serde.h"
#include "eventlog/streams/internal/bytes.h"
#include "eventlog/streams/internal/functions.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/windows.h"

namespace eventlog::inline v1::streams_internal {

// Deserializes the key and the value of a record, and passes them to `next`.
template <typename K, typename V>
absl::Status ParseRecord(const RecordView& record, int64_t timestamp, Next next) {
  std::optional<K> key;
  std::optional<V> value;
  if (record.has_key()) {
    auto parsed = SerdeFor<K>::Deserialize(record.key());
    if (!parsed.ok()) return std::move(parsed).status();
    key = *std::move(parsed);
  }
  if (!record.is_tombstone()) {
    auto parsed = SerdeFor<V>::Deserialize(record.value());
    if (!parsed.ok()) return std::move(parsed).status();
    value = *std::move(parsed);
  }
  return next({.key = PointerTo(key), .value = PointerTo(value), .timestamp = timestamp});
}

// Returns the operator that reads a topic. The value of its input items is a RecordView.
template <typename K, typename V>
Step SourceStep() {
  return [](StreamTask&, const Item& item, Next next) {
    return ParseRecord<K, V>(*static_cast<const RecordView*>(item.value), item.timestamp, next);
  };
}

// Returns the timestamp extractor for `f`, which is an application function or nullptr.
template <typename K, typename V, typename F>
TimeOfRecord TimeBy([[maybe_unused]] F f) {
  if constexpr (std::is_null_pointer_v<F>) {
    return nullptr;
  } else if constexpr (CheckFunction<F, K, V>()) {
    return [f = std::move(f)](const RecordView& record) -> absl::StatusOr<int64_t> {
      absl::Time time = record.timestamp();
      absl::Status status = ParseRecord<K, V>(record, 0, [&](const Item& item) -> absl::Status {
        if (IsNotFor<F, K, V>(item)) return absl::OkStatus();
        const auto own = Call<absl::Time, K, V>(f, item);
        if (own.ok()) time = *own;
        return own.status();
      });
      if (!status.ok()) return status;
      return absl::ToUnixMillis(time);
    };
  }
}

template <typename K, typename V>
absl::Status AddResult(StreamTask& task, int topic, const Item& item) {
  std::string* const bytes = task.results();
  Result result = {.topic = topic,
                   .timestamp = item.timestamp,
                   .key_begin = bytes->size(),
                   .has_key = item.key != nullptr,
                   .has_value = item.value != nullptr,
                   .window_bytes = kWindowBytes<K>};
  if (result.has_key) SerdeFor<K>::Serialize(*static_cast<const K*>(item.key), bytes);
  result.value_begin = bytes->size();
  if (result.has_value) SerdeFor<V>::Serialize(*static_cast<const V*>(item.value), bytes);
  result.end = bytes->size();
  return task.AddResult(result);
}

// Writes the records to a topic.
template <typename K, typename V>
Step SinkStep(int topic) {
  return [topic](StreamTask& task, const Item& item, Next) {
    return AddResult<K, V>(task, topic, item);
  };
}

// Writes each record to the topic that `f` names.
template <typename K, typename V, typename F>
Step ChoosingSinkStep(F f) {
  return [f = std::move(f)](StreamTask& task, const Item& item, Next) -> absl::Status {
    if (IsNotFor<F, K, V>(item)) {
      return absl::InvalidArgumentError(
          "cannot choose a topic for a tombstone: the function of To must take the value as a "
          "std::optional");
    }
    const auto name = Call<std::string, K, V>(f, item);
    if (!name.ok()) return name.status();
    const absl::StatusOr<int> topic = task.FindTopic(*name);
    return topic.ok() ? AddResult<K, V>(task, *topic, item) : topic.status();
  };
}

// Returns a node that emits the items of `parent`, repartitioned by key.
template <typename K, typename V>
int AddRepartition(Topology& topology, const std::string& name, int parent) {
  const int topic = topology.AddTopic(name, /*is_repartition=*/true);
  topology.AddSink(topic, parent, SinkStep<K, V>(topic));
  return topology.AddSource(topic, SourceStep<K, V>());
}

}  // namespace eventlog::inline v1::streams_internal
