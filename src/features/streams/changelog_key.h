// Converts between the three encodings of the key of a state store entry:
// - The store key is used in memory, and sorts in the order in which operators scan entries.
// - The changelog key is written to the changelog topic, in the format of Kafka Streams.
// - The table key is what the table's Serde produces.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "eventlog/streams/internal/topology.h"

namespace eventlog::inline v1::streams_internal {

// The decoded fields of a session store key. The argument of ToSessionKey must be a valid key of a
// StoreKind::kSession store.
struct SessionKey {
  std::string_view key = {};
  int64_t start = 0;
  int64_t end = 0;
};
SessionKey ToSessionKey(std::string_view store_key);

// The two parts of a store key by which it is sorted. The second part breaks ties in the first.
using SortKey = std::pair<std::string_view, std::string_view>;

// A sort order for the keys of one kind of store.
struct KeyOrder {
  SortKey SortKeyOf(std::string_view key) const;

  StoreKind kind = StoreKind::kTable;
  KeyRange::Order order = KeyRange::Order::kBytes;
  std::size_t window_bytes = 0;  // size of the window suffix of a key; see KeyRange
};

std::string ToChangelogKey(StoreKind kind, std::string_view key);
// Converts a changelog key to a store key. Returns nullopt if `key` is invalid for this kind of
// store.
std::optional<std::string> FromChangelogKey(StoreKind kind, std::string_view key);

// Converts a store key to a table key. Must not be called with StoreKind::kJoin, because a join
// store never backs a table.
std::string ToTableKey(StoreKind kind, std::string_view key);
std::optional<std::string> FromTableKey(StoreKind kind, std::string_view key);

}  // namespace eventlog::inline v1::streams_internal
