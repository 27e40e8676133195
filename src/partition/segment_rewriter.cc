#include "partition/segment_rewriter.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/assert.h"
#include "base/error.h"
#include "fmt/format.h"
#include "format/record.h"
#include "format/transactions.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kReadStepBytes = 1 << 20;

SegmentPlace PlaceOfReplacement(const std::vector<RewriteSource>& sources) {
  EVENTLOG_ASSERT(!sources.empty());
  SegmentPlace place = sources.front().segment->place();
  int32_t pass = 0;
  for (const RewriteSource& source : sources) pass = std::max(pass, source.segment->name().pass);
  place.name = {place.name.base_offset, sources.back().segment->next_offset(), pass + 1};
  return place;
}

bool IsTombstone(const EncodedRecord& record) {
  return record.key != nullptr && record.value == nullptr;
}

// Returns the attributes for a merged batch. kAppendTime is cleared, because the merged records
// were appended at different times and each keeps its own timestamp.
uint16_t MergedAttributes(const BatchHeader& header) {
  return WithCodec(static_cast<uint16_t>(header.attributes & ~kAppendTime), Codec::kNone);
}

}  // namespace

SegmentRewriter::SegmentRewriter(FileCache* files, std::vector<RewriteSource> sources,
                                 const RewriteRules& rules)
    : files_(files),
      sources_(std::move(sources)),
      rules_(rules),
      place_(PlaceOfReplacement(sources_)),
      seed_(place_.identity.Seed()),
      draft_(files->file_system(), SegmentPath(place_.partition_directory, place_.name)),
      index_(place_.name),
      next_offset_(place_.name.base_offset),
      next_position_(kSegmentHeaderBytes) {}

SegmentRewriter::~SegmentRewriter() {
  // If the file cannot be removed now, the next recovery removes it.
  if (started_ && !finished_) draft_.Discard().IgnoreError();
}

absl::Status SegmentRewriter::Start() {
  started_ = true;
  // Keep the first source's creation time. Retention uses it as an upper bound for the append times
  // in the previous segment.
  const auto created_ms = sources_.front().segment->CreatedMs();
  if (!created_ms.ok() && !IsDamage(created_ms.status())) return created_ms.status();
  return draft_.Start({place_.identity, place_.name.base_offset, created_ms.value_or(0)});
}

absl::StatusOr<bool> SegmentRewriter::Copy(int64_t max_bytes) {
  if (!started_) EVENTLOG_RETURN_IF_ERROR(Start());
  std::vector<StoredBatch> batches;
  while (current_ < sources_.size() && max_bytes > 0) {
    Segment* const segment = sources_[current_].segment.get();
    if (next_offset_ >= segment->next_offset()) {
      ++current_;
      next_superseded_ = 0;
      next_position_ = kSegmentHeaderBytes;
      continue;
    }
    batches.clear();
    EVENTLOG_RETURN_IF_ERROR(
        segment->Read(next_offset_, next_position_, std::min(max_bytes, kReadStepBytes), &batches));
    if (batches.empty()) {
      return MakeError(ErrorReason::kCorruptData,
                       fmt::format("{}: records starting at offset {} are missing", segment->path(),
                                   next_offset_));
    }
    for (const StoredBatch& batch : batches) {
      EVENTLOG_RETURN_IF_ERROR(Take(batch));
      next_offset_ = batch.header.next_offset();
      next_position_ = batch.position + batch.header.batch_bytes();
      max_bytes -= batch.header.batch_bytes();
    }
  }
  return current_ == sources_.size();
}

absl::Status SegmentRewriter::Take(const StoredBatch& batch) {
  const BatchHeader& header = batch.header;
  if (header.base_offset != next_offset_) {
    return MakeError(
        ErrorReason::kCorruptData,
        fmt::format("{}: batch at position {}: base offset is {}, expected {}", source().path(),
                    batch.position, header.base_offset, next_offset_));
  }
  stats_.records += header.record_count;
  if ((header.attributes & kControlBatch) != 0) return TakeMarker(batch);
  const auto selected = Select(batch);
  if (!selected.ok()) {
    return Annotate(selected.status(),
                    fmt::format("{}: batch at position {}", source().path(), batch.position));
  }
  const Remains& remains = *selected;
  stats_.dropped += header.record_count - remains.count;
  if (header.writer.producer_id >= 0) return TakeOfWriter(batch, remains);
  if (remains.count == 0) return Skip(header);
  if (!CanMerge(header, remains)) {
    if (remains.unchanged && !IsSmall(remains)) return CopyWhole(batch);
    EVENTLOG_RETURN_IF_ERROR(SealMerged());
    BeginMerged(header);
  }
  return Merge(header, remains);
}

absl::Status SegmentRewriter::TakeOfWriter(const StoredBatch& batch, const Remains& remains) {
  if (remains.count == 0) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool last, IsLastOfWriter(batch.header));
    if (!last) return Skip(batch.header);
  }
  idle_writers_.erase(batch.header.writer.producer_id);
  if (remains.unchanged) return CopyWhole(batch);
  EVENTLOG_RETURN_IF_ERROR(SealMerged());
  BatchHeader header = batch.header;
  header.record_count = remains.count;
  header.max_timestamp_ms = remains.max_timestamp_ms;
  header.delete_horizon_ms = remains.delete_horizon_ms;
  header.kafka_crc = 0;
  return Seal(header, remains.records);
}

// Copies a transaction marker. A commit marker is dropped if none of its transaction's records
// remain. Abort markers are always kept, because Kafka clients receive a list of aborted
// transactions and wait for their markers.
absl::Status SegmentRewriter::TakeMarker(const StoredBatch& batch) {
  const bool ends_nothing = !idle_writers_.insert(batch.header.writer.producer_id).second;
  if (ends_nothing && IsCommit(batch.records)) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool last, IsLastOfWriter(batch.header));
    if (!last) return Skip(batch.header);
  }
  return CopyWhole(batch);
}

// --- selecting the records to keep

bool SegmentRewriter::IsSuperseded(int64_t offset) {
  if (rules_.only != nullptr) {
    const auto range = FirstEndingAfter(*rules_.only, offset);
    return range == rules_.only->end() || range->begin > offset;
  }
  const std::vector<uint32_t>& superseded = sources_[current_].superseded;
  const int64_t delta = offset - source().base_offset();
  while (next_superseded_ < superseded.size() && superseded[next_superseded_] < delta) {
    ++next_superseded_;
  }
  return next_superseded_ < superseded.size() && superseded[next_superseded_] == delta;
}

// Whether any superseded record that has not been processed yet is below `end_offset`.
bool SegmentRewriter::HasSuperseded(int64_t end_offset) const {
  if (rules_.only != nullptr) return true;
  const std::vector<uint32_t>& superseded = sources_[current_].superseded;
  return next_superseded_ < superseded.size() &&
         superseded[next_superseded_] < end_offset - source().base_offset();
}

bool SegmentRewriter::DropsTombstones(const BatchHeader& header) const {
  return rules_.drop_tombstones && header.delete_horizon_ms >= 0 &&
         rules_.now_ms >= header.delete_horizon_ms;
}

bool SegmentRewriter::KeepsTombstone(const EncodedRecord& record, int64_t offset) const {
  return rules_.guard != nullptr && record.key != nullptr &&
         rules_.guard->Keeps({record.key, record.key_size}, offset);
}

// Returns the delete horizon, the time after which tombstones may be removed, for a batch that
// still has tombstones. An expired horizon is extended, because it would otherwise trigger another
// compaction immediately.
int64_t SegmentRewriter::DeleteHorizonMs(const BatchHeader& header) const {
  constexpr int64_t kMinRenewalMs = 3'600'000;
  const bool has_expired = DropsTombstones(header);
  if (header.delete_horizon_ms >= 0 && !has_expired) return header.delete_horizon_ms;
  const int64_t delay_ms = std::max(rules_.delete_retention_ms, has_expired ? kMinRenewalMs : 0);
  return std::min(rules_.now_ms, std::numeric_limits<int64_t>::max() - delay_ms) + delay_ms;
}

absl::StatusOr<SegmentRewriter::Remains> SegmentRewriter::Select(const StoredBatch& batch) {
  const BatchHeader& header = batch.header;
  // In a compacted segment, every batch with tombstones has a delete horizon. Other batches must be
  // decoded to find their tombstones.
  const bool tombstones_known = source().name().is_replacement() || header.delete_horizon_ms >= 0;
  if (!tombstones_known || DropsTombstones(header) || HasSuperseded(header.next_offset())) {
    return SelectEach(batch);
  }
  return Remains{batch.records, header.record_count, header.max_timestamp_ms,
                 header.delete_horizon_ms, true};
}

absl::StatusOr<SegmentRewriter::Remains> SegmentRewriter::SelectEach(const StoredBatch& batch) {
  const BatchHeader& header = batch.header;
  const bool drops_tombstones = DropsTombstones(header);
  Remains remains = {.max_timestamp_ms = std::numeric_limits<int64_t>::min()};
  bool has_tombstones = false;
  selected_.clear();
  std::string_view left = batch.records;
  const char* kept_from = left.data();  // the first record that is kept and not in selected_ yet
  int32_t last_delta = -1;
  for (int32_t i = 0; i < header.record_count; ++i) {
    const char* const at = left.data();
    EncodedRecord record;
    EVENTLOG_RETURN_IF_ERROR(DecodeRecord(&left, &record));
    if (record.offset_delta <= last_delta || record.offset_delta > header.last_offset_delta) {
      return Corrupt("record batch",
                     "record offsets are out of order or outside the batch's range");
    }
    last_delta = record.offset_delta;
    const bool tombstone = IsTombstone(record);
    const int64_t offset = header.base_offset + record.offset_delta;
    if (IsSuperseded(offset) ||
        (tombstone && drops_tombstones && !KeepsTombstone(record, offset))) {
      selected_.append(kept_from, at);
      kept_from = left.data();
      continue;
    }
    ++remains.count;
    has_tombstones = has_tombstones || tombstone;
    remains.max_timestamp_ms = std::max(
        remains.max_timestamp_ms, TimestampAt(header.base_timestamp_ms, record.timestamp_delta_ms));
  }
  if (!left.empty()) return Corrupt("record batch", "unexpected bytes after the last record");
  if (has_tombstones) remains.delete_horizon_ms = DeleteHorizonMs(header);
  if (remains.count == header.record_count) {
    remains.records = batch.records;
    remains.max_timestamp_ms = header.max_timestamp_ms;
    remains.unchanged = remains.delete_horizon_ms == header.delete_horizon_ms;
    return remains;
  }
  selected_.append(kept_from, left.data());
  remains.records = selected_;
  if (remains.count == 0) remains.max_timestamp_ms = header.base_timestamp_ms;
  return remains;
}

// Whether this is the last batch of its producer. As in Kafka, that batch is kept because it
// determines the producer's next sequence number.
absl::StatusOr<bool> SegmentRewriter::IsLastOfWriter(const BatchHeader& header) {
  if (last_of_writers_.empty()) EVENTLOG_RETURN_IF_ERROR(FindLastOfWriters());
  return last_of_writers_[header.writer.producer_id] == header.base_offset;
}

absl::Status SegmentRewriter::FindLastOfWriters() {
  std::vector<StoredBatch> batches;
  for (const RewriteSource& each : sources_) {
    int64_t position = kSegmentHeaderBytes;
    for (int64_t offset = each.segment->base_offset(); offset < each.segment->next_offset();) {
      batches.clear();
      EVENTLOG_RETURN_IF_ERROR(each.segment->Read(offset, position, kReadStepBytes, &batches));
      if (batches.empty()) break;  // Copy reports the missing records
      for (const StoredBatch& batch : batches) {
        last_of_writers_[batch.header.writer.producer_id] = batch.header.base_offset;
      }
      offset = batches.back().header.next_offset();
      position = batches.back().position + batches.back().header.batch_bytes();
    }
  }
  return absl::OkStatus();
}

// --- building the batches of the new segment

// Starts an empty merged batch at the base offset of `header`.
void SegmentRewriter::BeginMerged(const BatchHeader& header) {
  merged_ = Merged{};  // clang 14 rejects emplace() for this nested struct
  merged_->header.base_offset = header.base_offset;
  merged_->header.leader_epoch = header.leader_epoch;
}

// Whether the merged batch can be extended to cover the offsets of `header`.
bool SegmentRewriter::CanExtend(const BatchHeader& header) const {
  return merged_.has_value() && merged_->header.leader_epoch == header.leader_epoch &&
         header.last_offset() - merged_->header.base_offset <= std::numeric_limits<int32_t>::max();
}

absl::Status SegmentRewriter::Skip(const BatchHeader& header) {
  if (CanExtend(header)) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(SealMerged());
  BeginMerged(header);
  return absl::OkStatus();
}

bool SegmentRewriter::CanMerge(const BatchHeader& header, const Remains& remains) const {
  if (!CanExtend(header)) return false;
  const BatchHeader& merged = merged_->header;
  // The merged batch is still empty. Re-encoding a large batch just to avoid writing an empty one
  // is not worthwhile.
  if (merged.record_count == 0) return IsSmall(remains);
  const bool same_horizon = merged.delete_horizon_ms == remains.delete_horizon_ms ||
                            merged.delete_horizon_ms < 0 || remains.delete_horizon_ms < 0;
  return same_horizon && merged.attributes == MergedAttributes(header) &&
         std::ssize(merged_->records) + std::ssize(remains.records) <= rules_.batch_bytes;
}

// Adds the records to the merged batch.
absl::Status SegmentRewriter::Merge(const BatchHeader& header, const Remains& remains) {
  BatchHeader& merged = merged_->header;
  if (merged.record_count == 0) {
    merged.attributes = MergedAttributes(header);
    merged.base_timestamp_ms = header.base_timestamp_ms;
    merged.max_timestamp_ms = remains.max_timestamp_ms;
  }
  merged.record_count += remains.count;
  merged.max_timestamp_ms = std::max(merged.max_timestamp_ms, remains.max_timestamp_ms);
  merged.delete_horizon_ms = std::max(merged.delete_horizon_ms, remains.delete_horizon_ms);
  if (merged.base_offset == header.base_offset) {  // the deltas need no re-encoding
    merged_->records.append(remains.records);
    return absl::OkStatus();
  }
  const auto shift = static_cast<int32_t>(header.base_offset - merged.base_offset);
  for (std::string_view left = remains.records; !left.empty();) {
    EncodedRecord encoded;
    EVENTLOG_RETURN_IF_ERROR(DecodeRecord(&left, &encoded));
    const ProducerRecord record = ToProducerRecord(encoded);
    const int64_t timestamp_ms = TimestampAt(header.base_timestamp_ms, encoded.timestamp_delta_ms);
    const int64_t timestamp_delta_ms = TimestampDelta(timestamp_ms, merged.base_timestamp_ms);
    const int32_t offset_delta = encoded.offset_delta + shift;
    const std::size_t at = merged_->records.size();
    merged_->records.resize(at + EncodedRecordBytes(record, timestamp_delta_ms, offset_delta));
    EncodeRecord(merged_->records.data() + at, record, timestamp_delta_ms, offset_delta);
  }
  return absl::OkStatus();
}

// Writes the merged batch, if there is one. Its offset range extends to the start of the next
// batch.
absl::Status SegmentRewriter::SealMerged() {
  if (!merged_.has_value()) return absl::OkStatus();
  const Merged merged = *std::exchange(merged_, std::nullopt);
  BatchHeader header = merged.header;
  header.last_offset_delta = static_cast<int32_t>(next_offset_ - 1 - header.base_offset);
  return Seal(header, merged.records);
}

absl::Status SegmentRewriter::Seal(const BatchHeader& header, std::string_view records) {
  const SealedBatch sealed = SealBatch(header, records, rules_.compression_type, seed_);
  index_.Add(sealed.header, draft_.position());
  return draft_.Write(sealed);
}

absl::Status SegmentRewriter::CopyWhole(const StoredBatch& batch) {
  EVENTLOG_RETURN_IF_ERROR(SealMerged());
  index_.Add(batch.header, draft_.position());
  return draft_.Write(batch.stored);
}

absl::StatusOr<std::shared_ptr<Segment>> SegmentRewriter::Finish() {
  EVENTLOG_ASSERT(current_ == sources_.size() && next_offset_ == place_.name.end_offset);
  EVENTLOG_RETURN_IF_ERROR(SealMerged());
  EVENTLOG_RETURN_IF_ERROR(draft_.Finish());
  finished_ = true;
  // An index that cannot be written is rebuilt on demand.
  index_.Save(files_->file_system(), place_.partition_directory, draft_.position(), seed_)
      .IgnoreError();
  return Segment::Adopt(files_, place_, draft_.position(), next_offset_, /*sealed=*/true);
}

}  // namespace eventlog::inline v1::internal
