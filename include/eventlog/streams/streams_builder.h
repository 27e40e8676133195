// Builds a program: where its streams and tables come from.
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

// Describes what a program does with its records. Nothing runs before Streams::Start, which also
// returns all mistakes. Not thread-safe. Does not block.
class StreamsBuilder {
 public:
  StreamsBuilder();

  // The records of a topic, which exists, or of all that match a pattern such as "shop.*", which
  // may be none yet: see ConsumerOptions::topics. No pattern includes the program's own topics or
  // its dead letters. The program notices a new topic within a second. It then restores its stores
  // as at its start, while Streams::Store goes on answering, and reads that topic from its
  // beginning. Topics whose records reach one store need equally many partitions; if they may not
  // have, call Repartition.
  //
  // `time` is a function that returns the absl::Time of a record, in place of its timestamp, for
  // everything behind it. A tombstone that it does not take keeps its timestamp. It is called
  // before other functions, and perhaps more than once. No second Stream or Table of the program
  // may name such a topic: use the returned stream twice.
  template <typename K, typename V, typename F = std::nullptr_t>
  KStream<K, V> Stream(const std::string& topic, F time = nullptr) {
    return Stream<K, V>(std::vector{topic}, std::move(time));
  }
  // The records of several topics or patterns, in the order of their time.
  template <typename K, typename V, typename F = std::nullptr_t>
  KStream<K, V> Stream(std::initializer_list<std::string> topics, F time = nullptr) {
    return Stream<K, V>(std::vector(topics), std::move(time));
  }
  // As that, for names that are known when the program runs.
  template <typename K, typename V, typename F = std::nullptr_t>
  KStream<K, V> Stream(const std::vector<std::string>& topics, F time = nullptr) {
    using namespace streams_internal;  // NOLINT(build/namespaces)
    static_assert(Serializable<K> && Serializable<V>, "the key or the value has no Serde");
    const int node =
        topology_->AddSource(topics, SourceStep<K, V>(), TimeBy<K, V>(std::move(time)));
    return KStream<K, V>(topology_, node, /*key_changed=*/false);
  }

  // The newest value of each key of a topic, which exists and should be compacted. A record without
  // a key is skipped. `name` is that of its store. It is short for Stream and KStream::ToTable.
  template <typename K, typename V>
  KTable<K, V> Table(const std::string& topic, std::string name) {
    return Stream<K, V>(topic).ToTable(std::move(name));
  }
  // As that, or with older values too.
  template <typename K, typename V>
  KTable<K, V> Table(const std::string& topic, const std::string& name,
                     const TableOptions& options) {
    return Stream<K, V>(topic).ToTable(name, options);
  }
  // The newest value of each key in all partitions of a topic, which exists and should be
  // compacted. The program has it in memory once, and needs no changelog: it reads the topic to its
  // end when it starts, and again before it processes records. So a record finds what was written
  // before it, and perhaps what was written later. A value that is no V fails the records that look
  // it up.
  template <typename K, typename V>
  GlobalKTable<K, V> GlobalTable(const std::string& topic) {
    static_assert(Serializable<K> && Serializable<V>, "the key or the value has no Serde");
    return GlobalKTable<K, V>(topology_, topology_->AddGlobalTable(topic));
  }

  // A KeyValueStore for functions of KStream::Process and ProcessValues.
  template <typename K, typename V>
  StateStoreHandle<K, V> AddStateStore(std::string name, const StateStoreOptions& options = {}) {
    return {topology_.get(),
            AddStore<K, V>(std::move(name), streams_internal::StoreKind::kKeyValue, options)};
  }
  // A WindowStore for them.
  template <typename K, typename V>
  WindowStoreHandle<K, V> AddWindowStore(std::string name, const StateStoreOptions& options = {}) {
    return {topology_.get(),
            AddStore<K, V>(std::move(name), streams_internal::StoreKind::kWindow, options)};
  }

  // The operators, stores and topics, in the form in which Kafka's Topology::describe has them, so
  // that tools which draw it can read it.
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
