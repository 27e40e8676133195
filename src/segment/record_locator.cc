#include "segment/record_locator.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <limits>

#include "base/checksum.h"
#include "format/record.h"

namespace eventlog::inline v1::internal {

RecordPlace PlaceOfRecord(const StoredBatch& batch, std::string_view record,
                          uint64_t identity_seed) {
  const bool is_compressed = batch.records.data() != batch.stored.data() + kBatchHeaderBytes;
  if (is_compressed || (batch.header.attributes & kTransactional) != 0) return {};
  const int64_t position = batch.position + (record.data() - batch.stored.data());
  if (position > std::numeric_limits<uint32_t>::max()) return {};
  return {.position = static_cast<uint32_t>(position),
          .bytes = static_cast<uint32_t>(record.size()),
          .base_timestamp_ms = batch.header.base_timestamp_ms,
          .leader_epoch = batch.header.leader_epoch,
          .record_hash = static_cast<uint32_t>(Hash64(record, identity_seed))};
}

std::vector<RecordLocator::Batch>::const_iterator RecordLocator::After(int64_t offset) const {
  return std::upper_bound(
      batches_.begin(), batches_.end(), offset,
      [](int64_t wanted, const Batch& batch) { return wanted < batch.base_offset; });
}

void RecordLocator::Add(const StoredBatch& batch, uint64_t identity_seed) {
  const BatchHeader& header = batch.header;
  if (header.record_count != header.last_offset_delta + 1 ||
      batch.position + header.batch_bytes() > std::numeric_limits<uint32_t>::max()) {
    return;
  }
  MutexLock lock(&mutex_);
  const auto next = After(header.base_offset);
  if (next != batches_.begin() && std::prev(next)->base_offset == header.base_offset) return;
  const std::size_t first_record = records_.size();
  std::string_view rest = batch.records;
  for (int32_t i = 0; i < header.record_count; ++i) {
    const char* const begin = rest.data();
    const RecordPlace place = SkipRecord(&rest).ok()
                                  ? PlaceOfRecord(batch, {begin, rest.data()}, identity_seed)
                                  : RecordPlace();
    if (place.position == 0) {
      records_.resize(first_record);
      return;
    }
    records_.push_back({place.position + place.bytes, place.record_hash});
  }
  batches_.insert(next, {.base_offset = header.base_offset,
                         .base_timestamp_ms = header.base_timestamp_ms,
                         .leader_epoch = header.leader_epoch,
                         .position = static_cast<uint32_t>(batch.position) +
                                     static_cast<uint32_t>(kBatchHeaderBytes),
                         .first_record = static_cast<uint32_t>(first_record),
                         .record_count = static_cast<uint32_t>(header.record_count)});
}

const RecordLocator::Batch* RecordLocator::BatchOf(int64_t offset) const {
  const auto next = After(offset);
  if (next == batches_.begin()) return nullptr;
  const Batch& batch = *std::prev(next);
  return offset - batch.base_offset < batch.record_count ? &batch : nullptr;
}

// The entries of records_ that are needed are far apart in memory. They are prefetched in groups,
// so that their CPU cache misses overlap.
void RecordLocator::Find(absl::Span<WantedRecord> records) const {
  std::array<const Batch*, 64> batches;
  for (std::size_t first = 0; first < records.size(); first += batches.size()) {
    const absl::Span<WantedRecord> group = records.subspan(first, batches.size());
    MutexLock lock(&mutex_);
    for (std::size_t i = 0; i < group.size(); ++i) {
      const int64_t offset = group[i].offset;
      batches[i] = group[i].place.position == 0 ? BatchOf(offset) : nullptr;
      if (batches[i] != nullptr) __builtin_prefetch(&records_[batches[i]->IndexOf(offset)]);
    }
    for (std::size_t i = 0; i < group.size(); ++i) {
      if (batches[i] == nullptr) continue;
      const Batch& batch = *batches[i];
      const std::size_t index = batch.IndexOf(group[i].offset);
      const uint32_t position =
          index == batch.first_record ? batch.position : records_[index - 1].end_position;
      group[i].place = {.position = position,
                        .bytes = records_[index].end_position - position,
                        .base_timestamp_ms = batch.base_timestamp_ms,
                        .leader_epoch = batch.leader_epoch,
                        .record_hash = records_[index].hash};
    }
  }
}

}  // namespace eventlog::inline v1::internal
