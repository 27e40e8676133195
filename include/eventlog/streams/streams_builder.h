// Builds the topology of a streams application, starting from its input streams and tables.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/streams/internal/stream_operators.h"
#include "eventlog/streams/internal/topic_steps.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/kstream.h"
#include "eventlog/streams/ktable.h"
#include "eventlog/streams/state_store.h"

namespace eventlog::inline v1 {

// Describes how an application processes its records. Nothing runs before Streams::Start, which
// also returns all validation errors. Not thread-safe. Does not block.
class StreamsBuilder {
 public:
  StreamsBuilder();

  // Returns the stream of a topic, which must exist, or of all topics that match a pattern such as
  // "shop.*", which may match none yet: see ConsumerOptions::topics. Patterns never match the
  // application's internal topics or its dead-letter topic. The application notices a new topic
  // within a second. It then restores its stores as on startup, while Streams::Store keeps serving
  // queries, and reads that topic from the beginning. Topics whose records reach the same store
  // need the same number of partitions; if that is not guaranteed, call Repartition.
  //
  // `time` is a timestamp extractor: it returns the absl::Time that replaces the record's timestamp
  // for all downstream operators. A tombstone that it does not take keeps its timestamp. It is
  // called before other functions, and possibly more than once. No second Stream or Table of the
  // application may name such a topic: use the returned stream twice instead.
  template <typename K, typename V, typename F = std::nullptr_t>
  KStream<K, V> Stream(const std::string& topic, F time = nullptr) {
    return Stream<K, V>(std::vector{topic}, std::move(time));
  }
  // Returns the stream of several topics or patterns, merged in timestamp order.
  template <typename K, typename V, typename F = std::nullptr_t>
  KStream<K, V> Stream(std::initializer_list<std::string> topics, F time = nullptr) {
    return Stream<K, V>(std::vector(topics), std::move(time));
  }
  // Like the above, for names that are known only at run time.
  template <typename K, typename V, typename F = std::nullptr_t>
  KStream<K, V> Stream(const std::vector<std::string>& topics, F time = nullptr) {
    using namespace streams_internal;  // NOLINT(build/namespaces)
    static_assert(Serializable<K> && Serializable<V>, "the key or the value has no Serde");
    const int node =
        topology_->AddSource(topics, SourceStep<K, V>(), TimeBy<K, V>(std::move(time)));
    return KStream<K, V>(topology_, node, /*key_changed=*/false);
  }

  // Returns a table with the newest value of each key of a topic, which must exist and should be
  // compacted. Records without a key are skipped. `name` is the name of its store. Shorthand for
  // Stream and KStream::ToTable.
  template <typename K, typename V>
  KTable<K, V> Table(const std::string& topic, std::string name) {
    return Stream<K, V>(topic).ToTable(std::move(name));
  }
  // Like the above, with options that can make the table versioned.
  template <typename K, typename V>
  KTable<K, V> Table(const std::string& topic, const std::string& name,
                     const TableOptions& options) {
    return Stream<K, V>(topic).ToTable(name, options);
  }
  // Returns a table with the newest value of each key in all partitions of a topic, which must
  // exist and should be compacted. The application keeps one copy in memory and needs no changelog:
  // it reads the topic to its end on startup, and again before it processes records. A record
  // therefore sees everything that was written before it, and possibly later writes. A value that
  // cannot be deserialized as V fails the records that look it up.
  template <typename K, typename V>
  GlobalKTable<K, V> GlobalTable(const std::string& topic) {
    static_assert(Serializable<K> && Serializable<V>, "the key or the value has no Serde");
    return GlobalKTable<K, V>(topology_, topology_->AddGlobalTable(topic));
  }

  // Adds a KeyValueStore for the functions of KStream::Process and ProcessValues.
  template <typename K, typename V>
  StateStoreHandle<K, V> AddStateStore(std::string name, const StateStoreOptions& options = {}) {
    return {topology_.get(),
            AddStore<K, V>(std::move(name), streams_internal::StoreKind::kKeyValue, options)};
  }
  // Adds a WindowStore for the same functions.
  template <typename K, typename V>
  WindowStoreHandle<K, V> AddWindowStore(std::string name, const StateStoreOptions& options = {}) {
    return {topology_.get(),
            AddStore<K, V>(std::move(name), streams_internal::StoreKind::kWindow, options)};
  }

  // Returns the operators, stores and topics in the format of Kafka's Topology::describe, so that
  // topology visualizers can read it.
  std::string Describe() const;

 private:
  friend class Streams;
  friend class TopologyTestDriver;

  template <typename K, typename V>
  int AddStore(std::string name, streams_internal::StoreKind kind,
               const StateStoreOptions& options) {
    static_assert(Serializable<K> && Serializable<V>, "the key or the value has no Serde");
    topology_->Require(options.retention >= absl::Milliseconds(1),
                       "the retention of the store \"" + name + "\" must be 1 ms or more");
    constexpr streams_internal::EntryTypes kTypes = streams_internal::kEntryTypes<K, V>;
    return topology_->AddStore(
        {.name = std::move(name), .types = kTypes, .kind = kind, .retention = options.retention});
  }

  std::shared_ptr<streams_internal::Topology> topology_;
};

}  // namespace eventlog::inline v1
