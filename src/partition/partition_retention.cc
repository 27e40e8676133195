// Deletes the oldest records. The log start offset is durable before the files below it are removed
// (R12).
#include "fmt/format.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

RetentionView Partition::retention_view() const {
  RetentionView view;
  // Copy the segment list before reading the offsets. A segment that is created in between contains
  // only newer records.
  view.segments = segments_.segments();
  MutexLock lock(&mutex_);
  view.log_start = ends_.log_start();
  view.high_watermark = ends_.high_watermark();
  view.newest_append_ms = newest_append_ms_;
  return view;
}

void Partition::SetLogStart(int64_t offset) {
  MutexLock lock(&mutex_);
  if (deleted_ || offset <= ends_.log_start()) return;
  ends_.SetLogStart(offset);
  transactions_.ForgetBelow(offset);
}

// Creates a placeholder file if all segments were removed but the tail still has records. Call it
// right after removing segments, when an inode has just been freed.
void Partition::RestorePlaceholder() {
  MutexLock segment_lock(&segment_mutex_);
  if (!segments_.segments().empty()) return;
  {
    MutexLock lock(&mutex_);
    has_file_ = !tail_.empty();
    if (!has_file_) return;
  }
  segments_.EnsureSegmentFile().IgnoreError();
}

absl::Status Partition::RemoveBelowLogStart() {
  MutexLock maintenance_lock(&maintenance_mutex_);
  std::vector<std::shared_ptr<Segment>> removed;
  {
    MutexLock segment_lock(&segment_mutex_);
    removed = segments_.RemoveBelow(log_start_offset());
  }
  absl::Status deleted = segments_.DeleteRemoved();
  if (removed.empty()) return deleted;
  RestorePlaceholder();
  keys()->ScheduleIndexing();
  int64_t bytes = 0;
  for (const auto& segment : removed) bytes += segment->end_position();
  environment_.events->Push({.kind = LogEvent::Kind::kRetained,
                             .topic = name_.topic,
                             .partition = name_.identity.partition,
                             .bytes = bytes,
                             .message = fmt::format("deleted {} segments below offset {}",
                                                    removed.size(), log_start_offset())});
  return deleted;
}

}  // namespace eventlog::inline v1::internal
