// Tables: the newest value of each key. kstream.h explains the function and name arguments.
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
#include "eventlog/serde.h"
#include "eventlog/streams/internal/bytes.h"
#include "eventlog/streams/internal/topology.h"

namespace eventlog::inline v1 {

template <typename K, typename V>
class KStream;
template <typename K, typename V>
class KGroupedTable;

// Options of StreamsBuilder::Table and KStream::ToTable.
struct TableOptions {
  // Makes the table versioned: the newest value of a key is the one with the latest time, and
  // replaced values are kept for this long in a separate store. A stream that joins the table sees
  // the value as of its record's time. Table joins and GroupBy ignore out-of-order changes;
  // ToStream includes them. Records that are older than this are late. Default: the table is not
  // versioned, and the last record of a key wins. Not negative.
  std::optional<absl::Duration> history_retention = {};
};

// How long KTable::Suppress buffers changes.
struct Suppressed {
  // Measured in stream time, from the first buffered change of a key. Not negative.
  absl::Duration time_limit = absl::InfiniteDuration();
  // The maximum number of buffered keys per partition. Beyond it, the oldest is emitted early. 1 or
  // more.
  int64_t max_records = (std::numeric_limits<int64_t>::max)();
};

// The newest value of each key. Cheap to copy. Belongs to its StreamsBuilder. Query it with
// Streams::Store while the application runs. An operator without a name is stateless: it computes
// its values from the upstream table.
template <typename K, typename V>
class KTable {
 public:
  // Keeps the keys for whose value `f` returns true.
  template <typename F>
  KTable Filter(F f) const;
  // Replaces each value by the result of `f`.
  template <typename F>
  auto MapValues(F f) const;
  // Returns the stream of changes, in order. A deletion is a tombstone.
  KStream<K, V> ToStream() const { return KStream<K, V>(topology_, node_, /*key_changed=*/false); }
  // Rate-limits changes: emits only the last change of a key within a period. Until then it stores
  // that change and the previously emitted value. At least one limit must be set. Not for a
  // versioned table. For one result per window, see EmitStrategy.
  KTable Suppress(const std::string& name, const Suppressed& limits) const;

  // Groups the values by a new key, for aggregations. `f` returns a std::pair of that key and a
  // value, or a std::optional of the pair: a row for which it returns nullopt is in no group.
  template <typename F>
  auto GroupBy(F f) const;

  // Inner join. Computes f(value, other value), or f(key, value, other value), for each key that
  // both tables have. As in Kafka Streams, a downstream GroupBy gives wrong results if both tables
  // are derived from the same table.
  template <typename VOther, typename F>
  auto Join(const KTable<K, VOther>& other, F f) const;
  // Left join. Computes f(value, std::optional of the other value) for each key of this table.
  template <typename VOther, typename F>
  auto LeftJoin(const KTable<K, VOther>& other, F f) const;
  // Outer join, for each key of either table. `f` takes both values as std::optional.
  template <typename VOther, typename F>
  auto OuterJoin(const KTable<K, VOther>& other, F f) const;

  // Foreign-key join. Computes f(value, other value) for each key of this table whose value refers
  // to a key in `other`. `foreign_key` returns that key, or a std::optional of it. The result has
  // the keys of this table and reflects changes of both tables, which may have different partition
  // counts. Stores a second copy of each value of this table, and each result. A change of `other`
  // produces a result for each value that refers to it. An error from `f` for a change of this
  // table stops the application, because the table has already applied that change.
  template <typename KOther, typename VOther, typename ForeignKey, typename F>
  auto Join(const KTable<KOther, VOther>& other, const std::string& name, ForeignKey foreign_key,
            F f) const;
  // Foreign-key left join: f(value, std::optional of the other value) for each key of this table.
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

  // Looks up the value of a key. Only a versioned table uses the time.
  using Lookup = std::function<absl::StatusOr<streams_internal::Loaded<V>>(
      streams_internal::StreamTask& task, const K& key, int64_t time)>;

  // A table that is materialized in a store.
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
  int store_;               // holds the values, or the inputs from which `lookup_` computes them
  bool is_stored_ = false;  // whether `store_` holds the values themselves
  std::optional<absl::Duration> history_;  // of a versioned table
  Lookup lookup_;
};

// A table that every partition of an application can query, see StreamsBuilder::GlobalTable. Cheap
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
