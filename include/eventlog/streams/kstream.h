// Streams, and what can be done with them. Names and results are those of Kafka Streams.
//
// Functions take the value, or the key and the value, by const reference. They return a value or a
// StatusOr of one; an error makes the record a dead letter (StreamsOptions). They must not throw,
// and run on several threads at once, so they must be callable when const. They are not called for
// tombstones, which pass the operators of a stream that keep the key, and are skipped by the others
// and by aggregations and joins.
//
// Only a function that takes the value as a std::optional is called for tombstones, too, by the
// operators from Filter to Peek, by To and by both Process: it gets nullopt, and can return it. So
// the deletions of a table can have a new key:
//   counts.ToStream().SelectKey([](const Text& key, const std::optional<int64_t>&) {...})
//
// Whatever remembers something has a name: "counts" is kept in "<application id>-counts-changelog",
// and "<application id>-counts-repartition" has the records on their way to it if their key has
// changed. So a program can change everywhere else and still finds its state.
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
#include "eventlog/streams/grouped.h"  // IWYU pragma: export
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/ktable.h"  // IWYU pragma: export
#include "eventlog/streams/processor_context.h"
#include "eventlog/streams/serde.h"
#include "eventlog/streams/state_store.h"
#include "eventlog/streams/windows.h"

namespace eventlog::inline v1 {

// Records, each of which is a fact of its own. Cheap to copy. Belongs to its StreamsBuilder.
template <typename K, typename V>
class KStream {
 public:
  // Keeps the records for which `f` returns true.
  template <typename F>
  KStream Filter(F f) const;
  // One stream for each function, which has the records for which that function is the first to
  // return true, and behind them one for the rest:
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
  // Calls `f`, which returns nothing, for each record. It may be called again for a record after a
  // crash.
  template <typename F>
  KStream Peek(F f) const;
  // The records of both streams.
  KStream Merge(const KStream& other) const;

  // Appends each record to the topic, which exists. Its partition is chosen by the key.
  void To(const std::string& topic) const;
  // Appends each record to the topic whose name `f` returns. The record fails if there is no such
  // topic (kUnknownTopic), or if it is a tombstone that `f` does not take.
  template <typename F>
  requires(!std::convertible_to<F, std::string>) void To(F f) const;
  // Moves each record to the partition of its key, through a topic; one without a key to any.
  // Needed before a join with a table if the key has changed. Aggregations and joins of streams do
  // it by themselves.
  KStream Repartition(const std::string& name) const;
  // The newest value of each key, which is kept until the key is deleted.
  KTable<K, V> ToTable(std::string name) const;
  // As that, or with older values too.
  KTable<K, V> ToTable(const std::string& name, const TableOptions& options) const;

  // For aggregations: the records with the same key.
  KGroupedStream<K, V> GroupByKey() const;
  // As SelectKey and GroupByKey. For several aggregations of the same groups, call SelectKey and
  // Repartition before, so that the records move only once.
  template <typename F>
  auto GroupBy(F f) const;

  // For each record here whose key is in the table now: f(value, table value), or with the key
  // before both. Records of the stream and of the table are taken in the order of their time; of
  // those with the same time the table's are first.
  template <typename VTable, typename F>
  auto Join(const KTable<K, VTable>& table, F f) const;
  // For each record here: f(value, std::optional of the table value).
  template <typename VTable, typename F>
  auto LeftJoin(const KTable<K, VTable>& table, F f) const;
  // As Join, but each record waits in the store "<name>-Buffer" until one comes that is
  // `grace` later, so that changes of the table which come out of order still count. The table must
  // be versioned, with a history_retention of `grace` or more.
  template <typename VTable, typename F>
  auto Join(const KTable<K, VTable>& table, absl::Duration grace, const std::string& name,
            F f) const;
  // As LeftJoin, with that wait.
  template <typename VTable, typename F>
  auto LeftJoin(const KTable<K, VTable>& table, absl::Duration grace, const std::string& name,
                F f) const;

  // For each record here for which the table has the key that `key_of` returns, as such or in a
  // std::optional: f(value, table value). The record keeps its own key and needs none. The table is
  // as it is now, whatever the time of the record. Keeps nothing.
  template <typename KTab, typename VTable, typename KeyOf, typename F>
  auto Join(const GlobalKTable<KTab, VTable>& table, KeyOf key_of, F f) const;
  // For each record here: f(value, std::optional of the table value).
  template <typename KTab, typename VTable, typename KeyOf, typename F>
  auto LeftJoin(const GlobalKTable<KTab, VTable>& table, KeyOf key_of, F f) const;

  // For each pair of records with the same key and times that `windows` allows: f(value, other).
  // Keeps the records of both streams for the three durations of `windows` together.
  template <typename VOther, typename F>
  auto Join(const KStream<K, VOther>& other, const JoinWindows& windows, const std::string& name,
            F f) const;
  // As Join; `f` takes the other value as a std::optional. A record here that finds none is kept
  // once more, and gets nullopt when a record of either stream is more than `after` and `grace`
  // later. One without a key, or more than `after` late, gets it at once. Those with the same key
  // and time wait in one entry, which must fit into LogOptions::max_record_bytes.
  template <typename VOther, typename F>
  auto LeftJoin(const KStream<K, VOther>& other, const JoinWindows& windows,
                const std::string& name, F f) const;
  // As LeftJoin for both sides. `f` takes both values as std::optional.
  template <typename VOther, typename F>
  auto OuterJoin(const KStream<K, VOther>& other, const JoinWindows& windows,
                 const std::string& name, F f) const;

  // For all else. Calls f(ProcessorContext<KOut, VOut>&, key, value, store&...) for each record,
  // with a KeyValueStore or WindowStore for each handle. `f` returns a Status, such as that of
  // `context.Forward(key, value)`: see processor_context.h.
  template <typename KOut, typename VOut, typename F, typename... KS, typename... VS,
            typename... Stores>
  KStream<KOut, VOut> Process(F f, const StateStoreHandle<KS, VS, Stores>&... stores) const;
  // Also calls g(ProcessorContext<KOut, VOut>&, store&...) as time goes on. An error of it stops
  // the program. `rest` has more pairs of a Punctuation and its function, and then the handles.
  // Those that are due together are called in this order.
  template <typename KOut, typename VOut, typename F, typename G, typename... Rest>
  KStream<KOut, VOut> Process(F f, const Punctuation& when, G g, const Rest&... rest) const;
  // As Process, but the key stays, so no aggregation or join behind it has to move the records.
  // Calls f(FixedKeyProcessorContext<VOut>&, value, store&...), or with the key before the value.
  template <typename VOut, typename F, typename... KS, typename... VS, typename... Stores>
  KStream<K, VOut> ProcessValues(F f, const StateStoreHandle<KS, VS, Stores>&... stores) const;
  // With punctuations, which have no key and so no results: g(ProcessingContext&, store&...).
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
  // The stream behind one more operator.
  template <typename KOut, typename VOut>
  KStream<KOut, VOut> Then(std::string_view name, streams_internal::Step step, bool key_changed,
                           std::vector<int> stores = {}) const {
    const int node = topology_->AddStep(name, node_, std::move(step), std::move(stores));
    return KStream<KOut, VOut>(topology_, node, key_changed);
  }
  streams_internal::Node& node() const { return topology_->nodes[static_cast<std::size_t>(node_)]; }
  // Where the records of a key are in one partition.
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

  // The numbers of these stores, which must be of this program.
  template <typename... Handles>
  std::vector<int> NumbersOf(const Handles&... stores) const;
  // f(arguments..., store&...).
  template <typename F, typename... Handles, typename... Arguments>
  static absl::Status CallWithStores(const F& f, streams_internal::StreamTask& task, int64_t time,
                                     const std::tuple<Handles...>& stores, Arguments&... arguments);
  // Gives this operator a punctuation that is called before those that it has.
  template <typename Context, typename G, typename... Handles>
  void Schedule(const Punctuation& when, G g, const std::tuple<Handles...>& stores) const;

  std::shared_ptr<streams_internal::Topology> topology_;
  int node_;
  bool key_changed_;  // since the records were in a topic
};

}  // namespace eventlog::inline v1
