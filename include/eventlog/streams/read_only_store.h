// Questions to a store while its program runs: what Streams::Store returns.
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
#include "eventlog/streams/internal/bytes.h"
#include "eventlog/streams/internal/store.h"
#include "eventlog/streams/serde.h"
#include "eventlog/streams/windows.h"

namespace eventlog::inline v1 {

// Reads the values of a table or a store, in all partitions. It shows what was written to the log,
// and nothing that a crash could take back. Thread-safe. It may outlive its Streams, and keeps the
// last values then. Every method fails with InvalidArgument if bytes are none of K or V.
//
// GetAll and the scans show one moment: the state after one write of the program, which waits for
// them. On a log that follows another one they may also see a part of a write.
//
// A scan touches the entries that it returns, at most `limit` of each partition. Only the first one
// of its kind sorts the store, which from then on keeps that order with 10 bytes for each entry.
template <typename K, typename V>
class ReadOnlyKeyValueStore {
  static constexpr std::size_t kWindowBytes = streams_internal::kWindowBytes<K>;
  static constexpr std::size_t kAll = std::numeric_limits<std::size_t>::max();

 public:
  // What a scan has found.
  using Entries = std::vector<std::pair<K, V>>;

  // nullopt: the key has no value.
  [[nodiscard]] absl::StatusOr<std::optional<V>> Get(const K& key) const {
    return streams_internal::Parse<V>(view_->Get(ToBytes(key)));
  }
  // What Get returns, for each of the keys.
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
  // Every key with its value, in no order, until `visit` returns false. Copies the entries of one
  // partition at a time, so that they belong together and the program goes on.
  [[nodiscard]] absl::Status All(
      absl::FunctionRef<bool(const K& key, const V& value)> visit) const {
    absl::Status status;
    view_->All([&](std::string_view key_bytes, std::string_view value_bytes) {
      auto key = Serde<K>::Deserialize(key_bytes);
      auto value = Serde<V>::Deserialize(value_bytes);
      status = !key.ok() ? key.status() : value.status();
      return status.ok() && visit(*key, *value);
    });
    return status;
  }

  // The first `limit` keys from `from` to `to`, both included, in the order of their bytes, in
  // which negative numbers are last. nullopt: no limit on that side.
  [[nodiscard]] absl::StatusOr<Entries> Range(const std::optional<K>& from,
                                              const std::optional<K>& to,
                                              std::size_t limit = kAll) const
      requires(kWindowBytes == 0) {
    using namespace streams_internal;  // NOLINT(build/namespaces)
    return Scan(KeysBetween(BytesOf<K>(PointerTo(from)), BytesOf<K>(PointerTo(to))), limit);
  }
  // The first `limit` keys that begin with these bytes: a text, or what ToBytes returns.
  [[nodiscard]] absl::StatusOr<Entries> PrefixScan(std::string_view prefix,
                                                   std::size_t limit = kAll) const
      requires(kWindowBytes == 0) {
    return Scan(streams_internal::KeysWithPrefix(prefix), limit);
  }

  // The first `limit` windows of a key that start from `from` to `to`, both included, or sessions
  // that end then, in the order of these times. A table has closed ones only with a `retention`.
  template <typename Window = K>
  [[nodiscard]] absl::StatusOr<Entries> Fetch(const decltype(Window::key)& key, absl::Time from,
                                              absl::Time to, std::size_t limit = kAll) const
      requires(kWindowBytes > 0) {
    return Scan(streams_internal::WindowsBetween(ToBytes(key), from, to, kWindowBytes), limit);
  }
  // As Fetch, for all keys.
  [[nodiscard]] absl::StatusOr<Entries> FetchAll(absl::Time from, absl::Time to,
                                                 std::size_t limit = kAll) const
      requires(kWindowBytes > 0) {
    return Scan(streams_internal::WindowsBetween(std::nullopt, from, to, kWindowBytes), limit);
  }

 private:
  friend class Streams;
  explicit ReadOnlyKeyValueStore(std::shared_ptr<const streams_internal::StoreView> view)
      : view_(std::move(view)) {}
  absl::StatusOr<Entries> Scan(const streams_internal::KeyRange& range, std::size_t limit) const {
    Entries entries;
    for (const auto& [key_bytes, value_bytes] : view_->Scan(range, limit)) {
      auto key = Serde<K>::Deserialize(key_bytes);
      if (!key.ok()) return std::move(key).status();
      auto value = Serde<V>::Deserialize(value_bytes);
      if (!value.ok()) return std::move(value).status();
      entries.emplace_back(*std::move(key), *std::move(value));
    }
    return entries;
  }
  std::shared_ptr<const streams_internal::StoreView> view_;
};

}  // namespace eventlog::inline v1
