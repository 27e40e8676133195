// Finds the records of one key in a topic. It searches the key's home partition and, if the topic
// may have displaced keys (see KeyPlacement), each partition that a lower partition count selects.
//
// Offsets do not order the records of different partitions. Their order follows from the first of
// these rules that applies; if none does, the search fails with kAmbiguousKey:
// 1. The record with the higher leader epoch is newer.
// 2. A record appended after partitions were added is newer than one appended before.
// 3. If both were appended after the same addition, a producer has used an outdated count. The
//    record in the partition that the new count selects is newer unless its timestamp is earlier.
// 4. The record in the partition of the higher count is newer if its timestamp is later. An equal
//    timestamp suffices if the key cannot have left that partition and returned to it.
//
// Retention and DeleteRecords trim each partition separately, so they can delete a key's newer
// records and leave older ones in a former partition. Such an older record is never returned. It
// counts as deleted if the topic's retention limits explain the deletion. Otherwise the search
// fails with kAmbiguousKey.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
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

// Not thread-safe. The topic and the key must outlive it. Errors as KeyLookup, and
// FailedPrecondition (kAmbiguousKey).
class KeySearch {
 public:
  struct Found {
    int32_t partition = 0;
    KeyedRecord record;
  };

  // `target` is the partition to which a record of the key is being appended. If no partition count
  // selects it, the caller partitions by its own rules, and only `target` is searched.
  KeySearch(const TopicState& topic, std::string_view key, int32_t target = kAnyPartition);

  // The partition that receives new records of the key.
  int32_t home() const { return sources_.front().partition; }
  // Waits until the appended records of the key are visible or rejected. Errors as
  // Partition::FindKeyInMemory.
  absl::Status AwaitAppended() const;
  // The newest visible record of the key, or nullopt. Adds to `unchanged`, unless that is null, the
  // conditions under which the result remains valid.
  absl::StatusOr<std::optional<Found>> FindNewest(
      std::vector<AppendCondition>* unchanged = nullptr) const;
  // Fails if another partition also has a record of the key at the offset of `newest`. That offset
  // cannot serve as a version, because a writer that has read the older record expects it too.
  absl::Status CheckVersionIsUnique(const Found& newest) const;
  // Calls `visit` with the visible records of the key from offset `from` on, oldest first. If
  // several partitions have records, a positive `from` must directly follow exactly one of them.
  absl::Status VisitAll(int64_t from,
                        absl::FunctionRef<void(int32_t, const KeyedRecord&)> visit) const;
  // Whether a partition other than `partition` has a value of the key, or cannot be read.
  bool MayHaveValueOutside(int32_t partition) const;

 private:
  // A partition to search, and the lowest and highest partition count that select it.
  struct Source {
    int32_t partition = 0;
    int32_t min_count = 0;
    int32_t max_count = 0;
  };
  using FoundList = absl::InlinedVector<Found, 1>;

  void AddFormerPartitions(int32_t hash, int32_t max_former_count);
  const Source* FindSource(int32_t partition) const;
  KeyLookup LookupIn(int32_t partition) const;
  absl::StatusOr<FoundList> FindNewestOfEach(std::vector<AppendCondition>* unchanged) const;
  // Whether the record must be skipped, because newer records of the key may have been deleted.
  absl::StatusOr<bool> IsExpired(int32_t partition, const KeyedRecord& record) const;
  // As VisitAll, but includes the records for which IsExpired is true or fails.
  absl::Status VisitStored(int64_t from,
                           absl::FunctionRef<void(int32_t, const KeyedRecord&)> visit) const;
  bool IsNewer(const Found& a, const Found& b) const;
  // The index of the newest of `records`, which are from different partitions.
  absl::StatusOr<std::size_t> PickNewest(absl::Span<const Found> records) const;
  // All records of the key, newest first. `newest` has one record of each partition.
  absl::StatusOr<std::vector<Found>> MergeHistories(const FoundList& newest) const;
  absl::Status Ambiguous(int32_t a, int32_t b, std::string_view problem) const;

  const TopicState& topic_;
  const std::string_view key_;
  const int32_t count_;                     // of partitions, when the search began
  absl::InlinedVector<Source, 1> sources_;  // by descending max_count
};

}  // namespace eventlog::inline v1::internal
