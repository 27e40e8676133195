#include "inspect/stored_partition.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::inspect {
namespace {

absl::StatusOr<std::vector<StoredRecord>> DecodeFrame(const internal::JournalFrame& frame) {
  return DecodeRecords({.bytes = frame.records,
                        .count = frame.record_count,
                        .base_offset = frame.batch_base_offset,
                        .base_timestamp_ms = frame.base_timestamp_ms});
}

}  // namespace

StoredPartition::StoredPartition(std::shared_ptr<LogTail> tail, SealedPartition sealed)
    : tail_(std::move(tail)), sealed_(std::move(sealed)) {}

absl::StatusOr<StoredPartition> StoredPartition::Open(std::shared_ptr<LogTail> tail,
                                                      const internal::CatalogTopic& topic,
                                                      int32_t number, bool tail_is_new) {
  SealedPartition sealed(tail->metadata(), topic, number);
  StoredPartition opened(std::move(tail), std::move(sealed));
  EVENTLOG_RETURN_IF_ERROR(opened.Load(tail_is_new));
  opened.generation_ = opened.sealed_.generation();
  return opened;
}

// Reads the journal and the arena before the segments; log_tail.h explains why.
absl::Status StoredPartition::Load(bool tail_is_new) {
  int losses = 0;
  for (int i = 0; i < kMaxReadAttempts; ++i) {
    if (!std::exchange(tail_is_new, false)) EVENTLOG_RETURN_IF_ERROR(tail_->Refresh());
    EVENTLOG_RETURN_IF_ERROR(sealed_.Load());
    // Retry if another process reopened the log between the reads of the journal and the segments.
    if (sealed_.generation() != tail_->generation()) continue;
    sync_ = ReaderSync();
    // The data may have been written long ago, so do not wait for the writer to fsync it.
    unproven_since_ = -absl::InfiniteDuration();
    FindEnd(0);
    if (!HasGap()) return absl::OkStatus();
    if (++losses < kDataLossAttempts) continue;
    return internal::MakeError(
        ErrorReason::kDurableDataMissing,
        fmt::format(
            "{}-{}: acknowledged records are missing; run `eventlog verify` to identify them",
            topic(), number()));
  }
  return absl::UnavailableError("cannot read the log: another process keeps reopening it");
}

absl::Status StoredPartition::Refresh(bool files_changed) {
  EVENTLOG_RETURN_IF_ERROR(sealed_.Extend(files_changed));
  if (sealed_.generation() != generation_ || sealed_.generation() != tail_->generation()) {
    return Reload();
  }
  FindEnd(end_offset_);
  return absl::OkStatus();
}

absl::Status StoredPartition::Reload() {
  EVENTLOG_RETURN_IF_ERROR(Load());
  return CheckNotTruncated();
}

bool StoredPartition::MayBeInArena() const {
  const internal::CatalogTopic* const topic = tail_->metadata()->FindTopic(topic_id());
  return topic != nullptr && !IsDurable(*topic);
}

// Updates end_offset_. Records below `known_end` were already found safe to expose, and are not
// checked again.
void StoredPartition::FindEnd(int64_t known_end) {
  const bool exposes_all = tail_->clock() == nullptr || MayBeInArena();
  end_offset_ = exposes_all ? tail_->EndFrom(key(), std::max(known_end, sealed_.end_offset()))
                            : FindDurableEnd(known_end);
}

// Returns the offset up to which the records survive a power loss.
int64_t StoredPartition::FindDurableEnd(int64_t known_end) {
  const int64_t sealed_end = sealed_.end_offset();
  int64_t end = tail_->EndFrom(key(), std::max(known_end, sealed_.proven_end_offset()));
  // Records that bypassed the journal are known to be durable if a journal frame starts at a higher
  // offset, because the writer syncs them before it writes that frame (R6).
  while (end < sealed_end) {
    const TailFrame* const later = tail_->FindAfter(key(), end);
    if (later == nullptr || later->frame.first_offset > sealed_end) break;
    end = tail_->EndFrom(key(), later->frame.first_offset);
  }
  if (end < sealed_end) {
    const absl::Duration now = tail_->clock()->Monotonic();
    unproven_since_ =
        std::min(unproven_since_, tail_->waits_for_writer() ? now : -absl::InfiniteDuration());
    if (!sync_.Try(now - unproven_since_, [this] { return sealed_.Sync(); })) return end;
    end = tail_->EndFrom(key(), sealed_end);
  }
  unproven_since_ = absl::InfiniteDuration();
  return end;
}

// Whether offsets are missing between the last contiguous record and a later journal frame. In a
// `disk` topic that means data loss, because a frame is written only once all earlier records are
// durable (R6).
bool StoredPartition::HasGap() const {
  const int64_t written_end = tail_->EndFrom(key(), sealed_.end_offset());
  return !MayBeInArena() && tail_->FindAfter(key(), written_end) != nullptr;
}

absl::Status StoredPartition::TruncatedError(int64_t offset) const {
  return internal::WithActualOffset(
      internal::MakeError(
          ErrorReason::kLogTruncated,
          fmt::format("{}-{}: the log was truncated at offset {} while it was being read", topic(),
                      number(), offset)),
      offset);
}

// Fails if records that Read has returned were truncated, which the recovery of a process that
// reopened the log may do. New records may have reused the truncated offsets, but they have a
// higher leader epoch.
absl::Status StoredPartition::CheckNotTruncated() {
  if (sealed_.generation() == generation_) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t cut, FindTruncation());
  generation_ = sealed_.generation();
  if (cut >= read_upto_) return absl::OkStatus();
  read_upto_ = cut;
  return TruncatedError(cut);
}

// Returns the offset at which the records already read were truncated, or read_upto_ if they were
// not. That is the first offset that no longer exists, or whose leader epoch is higher than
// read_epoch_. Epochs never decrease with the offset, which allows a binary search.
absl::StatusOr<int64_t> StoredPartition::FindTruncation() {
  int64_t first = log_start_offset();
  if (read_upto_ <= first) return read_upto_;
  int64_t last = std::min(read_upto_, sealed_.end_offset());
  // Usually nothing was truncated, so probe the last offset first.
  for (int64_t at = last - 1; first < last; at = first + (last - first) / 2) {
    const auto read = sealed_.Read(at);
    if (ReasonOf(read.status()) == ErrorReason::kBelowLogStart) {  // deleted concurrently
      first = *ActualOffset(read.status());
      continue;
    }
    EVENTLOG_RETURN_IF_ERROR(read);
    if (read->leader_epoch <= read_epoch_) {
      first = at + 1;
    } else {
      last = at;
    }
  }
  return last;
}

absl::StatusOr<StoredRecords> StoredPartition::Read(int64_t offset) {
  if (offset >= end_offset_) return StoredRecords{.next_offset = offset};
  absl::StatusOr<StoredRecords> read = ReadBelowEnd(offset);
  if (sealed_.generation() != generation_) {
    EVENTLOG_RETURN_IF_ERROR(Load());
    EVENTLOG_RETURN_IF_ERROR(CheckNotTruncated());
    if (offset >= end_offset_) return TruncatedError(end_offset_);
    read = ReadBelowEnd(offset);
  }
  EVENTLOG_RETURN_IF_ERROR(read);
  // A batch that was sealed after the snapshot was taken may extend past the snapshot's end offset.
  // Omit the extra records.
  if (read->next_offset > end_offset_) {
    read->next_offset = end_offset_;
    std::erase_if(read->records, [&](const auto& record) { return record.offset >= end_offset_; });
  }
  read_upto_ = read->next_offset;
  read_epoch_ = read->leader_epoch;
  return read;
}

absl::StatusOr<StoredRecords> StoredPartition::ReadBelowEnd(int64_t offset) {
  if (offset >= sealed_.end_offset()) {
    if (const TailFrame* const found = tail_->Find(key(), offset); found != nullptr) {
      StoredRecords read = {.next_offset = found->frame.end_offset(),
                            .leader_epoch = found->frame.leader_epoch,
                            .pin = found->pin};
      EVENTLOG_ASSIGN_OR_RETURN(read.records, DecodeFrame(found->frame));
      std::erase_if(read.records, [&](const auto& record) { return record.offset < offset; });
      return read;
    }
    EVENTLOG_RETURN_IF_ERROR(sealed_.Load());  // the record has since moved to a segment
  }
  EVENTLOG_ASSIGN_OR_RETURN(StoredRecords read, sealed_.Read(offset));
  if (read.next_offset == offset) return TruncatedError(sealed_.end_offset());
  return read;
}

std::vector<const TailFrame*> StoredPartition::FramesFrom(int64_t offset) const {
  std::vector<const TailFrame*> frames;
  while (offset < end_offset_) {
    if (const TailFrame* const frame = tail_->Find(key(), offset); frame != nullptr) {
      frames.push_back(frame);
      offset = frame->frame.end_offset();
      continue;
    }
    // The next records are only in a segment. Skip to the end of the segments or to the next
    // journal frame, whichever is lower.
    const int64_t sealed_end = sealed_.end_offset();
    const TailFrame* const behind = tail_->FindAfter(key(), offset);
    offset = offset < sealed_end ? sealed_end : end_offset_;
    if (behind != nullptr) offset = std::min(offset, behind->frame.first_offset);
  }
  return frames;
}

absl::StatusOr<int64_t> StoredPartition::RecordCount() {
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t sealed, sealed_.RecordCount());
  return sealed + std::max<int64_t>(end_offset_ - sealed_.end_offset(), 0);
}

absl::StatusOr<std::optional<int64_t>> StoredPartition::OldestTimestampMs() {
  for (int64_t offset = log_start_offset(); offset < end_offset_;) {
    const auto read = Read(offset);
    if (ReasonOf(read.status()) == ErrorReason::kBelowLogStart) {  // deleted concurrently
      offset = log_start_offset();
      continue;
    }
    EVENTLOG_RETURN_IF_ERROR(read);
    if (!read->records.empty()) return std::optional(read->records.front().timestamp_ms);
    offset = read->next_offset;
  }
  return std::optional<int64_t>();
}

absl::StatusOr<std::optional<int64_t>> StoredPartition::NewestTimestampMs() {
  EVENTLOG_ASSIGN_OR_RETURN(std::optional<int64_t> newest_ms, sealed_.NewestTimestampMs());
  for (const TailFrame* const frame : FramesFrom(sealed_.end_offset())) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto records, DecodeFrame(frame->frame));
    for (const StoredRecord& record : records) {
      newest_ms = std::max(newest_ms.value_or(record.timestamp_ms), record.timestamp_ms);
    }
  }
  return newest_ms;
}

absl::StatusOr<int64_t> StoredPartition::Bytes() {
  EVENTLOG_ASSIGN_OR_RETURN(int64_t bytes, sealed_.Bytes());
  for (const TailFrame* const frame : FramesFrom(sealed_.end_offset()))
    bytes += std::ssize(frame->frame.records);
  return bytes;
}

}  // namespace eventlog::inline v1::inspect
