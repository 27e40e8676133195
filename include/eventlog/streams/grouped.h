// Streams and tables by key, and their aggregations. kstream.h says what functions and names are.
//
// An aggregation keeps one result for each key for ever, or for each window until its retention
// ends. A function that returns a std::optional can end that: nullopt deletes the result, and the
// next record begins anew. In SlidingWindows, which are made from each other, nullopt is an error.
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

// The records of a stream, by key.
template <typename K, typename V>
class KGroupedStream {
 public:
  // The number of records of each key.
  KTable<K, int64_t> Count(const std::string& name) const;
  // f(value, result so far) of all values of each key. The first value is the first result.
  template <typename F>
  KTable<K, V> Reduce(const std::string& name, F f) const;
  // f(value, result so far), or with the key before both, beginning with `initial`.
  template <typename A, typename F>
  KTable<K, A> Aggregate(const std::string& name, A initial, F f) const;
  // For aggregations of each window by itself.
  TimeWindowedKStream<K, V> WindowedBy(TimeWindows windows) const;
  SessionWindowedKStream<K, V> WindowedBy(SessionWindows windows) const;
  // A template, so that braces without a type stay those of the two above.
  template <std::same_as<SlidingWindows> Windows>
  TimeWindowedKStream<K, V, Windows> WindowedBy(Windows windows) const;
  // For one aggregation of several streams, with a result of type A. `f` is as in Aggregate.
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

// The records of a stream, by key and window. The methods are as in KGroupedStream.
template <typename K, typename V, typename Windows>
class TimeWindowedKStream {
 public:
  // The number of records of each key in each window.
  KTable<Windowed<K>, int64_t> Count(const std::string& name) const;
  // f(value, result so far) of all values in the window.
  template <typename F>
  KTable<Windowed<K>, V> Reduce(const std::string& name, F f) const;
  // The same, beginning with `initial`.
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

// The records of a stream, by key and session. The methods are as in KGroupedStream. A record
// may join sessions: `merge(result, result of the next session)` makes one result of theirs. As in
// Kafka Streams it gets `initial` as the first one, which therefore must not change the other.
template <typename K, typename V>
class SessionWindowedKStream {
 public:
  // The number of records of each key in each session.
  KTable<Session<K>, int64_t> Count(const std::string& name) const;
  // f(value, result so far) of all values in the session. `f` also merges two results.
  template <typename F>
  KTable<Session<K>, V> Reduce(const std::string& name, F f) const;
  // The same, beginning with `initial`.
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

// Streams with the same keys and values of any types, each with a function that adds them to one
// result:
//   carts.GroupByKey().Cogroup<Customer>(AddCart)
//       .Cogroup(purchases.GroupByKey(), AddPurchase)
//       .Aggregate("customers", Customer())
// A stream whose key has changed moves through "<name>-<its number from 1>-repartition".
template <typename K, typename A>
class CogroupedKStream {
 public:
  // With one more stream.
  template <typename V, typename F>
  CogroupedKStream Cogroup(const KGroupedStream<K, V>& other, F f) const;
  // The result of each key, beginning with `initial`.
  KTable<K, A> Aggregate(const std::string& name, A initial) const;
  // That of each key in each of these TimeWindows or SlidingWindows.
  template <typename Windows>
  KTable<Windowed<K>, A> Aggregate(const std::string& name, A initial, Windows windows) const;
  // That of each key in each session. `merge` is as in SessionWindowedKStream.
  template <typename M>
  KTable<Session<K>, A> Aggregate(const std::string& name, A initial, SessionWindows windows,
                                  M merge) const;

 private:
  template <typename, typename>
  friend class KGroupedStream;
  using Additions = KStream<K, streams_internal::Addition<A>>;
  CogroupedKStream() = default;
  KGroupedStream<K, streams_internal::Addition<A>> Merged(const std::string& name) const;
  // Each takes the name for its repartition.
  std::vector<std::function<Additions(const std::string& name)>> streams_;
};

// The values of a table, by another key. When a value changes, the old one is subtracted from the
// result of its group, and then the new one is added to that of its group. Both functions are as in
// KGroupedStream.
template <typename K, typename V>
class KGroupedTable {
 public:
  // The number of values in each group. That of a group which has become empty is 0.
  KTable<K, int64_t> Count(const std::string& name) const;
  // The first value of a group is its first result.
  template <typename Add, typename Subtract>
  KTable<K, V> Reduce(const std::string& name, Add add, Subtract subtract) const;
  // Begins with `initial`.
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
