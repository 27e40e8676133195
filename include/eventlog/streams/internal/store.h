// The untyped store interfaces for operators and queries: keys and values are bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"

namespace eventlog::inline v1::streams_internal {

// A value in a store, with the timestamp of the newest record that contributed to it.
struct StoredValue {
  std::string bytes = {};
  int64_t timestamp = 0;
};

// The entries that a scan visits.
struct KeyRange {
  // The time of a window is its start; the time of a session is its end.
  enum class Order { kBytes, kKeyThenTime, kTimeThenKey };
  // A position in that order, in two parts. In kBytes the second part is empty.
  using Bound = std::pair<std::string, std::string>;

  Order order = Order::kBytes;
  std::size_t window_bytes = 0;     // size of the window suffix of a windowed table's key
  Bound from = {};                  // inclusive
  std::optional<Bound> until = {};  // exclusive. nullopt: to the end
};

// All bounds are inclusive. nullopt: unbounded, or any key.
KeyRange KeysBetween(std::optional<std::string> from, std::optional<std::string> to);
KeyRange KeysWithPrefix(std::string_view prefix);
KeyRange WindowsBetween(std::optional<std::string> key, absl::Time from, absl::Time to,
                        std::size_t window_bytes);

// The part of a store that belongs to one task. Only that task uses it.
class StateStore {
 public:
  using Visitor = absl::FunctionRef<bool(std::string_view key, const StoredValue& value)>;

  virtual ~StateStore() = default;
  // Returns null if the key is missing. The result is valid until the store changes.
  virtual const StoredValue* Get(std::string_view key) = 0;
  // Like Get, by the table's key, which differs from the store key in a window store.
  virtual const StoredValue* GetByTableKey(std::string_view key) = 0;
  // Sets the value of a key. nullopt deletes the key.
  virtual void Put(std::string_view key, std::optional<std::string> value, int64_t timestamp) = 0;
  // Visits the range in order, until `visit` returns false. `visit` may change the store.
  virtual void Scan(const KeyRange& range, Visitor visit) = 0;
  // Like Scan, for entries with a timestamp from `from` to `until`, in timestamp order. For
  // sessions and buffered items.
  virtual void ScanTimes(int64_t from, int64_t until, Visitor visit) = 0;
  // Returns the number of entries in a store of buffered items.
  virtual std::size_t held() const = 0;
  // Returns a new sequence number for each entry, so that records with the same key and time do not
  // replace each other. For StoreKind::kJoin and kHeldRecords.
  virtual int32_t NextNumber() = 0;
};

// A store as seen by other threads: its state after the last write to the log. It uses the table's
// keys.
class StoreView {
 public:
  using Visitor = absl::FunctionRef<bool(std::string_view key, std::string_view value)>;
  using Entries = std::vector<std::pair<std::string, std::string>>;

  virtual ~StoreView() = default;
  virtual std::optional<std::string> Get(std::string_view key) const = 0;
  virtual void All(Visitor visit) const = 0;
  // These two methods read a consistent snapshot.
  virtual std::vector<std::optional<std::string>> GetAll(
      const std::vector<std::string>& keys) const = 0;
  virtual Entries Scan(const KeyRange& range, std::size_t limit) const = 0;
};

// Encodes a non-negative number as big-endian, so that byte order equals numeric order.
std::string Ordered(int64_t value);
// Decodes the result of Ordered. `bytes` has at least 8 bytes.
int64_t FromOrdered(std::string_view bytes);
// Prefixes a key with its size, so that no other key begins with the result.
std::string SizedKey(std::string_view key);

}  // namespace eventlog::inline v1::streams_internal
