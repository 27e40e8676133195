#include "segment/record_reader.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "base/checksum.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {
namespace {

// Records are read together if the gap between them is at most this size. Copying that many extra
// bytes costs about as much as another system call.
constexpr int64_t kMaxGapBytes = 4 << 10;
constexpr int64_t kMaxCoalescedBytes = 64 << 10;
constexpr std::size_t kMinGatheredRecords = 3;
constexpr std::size_t kMinPrefetchedRecords = 8;

using WantedRecords = absl::Span<const WantedRecord>;

int64_t EndOfRecord(const WantedRecord& record) {
  return int64_t{record.place.position} + record.place.bytes;
}

bool IsInFile(const WantedRecord& record) {
  return record.place.position != 0 && record.segment != nullptr &&
         EndOfRecord(record) <= record.segment->end_position();
}

// Returns the leading records that one read of the first record's file should cover.
WantedRecords Coalesce(WantedRecords wanted) {
  std::size_t count = 1;
  for (; count < wanted.size(); ++count) {
    const WantedRecord& next = wanted[count];
    const int64_t gap = next.place.position - EndOfRecord(wanted[count - 1]);
    if (next.segment != wanted.front().segment || !IsInFile(next) || gap < 0 ||
        gap > kMaxGapBytes ||
        EndOfRecord(next) - wanted.front().place.position > kMaxCoalescedBytes) {
      break;
    }
  }
  return wanted.first(count);
}

int64_t SpannedBytes(WantedRecords records) {
  return EndOfRecord(records.back()) - records.front().place.position;
}

// Whether one read is cheaper than a gather, because it covers several records and little else.
bool IsDense(WantedRecords wanted) {
  const WantedRecords records = Coalesce(wanted);
  int64_t bytes = 0;
  for (const WantedRecord& record : records) bytes += record.place.bytes;
  return records.size() >= std::min(wanted.size(), kMinPrefetchedRecords) &&
         SpannedBytes(records) < 4 * bytes;
}

}  // namespace

void PrefetchRecords(WantedRecords records) {
  if (records.size() < kMinPrefetchedRecords) return;
  constexpr int kHitsAfterMiss = 4;
  for (int hits_left = 1; hits_left > 0 && !records.empty() && IsInFile(records.front());) {
    const WantedRecords near = Coalesce(records);
    records.remove_prefix(near.size());
    const Segment& segment = *near.front().segment;
    const std::shared_ptr<File> file = segment.files()->Open(segment.path()).value_or(nullptr);
    const bool is_missing =
        file != nullptr && file->Prefetch(near.front().place.position, SpannedBytes(near));
    hits_left = is_missing ? kHitsAfterMiss : hits_left - 1;
  }
}

absl::Span<char> RecordReader::ResetBuffer(std::size_t bytes) {
  if (bytes > capacity_ || buffer_.use_count() != 1) {
    buffer_ = std::make_shared_for_overwrite<char[]>(bytes + kPaddingBytes);
    capacity_ = bytes;
  }
  std::fill_n(buffer_.get() + bytes, kPaddingBytes, '\0');
  range_end_ = 0;
  gathered_ = {};
  return {buffer_.get(), bytes};
}

std::shared_ptr<const char> RecordReader::Map(WantedRecords records) {
  const Segment* const segment = records.front().segment;
  if (segment == unmapped_ || !segment->may_map()) return nullptr;
  auto mapping =
      segment->files()->MapIfBusy(segment->path(), segment->end_position(), std::ssize(records));
  if (mapping == nullptr) unmapped_ = segment;
  return mapping;
}

bool RecordReader::Gather(WantedRecords wanted) {
  if (!may_gather_ || wanted.size() < kMinGatheredRecords || wanted.front().segment == unmapped_ ||
      IsDense(wanted)) {
    return false;
  }
  wanted = wanted.subspan(0, StagingMemory::kMaxPieces);
  std::vector<std::shared_ptr<const char>> mappings;
  std::vector<std::string_view> pieces;
  mappings.reserve(wanted.size());
  pieces.reserve(wanted.size());
  std::size_t bytes = 0;
  for (const WantedRecord& record : wanted) {
    if (!IsInFile(record) || bytes + record.place.bytes > Gatherer::kMaxBytes) break;
    if (pieces.empty() || record.segment != wanted[pieces.size() - 1].segment) {
      const auto* const end = std::find_if(
          &record, wanted.end(), [&](const auto& next) { return next.segment != record.segment; });
      if (mappings.emplace_back(Map({&record, static_cast<std::size_t>(end - &record)})) == nullptr)
        break;
    }
    pieces.emplace_back(mappings.back().get() + record.place.position, record.place.bytes);
    bytes += record.place.bytes;
  }
  if (pieces.size() < kMinGatheredRecords) return false;
  may_gather_ = wanted.front().segment->files()->gatherer()->Copy(pieces, ResetBuffer(bytes));
  if (!may_gather_) return false;
  gathered_ = wanted.first(pieces.size());
  next_gathered_ = buffer_.get();
  return true;
}

void RecordReader::ReadRange(WantedRecords wanted) {
  const Segment* const segment = wanted.front().segment;
  if (std::exchange(opened_, segment) != segment) {
    file_ = segment->files()->Open(segment->path()).value_or(nullptr);
  }
  const int64_t begin = wanted.front().place.position;
  const int64_t bytes = SpannedBytes(Coalesce(wanted));
  const absl::Span<char> buffer = ResetBuffer(static_cast<std::size_t>(bytes));
  if (file_ == nullptr || file_->ReadAt(begin, buffer).value_or(0) != buffer.size()) return;
  range_begin_ = begin;
  range_end_ = begin + bytes;
}

const char* RecordReader::Buffered(const WantedRecord& record) {
  if (!gathered_.empty() && gathered_.data() == &record) {
    gathered_.remove_prefix(1);
    return std::exchange(next_gathered_, next_gathered_ + record.place.bytes);
  }
  const bool is_in_range = record.segment == opened_ && record.place.position >= range_begin_ &&
                           EndOfRecord(record) <= range_end_;
  return is_in_range ? buffer_.get() + (record.place.position - range_begin_) : nullptr;
}

bool RecordReader::Read(WantedRecords wanted, StoredBatch* batch) {
  const WantedRecord& first = wanted.front();
  if (!IsInFile(first)) return false;
  const char* bytes = Buffered(first);
  if (bytes == nullptr) {
    if (!Gather(wanted)) ReadRange(wanted);
    bytes = Buffered(first);
  }
  if (bytes == nullptr) return false;
  const RecordPlace& place = first.place;
  const std::string_view record(bytes, place.bytes);
  if (static_cast<uint32_t>(Hash64(record, first.segment->seed())) != place.record_hash)
    return false;
  batch->header = {.base_timestamp_ms = place.base_timestamp_ms,
                   .leader_epoch = place.leader_epoch};
  batch->position = place.position;
  batch->records = record;
  batch->pin = buffer_;
  return true;
}

}  // namespace eventlog::inline v1::internal
