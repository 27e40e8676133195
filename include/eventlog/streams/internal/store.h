// Stores as operators and queries see them: keys and values are bytes.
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

// A value in a store, with the timestamp of the newest record that it comes from.
struct StoredValue {
  std::string bytes = {};
  int64_t timestamp = 0;
};

// The entries that a scan visits.
struct KeyRange {
  // The time of a window is its start, that of a session its end.
  enum class Order { kBytes, kKeyThenTime, kTimeThenKey };
  // A place in that order, by its two parts. In kBytes the second one is empty.
  using Bound = std::pair<std::string, std::string>;

  Order order = Order::kBytes;
  std::size_t window_bytes = 0;     // at the end of the key that a table of windows has
  Bound from = {};                  // inclusive
  std::optional<Bound> until = {};  // exclusive. nullopt: to the end
};

// All limits are inclusive. nullopt: there is none, or any key.
KeyRange KeysBetween(std::optional<std::string> from, std::optional<std::string> to);
KeyRange KeysWithPrefix(std::string_view prefix);
KeyRange WindowsBetween(std::optional<std::string> key, absl::Time from, absl::Time to,
                        std::size_t window_bytes);

// The part of a store that belongs to one task. Only that task uses it.
class StateStore {
 public:
  using Visitor = absl::FunctionRef<bool(std::string_view key, const StoredValue& value)>;

  virtual ~StateStore() = default;
  // Null: there is none. Valid until the store changes.
  virtual const StoredValue* Get(std::string_view key) = 0;
  // The same by the key that the table has, which is another one in a store of windows.
  virtual const StoredValue* GetByTableKey(std::string_view key) = 0;
  // nullopt deletes.
  virtual void Put(std::string_view key, std::optional<std::string> value, int64_t timestamp) = 0;
  // In the order of the range, until `visit` returns false. `visit` may change the store.
  virtual void Scan(const KeyRange& range, Visitor visit) = 0;
  // As Scan, for those with a timestamp from `from` to `until`, in this order. For sessions and
  // what is held.
  virtual void ScanTimes(int64_t from, int64_t until, Visitor visit) = 0;
  // How many entries a store of what is held has.
  virtual std::size_t held() const = 0;
  // Another one for each entry, so that records with the same key and time do not replace each
  // other. For StoreKind::kJoin and kHeldRecords.
  virtual int32_t NextNumber() = 0;
};

// What other threads see of a store: the state after the last write to the log. Keys are those of
// the table.
class StoreView {
 public:
  using Visitor = absl::FunctionRef<bool(std::string_view key, std::string_view value)>;
  using Entries = std::vector<std::pair<std::string, std::string>>;

  virtual ~StoreView() = default;
  virtual std::optional<std::string> Get(std::string_view key) const = 0;
  virtual void All(Visitor visit) const = 0;
  // These two show one moment.
  virtual std::vector<std::optional<std::string>> GetAll(
      const std::vector<std::string>& keys) const = 0;
  virtual Entries Scan(const KeyRange& range, std::size_t limit) const = 0;
};

// Big-endian, so that bytes have the order of numbers. `value` is not negative.
std::string Ordered(int64_t value);
// `bytes` has at least 8.
int64_t FromOrdered(std::string_view bytes);
// A key behind its size, so that no other key begins with the result.
std::string SizedKey(std::string_view key);

}  // namespace eventlog::inline v1::streams_internal
