// Erases the leftover copies of deleted records from the journal and the arena. Both reuse their
// files, so a record's bytes remain in those files after it is removed from its segment.
//
// An erasure has three steps:
// 1. Mark everything that the journal and the arena contain as stale. From then on, new records
//    are written only to space that has been zeroed since.
// 2. Make a checkpoint that seals all records into segments. It frees the stale journal files (R4).
// 3. Overwrite the stale space with zeros, and fsync it.
// Only space that is free for reuse is overwritten (R4, R18). Recovery and readers in other
// processes therefore handle an erasure like normal reuse of that space.
//
// An erasure may need space for the checkpoint and one more journal file. A deletion skips it if an
// earlier one has already overwritten all copies of the deleted records, so deleting many idle
// topics in a row causes only one erasure.
//
// A restart resumes an unfinished erasure. Every checkpoint from the deletion to the end of step 3
// has Checkpoint::needs_erasure. Recovery also sets it if it finds traces of a deleted topic.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "engine/maintenance/scheduler.h"
#include "engine/notifier.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/open_topics.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

class Checkpointer;
class Replicas;
class TopicState;

// Returns the offset below which the partition's segments are deleted.
int64_t FirstStoredOffset(const Partition& partition);

// The parts of the log that the Eraser uses. They must outlive it.
struct EraserEnvironment {
  const LogOptions* options = nullptr;
  const Health* health = nullptr;
  Scheduler* scheduler = nullptr;
  Notifier* notifier = nullptr;
  Replicas* replicas = nullptr;  // null unless the log is replicated
  const LogStorage* storage = nullptr;
  const OpenTopics* topics = nullptr;
  Checkpointer* checkpointer = nullptr;
};

// Thread-safe. Every method blocks on disk I/O, and does nothing in a memory log. A failed erasure
// is retried every checkpoint_interval and at Close. Lock order: mutex_, then the Checkpointer's
// lock.
class Eraser {
 public:
  // Exists from before a deletion until its erasure has succeeded or is scheduled.
  class Intent {
   public:
    explicit Intent(Eraser* eraser) : eraser_(eraser) { ++eraser_->intents_; }
    ~Intent() { --eraser_->intents_; }
    Intent(const Intent&) = delete;
    Intent& operator=(const Intent&) = delete;

   private:
    Eraser* const eraser_;
  };

  explicit Eraser(const EraserEnvironment& environment);

  // Erases the leftover copies of all records that have been deleted so far. Errors:
  // ResourceExhausted (kDiskFull), FailedPrecondition (kPoisoned).
  absl::Status Erase();
  // The next three methods are called after records or topics were deleted. Deletion must succeed
  // even on a full disk, so they report an incomplete erasure to the observer instead of returning
  // an error. They fail only with FailedPrecondition (kPoisoned).
  //
  // Erases the records of a deleted topic, unless an earlier erasure has already covered them.
  absl::Status EraseTopic(const TopicState& topic);
  // Like EraseTopic, for the records of segments that were deleted from the start of the partition.
  absl::Status EraseDeletedSegments(const Partition& partition);
  // Completes an erasure that has failed, or that a crash may have interrupted.
  absl::Status EraseAfterInterruption();

  // Schedules an erasure within checkpoint_interval. Does not block.
  void Schedule();
  // Runs the erasure that is scheduled or has failed, if there is one.
  void RunPending();
  // Forgets which records are already erased. Call it after each recovery, because recovery may
  // truncate partitions, whose offsets are then reused. Does not block.
  void Reset() { is_current_.store(false); }
  // Schedules the erasure that was unfinished before a recovery. Does not block.
  void Resume(const Checkpoint& recovered);
  // Whether an erasure is intended, running or scheduled. Does not block.
  bool is_needed() const;

 private:
  using Offsets = std::map<std::pair<int32_t, int32_t>, int64_t>;  // by topic id and partition

  bool IsErasedBelow(const Partition& partition, int64_t offset) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status EraseLocked() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status EraseOrReport() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status RunSteps(Offsets* erased_below);

  const EraserEnvironment environment_;
  const Scheduler::TaskId task_;
  std::atomic<int> intents_{0};
  std::atomic<bool> is_pending_{false};
  std::atomic<bool> is_current_{false};  // an erasure has completed since the last recovery
  Mutex mutex_;                          // one erasure at a time
  // For each partition, the offset below which the journal and the arena contain no records. Valid
  // only if is_current_ is set.
  Offsets erased_below_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
