// Grouped streams and tables, and their aggregations. kstream.h explains the function and name
// arguments.
//
// An aggregation keeps one result per key indefinitely, or one per window until its retention ends.
// A function that returns a std::optional can delete the result by returning nullopt; the next
// record then starts over. With SlidingWindows, whose results are derived from each other, nullopt
// is an error.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/streams/ktable.h"
#include "eventlog/streams/windows.h"

namespace eventlog::inline v1 {
namespace streams_internal {
template <typename V>
struct Change;
template <typename A>
struct Addition;
}  // namespace streams_internal

template <typename K, typename V, typename Windows = TimeWindows>
class TimeWindowedKStream;
template <typename K, typename V>
class SessionWindowedKStream;
template <typename K, typename A>
class CogroupedKStream;

// A stream grouped by key.
template <typename K, typename V>
class KGroupedStream {
 public:
  // Counts the records of each key.
  KTable<K, int64_t> Count(const std::string& name) const;
  // Folds the values of each key with f(value, result so far). The first value is the first result.
  template <typename F>
  KTable<K, V> Reduce(const std::string& name, F f) const;
  // Folds the values of each key, starting with `initial`, with f(value, result so far) or f(key,
  // value, result so far).
  template <typename A, typename F>
  KTable<K, A> Aggregate(const std::string& name, A initial, F f) const;
  // Groups the records by window too, so that each window is aggregated separately.
  TimeWindowedKStream<K, V> WindowedBy(TimeWindows windows) const;
  // The same for session windows.
  SessionWindowedKStream<K, V> WindowedBy(SessionWindows windows) const;
  // A template, so that an untyped braced argument still selects one of the two overloads above.
  template <std::same_as<SlidingWindows> Windows>
  TimeWindowedKStream<K, V, Windows> WindowedBy(Windows windows) const;
  // Starts an aggregation of several streams into one result of type A. `f` is as in Aggregate.
  template <typename A, typename F>
  CogroupedKStream<K, A> Cogroup(F f) const;

 private:
  template <typename, typename>
  friend class KStream;
  template <typename, typename>
  friend class CogroupedKStream;
  template <typename, typename>
  friend class KGroupedTable;
  explicit KGroupedStream(KStream<K, V> stream) : stream_(std::move(stream)) {}
  template <typename A, typename F>
  KTable<K, A> Keep(const char* what, const std::string& name, F f) const;
  KStream<K, V> stream_;
};

// A stream grouped by key and window. The methods are as in KGroupedStream.
template <typename K, typename V, typename Windows>
class TimeWindowedKStream {
 public:
  // Counts the records of each key in each window.
  KTable<Windowed<K>, int64_t> Count(const std::string& name) const;
  // Folds the values in each window with f(value, result so far).
  template <typename F>
  KTable<Windowed<K>, V> Reduce(const std::string& name, F f) const;
  // Like Reduce, but starts with `initial`.
  template <typename A, typename F>
  KTable<Windowed<K>, A> Aggregate(const std::string& name, A initial, F f) const;

 private:
  template <typename, typename>
  friend class KGroupedStream;
  TimeWindowedKStream(KStream<K, V> stream, Windows windows)
      : stream_(std::move(stream)), windows_(std::move(windows)) {}
  template <typename A, typename F>
  KTable<Windowed<K>, A> Keep(const std::string& name, F f) const;
  KStream<K, V> stream_;
  Windows windows_;
};

// A stream grouped by key and session. The methods are as in KGroupedStream. A record may merge
// sessions: `merge(result, result of the next session)` combines their results. As in Kafka
// Streams, its first call receives `initial` as the first argument, so `initial` must be a neutral
// element.
template <typename K, typename V>
class SessionWindowedKStream {
 public:
  // Counts the records of each key in each session.
  KTable<Session<K>, int64_t> Count(const std::string& name) const;
  // Folds the values in each session with f(value, result so far). `f` also merges two results.
  template <typename F>
  KTable<Session<K>, V> Reduce(const std::string& name, F f) const;
  // Like Reduce, but starts with `initial`.
  template <typename A, typename F, typename M>
  KTable<Session<K>, A> Aggregate(const std::string& name, A initial, F f, M merge) const;

 private:
  template <typename, typename>
  friend class KGroupedStream;
  SessionWindowedKStream(KStream<K, V> stream, SessionWindows windows)
      : stream_(std::move(stream)), windows_(std::move(windows)) {}
  template <typename A, typename F, typename M>
  KTable<Session<K>, A> Keep(const std::string& name, std::optional<A> initial, F f, M merge) const;
  KStream<K, V> stream_;
  SessionWindows windows_;
};

// Streams with the same key type and any value types, each with a function that adds its values to
// one shared result:
//   carts.GroupByKey().Cogroup<Customer>(AddCart)
//       .Cogroup(purchases.GroupByKey(), AddPurchase)
//       .Aggregate("customers", Customer())
// A stream whose key has changed is repartitioned through "<name>-<its number from 1>-repartition".
template <typename K, typename A>
class CogroupedKStream {
 public:
  // Adds another stream and its function.
  template <typename V, typename F>
  CogroupedKStream Cogroup(const KGroupedStream<K, V>& other, F f) const;
  // Aggregates each key, starting with `initial`.
  KTable<K, A> Aggregate(const std::string& name, A initial) const;
  // Aggregates each key in each of these TimeWindows or SlidingWindows.
  template <typename Windows>
  KTable<Windowed<K>, A> Aggregate(const std::string& name, A initial, Windows windows) const;
  // Aggregates each key in each session. `merge` is as in SessionWindowedKStream.
  template <typename M>
  KTable<Session<K>, A> Aggregate(const std::string& name, A initial, SessionWindows windows,
                                  M merge) const;

 private:
  template <typename, typename>
  friend class KGroupedStream;
  using Additions = KStream<K, streams_internal::Addition<A>>;
  CogroupedKStream() = default;
  KGroupedStream<K, streams_internal::Addition<A>> Merged(const std::string& name) const;
  // Each function receives the name of its repartition topic.
  std::vector<std::function<Additions(const std::string& name)>> streams_;
};

// The values of a table, grouped by a new key. When a value changes, the old value is subtracted
// from the result of its group, and then the new value is added to the result of its group. Both
// functions are as in KGroupedStream.
template <typename K, typename V>
class KGroupedTable {
 public:
  // Counts the values in each group. A group that has become empty has the count 0.
  KTable<K, int64_t> Count(const std::string& name) const;
  // Folds the values of each group. The first value of a group is its first result.
  template <typename Add, typename Subtract>
  KTable<K, V> Reduce(const std::string& name, Add add, Subtract subtract) const;
  // Like Reduce, but starts with `initial`.
  template <typename A, typename Add, typename Subtract>
  KTable<K, A> Aggregate(const std::string& name, A initial, Add add, Subtract subtract) const;

 private:
  template <typename, typename>
  friend class KTable;
  using Changes = KStream<K, streams_internal::Change<V>>;
  explicit KGroupedTable(Changes changes) : changes_(std::move(changes)) {}
  template <typename A, typename Add, typename Subtract>
  KTable<K, A> Keep(const std::string& name, Add add, Subtract subtract) const;
  Changes changes_;
};

}  // namespace eventlog::inline v1
