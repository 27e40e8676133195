#include "engine/keys/key_placement.h"

#include <cstddef>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>

#include "engine/append/partitioner.h"
#include "format/record.h"
#include "partition/external_writes.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kSampleKeys = 40;
constexpr int64_t kMaxSampleBytes = 4 << 20;  // per partition
constexpr int64_t kOneBatch = 1;              // the max_bytes that reads one batch

// Adds the hashes of the batch's keys to *hashes. Returns false if one of the keys hashes to
// another partition.
absl::StatusOr<bool> AddKeys(const StoredBatch& batch, int32_t partition, int32_t count,
                             std::set<int32_t>* hashes) {
  if ((batch.header.attributes & kControlBatch) != 0) return true;
  for (std::string_view left = batch.records; !left.empty() && hashes->size() < kSampleKeys;) {
    EncodedRecord record;
    EVENTLOG_RETURN_IF_ERROR(DecodeRecord(&left, &record));
    if (record.key == nullptr) continue;
    const int32_t hash = PartitioningHash({record.key, record.key_size});
    if (hash % count != partition) return false;
    hashes->insert(hash);
  }
  return true;
}

// Samples the oldest keys of the partition. Returns true if they all hash to this partition.
absl::StatusOr<bool> HasOnlyHomeKeys(Partition* partition, int32_t count) {
  EVENTLOG_RETURN_IF_ERROR(partition->external().CheckReadable());
  const int32_t number = partition->name().identity.partition;
  const int64_t end = partition->high_watermark();
  std::set<int32_t> hashes;
  FetchCursor cursor;
  std::vector<StoredBatch> batches;
  int64_t bytes = 0;
  for (int64_t offset = partition->log_start_offset();
       offset < end && hashes.size() < kSampleKeys;) {
    if (bytes > kMaxSampleBytes) return false;
    batches.clear();
    EVENTLOG_RETURN_IF_ERROR(partition->Read(offset, kOneBatch, &cursor, &batches));
    for (const StoredBatch& batch : batches) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool at_home, AddKeys(batch, number, count, &hashes));
      if (!at_home) return false;
      bytes += std::ssize(batch.records);
      offset = batch.header.next_offset();
    }
  }
  return true;
}

int64_t FirstOffsetAfter(const Growth& growth, int32_t partition) {
  const auto index = static_cast<std::size_t>(partition);
  return index < growth.end_offsets.size() ? growth.end_offsets[index] : 0;
}

}  // namespace

bool KeyPlacement::Sample(int32_t count, int32_t max_former_count) {
  for (std::size_t number = 0; number < static_cast<std::size_t>(max_former_count); ++number) {
    const absl::StatusOr<bool> at_home = HasOnlyHomeKeys((*partitions_)[number].get(), count);
    if (!at_home.ok()) return true;  // the next lookup samples again
    if (*at_home) continue;
    is_displaced_.store(true);
    return true;
  }
  sampled_count_.store(count);
  return false;
}

void KeyPlacement::Load(const CatalogTopic& stored) {
  std::vector<Growth> history = GrowthHistoryOf(stored);
  const bool grows =
      partitions_->size() > 0 && partitions_->size() < static_cast<std::size_t>(stored.partitions);
  // Assume displaced keys even if the topic is empty, because a writer may already have chosen a
  // partition with the old partition count.
  if (grows || !history.empty()) is_displaced_.store(true);
  MutexLock lock(&mutex_);
  history_ = std::move(history);
  has_history_.store(!history_.empty());
}

int32_t KeyPlacement::CountAt(int32_t leader_epoch, int32_t partition, int64_t offset) const {
  MutexLock lock(&mutex_);
  for (auto growth = history_.rbegin(); growth != history_.rend(); ++growth) {
    if (growth->leader_epoch != leader_epoch) continue;
    if (partition < growth->new_count && offset >= FirstOffsetAfter(*growth, partition)) {
      return growth->new_count;
    }
  }
  return 0;
}

int32_t KeyPlacement::FindTrimmedSuccessor(int32_t hash, int32_t leader_epoch, int32_t partition,
                                           int64_t offset) const {
  MutexLock lock(&mutex_);
  for (auto growth = history_.rbegin(); growth != history_.rend(); ++growth) {
    const int32_t successor = hash % growth->new_count;
    const auto index = static_cast<std::size_t>(successor);
    if (successor != partition && index < partitions_->size() &&
        (*partitions_)[index]->log_start_offset() > FirstOffsetAfter(*growth, successor)) {
      return successor;
    }
    // The last growth before the record still counts, because a producer with an outdated partition
    // count may have appended the record. Earlier ones do not.
    const bool precedes_record =
        leader_epoch > growth->leader_epoch ||
        (partition < growth->new_count && offset >= FirstOffsetAfter(*growth, partition));
    if (precedes_record) break;
  }
  return -1;
}

}  // namespace eventlog::inline v1::internal
