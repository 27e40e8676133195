// Replaces segments with their compacted versions (R21).
#include <algorithm>

#include "partition/partition.h"

namespace eventlog::inline v1::internal {

bool Partition::NoteCheckpoint(const PartitionCheckpoint& durable) {
  const int64_t segment = durable.segment_base_offset;
  return checkpointed_segment_.exchange(segment, std::memory_order_acq_rel) != segment;
}

std::vector<std::shared_ptr<Segment>> Partition::ReplaceableSegments() const {
  std::vector<std::shared_ptr<Segment>> segments = segments_.segments();
  if (segments.empty()) return segments;
  // A memory log has no checkpoint, so all segments except the active one are replaceable.
  const int64_t end = acknowledgement_.load(std::memory_order_acquire) == Acknowledgement::kMemory
                          ? segments.back()->base_offset()
                          : checkpointed_segment_.load(std::memory_order_acquire);
  std::erase_if(segments, [end](const auto& segment) { return segment->base_offset() >= end; });
  return segments;
}

absl::Status Partition::ReplaceSegments(absl::Span<const std::shared_ptr<Segment>> old,
                                        const std::shared_ptr<Segment>& replacement) {
  MutexLock maintenance_lock(&maintenance_mutex_);
  EVENTLOG_RETURN_IF_ERROR(environment_.health->Check());
  absl::Status replaced = segments_.Replace(old, replacement);
  if (absl::IsNotFound(replaced)) return replaced;
  if (!replaced.ok()) return SegmentFailed(replaced);
  {
    // Discard the key table if it covers the replaced segments. Compaction may have removed a key's
    // newest record, if that was a tombstone or belonged to an aborted transaction.
    MutexLock lock(&mutex_);
    if (keys_.MayCoverBelow(old.back()->next_offset())) keys_.Invalidate();
  }
  // If a file cannot be deleted, RemoveBelowLogStart or the next recovery retries.
  segments_.DeleteRemoved().IgnoreError();
  keys()->ScheduleIndexing();
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
