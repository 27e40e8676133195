// The keys of entries. A store has them in the order that its operators need, its changelog as
// Kafka Streams writes them, and a table as its Serde does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "eventlog/streams/internal/topology.h"

namespace eventlog::inline v1::streams_internal {

// What the key of an entry of StoreKind::kSession has. `store_key` is one.
struct SessionKey {
  std::string_view key = {};
  int64_t start = 0;
  int64_t end = 0;
};
SessionKey ToSessionKey(std::string_view store_key);

// What decides about the order of a key: the first part, then the second.
using KeyPlace = std::pair<std::string_view, std::string_view>;

// An order of the keys that a store of this kind has.
struct KeyOrder {
  KeyPlace PlaceOf(std::string_view key) const;

  StoreKind kind = StoreKind::kTable;
  KeyRange::Order order = KeyRange::Order::kBytes;
  std::size_t window_bytes = 0;  // as in KeyRange
};

std::string ToChangelogKey(StoreKind kind, std::string_view key);
// nullopt: no store of this kind has such a key.
std::optional<std::string> FromChangelogKey(StoreKind kind, std::string_view key);

// Not for StoreKind::kJoin, which no table has.
std::string ToTableKey(StoreKind kind, std::string_view key);
std::optional<std::string> FromTableKey(StoreKind kind, std::string_view key);

}  // namespace eventlog::inline v1::streams_internal
