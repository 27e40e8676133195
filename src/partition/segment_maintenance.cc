#include "partition/segment_maintenance.h"

#include <algorithm>

#include "base/error.h"
#include "fmt/format.h"
#include "segment/partial_key_index.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {

void SegmentMaintenance::RollIfAged() {
  MutexLock segment_lock(&partition_.segment_mutex_);
  if (partition_.segments_.IsDue(partition_.environment_.time->NowMs(), partition_.config()))
    partition_.NoteRolled(partition_.segments_.Roll());
}

absl::Status SegmentMaintenance::BeginSegment() {
  EVENTLOG_RETURN_IF_ERROR(partition_.SealAll());
  MutexLock segment_lock(&partition_.segment_mutex_);
  EVENTLOG_RETURN_IF_ERROR(partition_.environment_.health->Check());
  int64_t rolled_bytes = 0;
  const absl::Status begun =
      partition_.segments_.Begin(partition_.environment_.time->NowMs(), &rolled_bytes);
  if (rolled_bytes > 0) partition_.NoteRolled(rolled_bytes);
  return begun.ok() ? begun : partition_.SegmentFailed(begun);
}

absl::StatusOr<PartitionCheckpoint> SegmentMaintenance::SyncForCheckpoint(int64_t log_start) {
  MutexLock maintenance_lock(&maintenance_mutex_);
  EVENTLOG_RETURN_IF_ERROR(
      partition_.environment_.health->Check());  // never retry a failed fsync (R19)
  PartitionCheckpoint entry;
  {
    MutexLock segment_lock(&partition_.segment_mutex_);
    log_start = std::max(log_start, partition_.log_start_offset());
    partition_.segments_.FinishBelow(log_start);
    MutexLock lock(&partition_.mutex_);
    entry = partition_.Describe(log_start);
  }
  const absl::Status synced = partition_.segments_.SyncAndTrim();
  if (!synced.ok()) return partition_.SegmentFailed(synced);
  MutexLock segment_lock(&partition_.segment_mutex_);
  MutexLock lock(&partition_.mutex_);
  if (!partition_.segments_.unsynced()) partition_.atomic_.bypassed = false;
  return entry;
}

absl::Status SegmentMaintenance::TrimForClose() {
  MutexLock segment_lock(&partition_.segment_mutex_);
  if (absl::Status trimmed = partition_.segments_.Trim(); !trimmed.ok())
    return partition_.SegmentFailed(trimmed);
  return absl::OkStatus();
}

void SegmentMaintenance::TrimIfIdle() {
  MutexLock segment_lock(&partition_.segment_mutex_);
  if (!partition_.segments_.IsMostlyUnused() || partition_.environment_.health->poisoned()) return;
  {
    MutexLock lock(&partition_.mutex_);
    if (!partition_.tail_.empty() || partition_.spare_chunk_ != nullptr) return;
  }
  const absl::Status trimmed = partition_.segments_.Trim();
  if (!trimmed.ok()) partition_.SegmentFailed(trimmed).IgnoreError();  // may poison the log
}

bool SegmentMaintenance::IndexNewKeys() {
  if (!partition_.config().has_keys) return false;
  MutexLock maintenance_lock(&maintenance_mutex_);
  std::vector<std::shared_ptr<Segment>> segments;
  int64_t end_offset = 0;
  {
    MutexLock segment_lock(&partition_.segment_mutex_);
    if (partition_.segments_.TakeAppended()) segments = partition_.segments_.segments();
    if (segments.empty()) return false;
    end_offset = segments.back()->next_offset();
  }
  bool has_written = UpdatePartialKeyIndex(segments.back(), end_offset);
  // BuildNextIndex indexes older segments, without delaying checkpoints.
  constexpr std::size_t kMaxRolled = 2;
  for (std::size_t age = 1; age < segments.size() && age <= kMaxRolled; ++age) {
    Segment& segment = *segments[segments.size() - 1 - age];
    if (!IsWorthIndexing(segment.next_offset() - segment.base_offset(), segment.end_position()) ||
        !segment.Keys()->Prepare().value_or(false)) {
      break;
    }
    has_written = true;
  }
  return has_written;
}

RetentionView SegmentMaintenance::retention_view() const {
  RetentionView view;
  // Copy the segment list before reading the offsets. A segment that is created in between contains
  // only newer records.
  view.segments = partition_.segments_.segments();
  MutexLock lock(&partition_.mutex_);
  view.log_start = partition_.ends_.log_start();
  view.high_watermark = partition_.ends_.high_watermark();
  view.newest_append_ms = partition_.newest_append_ms_;
  return view;
}

// Creates a placeholder file if all segments were removed but the tail still has records. Call it
// right after removing segments, when an inode has just been freed.
void SegmentMaintenance::RestorePlaceholder() {
  MutexLock segment_lock(&partition_.segment_mutex_);
  if (!partition_.segments_.segments().empty()) return;
  {
    MutexLock lock(&partition_.mutex_);
    partition_.has_file_ = !partition_.tail_.empty();
    if (!partition_.has_file_) return;
  }
  partition_.segments_.EnsureSegmentFile().IgnoreError();
}

absl::Status SegmentMaintenance::RemoveBelowLogStart() {
  MutexLock maintenance_lock(&maintenance_mutex_);
  std::vector<std::shared_ptr<Segment>> removed;
  {
    MutexLock segment_lock(&partition_.segment_mutex_);
    removed = partition_.segments_.RemoveBelow(partition_.log_start_offset());
  }
  absl::Status deleted = partition_.segments_.DeleteRemoved();
  if (removed.empty()) return deleted;
  RestorePlaceholder();
  partition_.keys()->ScheduleIndexing();
  int64_t bytes = 0;
  for (const auto& segment : removed) bytes += segment->end_position();
  partition_.environment_.events->Push(
      {.kind = LogEvent::Kind::kRetained,
       .topic = partition_.name_.topic,
       .partition = partition_.name_.identity.partition,
       .bytes = bytes,
       .message = fmt::format("deleted {} segments below offset {}", removed.size(),
                              partition_.log_start_offset())});
  return deleted;
}

bool SegmentMaintenance::NoteCheckpoint(const PartitionCheckpoint& durable) {
  const int64_t segment = durable.segment_base_offset;
  checkpointed_position_.store(durable.position);
  return checkpointed_segment_.exchange(segment, std::memory_order_acq_rel) != segment;
}

std::optional<int64_t> SegmentMaintenance::BytesSinceCheckpoint(
    const PartitionCheckpoint& entry) const {
  const bool is_same = std::max<int64_t>(entry.segment_base_offset, 0) ==
                       std::max<int64_t>(checkpointed_segment_.load(), 0);  // negative: no segment
  return is_same ? std::optional(entry.position - checkpointed_position_.load()) : std::nullopt;
}

std::vector<std::shared_ptr<Segment>> SegmentMaintenance::ReplaceableSegments() const {
  std::vector<std::shared_ptr<Segment>> segments = partition_.segments_.segments();
  if (segments.empty()) return segments;
  // A memory log has no checkpoint, so all segments except the active one are replaceable.
  const int64_t end =
      partition_.acknowledgement_.load(std::memory_order_acquire) == Acknowledgement::kMemory
          ? segments.back()->base_offset()
          : checkpointed_segment_.load(std::memory_order_acquire);
  std::erase_if(segments, [end](const auto& segment) { return segment->base_offset() >= end; });
  return segments;
}

absl::Status SegmentMaintenance::ReplaceSegments(absl::Span<const std::shared_ptr<Segment>> old,
                                                 const std::shared_ptr<Segment>& replacement) {
  MutexLock maintenance_lock(&maintenance_mutex_);
  EVENTLOG_RETURN_IF_ERROR(partition_.environment_.health->Check());
  absl::Status replaced = partition_.segments_.Replace(old, replacement);
  if (absl::IsNotFound(replaced)) return replaced;
  if (!replaced.ok()) return partition_.SegmentFailed(replaced);
  {
    // Discard the key table if it covers the replaced segments. Compaction may have removed a key's
    // newest record, if that was a tombstone or belonged to an aborted transaction.
    MutexLock lock(&partition_.mutex_);
    if (partition_.keys_.MayCoverBelow(old.back()->next_offset())) partition_.keys_.Invalidate();
  }
  // If a file cannot be deleted, RemoveBelowLogStart or the next recovery retries.
  partition_.segments_.DeleteRemoved().IgnoreError();
  partition_.keys()->ScheduleIndexing();
  return absl::OkStatus();
}

void SegmentMaintenance::NoteCompaction(const CompactionReport& report) {
  partition_.RecordCorruption(report.error);
  if (report.bytes_before > 0) {
    partition_.environment_.events->Push(
        {.kind = LogEvent::Kind::kCompacted,
         .topic = partition_.name_.topic,
         .partition = partition_.name_.identity.partition,
         .bytes = report.bytes_before - report.bytes_after,
         .message =
             fmt::format("compaction removed {} superseded records", report.records_removed)});
  }
  MutexLock lock(&partition_.mutex_);
  compaction_report_ = report;
}

CompactionReport SegmentMaintenance::compaction_report() const {
  MutexLock lock(&partition_.mutex_);
  CompactionReport report = compaction_report_;
  report.error = OwnCopy(report.error);
  return report;
}

}  // namespace eventlog::inline v1::internal
