// The erasure thread. It executes the leader's erasure requests
// (engine/replicas/replica_erasures.h), and after any erasure in the log it *purges* the stored
// entries, which contain the same records.
//
// A purge deletes all entries up to the newest one, so a replica that is not in sync needs a full
// copy afterwards. The entries that a follower is about to fetch remain in memory.
#pragma once

#include <cstdint>
#include <optional>

#include "base/backoff.h"
#include "replication/node_state.h"

namespace eventlog::inline v1::internal {

class ReplicaEraser {
 public:
  // Adds this object's task to `thread`. The arguments must outlive it.
  ReplicaEraser(NodeState* state, Scheduler* thread)
      : state_(*state), task_{thread, thread->Add([this] { Run(); })} {}

  // Schedules the task if it has new work.
  void RunIfRequested() EVENTLOG_LOCKS(state_.mutex);
  // See Replicas.
  void OnErasure() EVENTLOG_LOCKS(state_.mutex);
  absl::Status AwaitErasure(int64_t end) EVENTLOG_LOCKS(state_.mutex);

 private:
  // One attempt, which may have to wait between its two halves.
  struct Round {
    int64_t number = 0;
    std::optional<int64_t> end = {};  // of the executed requests; unset if the log is not caught up
    int64_t erasures = 0;             // erasures_ when the entries were rolled
    std::optional<EntryId> last = {};  // the entries up to this one must be purged
    absl::Status status = {};
  };

  void Run() EVENTLOG_LOCKS(state_.mutex);
  std::optional<int64_t> EndOfRequests() const EVENTLOG_LOCKS(state_.mutex);
  bool IsFirstAfterCopy() const EVENTLOG_LOCKS(state_.mutex);
  Round Begin() EVENTLOG_LOCKS(state_.mutex);
  absl::Status Purge(const EntryId& last, const EntryId& applied) EVENTLOG_LOCKS(state_.mutex);
  void Finish(const Round& round, const absl::Status& purged) EVENTLOG_LOCKS(state_.mutex);
  // Returns nullopt while an in-sync follower is still erasing.
  std::optional<absl::Status> ResultOfFollowers(int64_t end) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  void ReportAbsent() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);

  NodeState& state_;
  const ReplicaTask task_;
  std::optional<Round> round_;
  RetryBackoff backoff_{absl::Seconds(1), absl::Minutes(1)};
  int64_t erasures_ ABSL_GUARDED_BY(state_.mutex) = 0;  // calls of OnErasure
  int64_t begun_ ABSL_GUARDED_BY(state_.mutex) = 0;     // the number of the last round that began
  int64_t finished_ ABSL_GUARDED_BY(state_.mutex) = 0;
};

}  // namespace eventlog::inline v1::internal
