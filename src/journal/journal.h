// Group commit: one write and one sync serve all threads that wait, whatever their partitions.
//
// A thread that has to wait registers its members. If there is no leader, it becomes the leader: it
// collects the frames of all registered members into one group, writes the group, and syncs it when
// a member needs that. Then it wakes the threads whose condition holds, and one of the others to
// lead next. While one group is synced, the next one fills.
//
// Invariants:
// - There is one leader at a time, and sequence numbers are consecutive.
// - The synced_upto of a group covers only syncs that have returned (R1).
// - After a failed write or sync nothing more is written (R19).
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "base/health.h"
#include "base/mutex.h"
#include "base/sync_times.h"
#include "base/uuid.h"
#include "base/wake_word.h"
#include "eventlog/file_system.h"
#include "format/journal_group.h"
#include "journal/journal_files.h"
#include "journal/sync_proof.h"
#include "journal/watermark_tracker.h"

namespace eventlog::inline v1::internal {

// A source of records for the journal. Only the leader calls it, without holding journal locks. It
// may do so after the member's own Commit has returned, which is why members are shared.
class JournalClient {
 public:
  virtual ~JournalClient() = default;
  // Adds the records that have to be journaled to `group`, if there are any. Not called when the
  // group is full already; the calls below are made all the same.
  virtual void Collect(GroupBuilder* group) = 0;
  // The group was written to the page cache: its records survive the death of the process.
  virtual void OnWritten(uint64_t sequence) = 0;
  // The group is on the device.
  virtual void OnSynced() = 0;
  // The group was refused for lack of space, and is not in the journal.
  virtual void OnRefused(const absl::Status& why) = 0;
};

using JournalClients = std::vector<std::shared_ptr<JournalClient>>;

// Thread-safe.
class Journal {
 public:
  static constexpr int64_t kMaxCarriedBytes = 1 << 20;

  // Where recovery would start from the checkpoint that is about to be written. The group there was
  // synced when its sequence is at most synced_upto. The checkpoint then says so, and a journal
  // that has lost its groups is noticed.
  struct Mark {
    uint64_t sequence = 1;
    JournalPlace place = {};
    uint64_t synced_upto = 0;
    bool carried = false;  // the group there holds the records that were carried over
  };
  // Adds the records to carry over, if any, to the group at the checkpoint's mark, up to `room`
  // bytes of the group. The leader calls it like JournalClient::Collect, at most once, and never
  // after SyncAndMark has returned.
  using Carry = std::function<void(GroupBuilder* group, int64_t room)>;
  // Gives the frames of a group to the replicas of the log. Calls `write` when all of them have the
  // group or will have it. After an error, `write` was not called.
  using Replicate =
      std::function<absl::Status(std::string_view frames, absl::FunctionRef<void()> write)>;

  Journal(FileSystem* file_system, std::string log_directory, int64_t max_bytes, Health* health);

  // For a log that has replicas. Call it before Start.
  void ReplicateBy(Replicate replicate) { replicate_ = std::move(replicate); }
  // For a shared log. Call it before Start. The proof must outlive all later syncs.
  void ProveIn(SyncProof* proof) { proof_ = proof; }
  // Starts an empty journal for a generation that has a durable checkpoint (R16). No other call may
  // be under way.
  absl::Status Start(const Uuid& log_id, uint64_t generation);
  // Writes a first group without records, synced. Call it after Start, before any other call.
  // Without disk space the mark names no group.
  absl::StatusOr<Mark> WriteFirstMark();
  void Close() { files_.Close(); }
  // As JournalFiles::ReleaseReserve. Start reserves the space again.
  bool ReleaseReserve() { return files_.ReleaseReserve(); }

  // Registers `members` until `done` holds, then returns OK. Leads groups meanwhile when there is
  // no other leader. `sync`: sync the groups that these members wait for. `done` may read atomics
  // only, because it runs under the journal's lock. FailedPrecondition (kPoisoned). Blocks for
  // writes and syncs.
  absl::Status Commit(absl::Span<const std::shared_ptr<JournalClient>> members, bool sync,
                      absl::FunctionRef<bool()> done);

  // Syncs all written groups. Returns where the next group goes or, with `carry`, where the group
  // is that was written for it (R11, second step). Without disk space there is no such group.
  absl::StatusOr<Mark> SyncAndMark(Carry carry = nullptr);

  // Writes a watermark note, without a sync, if partitions other than `except` need one (R22). A
  // full disk is no error: the next group that is written carries the note. FailedPrecondition
  // (kPoisoned). Blocks like Commit.
  absl::Status NoteWatermarks(const WatermarkTracker::Source* except = nullptr);
  const std::shared_ptr<WatermarkTracker>& watermarks() const { return watermarks_; }

  // The same as SyncAndMark before the log is closed. Syncs even if there is nothing new, because
  // an error then shows that the disk is gone. No other call may be under way.
  absl::Status SyncToClose();

  // Call it when a checkpoint that starts at `mark` is durable (R4).
  void FreeBelow(const Mark& mark) { files_.FreeBelow(mark.sequence, mark.place); }
  // The last group that was written. No other call may be under way.
  uint64_t written_upto() const { return next_sequence_ - 1; }
  // The last group that is known to be on the device.
  uint64_t synced_upto() const { return synced_upto_.load(std::memory_order_acquire); }

  // Of the syncs for which appends wait: those of the journal, and those of segments that bulk
  // writes make in their place.
  SyncTimes* sync_times() { return &sync_times_; }

  // WantsCheckpoint: a checkpoint would free enough space to be worthwhile. IsFull: a checkpoint
  // must be made before more records are accepted.
  bool WantsCheckpoint() const { return files_.live_bytes() > max_bytes_ / 2; }
  bool IsFull() const { return files_.live_bytes() > max_bytes_; }
  // The most that a checkpoint carries over. This must be little compared with the space that it
  // frees and the time that it takes.
  int64_t max_carried_bytes() const { return std::min(max_bytes_ / 4, kMaxCarriedBytes); }
  bool WantsSpare() const { return files_.WantsSpare(); }
  // Make the next file in advance, or one for a group of this size. When space or descriptors are
  // missing, the journal goes on without it.
  void PrepareSpare() { Prepared(files_.PrepareSpare()); }
  void PrepareRoom(int64_t group_bytes) { Prepared(files_.PrepareRoom(group_bytes)); }
  // Gives back the space that a burst has taken beyond max_bytes. Call it after FreeBelow.
  void Shrink() { Prepared(files_.Shrink()); }
  // As in JournalFiles. An I/O error poisons the log.
  void MarkStale() { files_.MarkStale(); }
  absl::Status EraseStale() {
    absl::Status erased = files_.EraseStale();
    Prepared(erased);
    return erased;
  }

 private:
  // A waiting call of Commit, on its stack. Once it is off the list, only its caller uses it. The
  // thread that settles it leaves kSettled as its last access, so the caller may return without
  // taking the lock.
  struct Request {
    absl::Span<const std::shared_ptr<JournalClient>> members;
    bool sync;
    absl::FunctionRef<bool()> done;
    std::list<Request*>::iterator place = {};
    bool called = false;   // was woken and will look again
    bool settled = false;  // off the list, because its condition held
    WakeWord word = {};    // kLookAgain or kSettled
  };
  static constexpr uint32_t kLookAgain = 2;
  static constexpr uint32_t kSettled = 3;

  class Marker;
  class NoteRequest;

  // Leads groups while the request needs it and there is no other leader. True: the request must
  // wait for its word.
  bool Look(Request* request, absl::Status* status, Wakeups* wakeups)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Writes one group for all waiting requests.
  void Lead(Request* own) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Waits a moment for requests, if there were more of them at the end of the last group.
  void AwaitReturning() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Removes the requests whose condition holds from the list.
  void Settle(Wakeups* wakeups) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Wakes one waiting request to lead when there is no leader. Wakes all of them when the log is
  // poisoned.
  void CallNext(Wakeups* wakeups) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void RunGroup(const JournalClients& members, bool sync);
  absl::Status WriteGroup(const JournalClients& members, bool sync);
  absl::Status ReplicateGroup(const JournalClients& members, bool sync);
  absl::Status WriteReserved(const JournalClients& members, bool sync);
  absl::Status GroupFailed(const JournalClients& members, const absl::Status& cause);
  void NoteSynced(uint64_t sequence) {
    if (proof_ != nullptr) proof_->Set(sequence);
    synced_upto_.store(sequence, std::memory_order_release);
  }
  void Prepared(const absl::Status& prepared);
  void PoisonWith(const absl::Status& cause);

  const int64_t max_bytes_;
  Health* const health_;
  JournalFiles files_;
  const std::shared_ptr<WatermarkTracker> watermarks_ = std::make_shared<WatermarkTracker>();
  Replicate replicate_;                               // null: there are no replicas
  SyncProof* proof_ = nullptr;                        // null: the log is not shared
  Uuid log_id_;                                       // constant after Start
  uint64_t generation_ = 0;                           // constant after Start
  GroupBuilder group_;                                // leader's
  bool has_note_ = false;                             // leader's: group_ has a watermark note
  JournalClients members_;                            // leader's: it has the memory of the last one
  uint64_t next_sequence_ = 1;                        // leader's
  absl::Duration last_group_ = absl::ZeroDuration();  // leader's: how long one of several took
  std::atomic<uint64_t> synced_upto_{0};
  SyncTimes sync_times_;

  Mutex mutex_;
  bool leading_ ABSL_GUARDED_BY(mutex_) = false;
  std::list<Request*> requests_ ABSL_GUARDED_BY(mutex_);
  std::size_t expected_ ABSL_GUARDED_BY(mutex_) = 0;  // requests when the last group ended
};

}  // namespace eventlog::inline v1::internal
