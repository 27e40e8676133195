// Tracks whether a topic has displaced keys: keys with records outside their home partition, which
// is the one that their hash selects at the current partition count. Adding partitions displaces
// at least half of the existing keys.
//
// The catalog normally records when partitions were added (the growth history). That history is
// missing if eventlog commit 4c7c82a or an earlier version added them. For such topics, the first
// lookup after Open samples the records instead.
//
// Records that were written before partitions were added are the oldest in their partition. Each of
// their keys still hashes to that partition with a probability of at most 1/2. So if the oldest 40
// distinct keys of a partition all hash to it, the partition almost certainly has no displaced key.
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

  // Whether lookups must also search the partitions that a key hashed to before partitions were
  // added. `count` is the current partition count, and `max_former_count` is the highest count that
  // the topic can have had before. Also returns true if sampling the records is inconclusive or
  // fails. The first call blocks on disk reads.
  bool MayHaveDisplacedKeys(int32_t count, int32_t max_former_count) {
    if (is_displaced_.load()) return true;
    return sampled_count_.load() != count && Sample(count, max_former_count);
  }
  // Whether the catalog records that partitions were added.
  bool has_history() const { return has_history_.load(); }
  // Loads the history of partition additions from the topic's catalog entry. When the topic grows,
  // call it before the new partitions are added in memory.
  void Load(const CatalogTopic& stored);
  // Makes the next lookup sample the records again. Call it after old records were copied into the
  // partitions from another replica.
  void Resample() { sampled_count_.store(0); }
  // Returns the topic's partition count at the time when the given record was appended. Returns 0
  // if no partitions were added between the start of the record's leader epoch and its append.
  int32_t CountAt(int32_t leader_epoch, int32_t partition, int64_t offset) const;
  // Returns a partition from which newer records of the key with this hash may have been deleted,
  // or -1. That is another partition that was the key's home when the given record was appended or
  // later, and whose log start offset has advanced past the point at which it became the home.
  int32_t FindTrimmedSuccessor(int32_t hash, int32_t leader_epoch, int32_t partition,
                               int64_t offset) const;

 private:
  bool Sample(int32_t count, int32_t max_former_count);

  const GrowingList<std::shared_ptr<Partition>>* const partitions_;
  std::atomic<bool> has_history_{false};
  std::atomic<bool> is_displaced_{false};
  // The topic's partition count when sampling last found no displaced keys, or 0 if the records
  // must be sampled.
  std::atomic<int32_t> sampled_count_{0};
  mutable Mutex mutex_;
  std::vector<Growth> history_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
