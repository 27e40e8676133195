#include "segment/segment_index.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "io/durable_file.h"
#include "segment/batch_reader.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kIndexScanBytes = 1 << 20;  // size of each read

absl::StatusOr<IndexFile> ReadIndexFile(FileSystem* file_system, const std::string& path,
                                        const HeaderFormat& format, uint64_t seed,
                                        int64_t segment_bytes) {
  // Limit the size of the file to read. A valid index is never larger than its segment, because an
  // index entry is smaller than a batch.
  const int64_t max_bytes = static_cast<int64_t>(kIndexHeaderBytes) + segment_bytes;
  EVENTLOG_ASSIGN_OR_RETURN(const std::string bytes, ReadWholeFile(file_system, path, max_bytes));
  return DecodeIndexFile(bytes, format, seed);
}

absl::StatusOr<std::vector<IndexEntry>> LoadEntries(FileSystem* file_system,
                                                    const std::string& path,
                                                    const HeaderFormat& format, uint64_t seed,
                                                    int64_t base_offset, int64_t segment_bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(IndexFile index,
                            ReadIndexFile(file_system, path, format, seed, segment_bytes));
  if (index.base_offset != base_offset || index.segment_bytes != segment_bytes) {
    return MakeError(
        ErrorReason::kCorruptData,
        fmt::format("{}: the index belongs to another segment, or is older than its data", path));
  }
  return std::move(index.entries);
}

}  // namespace

void SegmentIndex::Add(const BatchHeader& header, int64_t position) {
  max_timestamp_ms_ = std::max(max_timestamp_ms_, header.max_timestamp_ms);
  newest_offset_ = header.base_offset;
  newest_epoch_ = header.leader_epoch;
  next_offset_ = header.next_offset();
  end_position_ = position + header.batch_bytes();
  if (indexed_to_ < 0) indexed_to_ = position;  // the first batch needs no index entry
  if (position - indexed_to_ < kIntervalBytes) return;
  indexed_to_ = position;
  offsets_.push_back({header.base_offset, position});
  if (times_.empty() || times_.back().key < max_timestamp_ms_) {
    times_.push_back({max_timestamp_ms_, newest_offset_});
  } else {
    // The maximum timestamp has not increased, so extend the last time index entry to this batch.
    times_.back().value = newest_offset_;
  }
}

int64_t SegmentIndex::FindOffset(int64_t offset, int64_t fallback) const {
  const auto after =
      std::upper_bound(offsets_.begin(), offsets_.end(), offset,
                       [](int64_t wanted, const IndexEntry& entry) { return wanted < entry.key; });
  return after == offsets_.begin() ? fallback : std::prev(after)->value;
}

int64_t SegmentIndex::OffsetAt(int64_t position) const {
  const auto after = std::upper_bound(
      offsets_.begin(), offsets_.end(), position,
      [](int64_t wanted, const IndexEntry& entry) { return wanted < entry.value; });
  return after == offsets_.begin() ? segment_.base_offset : std::prev(after)->key;
}

int64_t SegmentIndex::FindTimestamp(int64_t timestamp_ms) const {
  const auto reached =
      std::lower_bound(times_.begin(), times_.end(), timestamp_ms,
                       [](const IndexEntry& entry, int64_t wanted) { return entry.key < wanted; });
  return reached == times_.begin() ? segment_.base_offset : std::prev(reached)->value;
}

// Load restores the maximum timestamp from that entry.
std::vector<IndexEntry> SegmentIndex::AllTimes() const {
  std::vector<IndexEntry> times = times_;
  if (indexed_to_ >= 0) {
    if (times.empty() || times.back().key < max_timestamp_ms_) times.emplace_back();
    times.back() = {max_timestamp_ms_, newest_offset_};
  }
  return times;
}

absl::Status SegmentIndex::Save(FileSystem* file_system, const std::string& partition_directory,
                                int64_t segment_bytes, uint64_t identity_seed) const {
  EVENTLOG_RETURN_IF_ERROR(
      ReplaceFile(file_system, OffsetIndexPath(partition_directory, segment_),
                  EncodeIndexFile({segment_.base_offset, segment_bytes, offsets_},
                                  kOffsetIndexFormat, identity_seed)));
  return ReplaceFile(file_system, TimeIndexPath(partition_directory, segment_),
                     EncodeIndexFile({segment_.base_offset, segment_bytes, AllTimes()},
                                     kTimeIndexFormat, identity_seed));
}

absl::StatusOr<SegmentIndex> SegmentIndex::Load(FileSystem* file_system,
                                                const std::string& partition_directory,
                                                const SegmentName& segment, int64_t segment_bytes,
                                                uint64_t identity_seed) {
  SegmentIndex index(segment);
  EVENTLOG_ASSIGN_OR_RETURN(
      index.offsets_,
      LoadEntries(file_system, OffsetIndexPath(partition_directory, segment), kOffsetIndexFormat,
                  identity_seed, segment.base_offset, segment_bytes));
  EVENTLOG_ASSIGN_OR_RETURN(
      index.times_,
      LoadEntries(file_system, TimeIndexPath(partition_directory, segment), kTimeIndexFormat,
                  identity_seed, segment.base_offset, segment_bytes));
  if (segment_bytes <= kSegmentHeaderBytes) return index;
  if (index.times_.empty()) {
    return MakeError(ErrorReason::kCorruptData, "the time index has no entry for the last batch");
  }
  index.end_position_ = segment_bytes;
  index.indexed_to_ = index.offsets_.empty() ? kSegmentHeaderBytes : index.offsets_.back().value;
  index.newest_offset_ = index.times_.back().value;
  index.max_timestamp_ms_ = index.times_.back().key;
  return index;
}

std::pair<std::string, std::string> SegmentIndex::EncodeActive(uint64_t identity_seed) const {
  return {EncodeIndexFile({segment_.base_offset, end_position_, offsets_, newest_epoch_},
                          kOffsetIndexFormat, identity_seed),
          EncodeIndexFile({segment_.base_offset, end_position_, AllTimes(), newest_epoch_},
                          kTimeIndexFormat, identity_seed)};
}

SegmentIndex SegmentIndex::Resume(FileSystem* file_system, const std::string& partition_directory,
                                  const SegmentName& segment, File* data, uint64_t identity_seed,
                                  int64_t limit) {
  SegmentIndex index(segment);
  auto offsets = ReadIndexFile(file_system, OffsetIndexPath(partition_directory, segment),
                               kOffsetIndexFormat, identity_seed, limit);
  auto times = ReadIndexFile(file_system, TimeIndexPath(partition_directory, segment),
                             kTimeIndexFormat, identity_seed, limit);
  if (!offsets.ok() || !times.ok() || times->entries.empty()) return index;
  const int64_t end = offsets->segment_bytes;
  const int64_t position =
      offsets->entries.empty() ? kSegmentHeaderBytes : offsets->entries.back().value;
  if (position < kSegmentHeaderBytes || position >= end || end > limit ||
      times->segment_bytes != end || times->leader_epoch != offsets->leader_epoch) {
    return index;
  }
  std::vector<StoredBatch> batches;
  if (!ReadBatches(data, "", identity_seed, {position, end, end - position, false}, &batches)
           .ok()) {
    return index;
  }
  const BatchHeader& last = batches.back().header;
  if (batches.back().position + last.batch_bytes() != end ||
      last.base_offset != times->entries.back().value || last.leader_epoch != times->leader_epoch) {
    return index;
  }
  index.offsets_ = std::move(offsets->entries);
  index.times_ = std::move(times->entries);
  index.indexed_to_ = position;
  index.end_position_ = end;
  index.next_offset_ = last.next_offset();
  index.newest_offset_ = last.base_offset;
  index.newest_epoch_ = last.leader_epoch;
  index.max_timestamp_ms_ = index.times_.back().key;
  return index;
}

absl::Status SegmentIndex::Scan(File* file, const std::string& path, uint64_t identity_seed,
                                int64_t limit) {
  std::vector<StoredBatch> batches;
  while (end_position_ < limit) {
    batches.clear();
    const absl::Status status = ReadBatches(
        file, path, identity_seed, {end_position_, limit, kIndexScanBytes, false}, &batches);
    // Out-of-order batches count as corruption too, because index entries must increase.
    if (IsDamage(status) || (status.ok() && batches.front().header.base_offset < next_offset_)) {
      // Corrupt records may have any timestamp. Use the maximum, so that a search by timestamp does
      // not skip this segment and reports the corruption.
      max_timestamp_ms_ = INT64_MAX;
      EVENTLOG_ASSIGN_OR_RETURN(
          const int64_t found,
          FindNextBatch(file, identity_seed, end_position_ + 1, limit, next_offset_));
      end_position_ = found < 0 ? limit : found;
      continue;
    }
    EVENTLOG_RETURN_IF_ERROR(status);
    for (const StoredBatch& batch : batches) Add(batch.header, batch.position);
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
