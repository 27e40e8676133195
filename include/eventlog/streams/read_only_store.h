// Interactive queries: the read-only view of a store that Streams::Store returns.
#pragma once

#include <cstddef>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/serde.h"
#include "eventlog/streams/internal/bytes.h"
#include "eventlog/streams/internal/store.h"
#include "eventlog/streams/windows.h"

namespace eventlog::inline v1 {

// Reads the values of a table or a store, across all partitions. It shows only what was written to
// the log, and nothing that a crash could roll back. Thread-safe. It may outlive its Streams, and
// then keeps the last values. Every method fails with InvalidArgument if stored bytes cannot be
// deserialized as K or V.
//
// GetAll and the scans read a consistent snapshot: the state after one write of the application,
// which waits for them. On a follower they may see part of a write.
//
// A scan touches only the entries that it returns, at most `limit` per partition. The first scan of
// each kind sorts the store, which then maintains that order at a cost of 10 bytes per entry.
template <typename K, typename V>
class ReadOnlyKeyValueStore {
  static constexpr std::size_t kWindowBytes = streams_internal::kWindowBytes<K>;
  static constexpr std::size_t kAll = (std::numeric_limits<std::size_t>::max)();

 public:
  // The result of a scan.
  using Entries = std::vector<std::pair<K, V>>;

  // Returns the value of the key, or nullopt if it has none.
  [[nodiscard]] absl::StatusOr<std::optional<V>> Get(const K& key) const {
    return streams_internal::Parse<V>(view_->Get(ToBytes(key)));
  }
  // Returns the result of Get for each of the keys.
  [[nodiscard]] absl::StatusOr<std::vector<std::optional<V>>> GetAll(
      const std::vector<K>& keys) const {
    std::vector<std::string> key_bytes;
    key_bytes.reserve(keys.size());
    for (const K& key : keys) key_bytes.push_back(ToBytes(key));
    std::vector<std::optional<V>> values;
    for (const std::optional<std::string>& bytes : view_->GetAll(key_bytes)) {
      auto value = streams_internal::Parse<V>(bytes);
      if (!value.ok()) return std::move(value).status();
      values.push_back(*std::move(value));
    }
    return values;
  }
  // Visits every key with its value, in no particular order, until `visit` returns false. Copies
  // the entries of one partition at a time, so that they are consistent and the application can
  // continue.
  [[nodiscard]] absl::Status All(
      absl::FunctionRef<bool(const K& key, const V& value)> visit) const {
    absl::Status status;
    view_->All([&](std::string_view key_bytes, std::string_view value_bytes) {
      auto key = SerdeFor<K>::Deserialize(key_bytes);
      auto value = SerdeFor<V>::Deserialize(value_bytes);
      status = !key.ok() ? key.status() : value.status();
      return status.ok() && visit(*key, *value);
    });
    return status;
  }

  // Returns the first `limit` keys from `from` to `to` inclusive, in bytewise order, where negative
  // numbers sort last. nullopt: unbounded on that side.
  [[nodiscard]] absl::StatusOr<Entries> Range(const std::optional<K>& from,
                                              const std::optional<K>& to,
                                              std::size_t limit = kAll) const
    requires(kWindowBytes == 0)
  {
    using namespace streams_internal;  // NOLINT(build/namespaces)
    return Scan(KeysBetween(BytesOf<K>(PointerTo(from)), BytesOf<K>(PointerTo(to))), limit);
  }
  // Returns the first `limit` keys that begin with `prefix`: text, or a result of ToBytes.
  [[nodiscard]] absl::StatusOr<Entries> PrefixScan(std::string_view prefix,
                                                   std::size_t limit = kAll) const
    requires(kWindowBytes == 0)
  {
    return Scan(streams_internal::KeysWithPrefix(prefix), limit);
  }

  // Returns the first `limit` windows of a key that start between `from` and `to` inclusive, or
  // sessions that end in that range, in time order. A table keeps closed windows only if it has a
  // `retention`.
  template <typename Window = K>
  [[nodiscard]] absl::StatusOr<Entries> Fetch(const decltype(Window::key)& key, absl::Time from,
                                              absl::Time to, std::size_t limit = kAll) const
    requires(kWindowBytes > 0)
  {
    return Scan(streams_internal::WindowsBetween(ToBytes(key), from, to, kWindowBytes), limit);
  }
  // Like Fetch, for all keys.
  [[nodiscard]] absl::StatusOr<Entries> FetchAll(absl::Time from, absl::Time to,
                                                 std::size_t limit = kAll) const
    requires(kWindowBytes > 0)
  {
    return Scan(streams_internal::WindowsBetween(std::nullopt, from, to, kWindowBytes), limit);
  }

 private:
  friend class Streams;
  explicit ReadOnlyKeyValueStore(std::shared_ptr<const streams_internal::StoreView> view)
      : view_(std::move(view)) {}
  absl::StatusOr<Entries> Scan(const streams_internal::KeyRange& range, std::size_t limit) const {
    Entries entries;
    for (const auto& [key_bytes, value_bytes] : view_->Scan(range, limit)) {
      auto key = SerdeFor<K>::Deserialize(key_bytes);
      if (!key.ok()) return std::move(key).status();
      auto value = SerdeFor<V>::Deserialize(value_bytes);
      if (!value.ok()) return std::move(value).status();
      entries.emplace_back(*std::move(key), *std::move(value));
    }
    return entries;
  }
  std::shared_ptr<const streams_internal::StoreView> view_;
};

}  // namespace eventlog::inline v1
