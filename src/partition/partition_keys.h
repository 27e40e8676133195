// The key lookup structures of one partition: the in-memory table of the newest records' keys, and
// the key summaries of the rolled segments.
//
// The first lookup builds the table. Until then, and after Invalidate, appends do not index keys.
// The table is guarded by the partition's lock, so an append takes no second lock.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/record.h"
#include "format/stored_batch.h"
#include "partition/append_condition.h"
#include "partition/encoded_batch.h"
#include "partition/key_record_cache.h"
#include "partition/key_table.h"

namespace eventlog::inline v1::internal {

class KeyIndexCache;
class KeySummaries;
class Partition;
class Segment;
struct PartialKeyIndex;

// A result of PartitionKeys::FindInMemory.
struct NewestWithKey {
  KeyTable::Found found;   // the result from the in-memory key table
  int64_t known_from = 0;  // earlier offsets are covered by key indexes
  // Covers the start of the segment in which the table begins. Null if the table covers it.
  std::shared_ptr<const PartialKeyIndex> partial = {};
};

class PartitionKeys {
 public:
  // `partition` owns this object.
  explicit PartitionKeys(Partition* partition);
  ~PartitionKeys();

  // --- methods that acquire the partition's lock if they need it. Call them through
  // Partition::keys().
  KeySummaries* summaries() { return summaries_.get(); }
  KeyIndexCache* index_cache() const { return index_cache_; }     // may be null
  KeyRecordCache* record_cache() const { return record_cache_; }  // may be null
  // Returns the newest record below the offset `before` whose key has this hash. Searches only the
  // table. The first call builds it from the records that no key index covers, and waits for
  // pending appends to be acknowledged. Returns the errors of Partition::Read and AwaitAppend.
  absl::StatusOr<NewestWithKey> FindInMemory(uint64_t hash, int64_t before);
  // Searches the table for records in [from, before) whose keys have this hash, and appends their
  // offsets to *offsets, newest first, until that has `max_records`. Returns the offset below which
  // the caller must search the key indexes instead. Returns the errors of FindInMemory.
  absl::StatusOr<int64_t> FindAllInMemory(uint64_t hash, int64_t from, int64_t before,
                                          std::vector<int64_t>* offsets, std::size_t max_records);
  // Adds a batch returned by Partition::Read to the RecordLocator of its segment. `version` is the
  // value of SegmentSet::rewrite_version() before that read.
  void LocateRecords(const StoredBatch& batch, uint64_t version);
  // If the topic indexes its keys, builds the oldest missing key index and performs one step of
  // merging key summaries. Returns whether more work may remain. An index that cannot be built now
  // is built on demand. Does not block appends.
  bool BuildNextIndex();
  // Schedules a call to BuildNextIndex, unless the topic does not index its keys or another process
  // writes the log.
  void ScheduleIndexing();
  // Removes from the table the entries of all segments that precede the one containing `offset`.
  void ForgetBefore(int64_t offset);
  // Stops using a partial key index that could not be read. The next lookup builds the table again.
  void Reject(const PartialKeyIndex& partial);

  // --- methods that require the partition's lock
  bool has_table() const { return table_ != nullptr; }
  // Call this for each appended record. For `position`, see KeyTable::Add.
  void Add(const ProducerRecord& record, int64_t offset, std::size_t position) {
    if (has_table()) AddToTable(record, offset, position);
  }
  // Call this for each appended batch, once its base offset is assigned.
  void Add(const EncodedBatch& batch);
  // Adds keys that begin where the table ends. Returns false if there is no table.
  bool AddAll(const KeyTable& newer);
  // Whether the table proves that no record with the condition's key was appended since
  // `condition.unchanged_from`.
  bool IsUnchanged(const AppendCondition& condition) const;
  // Removes the records from `end` on.
  void TruncateTo(int64_t end);
  // Whether the table has records below `offset`, or will have them once it is built.
  bool MayCoverBelow(int64_t offset) const;
  // Discards the table. The next lookup builds it again.
  void Invalidate() { table_.reset(); }

 private:
  struct Table {
    explicit Table(int64_t begin) : keys(begin) {}
    KeyTable keys;
    std::shared_ptr<const PartialKeyIndex> partial;
    bool is_complete = false;  // key indexes cover all records before the table
  };

  bool is_complete() const { return has_table() && table_->is_complete; }
  void AddToTable(const ProducerRecord& record, int64_t offset, std::size_t position);
  absl::Status Load();
  // Returns the segment's partial key index, if a table that ends at `end` can continue it.
  std::shared_ptr<const PartialKeyIndex> OpenPartial(const std::shared_ptr<Segment>& segment,
                                                     int64_t end) const;
  absl::Status ReadKeys(int64_t end, KeyTable* keys);

  Partition* const partition_;
  KeyIndexCache* const index_cache_;
  KeyRecordCache* const record_cache_;
  const std::unique_ptr<KeySummaries> summaries_;
  std::shared_ptr<Table> table_;
  std::atomic<uint64_t> rejected_partial_{0};  // its directory_hash
};

}  // namespace eventlog::inline v1::internal
