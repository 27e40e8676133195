// One compaction of a partition, which keeps the newest record of each key.
//
// It first finds the records that a newer record of the same key supersedes. It then rewrites the
// segments that contain such records, and merges small segments, oldest first. Each new segment is
// durably installed before the next one is started. A compaction can therefore stop at any point
// without losing its progress, and a tombstone is removed only after all older records of its key
// are gone.
//
// A corrupt segment stops a compaction. Later compactions skip that segment and all older ones.
// They also keep all tombstones, because the skipped segments may contain older records of the same
// keys.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/log_time.h"
#include "io/file_cache.h"
#include "partition/compaction_report.h"
#include "partition/partition.h"
#include "partition/segment_rewriter.h"
#include "partition/superseded.h"

namespace eventlog::inline v1::internal {

// Whether the partition should be compacted now, because of min.cleanable.dirty.ratio,
// max.compaction.lag.ms or expired tombstones. Only the segments below `end` count.
absl::StatusOr<bool> IsCompactionDue(const Partition& partition, int64_t end, int64_t now_ms);

// Whether the active segment has records and is older than max.compaction.lag.ms. Such a segment
// must be rolled so that it can be compacted.
bool IsRollOverdue(const Partition& partition, int64_t now_ms);

// Not thread-safe. At most one compaction may run per partition at a time.
class Compaction {
 public:
  // Compacts the segments below `end` that are older than min.compaction.lag.ms, or all without an
  // `end`, as far as the durable checkpoint covers them. `guard` must outlive this object. Only
  // records below `replacing_end` supersede others, and `guard` must keep the later tombstones.
  Compaction(std::shared_ptr<Partition> partition, FileCache* files, const LogTime* time,
             std::optional<int64_t> end, TombstoneGuard* guard = nullptr,
             int64_t replacing_end = kMaxOffset);

  // Performs the next step, which reads about `max_bytes`. Returns whether the compaction is
  // complete. An error also ends the compaction. When it ends, the result is stored in the
  // partition's compaction_report(). Errors: DataLoss (kCorruptData), ResourceExhausted,
  // FailedPrecondition (kPoisoned).
  absl::StatusOr<bool> Step(int64_t max_bytes);
  const Partition& partition() const { return *partition_; }

 private:
  // A range of adjacent segments that is rewritten as one segment.
  struct Run {
    std::size_t begin = 0;
    std::size_t end = 0;
  };

  absl::StatusOr<bool> DoStep(int64_t max_bytes);
  bool SegmentsStillExist() const;
  int64_t EndOfDamage() const;
  absl::StatusOr<bool> HasWork(std::size_t segment) const;
  // Returns the next range of segments that is worth rewriting, or an empty range if there is none.
  absl::StatusOr<Run> NextRun();
  absl::StatusOr<std::size_t> EndOfRun(std::size_t begin, bool* worthwhile) const;
  absl::Status BeginRewrite();
  absl::Status Rewrite(int64_t max_bytes);
  absl::Status EndRewrite();

  const std::shared_ptr<Partition> partition_;
  FileCache* const files_;
  const LogTime* const time_;
  TombstoneGuard* const guard_;
  const PartitionConfig config_;
  const std::vector<std::shared_ptr<Segment>> segments_;
  const bool has_unreadable_;  // older segments are skipped because of corruption
  SupersededRecords superseded_;
  bool searched_ = false;
  bool one_by_one_ = false;  // too little disk space to merge several segments
  Run run_;
  std::unique_ptr<SegmentRewriter> rewriter_;  // for run_; null until its rewrite starts
  CompactionReport report_;
};

}  // namespace eventlog::inline v1::internal
