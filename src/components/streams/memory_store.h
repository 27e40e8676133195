// A store in memory, with a changelog in the log.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/types/span.h"
#include "base/mutex.h"
#include "eventlog/consumer.h"
#include "eventlog/log.h"
#include "eventlog/record.h"
#include "eventlog/streams/internal/topology.h"
#include "streams/changelog_key.h"

namespace eventlog::inline v1::streams_internal {

// What a record takes in a write besides its key and value at the most, with the numbers that Kafka
// Streams adds to some keys.
inline constexpr int64_t kRecordBytes = 48;
// The max_poll_records of a consumer for MemoryStore::Restore.
inline constexpr int32_t kRestoredAtOnce = 10'000;

// Each entry has the value that the log has, which every thread may read. What the task has changed
// since the last write waits beside it: first for the end of its record, then for the write.
//
// One thread at a time uses it, as the task does; only Peek, View and Copy may be called by others.
class MemoryStore final : public StateStore {
 public:
  explicit MemoryStore(const StoreSpec& spec);
  ~MemoryStore() override;

  const StoredValue* Get(std::string_view key) override;
  const StoredValue* GetByTableKey(std::string_view key) override;
  void Put(std::string_view key, std::optional<std::string> value, int64_t timestamp) override;
  void Scan(const KeyRange& range, Visitor visit) override;
  void ScanTimes(int64_t from, int64_t until, Visitor visit) override;
  std::size_t held() const override { return by_time_.size(); }
  int32_t NextNumber() override { return static_cast<int32_t>(next_number_++ & 0x7FFFFFFF); }

  const StoreSpec& spec() const { return spec_; }
  // Time has come so far: entries that are older than the retention are gone.
  void SetTime(int64_t time);
  // No entry has an earlier timestamp.
  int64_t oldest() const;
  // The highest timestamp that an entry had.
  int64_t newest() const { return newest_; }
  // The record that made the last changes is done, or has failed.
  void Keep();
  void Undo();
  // What the changes since the last write take in the changelog, and the largest since the last
  // Keep.
  int64_t changed_bytes() const { return changed_bytes_; }
  int64_t largest_change() const { return largest_change_; }
  // Adds the changes to a write, and notes that it is done.
  void AppendChanges(const Topic& changelog, int32_t partition, WriteBatch* batch) const;
  void Committed();
  // Takes over records of the changelog. DataLoss: the key of one is impossible.
  absl::Status Restore(absl::Span<const RecordView> records);
  // All that the consumer has, up to the end.
  absl::Status Restore(Consumer* changelog);

  // The value that the log has. Takes no lock: for a store that nobody changes meanwhile.
  const StoredValue* Peek(std::string_view key) const;
  // That value, by the key of a table.
  std::optional<std::string> View(std::string_view table_key) const;
  // All keys and values, and the first `limit` of a range.
  StoreView::Entries Copy() const;
  StoreView::Entries Copy(const KeyRange& range, std::size_t limit) const;

 private:
  struct Entry {
    std::string key = {};
    StoredValue value = {};  // that the log has
    bool has_value = false;  // it has one
    int32_t change = -1;     // the place in changes_. −1: none
  };
  struct ByKey {
    using is_transparent = void;
    static std::string_view KeyOf(std::string_view key) { return key; }
    static std::string_view KeyOf(const std::unique_ptr<Entry>& entry) { return entry->key; }
    static std::string_view KeyOf(const Entry* entry) { return entry->key; }
    static std::string_view KeyOf(const KeyRange::Bound& bound) { return bound.first; }
  };
  struct Hash : ByKey {
    std::size_t operator()(const auto& key) const {
      return std::hash<std::string_view>()(KeyOf(key));
    }
  };
  struct Equal : ByKey {
    bool operator()(const auto& one, const auto& other) const { return KeyOf(one) == KeyOf(other); }
  };
  struct Less : ByKey {
    KeyPlace PlaceOf(const Entry* entry) const { return order.PlaceOf(entry->key); }
    static KeyPlace PlaceOf(const KeyRange::Bound& bound) { return bound; }
    bool operator()(const auto& one, const auto& other) const {
      // The order that windows and joins need for each record is the quick one.
      if (order.order == KeyRange::Order::kBytes) return KeyOf(one) < KeyOf(other);
      return PlaceOf(one) < PlaceOf(other);
    }
    KeyOrder order;
  };
  using Index = absl::btree_set<Entry*, Less>;
  struct EarlierTime {
    using Timed = std::pair<int64_t, const Entry*>;
    bool operator()(const Timed& one, const Timed& other) const {
      return one.first != other.first ? one.first < other.first
                                      : one.second->key < other.second->key;
    }
  };
  struct Change {
    Entry* entry = nullptr;
    std::optional<StoredValue> value = {};  // nullopt: deleted
  };
  struct Undone {
    Entry* entry = nullptr;
    bool was_unchanged = false;             // before the record
    std::optional<StoredValue> value = {};  // of the change before the record
  };

  // What the task sees. Null: nothing.
  const StoredValue* ValueOf(const Entry& entry) const;
  // It is older than the retention, so that no record may change it any more.
  bool IsGone(const Entry& entry) const;
  // A late record can still join this session to the next one of its key.
  bool MayBeJoined(const Entry& session) const;
  Entry* Find(std::string_view key);
  Entry* FindOrAdd(std::string_view key);
  Entry* Add(std::string key) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Remove(Entry* entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // The entries in the order of a range. The first call sorts them.
  const Index& IndexFor(const KeyRange& range) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Of a store of windows or sessions, which has it from the beginning.
  const Index& in_order() const { return *indexes_.front(); }
  // Keep by_time_ as ValueOf says.
  void AddTime(Entry* entry);
  void RemoveTime(Entry* entry);
  void RemoveExpired() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void RemoveBefore(Entry* session) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const StoreSpec spec_;
  const bool has_times_;  // by_time_ is kept
  mutable internal::Mutex mutex_;

  // The task's thread changes these under the mutex, and so may read them without it.
  absl::flat_hash_set<std::unique_ptr<Entry>, Hash, Equal> entries_;
  // By KeyRange::Order. Any thread may make one, under the mutex; then it is as entries_.
  mutable std::array<std::unique_ptr<Index>, 3> indexes_;
  // Only the task's thread uses all below.
  absl::btree_set<EarlierTime::Timed, EarlierTime> by_time_;
  std::vector<Change> changes_;
  std::vector<Undone> undone_;  // by the current record
  Entry* last_ = nullptr;       // that Get has found: a Put of the same key often follows
  int64_t changed_bytes_ = 0;
  int64_t kept_bytes_ = 0;  // changed_bytes_ before the current record
  int64_t largest_change_ = 0;
  int64_t oldest_ = 0;   // entries with an earlier time are gone
  int64_t expired_ = 0;  // up to this time by_time_ has only what MayBeJoined
  int64_t newest_ = -1;
  int64_t next_number_ = 0;
};

}  // namespace eventlog::inline v1::streams_internal
