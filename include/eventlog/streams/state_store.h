// State stores: the state that a function keeps between records. They survive process restarts.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/serde.h"
#include "eventlog/streams/internal/bytes.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/processor_context.h"  // IWYU pragma: export
#include "eventlog/streams/windows.h"

namespace eventlog::inline v1 {

// Options of StreamsBuilder::AddStateStore and AddWindowStore.
struct StateStoreOptions {
  // Entries expire when no record has changed them for this long in stream time. Windows expire
  // this long after their start. Default infinite; 1 ms or more.
  absl::Duration retention = absl::InfiniteDuration();
};

// The entries of a store in one partition. A change is visible to the calling function immediately,
// and to other readers together with the output of the same record. If the record fails, the change
// is rolled back.
//
// Scans visit the entries in bytewise key order, where negative numbers sort last, until `visit`
// returns false. They touch no other entries. `visit` may change the store. Same errors as Get.
template <typename K, typename V>
class KeyValueStore {
 public:
  // `changed` is the time of the record that last changed the entry.
  using Visitor = absl::FunctionRef<bool(const K& key, const V& value, absl::Time changed)>;

  // Returns the key's value, or nullopt. InvalidArgument: the value cannot be deserialized as V.
  [[nodiscard]] absl::StatusOr<std::optional<V>> Get(const K& key) const {
    return streams_internal::LoadValue<V>(store_->Get(ToBytes(key)));
  }
  // Replaces the value of the key.
  void Put(const K& key, const V& value) { store_->Put(ToBytes(key), ToBytes(value), timestamp_); }
  // Deletes the key. Does nothing if there is no such key.
  void Delete(const K& key) { store_->Put(ToBytes(key), std::nullopt, timestamp_); }

  // Scans every entry.
  [[nodiscard]] absl::Status All(Visitor visit) const { return Scan({}, visit); }
  // Scans the keys from `from` to `to` inclusive. nullopt: unbounded on that side.
  [[nodiscard]] absl::Status Range(const std::optional<K>& from, const std::optional<K>& to,
                                   Visitor visit) const {
    using namespace streams_internal;  // NOLINT(build/namespaces)
    return Scan(KeysBetween(BytesOf<K>(PointerTo(from)), BytesOf<K>(PointerTo(to))), visit);
  }
  // Scans the keys that begin with `prefix`: text, or a result of ToBytes.
  [[nodiscard]] absl::Status PrefixScan(std::string_view prefix, Visitor visit) const {
    return Scan(streams_internal::KeysWithPrefix(prefix), visit);
  }

 private:
  template <typename, typename>
  friend class KStream;
  KeyValueStore(streams_internal::StateStore* store, int64_t timestamp)
      : store_(store), timestamp_(timestamp) {}
  absl::Status Scan(const streams_internal::KeyRange& range, Visitor visit) const {
    absl::Status status;
    store_->Scan(range, [&](std::string_view bytes, const streams_internal::StoredValue& stored) {
      auto key = SerdeFor<K>::Deserialize(bytes);
      auto value = SerdeFor<V>::Deserialize(stored.bytes);
      status = !key.ok() ? key.status() : value.status();
      return status.ok() && visit(*key, *value, absl::FromUnixMillis(stored.timestamp));
    });
    return status;
  }
  streams_internal::StateStore* store_;
  int64_t timestamp_;
};

// A store with a value for each key and window start. Times are rounded down to the millisecond.
// Changes, scans and errors are as in KeyValueStore.
template <typename K, typename V>
class WindowStore {
 public:
  // Receives one window of a scan.
  using Visitor = absl::FunctionRef<bool(const K& key, absl::Time start, const V& value)>;

  // Returns the value of the window, or nullopt if it has none.
  [[nodiscard]] absl::StatusOr<std::optional<V>> Get(const K& key, absl::Time start) const {
    return streams_internal::LoadValue<V>(store_->Get(KeyOf(key, start)));
  }
  // Replaces the value of the window. A window that has expired, or starts before 1970, is not
  // stored.
  void Put(const K& key, absl::Time start, const V& value) { Write(key, start, &value); }
  // Deletes the window. Does nothing if there is no such window.
  void Delete(const K& key, absl::Time start) { Write(key, start, nullptr); }

  // Scans the windows of a key that start between `from` and `to` inclusive, ordered by start.
  [[nodiscard]] absl::Status Fetch(const K& key, absl::Time from, absl::Time to,
                                   Visitor visit) const {
    return Scan(ToBytes(key), from, to, visit);
  }
  // Like Fetch, for all keys, ordered by start and then by key.
  [[nodiscard]] absl::Status FetchAll(absl::Time from, absl::Time to, Visitor visit) const {
    return Scan(std::nullopt, from, to, visit);
  }

 private:
  template <typename, typename>
  friend class KStream;
  static constexpr std::size_t kStartBytes = streams_internal::kWindowBytes<Windowed<K>>;

  WindowStore(streams_internal::StateStore* store, int64_t timestamp)
      : store_(store), timestamp_(timestamp) {}
  static std::string KeyOf(const K& key, absl::Time start) {
    return ToBytes(absl::ToUnixMillis(start)) + ToBytes(key);
  }
  void Write(const K& key, absl::Time start, const V* value) {
    if (start < absl::UnixEpoch()) return;
    // The changelog drops a record once its timestamp is older than every window.
    const int64_t start_ms = (std::min)(absl::ToUnixMillis(start), streams_internal::kLatestTime);
    store_->Put(KeyOf(key, start), streams_internal::BytesOf<V>(value),
                (std::max)(timestamp_, start_ms));
  }
  absl::Status Scan(std::optional<std::string> key_bytes, absl::Time from, absl::Time to,
                    Visitor visit) const {
    using namespace streams_internal;  // NOLINT(build/namespaces)
    absl::Status status;
    store_->Scan(WindowsBetween(std::move(key_bytes), from, to, kStartBytes),
                 [&](std::string_view bytes, const StoredValue& stored) {
                   auto key = SerdeFor<K>::Deserialize(bytes.substr(kStartBytes));
                   auto value = SerdeFor<V>::Deserialize(stored.bytes);
                   status = !key.ok() ? key.status() : value.status();
                   return status.ok() &&
                          visit(*key, absl::FromUnixMillis(FromOrdered(bytes)), *value);
                 });
    return status;
  }
  streams_internal::StateStore* store_;
  int64_t timestamp_;
};

// Identifies a store while the topology is built. Pass it to the operators that use it, whose
// functions then receive a `Store`, and to Streams::Store.
template <typename K, typename V, typename Store = KeyValueStore<K, V>>
class StateStoreHandle {
 private:
  template <typename, typename>
  friend class KStream;
  friend class Streams;
  friend class StreamsBuilder;
  using Opened = Store;
  StateStoreHandle(const streams_internal::Topology* topology, int store)
      : topology_(topology), store_(store) {}
  const streams_internal::Topology* topology_;  // only to distinguish topologies
  int store_;
};

// What StreamsBuilder::AddWindowStore returns.
template <typename K, typename V>
using WindowStoreHandle = StateStoreHandle<K, V, WindowStore<K, V>>;

}  // namespace eventlog::inline v1
