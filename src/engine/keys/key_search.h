// Finds the records of one key in a topic. It searches the key's home partition, which the key's
// hash selects. If partitions may have been added (see KeyPlacement), it also searches each
// partition that the hash would select with a lower partition count.
//
// A compacted topic without key.index accepts a key in any partition, for example from a Kafka
// client with a different partitioner. The search finds such misplaced records by looking up the
// key in every other partition too. A conditional append repeats the search if any partition
// receives the key in between.
//
// Offsets do not order the records of different partitions. Their order follows from the first of
// these rules that applies; if none does, the search fails with kAmbiguousKey:
// 1. The record with the higher leader epoch is newer.
// 2. A record appended after partitions were added is newer than one appended before.
// 3. If both were appended after the same addition of partitions, one producer used an outdated
//    partition count. The record in the partition that the new count selects is newer, unless its
//    timestamp is earlier.
// 4. The record in the partition that a higher partition count selects is newer if its timestamp
//    is later. A misplaced record ranks lowest, and its order does not matter if it has the same
//    value.
//
// Retention and DeleteRecords trim each partition separately, so they can delete a key's newest
// records from its home partition and leave an older record in another one. Such a stale record is
// never returned. If the topic's retention limits explain the deletion, the stale record is treated
// as deleted too. Otherwise the search fails with kAmbiguousKey. The deletion of a misplaced record
// leaves no trace, so the record before it then counts as the newest.
//
// If records were deleted from the home partition, one of them may have superseded a misplaced
// record. That record is therefore used only if its timestamp is later than all timestamps in the
// home partition's oldest remaining batch. Otherwise it counts as deleted if it is older than
// retention.ms, and causes kAmbiguousKey if it is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "eventlog/record.h"
#include "partition/append_condition.h"
#include "partition/key_lookup.h"

namespace eventlog::inline v1::internal {

class TopicState;

// Not thread-safe. The topic and the key must outlive it. Methods return the errors of KeyLookup,
// and FailedPrecondition (kAmbiguousKey).
class KeySearch {
 public:
  struct Found {
    int32_t partition = 0;
    KeyedRecord record;
  };

  // `target` is the partition to which a record of the key is being appended. If the key's hash
  // does not select `target` at any partition count, the application uses its own partitioning, and
  // only `target` is searched. If the application has named `target`, it may use the same key
  // independently in each partition, so other partitions are searched only if the catalog shows
  // that partitions were added. May block on disk reads.
  KeySearch(const TopicState& topic, std::string_view key, int32_t target = kAnyPartition,
            bool is_named = false);

  // The partition that receives new records of the key.
  int32_t home() const { return sources_.front().partition; }
  // Whether any partition other than home() is searched.
  bool has_other_partitions() const { return sources_.size() > 1; }
  // The offsets from `from` on at which the key has records in partitions other than `partition`.
  absl::StatusOr<std::set<int64_t>> OffsetsOutside(int32_t partition, int64_t from) const;
  // Waits until all pending appends of the key are visible or rejected. Fails like
  // PartitionKeys::FindInMemory.
  absl::Status AwaitAppended() const;
  // Returns the newest visible record of the key, or nullopt. If `unchanged` is not null, adds
  // conditions to it with which an append can detect that the key was written after this lookup.
  absl::StatusOr<std::optional<Found>> FindNewest(
      std::vector<AppendCondition>* unchanged = nullptr) const;
  // Fails if another partition has a record of the same key at the same offset as `newest`. That
  // offset cannot serve as expected_version, because a writer that has read only the older record
  // would pass the same value.
  absl::Status CheckVersionIsUnique(const Found& newest) const;
  // Calls `visit` with the visible records of the key from offset `from` on, oldest first. If the
  // key has records in several partitions and `from` is positive, exactly one of the records must
  // have the offset `from` - 1.
  absl::Status VisitAll(int64_t from,
                        absl::FunctionRef<void(int32_t, const KeyedRecord&)> visit) const;
  // The partition in which FindNewest or VisitAll has met a record of the key in an open
  // transaction, or null.
  const Partition* open_in() const { return open_in_; }
  // Whether a partition other than `partition` has a value of the key, or cannot be read.
  bool MayHaveValueOutside(int32_t partition) const;

 private:
  // A partition to search, with the highest partition count at which the key hashes to it, or 0 if
  // there is none.
  struct Source {
    int32_t partition = 0;
    int32_t max_count = 0;
  };
  // Another partition, which has no record of the key below `end`.
  struct Searched {
    int32_t partition = 0;
    int64_t end = 0;
    uint64_t hash = 0;
  };
  using FoundList = absl::InlinedVector<Found, 1>;

  void AddFormerPartitions(int32_t hash, int32_t max_former_count);
  void AddPartitionsWithMisplacedRecords();
  const Source* FindSource(int32_t partition) const;
  // Whether adding partitions does not explain a record of the key in this partition. Without a
  // growth history, that is assumed for every partition except home().
  bool IsMisplaced(int32_t partition) const;
  KeyLookup LookupIn(int32_t partition) const;
  absl::Status VisitIn(int32_t partition, int64_t from,
                       absl::FunctionRef<void(const KeyedRecord&)> visit) const;
  absl::StatusOr<FoundList> FindNewestOfEach(std::vector<AppendCondition>* unchanged) const;
  // Whether this record must be ignored as stale, because newer records of the key may have been
  // deleted from another partition.
  absl::StatusOr<bool> IsExpired(int32_t partition, const KeyedRecord& record) const;
  // Like VisitAll, but without filtering out stale records with IsExpired.
  absl::Status VisitStored(int64_t from,
                           absl::FunctionRef<void(int32_t, const KeyedRecord&)> visit) const;
  // For a key with records only in `partition`. Fails if starting at `from` would skip some of them
  // although `from` may be an offset of another partition, whose records were deleted.
  absl::Status CheckFromIsIn(int32_t partition, int64_t from) const;
  bool IsNewer(const Found& a, const Found& b) const;
  // The index of the newest of `records`, which are from different partitions. `is_history` selects
  // the remedy in the error message.
  absl::StatusOr<std::size_t> PickNewest(absl::Span<const Found> records, bool is_history) const;
  // Returns all records of the key, newest first. `newest` holds the key's newest record in each
  // partition.
  absl::StatusOr<std::vector<Found>> MergeHistories(const FoundList& newest) const;
  absl::Status Ambiguous(int32_t a, int32_t b, std::string_view problem) const;

  const TopicState& topic_;
  const std::string_view key_;
  const int32_t count_;                     // partition count when the search began
  absl::InlinedVector<Source, 4> sources_;  // by descending max_count
  absl::InlinedVector<Searched, 4> without_key_;
  mutable const Partition* open_in_ = nullptr;
};

}  // namespace eventlog::inline v1::internal
