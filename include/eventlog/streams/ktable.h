// Tables: the newest value of each key. kstream.h says what functions and names are.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/streams/internal/bytes.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/serde.h"

namespace eventlog::inline v1 {

template <typename K, typename V>
class KStream;
template <typename K, typename V>
class KGroupedTable;

// Options of StreamsBuilder::Table and KStream::ToTable.
struct TableOptions {
  // Makes it a versioned table: the newest value of a key is that with the latest time, and older
  // ones are kept for so long after they were replaced, in a store of their own. A stream
  // that joins the table finds the value of its record's time. Joins of tables and GroupBy pass
  // over changes that come out of order; ToStream has them. Records that are older than this are
  // late. Default: the table has no versions, and the last record of a key counts. Not negative.
  std::optional<absl::Duration> history_retention = {};
};

// How long KTable::Suppress holds changes back.
struct Suppressed {
  // From the first change of a key that is held, by the time of the records. Not negative.
  absl::Duration time_limit = absl::InfiniteDuration();
  // So many keys are held in a partition at the most; then the oldest is told early. 1 or more.
  int64_t max_records = std::numeric_limits<int64_t>::max();
};

// The newest value of each key. Cheap to copy. Belongs to its StreamsBuilder. Ask for values while
// the program runs with Streams::Store. An operator without a name keeps nothing: it computes its
// values from the table before it.
template <typename K, typename V>
class KTable {
 public:
  // Keeps the keys whose value `f` returns true for.
  template <typename F>
  KTable Filter(F f) const;
  // Replaces each value by the result of `f`.
  template <typename F>
  auto MapValues(F f) const;
  // The changes, in order. A deletion is a tombstone.
  KStream<K, V> ToStream() const { return KStream<K, V>(topology_, node_, /*key_changed=*/false); }
  // Tells fewer changes: of those of a key within a time only the last. Keeps that one, and the
  // value that was told before, until it is told. At least one limit must be set. Not for a
  // versioned table. For one result of each window see EmitStrategy.
  KTable Suppress(const std::string& name, const Suppressed& limits) const;

  // For aggregations by another key. `f` returns the std::pair of that key and a value.
  template <typename F>
  auto GroupBy(F f) const;

  // For each key that both tables have: f(value, other value), or with the key before both. As in
  // Kafka Streams, a GroupBy behind it goes wrong if both tables are computed from the same one.
  template <typename VOther, typename F>
  auto Join(const KTable<K, VOther>& other, F f) const;
  // For each key here: f(value, std::optional of the other value).
  template <typename VOther, typename F>
  auto LeftJoin(const KTable<K, VOther>& other, F f) const;
  // For each key of either table. `f` takes both values as std::optional.
  template <typename VOther, typename F>
  auto OuterJoin(const KTable<K, VOther>& other, F f) const;

  // For each key here whose value refers to a key that `other` has: f(value, other value).
  // `foreign_key` returns that key, or a std::optional of it. The result has the keys of this table
  // and follows changes of both, which need not have equally many partitions. Keeps each value of
  // this table once more, and each result. A change of `other` has a result for each value that
  // refers to it, and all must fit into half of LogOptions::max_write_bytes. An error of `f` for
  // a change of this table stops the program, because the table has that change by then.
  template <typename KOther, typename VOther, typename ForeignKey, typename F>
  auto Join(const KTable<KOther, VOther>& other, const std::string& name, ForeignKey foreign_key,
            F f) const;
  // As that, for each key here: f(value, std::optional of the other value).
  template <typename KOther, typename VOther, typename ForeignKey, typename F>
  auto LeftJoin(const KTable<KOther, VOther>& other, const std::string& name,
                ForeignKey foreign_key, F f) const;

 private:
  template <typename, typename>
  friend class KStream;
  template <typename, typename>
  friend class KTable;
  template <typename, typename>
  friend class KGroupedStream;
  template <typename, typename, typename>
  friend class TimeWindowedKStream;
  template <typename, typename>
  friend class SessionWindowedKStream;
  friend class Streams;

  // The value of a key. Only a versioned table looks at the time.
  using Lookup = std::function<absl::StatusOr<streams_internal::Loaded<V>>(
      streams_internal::StreamTask& task, const K& key, int64_t time)>;

  // A table whose values a store has.
  KTable(std::shared_ptr<streams_internal::Topology> topology, int node, int store)
      : topology_(std::move(topology)),
        node_(node),
        store_(store),
        is_stored_(true),
        lookup_([store](streams_internal::StreamTask& task, const K& key, int64_t) {
          return streams_internal::Load<V>(task.store(store).GetByTableKey(ToBytes(key)));
        }) {}
  // A table whose values are computed from those of `from`.
  template <typename VFrom>
  KTable(const KTable<K, VFrom>& from, int node, Lookup lookup,
         std::optional<absl::Duration> history)
      : topology_(from.topology_),
        node_(node),
        store_(from.store_),
        history_(history),
        lookup_(std::move(lookup)) {}

  template <typename VOther, typename Joiner>
  auto JoinByKey(const KTable<K, VOther>& other, Joiner joiner) const;
  template <typename KOther, typename VOther, typename ForeignKey, typename Joiner>
  auto JoinByForeignKey(const KTable<KOther, VOther>& other, const std::string& name,
                        ForeignKey foreign_key, Joiner joiner) const;

  std::shared_ptr<streams_internal::Topology> topology_;
  int node_;
  int store_;               // that has the values, or those that `lookup_` computes them from
  bool is_stored_ = false;  // it has the values
  std::optional<absl::Duration> history_;  // of a versioned table
  Lookup lookup_;
};

// A table that every partition of a program can look into, see StreamsBuilder::GlobalTable. Cheap
// to copy. Belongs to its StreamsBuilder.
template <typename K, typename V>
class GlobalKTable {
 private:
  template <typename, typename>
  friend class KStream;
  friend class Streams;
  friend class StreamsBuilder;
  GlobalKTable(std::shared_ptr<streams_internal::Topology> topology, int store)
      : topology_(std::move(topology)), store_(store) {}
  std::shared_ptr<streams_internal::Topology> topology_;
  int store_;
};

}  // namespace eventlog::inline v1
