// Tracks whether a topic has displaced keys: keys with records outside their home partition, which
// is the one that their hash selects at the current partition count. Adding partitions displaces
// at least half of the existing keys.
//
// The catalog does not store earlier partition counts, so the first lookup after Open samples the
// records. Records written before partitions were added are the oldest of their partition, and each
// of their keys keeps its partition with a probability of at most 1/2. So if a partition's oldest
// 40 distinct keys are all at home, the partition has no displaced key, with an error probability
// of at most 2^-40.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/growing_list.h"
#include "base/mutex.h"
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
  // Call it before partitions are added. `is_writer`: this process assigns the offsets, so the
  // current log ends separate the older records from the newer ones.
  void NoteGrowth(int32_t new_count, bool is_writer);
  // Discards the sample. Call it after old records were copied into the partitions.
  void Resample() { sampled_count_.store(0); }
  // The partition count when this record was appended. 0 if this process has added no partitions
  // before that record.
  int32_t CountAt(int32_t partition, int64_t offset) const;

 private:
  bool Sample(int32_t count, int32_t max_former_count);

  const GrowingList<std::shared_ptr<Partition>>* const partitions_;
  std::atomic<bool> is_displaced_{false};
  std::atomic<int32_t> sampled_count_{0};  // the partition count at which all keys were at home
  mutable Mutex mutex_;
  // For each partition: the partition count from each offset on.
  std::vector<std::map<int64_t, int32_t>> counts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
