// Decides which records of a partition have exceeded the topic's retention. Whole segments are
// deleted, oldest first, by two independent rules:
//
// - By size: the oldest segment is deleted while the later ones hold at least retention_bytes. The
//   last segment is never deleted.
// - By time: a segment is deleted when its newest record was appended at least retention_ms ago, in
//   log time (base/log_time.h). Record timestamps are ignored.
//
// The append time of a segment's newest record is not stored, so it is estimated. It cannot be
// later than the creation time in the next segment's header or, for the last segment, the time of
// the partition's newest append (capped at the current time). A header without a time, or with a
// future time from a wrong clock, is skipped in favor of the next one.
//
// The estimate is never earlier than the creation time of this segment or of any older one. So if
// the times in the headers are out of order, records are kept longer rather than deleted early.
//
// If the records of the last segment have all expired too, everything below the high watermark is
// deleted. Nothing at or above the high watermark is ever deleted.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"

namespace eventlog::inline v1::internal {

struct RetentionLimits {
  int64_t retention_ms = -1;     // -1: unlimited
  int64_t retention_bytes = -1;  // -1: unlimited
  bool any() const { return retention_ms >= 0 || retention_bytes >= 0; }
};

// The state of a partition at one moment.
struct RetainedPartition {
  struct Segment {
    int64_t base_offset = 0;
    int64_t bytes = 0;
  };
  // Oldest first. The newest records may not be in a segment yet.
  absl::Span<const Segment> segments = {};
  int64_t log_start = 0;
  int64_t high_watermark = 0;
  int64_t newest_append_ms = 0;  // time of the newest append below the high watermark
};

// Returns the creation time in the header of segment i, or 0 or less if it is unknown. RetainedFrom
// calls it only for the segments whose time it needs.
using SegmentBegunMs = absl::FunctionRef<absl::StatusOr<int64_t>(std::size_t i)>;

// Applies the retention limits and returns the new log start offset, which is between the current
// one and the high watermark. Propagates errors of `begun_ms`.
absl::StatusOr<int64_t> RetainedFrom(const RetentionLimits& limits, int64_t now_ms,
                                     const RetainedPartition& partition, SegmentBegunMs begun_ms);

}  // namespace eventlog::inline v1::internal
