// Group commit: one write and one fsync serve all waiting threads, across all partitions.
//
// A thread that waits for durability registers the sources of its records, called members
// (JournalClient). If no other thread is writing a group, it becomes the group commit leader. The
// leader collects the records of all registered members into one journal group, writes it, and
// fsyncs it if any member requires that. It then wakes the threads whose requests are complete, and
// one more thread to be the next leader. Records for the next group accumulate during the fsync.
//
// Invariants:
// - Only one thread writes groups at a time, and their sequence numbers are consecutive.
// - The synced_upto field of a group covers only fsyncs that have completed (R1).
// - After a failed write or fsync, nothing more is written (R19).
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
#include "format/sync_proof.h"
#include "io/write_clients.h"
#include "journal/journal_files.h"
#include "journal/publication.h"
#include "journal/watermark_tracker.h"

namespace eventlog::inline v1::internal {

using JournalClients = std::vector<std::shared_ptr<JournalClient>>;

// Thread-safe.
class Journal {
 public:
  static constexpr int64_t kMaxCarriedBytes = 1 << 20;

  // The journal position that a new checkpoint records, and at which recovery will start. The group
  // at this position has been fsynced if `sequence` <= `synced_upto`. The checkpoint stores both
  // numbers, so that recovery can detect the loss of that group.
  struct Mark {
    uint64_t sequence = 1;
    JournalPosition place = {};
    uint64_t synced_upto = 0;
    bool carried = false;  // the marked group repeats earlier records (see CarryOver)
  };
  // Callback that adds records to the group at the checkpoint's mark, so that they remain in the
  // journal after the checkpoint (see CarryOver). It must not grow the group beyond `room` bytes.
  // The group commit leader calls it at most once, like JournalClient::Collect, and never after
  // SyncAndMark has returned.
  using Carry = std::function<void(GroupBuilder* group, int64_t room)>;
  // Callback that sends the frames of a group to the log's replicas. It calls `write`, which writes
  // the group locally, once all replicas have received the group or are certain to receive it. If
  // it returns an error, it has not called `write`.
  using Replicate =
      std::function<absl::Status(std::string_view frames, absl::FunctionRef<void()> write)>;

  Journal(FileSystem* file_system, std::string log_directory, int64_t max_bytes, Health* health,
          JournalFiles::OnResize on_resize = nullptr);

  // Enables replication. Call it before Start.
  void ReplicateBy(Replicate replicate) { replicate_ = std::move(replicate); }
  // Makes the journal publish its fsync progress in `proof`, for the other processes of a shared
  // log. Call it before Start. `proof` must outlive all later fsyncs.
  void ProveIn(SyncProof* proof) { proof_ = proof; }
  // Starts an empty journal for a generation that has a durable checkpoint (R16). Must not run
  // concurrently with other calls.
  absl::Status Start(const Uuid& log_id, uint64_t generation);
  // Writes and fsyncs an empty first group, and returns its position. Call it after Start, before
  // any other call. If the disk is full, writes nothing and returns the position of the next group.
  absl::StatusOr<Mark> WriteFirstMark();
  void Close() { files_.Close(); }
  bool CloseOtherFile() { return files_.CloseOtherFile(); }

  // Registers `members` for group commit, and blocks until `done` returns true. The calling thread
  // writes groups itself whenever no other thread is the leader. If `sync` is set, the groups are
  // also fsynced. `done` runs under the journal's lock, so it may only read atomics. Returns OK, or
  // FailedPrecondition (kPoisoned).
  absl::Status Commit(absl::Span<const std::shared_ptr<JournalClient>> members, bool sync,
                      absl::FunctionRef<bool()> done);

  // Fsyncs all written groups, and returns the position for a new checkpoint (step 2 of R11).
  // Without `carry`, that is the position of the next group. With `carry`, a group is written for
  // the carried records and its position is returned, unless the disk is full.
  absl::StatusOr<Mark> SyncAndMark(Carry carry = nullptr);

  // Writes a watermark note to the journal, without an fsync, if any partition other than `except`
  // has new records that bypassed the journal (R22). A full disk is not an error: the next group
  // that is written includes the note. Blocks like Commit. FailedPrecondition (kPoisoned).
  absl::Status NoteWatermarks(const WatermarkSource* except = nullptr);
  const std::shared_ptr<WatermarkTracker>& watermarks() const { return watermarks_; }

  // Fsyncs all written groups when the log is closed. Fsyncs even if nothing new was written, so
  // that a disk failure is reported. Must not run concurrently with other calls.
  absl::Status SyncToClose();

  // Frees the journal files that precede `mark`. Call it once the checkpoint that records `mark` is
  // durable (R4).
  void FreeBelow(const Mark& mark) { files_.FreeBelow(mark.sequence, mark.place); }
  // Returns the sequence number of the last written group. Must not run concurrently with other
  // calls.
  uint64_t written_upto() const { return next_sequence_ - 1; }
  // Returns the sequence number of the last group that is known to be durable.
  uint64_t synced_upto() const { return synced_upto_.load(std::memory_order_acquire); }
  // Waits until the partitions know of every synced group that a guest can see.
  void AwaitPublished() { publication_.Await(); }

  // Latencies of the fsyncs that appends wait for: those of the journal, and the segment fsyncs of
  // bulk writes.
  SyncTimes* sync_times() { return &sync_times_; }

  const JournalFiles& files() const { return files_; }
  int64_t max_bytes() const { return max_bytes_; }
  // Whether the groups that no checkpoint covers exceed max_bytes, or half of it.
  bool IsFull() const { return files_.live_bytes() > max_bytes_; }
  bool IsHalfFull() const { return 2 * files_.live_bytes() > max_bytes_; }
  // Returns the maximum number of bytes that a checkpoint may journal again instead of sealing them
  // (see CarryOver). The limit keeps this work small relative to the space that a checkpoint frees
  // and the time that it takes.
  int64_t max_carried_bytes() const { return std::min(max_bytes_ / 4, kMaxCarriedBytes); }
  // PrepareSpare creates the next journal file in advance. PrepareRoom creates a file for a group
  // of `group_bytes`, if none is large enough. A lack of disk space or file descriptors is ignored.
  void PrepareSpare() { PoisonOnIoError(files_.PrepareSpare()); }
  void PrepareRoom(int64_t group_bytes) { PoisonOnIoError(files_.PrepareRoom(group_bytes)); }
  // See the JournalFiles methods of the same names. An I/O error poisons the log.
  void NoteReuseAttempt() { files_.NoteReuseAttempt(); }
  void PrepareShrink(int64_t bytes) { files_.PrepareShrink(bytes); }
  void Shrink(int64_t bytes) { PoisonOnIoError(files_.Shrink(bytes)); }
  void MarkStale() { files_.MarkStale(); }
  absl::Status EraseStale() {
    absl::Status erased = files_.EraseStale();
    PoisonOnIoError(erased);
    return erased;
  }

 private:
  // A waiting Commit call, allocated on the caller's stack. After its removal from requests_, only
  // the caller uses it. The thread that completes a request does not access it after storing
  // kSettled, so the caller can return without acquiring the lock.
  struct Request {
    absl::Span<const std::shared_ptr<JournalClient>> members;
    bool sync;
    absl::FunctionRef<bool()> done;
    std::list<Request*>::iterator place = {};
    bool called = false;   // the caller was woken and will check its request again
    bool settled = false;  // `done` returned true, so it was removed from requests_
    WakeWord word = {};    // kRecheck or kSettled
  };
  static constexpr uint32_t kRecheck = 2;
  static constexpr uint32_t kSettled = 3;

  class Marker;
  class NoteRequest;

  // Writes groups as the leader until the request is complete, unless another thread is the leader.
  // Returns true if the caller must sleep until it is woken.
  bool LeadOrWait(Request* request, absl::Status* status, Wakeups* wakeups)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Writes one group for all waiting requests.
  void Lead(Request* own) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Delays the next group briefly if fewer requests are waiting now than when the last group ended.
  void AwaitMoreRequests() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Removes the completed requests from requests_ and wakes their callers.
  void Settle(Wakeups* wakeups) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // If no thread is the group commit leader, wakes one waiting thread to become the leader. If the
  // log is poisoned, wakes all waiting threads.
  void WakeNextLeader(Wakeups* wakeups) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void RunGroup(const JournalClients& members, bool sync) EVENTLOG_LOCKS(mutex_);
  absl::Status WriteGroup(const JournalClients& members, bool sync) EVENTLOG_LOCKS(mutex_);
  absl::Status ReplicateGroup(const JournalClients& members, bool sync);
  absl::Status WriteReserved(const JournalClients& members, bool sync) EVENTLOG_LOCKS(mutex_);
  absl::Status GroupFailed(const JournalClients& members, const absl::Status& cause);
  void NoteSynced(uint64_t sequence) {
    if (proof_ != nullptr) proof_->Set(sequence);
    synced_upto_.store(sequence, std::memory_order_release);
  }
  void PoisonOnIoError(const absl::Status& prepared);
  void PoisonWith(const absl::Status& cause);

  const int64_t max_bytes_;
  Health* const health_;
  JournalFiles files_;
  const std::shared_ptr<WatermarkTracker> watermarks_ = std::make_shared<WatermarkTracker>();
  Replicate replicate_;         // null unless the log is replicated
  SyncProof* proof_ = nullptr;  // null unless the log is shared between processes
  Uuid log_id_;                 // constant after Start
  uint64_t generation_ = 0;     // constant after Start
  // The next five members are accessed only by the thread that is the group commit leader.
  GroupBuilder group_;
  bool has_note_ = false;       // whether group_ includes a watermark note
  JournalClients members_;      // members of the current group; reused to avoid allocations
  uint64_t next_sequence_ = 1;  // sequence number of the next group
  // How long the last group commit with several waiting threads took. It limits the delay in
  // AwaitMoreRequests.
  absl::Duration last_group_ = absl::ZeroDuration();
  std::atomic<uint64_t> synced_upto_{0};
  SyncTimes sync_times_;
  Publication publication_;  // used if the log is shared

  Mutex mutex_;
  bool leading_ ABSL_GUARDED_BY(mutex_) = false;
  std::list<Request*> requests_ ABSL_GUARDED_BY(mutex_);
  // Number of requests that were waiting when the last group commit ended.
  std::size_t expected_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace eventlog::inline v1::internal
