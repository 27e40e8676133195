#include "segment/record_reader.h"

#include <string_view>
#include <utility>
#include <vector>

#include "base/checksum.h"

namespace eventlog::inline v1::internal {
namespace {

// Records are read together if the gap between them is at most this size. Copying that many extra
// bytes costs about as much as another system call.
constexpr int64_t kMaxGapBytes = 4 << 10;
constexpr int64_t kMaxCoalescedBytes = 64 << 10;
constexpr std::size_t kMinGatheredRecords = 3;

int64_t EndOfRecord(const RecordPlace& place) { return int64_t{place.position} + place.bytes; }

}  // namespace

bool RecordReader::IsInFile(const RecordPlace& place) const {
  return place.position != 0 && EndOfRecord(place) <= end_position_;
}

absl::Span<char> RecordReader::ResetBuffer(std::size_t bytes) {
  if (bytes > capacity_ || buffer_.use_count() != 1) {
    buffer_ = std::make_shared_for_overwrite<char[]>(bytes);
    capacity_ = bytes;
  }
  range_end_ = 0;
  gathered_ = {};
  return {buffer_.get(), bytes};
}

bool RecordReader::Gather(absl::Span<const RecordPlace> places) {
  if (!may_map_) return false;
  std::size_t count = 0;
  std::size_t bytes = 0;
  for (const RecordPlace& place : places.subspan(0, StagingMemory::kMaxPieces)) {
    if (!IsInFile(place) || bytes + place.bytes > Gatherer::kMaxBytes) break;
    ++count;
    bytes += place.bytes;
  }
  // One read is cheaper if most of its bytes are wanted.
  if (count < kMinGatheredRecords ||
      std::cmp_less(EndOfRecord(places[count - 1]) - places.front().position, 4 * bytes)) {
    return false;
  }
  if (mapping_ == nullptr) mapping_ = files_->MapIfBusy(path_, end_position_, std::ssize(places));
  may_map_ = mapping_ != nullptr;
  if (!may_map_) return false;
  std::vector<std::string_view> pieces(count);
  for (std::size_t i = 0; i < count; ++i) {
    pieces[i] = {mapping_.get() + places[i].position, places[i].bytes};
  }
  may_map_ = files_->gatherer()->Copy(pieces, ResetBuffer(bytes));
  if (!may_map_) return false;
  gathered_ = places.first(count);
  next_gathered_ = buffer_.get();
  return true;
}

void RecordReader::ReadRange(absl::Span<const RecordPlace> places) {
  const int64_t begin = places.front().position;
  int64_t end = EndOfRecord(places.front());
  for (const RecordPlace& next : places.subspan(1)) {
    if (!IsInFile(next) || next.position < end || next.position - end > kMaxGapBytes ||
        EndOfRecord(next) - begin > kMaxCoalescedBytes) {
      break;
    }
    end = EndOfRecord(next);
  }
  const absl::Span<char> buffer = ResetBuffer(static_cast<std::size_t>(end - begin));
  if (file_->ReadAt(begin, buffer).value_or(0) != buffer.size()) return;
  range_begin_ = begin;
  range_end_ = end;
}

const char* RecordReader::Buffered(const RecordPlace& place) {
  if (!gathered_.empty() && gathered_.data() == &place) {
    gathered_.remove_prefix(1);
    return std::exchange(next_gathered_, next_gathered_ + place.bytes);
  }
  const bool is_in_range = place.position >= range_begin_ && EndOfRecord(place) <= range_end_;
  return is_in_range ? buffer_.get() + (place.position - range_begin_) : nullptr;
}

bool RecordReader::Read(absl::Span<const RecordPlace> places, StoredBatch* batch) {
  const RecordPlace& place = places.front();
  if (file_ == nullptr || !IsInFile(place)) return false;
  const char* bytes = Buffered(place);
  if (bytes == nullptr) {
    if (!Gather(places)) ReadRange(places);
    bytes = Buffered(place);
  }
  if (bytes == nullptr) return false;
  const std::string_view record(bytes, place.bytes);
  if (static_cast<uint32_t>(Hash64(record, seed_)) != place.record_hash) return false;
  batch->header = {.base_timestamp_ms = place.base_timestamp_ms,
                   .leader_epoch = place.leader_epoch};
  batch->position = place.position;
  batch->records = record;
  batch->pin = buffer_;
  return true;
}

}  // namespace eventlog::inline v1::internal
