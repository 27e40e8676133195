#include "engine/maintenance/expired_records.h"

#include <vector>

#include "partition/segment_maintenance.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<int64_t> ExpiredBelow(Partition* partition, RetentionLimits limits,
                                     const LogTime& time) {
  const int64_t now_ms = time.NowMs();
  if (limits.retention_ms >= 0) limits.retention_ms = time.WithGaps(limits.retention_ms);
  const RetentionView view = partition->maintenance().retention_view();
  std::vector<RetainedPartition::Segment> segments;
  for (const auto& segment : view.segments) {
    segments.push_back({segment->base_offset(), segment->end_position()});
  }
  return RetainedFrom(limits, now_ms,
                      {segments, view.log_start, view.high_watermark, view.newest_append_ms},
                      [&](std::size_t i) -> absl::StatusOr<int64_t> {
                        auto created_ms = view.segments[i]->CreatedMs();
                        partition->RecordCorruption(created_ms.status());
                        // If the segment header is corrupt, return 0 for an unknown creation time.
                        // Retention then uses the creation time of a later segment. `eventlog
                        // verify` reports the corruption.
                        if (IsDamage(created_ms.status())) return 0;
                        return created_ms;
                      });
}

}  // namespace eventlog::inline v1::internal
