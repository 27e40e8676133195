// Erases the copies of removed records from the journal and the arena. Both reuse their files, so
// a record's bytes stay there after it has left its segment.
//
// An erasure has three steps:
// 1. Mark everything that the journal and the arena contain as stale. New records then go only to
//    space that was zeroed since.
// 2. Make a checkpoint that carries nothing over. It frees the stale journal files (R4).
// 3. Overwrite the stale space with zeros, and sync it.
// Only space that is free for reuse is overwritten (R4, R18). To recovery and to readers in other
// processes, an erasure is therefore the same as reuse.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/mutex.h"
#include "engine/scheduler.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

class Engine;
class TopicState;

// Thread-safe. Every method blocks on the disk, and does nothing in a memory log. An erasure that
// fails is retried every checkpoint_interval and at Close. Lock order: mutex_, then the checkpoint
// lock.
class Eraser {
 public:
  // Runs its argument and then makes a checkpoint, with no other checkpoint in between.
  using CheckpointAfter = std::function<absl::Status(absl::FunctionRef<absl::Status()>)>;

  // `engine` and `scheduler` must outlive this object.
  Eraser(Engine* engine, Scheduler* scheduler, CheckpointAfter checkpoint_after);

  // Erases all records that have been removed so far. ResourceExhausted (kDiskFull);
  // FailedPrecondition (kPoisoned).
  absl::Status Erase();
  // The next three methods follow a deletion, which must succeed on a full disk. They report an
  // incomplete erasure to the observer, and fail only with FailedPrecondition (kPoisoned).
  // Erases the records of a deleted topic, unless an earlier erasure has covered them.
  absl::Status EraseTopic(const TopicState& topic);
  // Likewise for the segments that were deleted from the start of the partition.
  absl::Status EraseDeletedSegments(const Partition& partition);
  // Completes an erasure that has failed, or that a crash may have interrupted.
  absl::Status EraseAfterInterruption();

  // Schedules an erasure within checkpoint_interval. Does not block.
  void Schedule();
  // Runs the erasure that is scheduled or has failed, if there is one.
  void RunPending();
  // Call it after each recovery, which may have lowered offsets. Does not block.
  void Reset() { is_current_.store(false); }

 private:
  using Offsets = std::map<std::pair<int32_t, int32_t>, int64_t>;  // by topic id and partition

  bool IsErasedBelow(const Partition& partition, int64_t offset) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status EraseLocked() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status EraseOrReport() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status RunSteps(Offsets* erased_below);

  Engine* const engine_;
  Scheduler* const scheduler_;
  const CheckpointAfter checkpoint_after_;
  const Scheduler::TaskId task_;
  std::atomic<bool> is_pending_{false};
  std::atomic<bool> is_current_{false};  // an erasure has completed since the last recovery
  Mutex mutex_;                          // one erasure at a time
  // If is_current_: the journal and the arena have no records below these offsets.
  Offsets erased_below_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
