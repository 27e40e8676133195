// The coordinator thread, which runs slow operations. It reads and updates the leadership record
// (leader and ISR) in the coordinator, and writes the status file for `eventlog replica status`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "replication/node_state.h"
#include "replication/own_coordinator.h"
#include "replication/replica_follower.h"

namespace eventlog::inline v1::internal {

class LeaderElection {
 public:
  // Adds this object's tasks to `thread`. The arguments must outlive it.
  LeaderElection(NodeState* state, ReplicaFollower* follower, Scheduler* thread);

  // Starts the timeouts. Call it before the first task.
  void Begin();
  void WriteFirstStatus() { status_task_.RunNow(); }
  // Releases the leadership in the coordinator, so that followers need not wait for the lease to
  // end.
  void LeaveLead();

 private:
  void Coordinate() EVENTLOG_LOCKS(state_.mutex);
  Coordinator* CurrentCoordinator()
      EVENTLOG_LOCKS(state_.mutex);  // null if this replica follows a configured leader
  static absl::StatusOr<Leadership> ToLeadership(const Coordinator::Entry& entry);
  void TakeRecord(const Leadership& stored) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  std::optional<Leadership> RestoredRecord(int64_t version) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  std::optional<Leadership> NextRecord(const Leadership& stored)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  void WriteStatus() EVENTLOG_LOCKS(state_.mutex);
  void ReportError(const std::string& error);

  NodeState& state_;
  ReplicaFollower& follower_;
  ReplicaTask status_task_;
  OwnCoordinator own_coordinator_;  // used if the operator chooses the leader
  ReplicaId lost_leader_ ABSL_GUARDED_BY(state_.mutex) =
      0;  // last leader that left or timed out, or 0
  int64_t seen_version_ ABSL_GUARDED_BY(state_.mutex) = -1;
  // Monotonic time at which this replica last saw the version of the leadership record change.
  absl::Duration seen_ ABSL_GUARDED_BY(state_.mutex) = absl::ZeroDuration();
  absl::Duration next_report_ = absl::ZeroDuration();  // earliest time of the next error report
  // True if this replica had seen no update of the leadership record for longer than
  // replica_lag_time_max when the coordinator lost that record.
  bool was_disconnected_ ABSL_GUARDED_BY(state_.mutex) = false;
};

}  // namespace eventlog::inline v1::internal
