// The slow work on a partition's segment files, which appends must not wait for: the fsyncs of a
// checkpoint (R11), and deleting (R12) and replacing (R21) segments.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "base/mutex.h"
#include "partition/compaction_report.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

// A snapshot of the partition state that retention needs.
struct RetentionView {
  std::vector<std::shared_ptr<Segment>> segments = {};
  int64_t log_start = 0;
  int64_t high_watermark = 0;
  // Upper bound for the append times of all records below the high watermark.
  int64_t newest_append_ms = 0;
};

// Thread-safe. The caller must hold no lock of the partition.
class SegmentMaintenance {
 public:
  // `partition` owns this object.
  explicit SegmentMaintenance(Partition* partition) : partition_(*partition) {}

  // Serializes this work. Acquired before the partition's locks.
  Mutex* mutex() ABSL_LOCK_RETURNED(maintenance_mutex_) { return &maintenance_mutex_; }

  // --- rolling
  // Rolls the active segment if it is older than segment_ms.
  void RollIfAged();
  // Seals everything and starts a new segment, so that at the next checkpoint all current records
  // are in rolled segments. Fails like Partition::WriteClosedBatches.
  absl::Status BeginSegment();

  // --- checkpoints
  // Syncs the segments and returns the partition's checkpoint entry (R11). If `log_start` is above
  // the current log start offset, the entry records it as the new log start offset. All records
  // below `log_start` must be sealed, except during an AppendPause. Appends continue during the
  // fsyncs.
  absl::StatusOr<PartitionCheckpoint> SyncForCheckpoint(int64_t log_start);
  // Informs the partition of its entry in a checkpoint that has become durable. Returns whether
  // that changed the result of ReplaceableSegments.
  bool NoteCheckpoint(const PartitionCheckpoint& durable);
  // Returns how many bytes of the active segment lie between the durable checkpoint and `entry`, or
  // nullopt if they reference different segments.
  std::optional<int64_t> BytesSinceCheckpoint(const PartitionCheckpoint& entry) const;
  // Truncates preallocated space. Call it when the log closes, before the last checkpoint.
  absl::Status TrimForClose();
  // Truncates the space that a small partition has reserved for an arena chunk, if it has no
  // unsealed records. Otherwise thousands of idle partitions would occupy up to 128 KiB each.
  void TrimIfIdle();

  // --- key lookups
  // Indexes the keys of the newest records, if there are many, so that the next process need not.
  // Accesses no file if nothing was appended since the last call. Returns whether it wrote an
  // index.
  bool IndexNewKeys();

  // --- retention
  RetentionView retention_view() const;
  // Deletes the segments that lie completely below the log start, and reports that to the observer.
  // After an error the next call or the next recovery deletes the rest.
  absl::Status RemoveBelowLogStart();

  // --- compaction
  // Returns the segments that compaction may replace, oldest first. These are the segments before
  // the one that the durable checkpoint references, at which recovery starts.
  std::vector<std::shared_ptr<Segment>> ReplaceableSegments() const;
  // Durably replaces `old` with a segment from SegmentRewriter and deletes the old files. Readers
  // are unaffected. After NotFound (some of `old` no longer exist) or ResourceExhausted, nothing
  // has changed and the new segment is deleted. FailedPrecondition (kPoisoned).
  absl::Status ReplaceSegments(absl::Span<const std::shared_ptr<Segment>> old,
                               const std::shared_ptr<Segment>& replacement);
  void NoteCompaction(const CompactionReport& report);
  CompactionReport compaction_report() const;

 private:
  void RestorePlaceholder();

  Partition& partition_;
  Mutex maintenance_mutex_;
  std::atomic<int64_t> checkpointed_segment_{0};  // base offset of the checkpointed segment
  std::atomic<int64_t> checkpointed_position_{0};
  CompactionReport compaction_report_ ABSL_GUARDED_BY(partition_.mutex_);
};

}  // namespace eventlog::inline v1::internal
