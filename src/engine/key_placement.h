// Tracks whether a topic has displaced keys: keys with records outside their home partition, which
// is the one that their hash selects at the current partition count. Adding partitions displaces
// at least half of the existing keys.
//
// The catalog has the topic's growth history, unless commit 4c7c82a or an earlier one added the
// partitions. For such topics the first lookup after Open samples the records. Records written
// before partitions were added are the oldest of their partition, and each of their keys keeps its
// partition with a probability of at most 1/2. So if a partition's oldest 40 distinct keys are all
// at home, it almost certainly has no displaced key.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/growing_list.h"
#include "base/mutex.h"
#include "format/growth_history.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class KeyPlacement {
 public:
  // `partitions` must outlive this object.
  explicit KeyPlacement(const GrowingList<std::shared_ptr<Partition>>* partitions)
      : partitions_(partitions) {}

  // Whether lookups must also search the former partitions of a key. `count` is the partition
  // count, and `max_former_count` the highest count that the topic can have had before. True also
  // if the sample is inconclusive or unreadable. The first call blocks on disk reads.
  bool MayHaveDisplacedKeys(int32_t count, int32_t max_former_count) {
    if (is_displaced_.load()) return true;
    return sampled_count_.load() != count && Sample(count, max_former_count);
  }
  // Takes the growth history from the catalog's entry. Call it before partitions are added.
  void Load(const CatalogTopic& stored);
  // Discards the sample. Call it after old records were copied into the partitions.
  void Resample() { sampled_count_.store(0); }
  // The partition count when this record was appended. 0 if the history has no growth in the
  // record's leader epoch before it.
  int32_t CountAt(int32_t leader_epoch, int32_t partition, int64_t offset) const;
  // A partition that received the key with this hash after the given record was appended, and whose
  // log start offset shows that records from that time on were deleted. -1 if there is none.
  int32_t FindTrimmedSuccessor(int32_t hash, int32_t leader_epoch, int32_t partition,
                               int64_t offset) const;

 private:
  bool Sample(int32_t count, int32_t max_former_count);

  const GrowingList<std::shared_ptr<Partition>>* const partitions_;
  std::atomic<bool> is_displaced_{false};
  std::atomic<int32_t> sampled_count_{0};  // the partition count at which all keys were at home
  mutable Mutex mutex_;
  std::vector<Growth> history_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
