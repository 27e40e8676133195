#include "segment/record_reader.h"

#include <string_view>

#include "base/checksum.h"

namespace eventlog::inline v1::internal {
namespace {

// Records are read together if the gap between them is at most this size. Copying that many extra
// bytes costs about as much as another system call.
constexpr int64_t kMaxGapBytes = 4 << 10;
constexpr int64_t kMaxCoalescedBytes = 64 << 10;

int64_t EndOfRecord(const RecordPlace& place) { return int64_t{place.position} + place.bytes; }

}  // namespace

bool RecordReader::IsInFile(const RecordPlace& place) const {
  return place.position != 0 && EndOfRecord(place) <= end_position_;
}

bool RecordReader::Fill(absl::Span<const RecordPlace> places) {
  const int64_t begin = places.front().position;
  int64_t end = EndOfRecord(places.front());
  for (const RecordPlace& next : places.subspan(1)) {
    if (!IsInFile(next) || next.position < end || next.position - end > kMaxGapBytes ||
        EndOfRecord(next) - begin > kMaxCoalescedBytes) {
      break;
    }
    end = EndOfRecord(next);
  }
  const auto bytes = static_cast<std::size_t>(end - begin);
  if (bytes > capacity_ || buffer_.use_count() != 1) {
    buffer_ = std::make_shared_for_overwrite<char[]>(bytes);
    capacity_ = bytes;
  }
  const auto read_bytes = file_->ReadAt(begin, absl::MakeSpan(buffer_.get(), bytes));
  const bool filled = read_bytes.ok() && *read_bytes == bytes;
  buffered_begin_ = begin;
  buffered_end_ = filled ? end : begin;
  return filled;
}

bool RecordReader::Read(absl::Span<const RecordPlace> places, StoredBatch* batch) {
  const RecordPlace& place = places.front();
  if (file_ == nullptr || !IsInFile(place)) return false;
  const bool is_buffered = place.position >= buffered_begin_ && EndOfRecord(place) <= buffered_end_;
  if (!is_buffered && !Fill(places)) return false;
  const std::string_view record(buffer_.get() + (place.position - buffered_begin_), place.bytes);
  if (static_cast<uint32_t>(Hash64(record, seed_)) != place.record_hash) return false;
  batch->header = {.base_timestamp_ms = place.base_timestamp_ms,
                   .leader_epoch = place.leader_epoch};
  batch->position = place.position;
  batch->records = record;
  batch->pin = buffer_;
  return true;
}

}  // namespace eventlog::inline v1::internal
