// An in-memory state store that is backed by a changelog topic.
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
#include "streams/record_sink.h"

namespace eventlog::inline v1::streams_internal {

// The max_poll_records setting for consumers that are passed to MemoryStore::Restore.
inline constexpr int32_t kRestoreBatchRecords = 10'000;

// Each entry holds its committed value, which any thread may read. Changes that are not yet written
// to the changelog are kept separately, as pending changes. The changes made for an input record
// can be undone until that record is fully processed. Pending changes become visible to other
// threads once they are written to the log.
//
// Like its task, a store is used by one thread at a time. Other threads may call only Peek, View
// and Copy.
class MemoryStore final : public StateStore {
 public:
  explicit MemoryStore(const StoreSpec& spec);
  ~MemoryStore() override;

  const StoredValue* Get(std::string_view key) override;
  const StoredValue* GetByTableKey(std::string_view key) override;
  void Put(std::string_view key, std::optional<std::string> value, int64_t timestamp) override
      EVENTLOG_LOCKS(mutex_);
  void Scan(const KeyRange& range, Visitor visit) override;
  void ScanTimes(int64_t from, int64_t until, Visitor visit) override;
  std::size_t held() const override { return by_time_.size(); }
  int32_t NextNumber() override { return static_cast<int32_t>(next_number_++ & 0x7FFFFFFF); }

  const StoreSpec& spec() const { return spec_; }
  // Sets the current event time. Entries that are older than `time` minus the retention period
  // expire.
  void SetTime(int64_t time);
  // Returns a lower bound on the timestamps of all entries.
  int64_t oldest() const;
  // Returns the highest timestamp that any entry has had.
  int64_t newest() const { return newest_; }
  // Keep accepts the changes made while processing the current input record. Undo rolls them back.
  void Keep();
  void Undo();
  // changed_bytes returns the size of the pending changes as changelog records. largest_change
  // returns the size of the largest single change made for the current input record.
  int64_t changed_bytes() const { return changed_bytes_; }
  int64_t largest_change() const { return largest_change_; }
  // AppendChanges passes the pending changes to `sink` as changelog records. Call Committed after
  // these records have been committed.
  void AppendChanges(const Topic& changelog, int32_t partition, RecordSink sink) const;
  void Committed();
  // Applies changelog records. Returns DataLoss if a key is invalid for this store.
  absl::Status Restore(absl::Span<const RecordView> records);
  // Restores the store by reading and applying all records up to the end of the changelog.
  absl::Status Restore(Consumer* changelog);

  // Returns the committed value of `key`, or null. Takes no lock, so the store must not be modified
  // concurrently.
  const StoredValue* Peek(std::string_view key) const;
  // Returns a copy of the committed value of a key, given as the table's Serde encodes it.
  std::optional<std::string> View(std::string_view table_key) const;
  // These return a copy of the committed entries: either all of them, or the first `limit` in
  // `range`.
  StoreView::Entries Copy() const;
  StoreView::Entries Copy(const KeyRange& range, std::size_t limit) const;

 private:
  struct Entry {
    std::string key = {};
    StoredValue value = {};  // the committed value
    bool has_value = false;  // whether `value` is set
    int32_t change = -1;  // Index of the entry's pending change in changes_, or -1 if it has none.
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
    SortKey SortKeyOf(const Entry* entry) const { return order.SortKeyOf(entry->key); }
    static SortKey SortKeyOf(const KeyRange::Bound& bound) { return bound; }
    bool operator()(const auto& one, const auto& other) const {
      // Fast path: compare the raw key bytes. Windows and joins use this order for every record.
      if (order.order == KeyRange::Order::kBytes) return KeyOf(one) < KeyOf(other);
      return SortKeyOf(one) < SortKeyOf(other);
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
    std::optional<StoredValue> value = {};  // the new value, or nullopt for a deletion
  };
  struct UndoEntry {
    Entry* entry = nullptr;
    // Whether the entry had no pending change before the current input record modified it.
    bool was_unchanged = false;
    // The entry's pending value before the current input record modified it.
    std::optional<StoredValue> value = {};
  };

  // Returns the value that the task sees, including pending changes, or null if there is none.
  const StoredValue* ValueOf(const Entry& entry) const;
  // Returns whether the entry is older than the store's retention period. Input records can no
  // longer update such an entry.
  bool IsExpired(const Entry& entry) const;
  // Returns whether a late record could still merge `session` with the next session of the same
  // key.
  bool MayBeJoined(const Entry& session) const;
  Entry* Find(std::string_view key);
  Entry* FindOrAdd(std::string_view key) EVENTLOG_LOCKS(mutex_);
  Entry* Add(std::string key) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Remove(Entry* entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the index for the range's sort order, and builds it on first use.
  const Index& IndexFor(const KeyRange& range) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the index of the entries sorted by their raw key bytes. Call it only for window and
  // session stores, which build this index in the constructor.
  const Index& in_order() const { return *indexes_.front(); }
  // These add an entry to, or remove it from, the timestamp index by_time_. Call RemoveTime before
  // an entry's value changes, and AddTime afterwards.
  void AddTime(Entry* entry);
  void RemoveTime(Entry* entry);
  void RemoveExpired() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void RemoveBefore(Entry* session) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const StoreSpec spec_;
  const bool has_times_;  // whether this store uses the timestamp index by_time_
  mutable internal::Mutex mutex_;

  // Only the task's thread modifies the entries, and it holds mutex_ to do so. That thread may
  // therefore read them without the lock.
  absl::flat_hash_set<std::unique_ptr<Entry>, Hash, Equal> entries_;
  // Sorted indexes of the entries, one for each KeyRange::Order. Any thread may build an index
  // while holding mutex_. Once built, an index is modified only by the task's thread, under mutex_.
  mutable std::array<std::unique_ptr<Index>, 3> indexes_;
  // The remaining members are used only by the task's thread.
  absl::btree_set<EarlierTime::Timed, EarlierTime> by_time_;
  std::vector<Change> changes_;
  std::vector<UndoEntry> undone_;  // undo log for the current input record
  // Caches the result of the last lookup, because a Get is often followed by a Put of the same key.
  Entry* last_ = nullptr;
  int64_t changed_bytes_ = 0;
  // The value of changed_bytes_ before the current input record, which Undo restores.
  int64_t kept_bytes_ = 0;
  int64_t largest_change_ = 0;
  int64_t oldest_ = 0;  // entries with a timestamp below this have expired
  // RemoveExpired has already scanned by_time_ up to this timestamp. The only entries left below it
  // are sessions that a late record could still merge (see MayBeJoined).
  int64_t expired_ = 0;
  int64_t newest_ = -1;
  int64_t next_number_ = 0;
};

}  // namespace eventlog::inline v1::streams_internal
