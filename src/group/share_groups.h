// The share groups of a log: the state of each of their partitions, which is persisted in
// __share_group_state, and their members, which are not persisted.
//
// The records of __share_group_state may be applied in any order and more than once (see
// SharePartition::Apply). So a snapshot can be taken at any time: replaying the records from upto()
// on over it reproduces the current state.
//
// Partition 0 of that topic stores the acknowledgements that must be fsynced. Partition 1 stores
// deliveries, releases and the other acknowledgements, and a write to it never waits for an fsync.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/mutex.h"
#include "format/checkpoint.h"
#include "format/share_state.h"
#include "group/in_order.h"
#include "group/offset_store.h"
#include "group/share_partition.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::internal {

inline constexpr std::string_view kShareStateTopic = "__share_group_state";

// The partitions of __share_group_state. There are two, because a record that waits for an fsync
// delays all later writes to its partition, and delivering a job must not wait for an fsync.
enum class ShareLog : int32_t {
  kAcknowledgements = 0,  // fsynced, or written atomically with other records
  kDeliveries = 1,        // deliveries and everything else
};

// Wakes the polls that wait because of the isolation of a lost job (see WorkerProcess).
class IsolationWaiters {
 public:
  WaitSet* waiters() { return &waiters_; }
  // Counts the processes that may have such polls.
  void AddProcesses(int count) { processes_.fetch_add(count); }
  bool is_active() const { return processes_.load() > 0; }
  // Call it after a worker has stopped holding a record.
  void NoteRelease() {
    if (is_active()) waiters_.Notify();
  }

 private:
  std::atomic<int> processes_{0};
  Mutex mutex_;
  WaitSet waiters_{&mutex_};
};

// A share group's state for one partition of a topic.
struct ShareQueue {
  ShareQueue(const ShareStateKey& its_key, IsolationWaiters* its_isolation)
      : key(its_key), encoded_key(EncodeShareStateKey(its_key)), isolation(its_isolation) {}

  const ShareStateKey key;
  const std::string encoded_key;
  IsolationWaiters* const isolation;
  std::atomic<int64_t> expired{0};  // unfinished jobs that retention has deleted
  // Held while searching for records to deliver, so that two consumers never find the same ones.
  Mutex reading;
  Mutex mutex;
  SharePartition records ABSL_GUARDED_BY(mutex);
  // The state before ShareGroups::Start, kept until Finish so that held records remain held.
  SharePartition before ABSL_GUARDED_BY(mutex);
  WaitSet waiters{&mutex};  // notified when a record may be deliverable again
  // The process that is finishing its jobs in order to take a lost one, or 0, and since when.
  WorkerProcessId drainer ABSL_GUARDED_BY(mutex) = 0;
  int64_t drains_since_ms ABSL_GUARDED_BY(mutex) = 0;
};

// Thread-safe.
class ShareGroups {
 public:
  explicit ShareGroups(OffsetStore* offsets) : offsets_(offsets) {}

  // --- members
  // Joins a share group, which can have any number of members. Fails with FailedPrecondition if the
  // group has committed offsets (kInconsistentGroupProtocol) or an open consumer (kGroupActive).
  // Waits while a call is altering the group.
  absl::Status JoinWhenFree(std::string_view group);
  // Like JoinWhenFree, but fails with Unavailable instead of waiting.
  absl::Status Join(std::string_view group);
  void Leave(std::string_view group);
  // Checks that the group can have committed offsets. Fails with FailedPrecondition
  // (kInconsistentGroupProtocol) if it is a share group.
  absl::Status CheckHasOffsets(std::string_view group) const;
  ShareHolder NewHolder() { return last_holder_.fetch_add(1) + 1; }
  WorkerProcessId NewProcess() { return last_process_.fetch_add(1) + 1; }
  // Whether the process holds a record of any queue.
  bool HasJobs(WorkerProcessId process) const;
  // Call it when the process closes the log, so that the records that it holds are not lost.
  void DropJobsOf(WorkerProcessId process);
  // Marks the records that the process holds as lost, so that it can claim them from the next
  // owner. Calls `lost` for each, under the lock of its queue.
  void LoseJobsOf(WorkerProcessId process,
                  absl::FunctionRef<void(const ShareStateKey&, const HeldOffset&)> lost);
  IsolationWaiters* isolation() { return &isolation_; }
  // Makes the IDs of new holders start after this one, so that they differ between processes.
  void SetLastHolder(ShareHolder holder) { last_holder_.store(holder); }
  // Suspends job deliveries until Resume. Used in a shared log, like Memberships::Hold.
  void Hold() { is_held_.store(true); }
  void Resume() { is_held_.store(false); }
  bool is_held() const { return is_held_.load(); }

  // --- queues
  std::shared_ptr<ShareQueue> Open(const ShareStateKey& key);
  // Returns the group's queues, sorted. Empty if there is no such share group.
  std::vector<std::shared_ptr<ShareQueue>> QueuesOf(std::string_view group) const;
  // Returns the queues of all groups in one partition.
  std::vector<std::shared_ptr<ShareQueue>> QueuesOf(int32_t topic_id, int32_t partition) const;
  std::shared_ptr<ShareQueue> Find(const ShareStateKey& key) const;  // null if it is not open
  std::vector<std::string> Groups() const;
  // Returns the first offset that the group has not finished, or nullopt if it has not started.
  std::optional<int64_t> StartOf(const ShareStateKey& key) const;
  // Returns the number of offsets in [`begin`, `end`) that the group has not finished.
  int64_t CountUnfinished(const ShareStateKey& key, int64_t begin, int64_t end) const;
  void ForgetTopic(int32_t topic_id);
  // Removes the group's queues that have no progress and are not referenced elsewhere.
  void ForgetUntouched(std::string_view group);
  // Removes the queues whose progress was just deleted: those of one topic, or all of the group.
  // Unless the group has a member again, it also removes those that another thread still
  // references.
  void ForgetDeleted(std::string_view group, std::optional<int32_t> topic_id = std::nullopt);

  // --- the stored state
  using Ends = std::array<int64_t, 2>;  // by ShareLog
  // Replaces all states with those of a checkpoint. Call Finish after applying the later records.
  void Start(const std::vector<ShareSnapshot>& snapshots, const Ends& upto);
  // Completes the reload that Start began. `end` returns the high watermark of a queue's partition,
  // or nullopt if the partition was deleted, in which case the queue is removed. Records that
  // workers held before Start remain held. Returns whether any queue had progress beyond the high
  // watermark, which happens after a truncation.
  bool Finish(absl::FunctionRef<std::optional<int64_t>(const ShareStateKey&)> end);
  // Records that `count` state records, starting at `offset`, have been applied to the queues in
  // memory.
  void NoteApplied(ShareLog log, int64_t offset, std::size_t count);
  void SkipTo(ShareLog log, int64_t upto);
  // Returns the offset below which all records have been applied.
  int64_t upto(ShareLog log) const;
  // Fails with DataLoss (kCorruptData) if the record is malformed.
  absl::Status ApplyRecord(ShareLog log, std::string_view key,
                           std::optional<std::string_view> value, int64_t offset);
  // Sets *snapshots to the states of all queues, sorted by key. Returns, for each partition of
  // __share_group_state, the offset from which records must be replayed over these snapshots.
  Ends Snapshot(std::vector<ShareSnapshot>* snapshots) const;

 private:
  struct Nothing {};
  using Queues = std::map<ShareStateKey, std::shared_ptr<ShareQueue>>;

  bool HasQueue(std::string_view group) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ForgetUntouchedLocked(std::string_view group) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  OffsetStore* const offsets_;
  std::atomic<ShareHolder> last_holder_{0};
  std::atomic<WorkerProcessId> last_process_{0};
  std::atomic<bool> is_held_{false};
  IsolationWaiters isolation_;
  mutable Mutex mutex_;  // acquired before the locks of the queues
  Queues queues_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, int, std::less<>> members_ ABSL_GUARDED_BY(mutex_);  // member counts
  mutable Mutex applied_mutex_;
  std::array<InOrder<Nothing>, 2> applied_ ABSL_GUARDED_BY(applied_mutex_);  // by ShareLog
};

}  // namespace eventlog::inline v1::internal
