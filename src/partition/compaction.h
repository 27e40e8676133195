// One compaction of a partition: of each key, the newest record stays.
//
// It finds the records that are superseded, then rewrites the segments that have some, and those
// that are small, oldest first. Each new segment is in its place, durably, before the next one is
// begun. So a compaction can end anywhere, and what it has done stays done. It also means that a
// tombstone is dropped only when all older records of its key are gone.
//
// A damaged segment ends a compaction. The next ones leave it and all below it as they are, and
// drop no tombstone, because older records of its key may be there.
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
#include "partition/partition.h"
#include "partition/segment_rewriter.h"
#include "partition/superseded.h"

namespace eventlog::inline v1::internal {

// Whether the partition should be compacted now: by min.cleanable.dirty.ratio,
// max.compaction.lag.ms, or because it has tombstones whose time is over.
absl::StatusOr<bool> IsCompactionDue(const Partition& partition, int64_t now_ms);

// Whether the newest segment has records and is older than max.compaction.lag.ms. It must be rolled
// before it can be compacted.
bool IsRollOverdue(const Partition& partition, int64_t now_ms);

// For one thread. At most one for a partition at a time.
class Compaction {
 public:
  // `everything`: also records younger than min.compaction.lag.ms. Only segments that the durable
  // checkpoint covers take part.
  Compaction(std::shared_ptr<Partition> partition, FileCache* files, const LogTime* time,
             bool everything, TombstoneGuard keeps_tombstone = nullptr);

  // Does the next part, which reads about `max_bytes`. Returns whether everything is done. The
  // partition's compaction_report() then has the result. It also has an error of this method, after
  // which this compaction is over. DataLoss (kCorruptData), ResourceExhausted, FailedPrecondition
  // (kPoisoned).
  absl::StatusOr<bool> Step(int64_t max_bytes);
  const Partition& partition() const { return *partition_; }

 private:
  // Neighbours that become one segment.
  struct Run {
    std::size_t begin = 0;
    std::size_t end = 0;
  };

  absl::StatusOr<bool> DoStep(int64_t max_bytes);
  bool AreThere() const;
  int64_t EndOfDamage() const;
  absl::StatusOr<bool> HasWork(std::size_t segment) const;
  // The next run that is worth a rewrite; empty: there is none.
  absl::StatusOr<Run> NextRun();
  absl::StatusOr<std::size_t> EndOfRun(std::size_t begin, bool* worthwhile) const;
  absl::Status BeginRewrite();
  absl::Status Rewrite(int64_t max_bytes);
  absl::Status EndRewrite();

  const std::shared_ptr<Partition> partition_;
  FileCache* const files_;
  const LogTime* const time_;
  const TombstoneGuard keeps_tombstone_;
  const PartitionConfig config_;
  const std::vector<std::shared_ptr<Segment>> segments_;
  const bool has_unreadable_;  // there are older segments, which are left as they are
  SupersededRecords superseded_;
  bool searched_ = false;
  bool one_by_one_ = false;  // there is no space for runs of several segments
  Run run_;
  std::unique_ptr<SegmentRewriter> rewriter_;  // of the run; null: it is not begun
  CompactionReport report_;
};

}  // namespace eventlog::inline v1::internal
