#include "client/partition_offsets.h"

#include <algorithm>
#include <vector>

#include "base/error.h"
#include "client/offset_spec.h"
#include "engine/engine.h"
#include "engine/storage/log_storage.h"
#include "fmt/format.h"
#include "format/leader_epoch.h"
#include "partition/external_writes.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<int64_t> PartitionOffsets::Resolve(const OffsetSpec& spec, int64_t latest) const {
  EVENTLOG_RETURN_IF_ERROR(partition()->external().CheckReadable());
  const int64_t start = partition()->log_start_offset();
  const int64_t end = partition()->high_watermark();
  const int64_t value = OffsetSpecAccess::value(spec);
  switch (OffsetSpecAccess::kind(spec)) {
    case OffsetSpecAccess::Kind::kEarliest:
      return start;
    case OffsetSpecAccess::Kind::kLatest:
      return latest;
    case OffsetSpecAccess::Kind::kLast:
      return std::max(start, value > latest ? 0 : latest - value);
    case OffsetSpecAccess::Kind::kForTimestamp:
      return partition()->OffsetForTimestamp(value);
    case OffsetSpecAccess::Kind::kAt:
    case OffsetSpecAccess::Kind::kCommitted:
      break;
  }
  if (value >= start && value <= end) return value;
  const auto reason =
      value < start ? ErrorReason::kBelowLogStart : ErrorReason::kBeyondHighWatermark;
  return WithActualOffset(
      MakeError(reason, fmt::format("{}-{}: offset {} is not between log start {} and high "
                                    "watermark {}",
                                    *topic_->name(), number_, value, start, end)),
      value < start ? start : end);
}

absl::StatusOr<TopicPartitionOffset> PartitionOffsets::WithEpoch(int64_t offset) const {
  EVENTLOG_ASSIGN_OR_RETURN(const int32_t epoch, EpochBefore(offset));
  return TopicPartitionOffset{*topic_->name(), number_, offset, epoch, ""};
}

absl::StatusOr<int64_t> PartitionOffsets::EndOfEpoch(int32_t leader_epoch, int64_t limit) const {
  EVENTLOG_ASSIGN_OR_RETURN(const int32_t found, EpochBefore(limit));
  if (IsFromOtherRestore(leader_epoch, found)) leader_epoch = EpochBlockStart(leader_epoch);
  // Leader epochs never decrease from one record to the next, so a binary search finds the end.
  int64_t end = limit;
  for (int64_t below = found > leader_epoch ? partition()->log_start_offset() : end; below < end;) {
    const int64_t middle = below + (end - below) / 2;
    EVENTLOG_ASSIGN_OR_RETURN(const int32_t epoch, EpochBefore(middle + 1));
    if (epoch > leader_epoch) {
      end = middle;
    } else {
      below = middle + 1;
    }
  }
  return end;
}

// Always false for a replica. The check compares the leader epoch with the checkpoint generation,
// and leader elections increase only the epoch.
bool PartitionOffsets::IsFromOtherRestore(int32_t leader_epoch, int32_t record_epoch) const {
  const Engine& engine = *topic_->engine();
  return engine.storage().kind() == LogKind::kDisk &&
         internal::IsFromOtherRestore(
             leader_epoch, {partition()->leader_epoch(), record_epoch, engine.generation()});
}

bool PartitionOffsets::IsAheadOfFollower(int64_t offset) const {
  return offset > partition()->high_watermark() &&
         topic_->engine()->role().get() == Role::kFollower;
}

absl::Status PartitionOffsets::CheckNotTruncated(int64_t offset, int32_t leader_epoch) const {
  if (IsAheadOfFollower(offset)) return absl::OkStatus();
  // The offset may be newer than this process's view of the partition, and not lost.
  Engine* const engine = topic_->engine();
  const bool is_tailed = engine->is_guest() || engine->options().open_mode == OpenMode::kReadOnly;
  if (offset > partition()->high_watermark() && is_tailed) {
    EVENTLOG_RETURN_IF_ERROR(engine->role().tailer()->RefreshPartition(*topic_, number_));
  }
  int64_t cut = std::min(offset, partition()->high_watermark());
  if (leader_epoch >= 0) {
    EVENTLOG_ASSIGN_OR_RETURN(cut, EndOfEpoch(leader_epoch, cut));
  }
  return cut == offset ? absl::OkStatus() : TruncatedAt(cut, offset);
}

absl::Status PartitionOffsets::CheckExternalPosition(int64_t offset, int32_t leader_epoch) const {
  EVENTLOG_RETURN_IF_ERROR(CheckNotTruncated(offset, leader_epoch));
  if (!IsRestoredEpoch(leader_epoch)) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(int32_t record_epoch, EpochBefore(offset));
  if (record_epoch < 0) return absl::OkStatus();
  // The log may have been restored from a backup again since `leader_epoch` was issued. In that
  // case, accept the position only if the log still contains a record from the same range of
  // epochs.
  const int32_t block = EpochBlockStart(leader_epoch);
  const bool needs_record =
      record_epoch < block && block < EpochBlockStart(partition()->leader_epoch());
  if (needs_record) {
    const int64_t end = partition()->high_watermark();
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t first, EndOfEpoch(block, end));
    EVENTLOG_ASSIGN_OR_RETURN(record_epoch, EpochBefore(std::min(first + 1, end)));
  }
  const bool is_confirmed = !needs_record || EpochBlockStart(record_epoch) == block;
  if (is_confirmed && !IsFromOtherRestore(leader_epoch, record_epoch)) return absl::OkStatus();
  // The position may belong to a copy that was restored from an older backup. It is unknown where
  // that backup ended, so report a truncation at the log start offset.
  return TruncatedAt(partition()->log_start_offset(), offset);
}

absl::Status PartitionOffsets::TruncatedAt(int64_t cut, int64_t position) const {
  return WithActualOffset(MakeError(ErrorReason::kLogTruncated,
                                    fmt::format("{}-{}: the log was truncated at offset {}, and "
                                                "the consumer position {} is beyond it",
                                                *topic_->name(), number_, cut, position)),
                          cut);
}

// Returns the leader epoch of the record before `offset`, or −1 if that record has been deleted
// (possibly during this call).
absl::StatusOr<int32_t> PartitionOffsets::EpochBefore(int64_t offset) const {
  if (offset <= partition()->log_start_offset()) return -1;
  FetchCursor cursor;
  std::vector<StoredBatch> batches;
  const absl::Status read = partition()->Read(offset - 1, 1, &cursor, &batches);
  if (ReasonOf(read) == ErrorReason::kBelowLogStart) return -1;
  EVENTLOG_RETURN_IF_ERROR(read);
  return batches.front().header.leader_epoch;
}

}  // namespace eventlog::inline v1::internal
