// Streams and their operators. Names and results match Kafka Streams.
//
// Functions take the value, or the key and the value, by const reference. They return a value or a
// StatusOr of one; an error dead-letters the record (StreamsOptions). They must not throw, and they
// run on several threads concurrently, so they must be callable when const. They are not called for
// tombstones. Tombstones pass through the stream operators that keep the key, and are skipped by
// the other operators, aggregations and joins.
//
// The exception is a function that takes the value as a std::optional. The operators from Filter to
// Peek, To, Process and ProcessValues also call it for tombstones: it receives nullopt, and can
// return nullopt. The deletions of a table can thus be given a new key:
//   counts.ToStream().SelectKey([](const Text& key, const std::optional<int64_t>&) {...})
// The other parameters may be `auto`, but the std::optional that such a generic lambda returns is
// an ordinary value: to return a tombstone, name the types of all parameters.
//
// Every stateful operator has a name. The state of "counts" is stored in "<application
// id>-counts-changelog", and if the key has changed, its input passes through "<application
// id>-counts-repartition". The rest of an application can therefore change without losing the
// state.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "eventlog/serde.h"
#include "eventlog/streams/grouped.h"  // IWYU pragma: export
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/ktable.h"  // IWYU pragma: export
#include "eventlog/streams/processor_context.h"
#include "eventlog/streams/state_store.h"
#include "eventlog/streams/windows.h"

namespace eventlog::inline v1 {

// A stream of records, each of which is an independent event. Cheap to copy. Belongs to its
// StreamsBuilder.
template <typename K, typename V>
class KStream {
 public:
  // Keeps the records for which `f` returns true.
  template <typename F>
  KStream Filter(F f) const;
  // Returns one stream per function, followed by one for the remaining records. Each record goes to
  // the stream of the first function that returns true for it:
  //   const auto [large, small, others] = orders.Branch(IsLarge, IsSmall);
  template <typename... F>
  auto Branch(F... f) const;
  // Replaces each value by the result of `f`.
  template <typename F>
  auto MapValues(F f) const;
  // Replaces each value by all elements of the container that `f` returns.
  template <typename F>
  auto FlatMapValues(F f) const;
  // Replaces each record by the std::pair of a key and a value that `f` returns.
  template <typename F>
  auto Map(F f) const;
  // Replaces each record by all pairs of the container that `f` returns.
  template <typename F>
  auto FlatMap(F f) const;
  // Replaces each key by the result of `f`.
  template <typename F>
  auto SelectKey(F f) const;
  // Calls `f`, which returns nothing, for each record. It is called again only if the record's
  // results were not committed: after a crash, an error or a change of the leader replica.
  template <typename F>
  KStream Peek(F f) const;
  // Merges the records of both streams.
  KStream Merge(const KStream& other) const;

  // Appends each record to the topic, which must exist. The key determines the partition.
  void To(const std::string& topic) const;
  // Appends each record to the topic whose name `f` returns. The record fails if there is no such
  // topic (kUnknownTopic), or if it is a tombstone that `f` does not take.
  template <typename F>
    requires(!std::convertible_to<F, std::string>)
  void To(F f) const;
  // Moves each record to the partition of its key, through a repartition topic; a record without a
  // key goes to any partition. Required before a join with a table if the key has changed.
  // Aggregations and stream-stream joins repartition automatically.
  KStream Repartition(const std::string& name) const;
  // Returns a table with the newest value of each key, which is kept until the key is deleted.
  KTable<K, V> ToTable(std::string name) const;
  // Like the above, with options that can make the table versioned.
  KTable<K, V> ToTable(const std::string& name, const TableOptions& options) const;

  // Groups the records by key, for aggregations.
  KGroupedStream<K, V> GroupByKey() const;
  // Equivalent to SelectKey and GroupByKey. For several aggregations of the same groups, call
  // SelectKey and Repartition first, so that the records are repartitioned only once.
  template <typename F>
  auto GroupBy(F f) const;

  // Inner join with a table. Emits f(value, table value), or f(key, value, table value), for each
  // record whose key is currently in the table. Stream and table records are processed in timestamp
  // order; on a tie, the table's come first.
  template <typename VTable, typename F>
  auto Join(const KTable<K, VTable>& table, F f) const;
  // Left join with a table. Emits f(value, std::optional of the table value) for every record.
  template <typename VTable, typename F>
  auto LeftJoin(const KTable<K, VTable>& table, F f) const;
  // Like Join, but buffers each record in the store "<name>-Buffer" until a record arrives that is
  // `grace` later, so that out-of-order table updates are taken into account. The table must be
  // versioned, with a history_retention of `grace` or more.
  template <typename VTable, typename F>
  auto Join(const KTable<K, VTable>& table, absl::Duration grace, const std::string& name,
            F f) const;
  // Like LeftJoin, with the same buffering.
  template <typename VTable, typename F>
  auto LeftJoin(const KTable<K, VTable>& table, absl::Duration grace, const std::string& name,
                F f) const;

  // Inner join with a global table. Emits f(value, table value) for each record for which the table
  // has the key that `key_of` returns, directly or in a std::optional. The record keeps its own
  // key, and need not have one. The lookup sees the table's current state, regardless of the
  // record's time. Stateless.
  template <typename KTab, typename VTable, typename KeyOf, typename F>
  auto Join(const GlobalKTable<KTab, VTable>& table, KeyOf key_of, F f) const;
  // Left join with a global table. Emits f(value, std::optional of the table value) for every
  // record.
  template <typename KTab, typename VTable, typename KeyOf, typename F>
  auto LeftJoin(const GlobalKTable<KTab, VTable>& table, KeyOf key_of, F f) const;

  // Inner join with a stream. Emits f(value, other) for each pair of records with the same key
  // whose times are within `windows`. Stores the records of both streams for the sum of the three
  // durations of `windows`. A record is counted as late if its own stream is ahead of it by that
  // sum, or if the other stream is past its window by more than `grace`. It is still joined with
  // the records that remain stored.
  template <typename VOther, typename F>
  auto Join(const KStream<K, VOther>& other, const JoinWindows& windows, const std::string& name,
            F f) const;
  // Like Join, but `f` takes the other value as a std::optional. An unmatched record of this stream
  // is stored a second time, and is joined with nullopt once a record of either stream is later by
  // more than `after` plus `grace`. A record without a key, or one that is more than `after` late,
  // is joined with nullopt immediately.
  template <typename VOther, typename F>
  auto LeftJoin(const KStream<K, VOther>& other, const JoinWindows& windows,
                const std::string& name, F f) const;
  // Like LeftJoin, for both sides. `f` takes both values as std::optional.
  template <typename VOther, typename F>
  auto OuterJoin(const KStream<K, VOther>& other, const JoinWindows& windows,
                 const std::string& name, F f) const;

  // The general-purpose operator. Calls f(ProcessorContext<KOut, VOut>&, key, value, store&...) for
  // each record, with a KeyValueStore or WindowStore for each handle. `f` returns a Status, such as
  // that of `context.Forward(key, value)`: see processor_context.h.
  template <typename KOut, typename VOut, typename F, typename... KS, typename... VS,
            typename... Stores>
  KStream<KOut, VOut> Process(F f, const StateStoreHandle<KS, VS, Stores>&... stores) const;
  // Also calls g(ProcessorContext<KOut, VOut>&, store&...) periodically. An error from `g` stops
  // the application. `rest` contains more pairs of a Punctuation and its function, followed by the
  // handles. Punctuations that are due at the same time are called in argument order.
  template <typename KOut, typename VOut, typename F, typename G, typename... Rest>
  KStream<KOut, VOut> Process(F f, const Punctuation& when, G g, const Rest&... rest) const;
  // Like Process, but keeps the key, so downstream aggregations and joins need no repartitioning.
  // Calls f(FixedKeyProcessorContext<VOut>&, value, store&...), or with the key before the value.
  template <typename VOut, typename F, typename... KS, typename... VS, typename... Stores>
  KStream<K, VOut> ProcessValues(F f, const StateStoreHandle<KS, VS, Stores>&... stores) const;
  // Also calls punctuations, which have no key and cannot emit: g(ProcessingContext&, store&...).
  template <typename VOut, typename F, typename G, typename... Rest>
  KStream<K, VOut> ProcessValues(F f, const Punctuation& when, G g, const Rest&... rest) const;

 private:
  template <typename, typename>
  friend class KStream;
  template <typename, typename>
  friend class KTable;
  template <typename, typename>
  friend class KGroupedStream;
  template <typename, typename>
  friend class CogroupedKStream;
  template <typename, typename, typename>
  friend class TimeWindowedKStream;
  template <typename, typename>
  friend class SessionWindowedKStream;
  friend class StreamsBuilder;

  KStream(std::shared_ptr<streams_internal::Topology> topology, int node, bool key_changed)
      : topology_(std::move(topology)), node_(node), key_changed_(key_changed) {}
  // Adds an operator, and returns its output stream.
  template <typename KOut, typename VOut>
  KStream<KOut, VOut> Then(std::string_view name, streams_internal::Step step, bool key_changed,
                           std::vector<int> stores = {}) const {
    const int node = topology_->AddStep(name, node_, std::move(step), std::move(stores));
    return KStream<KOut, VOut>(topology_, node, key_changed);
  }
  streams_internal::Node& node() const { return topology_->nodes[static_cast<std::size_t>(node_)]; }
  // Returns this stream partitioned by key, repartitioning it if the key has changed.
  KStream ByKey(const std::string& name) const { return key_changed_ ? Repartition(name) : *this; }

  template <typename VTable, typename Joiner>
  auto JoinTable(const KTable<K, VTable>& table, Joiner joiner) const;
  template <typename VTable>
  KStream WaitFor(const KTable<K, VTable>& table, absl::Duration grace,
                  const std::string& name) const;
  template <typename KTab, typename VTable, typename KeyOf, typename Joiner>
  auto JoinGlobalTable(const GlobalKTable<KTab, VTable>& table, KeyOf key_of, Joiner joiner) const;
  template <typename VOther, typename Joiner>
  auto JoinStream(const KStream<K, VOther>& other, const JoinWindows& windows,
                  const std::string& name, Joiner joiner) const;

  // Returns the indexes of these stores, which must belong to this topology.
  template <typename... Handles>
  std::vector<int> NumbersOf(const Handles&... stores) const;
  // Calls f(arguments..., store&...).
  template <typename F, typename... Handles, typename... Arguments>
  static absl::Status CallWithStores(const F& f, streams_internal::StreamTask& task, int64_t time,
                                     const std::tuple<Handles...>& stores, Arguments&... arguments);
  // Adds a punctuation to this operator, to be called before its existing ones.
  template <typename Context, typename G, typename... Handles>
  void Schedule(const Punctuation& when, G g, const std::tuple<Handles...>& stores) const;

  std::shared_ptr<streams_internal::Topology> topology_;
  int node_;
  bool key_changed_;  // since the records were read from a topic
};

}  // namespace eventlog::inline v1
