// Makes the log's checkpoints, one at a time. A checkpoint frees journal space, and makes new log
// start offsets and leader epochs durable.
//
// A checkpoint notes the end of each partition's segments under the segment lock, and fsyncs them
// without that lock, so appends continue.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "base/fair_mutex.h"
#include "engine/maintenance/write_throttle.h"
#include "engine/role.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/checkpointed_topic.h"
#include "engine/topics/open_topics.h"
#include "io/durable_file.h"
#include "journal/journal.h"
#include "journal/journal_target.h"
#include "partition/append_pause.h"

namespace eventlog::inline v1::internal {

// The parts of the log that the Checkpointer uses. They must outlive it.
struct CheckpointerEnvironment {
  const LogOptions* options = nullptr;
  const LogTime* time = nullptr;
  Health* health = nullptr;
  const LogRole* role = nullptr;
  const LogStorage* storage = nullptr;
  const OpenTopics* topics = nullptr;
  CheckpointedTopics checkpointed = {};
  // Called when a checkpoint has made more segments eligible for compaction.
  std::function<void()> schedule_compaction = {};
  std::function<bool()> needs_erasure = {};  // see Eraser::is_needed
};

// Thread-safe. Methods block on disk I/O. They fail with FailedPrecondition (kPoisoned), or with
// ResourceExhausted (kDiskFull) if even the disk reserve is too small, which leaves the old
// checkpoint in place.
class Checkpointer {
 public:
  // No other thread makes a checkpoint while a Guard exists.
  class ABSL_SCOPED_LOCKABLE Guard {
   public:
    explicit Guard(Checkpointer* checkpointer) ABSL_EXCLUSIVE_LOCK_FUNCTION(checkpointer->mutex_)
        : lock_(&checkpointer->mutex_) {}
    ~Guard() ABSL_UNLOCK_FUNCTION() {}  // NOLINT(modernize-use-equals-default)

   private:
    const FairMutexLock lock_;
  };

  explicit Checkpointer(CheckpointerEnvironment environment);

  // Makes a checkpoint. In a memory log, only deletes old records of the internal topics. Fails
  // with PermissionDenied (kReadOnly) if this process does not write the files.
  absl::Status Make() EVENTLOG_LOCKS(mutex_);
  // Like Make, but keeps a large checkpoint file while a recovery would replay fewer bytes than
  // that file has. All records are durable afterwards in either case.
  absl::Status MakePeriodic() EVENTLOG_LOCKS(mutex_);
  // Like Make, for a caller that holds a Guard. Not for memory logs.
  absl::Status MakeGuarded() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return MakeLocked(Purpose::kOrdinary, {});
  }
  // Like Make, and also deletes most of the journal's files. For a log that is closing.
  absl::Status MakeLast() EVENTLOG_LOCKS(mutex_);
  // Makes a checkpoint if the journal is half full, or must reuse a file because it cannot grow.
  // Partitions with few new records are not sealed; their records are written to the journal again
  // (see partition/carry_over.h). Fails for lack of space only if the journal is full.
  absl::Status FreeJournal() EVENTLOG_LOCKS(mutex_);
  // Makes a checkpoint if the journal may soon have more records than a recovery could seal with
  // the disk reserve. Call it before each write to a full disk.
  void FreeJournalOnFullDisk() EVENTLOG_LOCKS(mutex_);
  WriteThrottle* throttle() { return &throttle_; }
  bool IsJournalAtTarget() const { return target_.IsReached(journal()->files().live_bytes()); }
  // If the journal is at its target size, raises the target or makes such a checkpoint.
  absl::Status FreeJournalAtTarget() EVENTLOG_LOCKS(mutex_);
  // Makes the new log start offsets durable and visible, then deletes the segments below them
  // (R12).
  absl::Status DeleteBelow(absl::Span<const LogStart> log_starts) EVENTLOG_LOCKS(mutex_);
  // Makes `leader_epoch` durable, unless the log already has that or a later epoch.
  absl::Status RaiseLeaderEpoch(int32_t leader_epoch) EVENTLOG_LOCKS(mutex_);

  int32_t leader_epoch() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return leader_epoch_; }
  // The generation of the last checkpoint that was written or read. Each recovery increments it.
  uint64_t generation() const { return generation_.load(); }
  // For a reader or a guest, which learns the generation from the writer's checkpoints.
  void SetGeneration(uint64_t generation) { generation_.store(generation); }

  // The following methods are for the thread that opens or reopens the log.
  //
  // Forgets what is known about the checkpoint file. Call it before the first use of file(), and
  // whenever another process may have replaced the file.
  void OpenFile();
  ReplacedFile* file() const { return file_.get(); }
  // Continues from a checkpoint that a recovery has written.
  void Adopt(const Checkpoint& checkpoint) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Adapts the disk reserve to the last checkpoint and to the stored records.
  void ResizeReserve() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

 private:
  using Pauses = std::list<AppendPause>;
  enum class Purpose { kOrdinary, kPeriodic, kFreeJournal, kClose };

  absl::Duration Now() const { return environment_.options->clock->Monotonic(); }
  Journal* journal() const { return environment_.storage->journal(); }
  absl::Status MakeWith(Purpose purpose, absl::Span<const LogStart> log_starts)
      EVENTLOG_LOCKS(mutex_);
  absl::Status MakeLocked(Purpose purpose, absl::Span<const LogStart> log_starts)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status MakeOnFullDisk(Purpose purpose, absl::Span<const LogStart> log_starts)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Deletes the records of the paused partitions instead of sealing them.
  absl::Status RunSteps(Purpose purpose, absl::Span<const LogStart> log_starts,
                        const Pauses& pauses) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns a checkpoint with only the state of the checkpointed topics. Sets `*emptied` to the
  // paused partitions whose records are all in that state.
  Checkpoint Snapshot(const Pauses& pauses, std::vector<LogStart>* emptied) const;
  bool IsDueOnFullDisk() const;
  // `checkpoint` has an entry for each of `partitions`.
  bool IsWorthWriting(const Checkpoint& checkpoint,
                      absl::Span<const std::shared_ptr<Partition>> partitions) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the size to which the journal shrinks after the checkpoint.
  int64_t JournalBytesAfter(Purpose purpose) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::StatusOr<Journal::Mark> MarkAndSeal(
      const std::vector<std::shared_ptr<Partition>>& partitions, int64_t max_carried_bytes);
  absl::Status Replace(const Checkpoint& checkpoint) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the log start offsets to which the checkpointed topics may advance. `checkpoint` is
  // null in a memory log.
  std::vector<LogStart> InternalLogStarts(const Checkpoint* checkpoint) const;
  absl::Status TrimInternalTopicsInMemory() EVENTLOG_LOCKS(mutex_);
  absl::Status CheckpointLogStarts(absl::Span<const LogStart> log_starts) EVENTLOG_LOCKS(mutex_);
  // Like DeleteBelow, for use when the disk is full. Advances the log start offsets only as far as
  // is possible without sealing batches, because sealing needs disk space.
  absl::Status AdvanceBelowCheckpoint(absl::Span<const LogStart> log_starts) EVENTLOG_LOCKS(mutex_);

  const CheckpointerEnvironment environment_;
  FairMutex mutex_;
  WriteThrottle throttle_;
  JournalTarget target_;                // changed under mutex_
  std::unique_ptr<ReplacedFile> file_;  // used under mutex_, or by the thread that opens the log
  std::atomic<uint64_t> generation_{0};
  std::atomic<int64_t> attempted_at_bytes_{0};  // JournalFiles::written_bytes at the last attempt
  int32_t leader_epoch_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t wall_clock_lead_ms_ ABSL_GUARDED_BY(mutex_) = 0;  // over log time, at the last checkpoint
};

}  // namespace eventlog::inline v1::internal
