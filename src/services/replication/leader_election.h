// The coordinator thread, which runs slow operations. It reads and updates the leadership record
// (leader and ISR) in the coordinator.
#pragma once

#include <cstdint>
#include <optional>

#include "replication/node_state.h"
#include "replication/operator_commands.h"
#include "replication/own_coordinator.h"
#include "replication/record_recovery.h"
#include "replication/replica_follower.h"

namespace eventlog::inline v1::internal {

class LeaderElection {
 public:
  // Adds this object's task to `thread`. The arguments must outlive it.
  LeaderElection(NodeState* state, ReplicaFollower* follower, Scheduler* thread);

  // Starts the timeouts. Call it before the first task.
  void Begin();
  // Releases the leadership in the coordinator, so that followers need not wait for the lease to
  // end.
  void LeaveLead();
  OperatorCommands* commands() { return &commands_; }

 private:
  void Coordinate() EVENTLOG_LOCKS(state_.mutex);
  Coordinator* CurrentCoordinator()
      EVENTLOG_LOCKS(state_.mutex);  // null if this replica follows a configured leader
  void Store(Coordinator* coordinator, Leadership next) EVENTLOG_LOCKS(state_.mutex);
  void OnCoordinatorFailure() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  static absl::StatusOr<Leadership> ToLeadership(const Coordinator::Entry& entry);
  // Takes the result of a read, and returns the record to store, if any.
  std::optional<Leadership> OnRead(const absl::StatusOr<Coordinator::Entry>& entry)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  bool CheckLog(const Leadership& stored) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  void TakeRecord(const Leadership& stored) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  void ReportInSync() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  std::optional<Leadership> RecoveredRecord(const Leadership& stored)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  Leadership FirstRecord() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  Roster NextRoster() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  std::optional<Leadership> NextRecord(const Leadership& stored)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  bool HasReadCorruption() const;
  std::optional<Leadership> Claim() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  absl::Duration ClaimTime(const Leadership& stored) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  std::optional<Leadership> ClaimIfDue(const Leadership& stored, absl::Duration now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  std::optional<Leadership> LeadersRecord(const Leadership& stored, absl::Duration now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);

  NodeState& state_;
  ReplicaFollower& follower_;
  RecordRecovery recovery_{&state_};
  OperatorCommands commands_{&state_, &recovery_};
  OwnCoordinator own_coordinator_;  // used if the operator chooses the leader
  ReplicaId lost_leader_ ABSL_GUARDED_BY(state_.mutex) =
      0;  // last leader that left or timed out, or 0
  int64_t seen_version_ ABSL_GUARDED_BY(state_.mutex) = -1;
  // Monotonic time at which this replica last saw the version of the leadership record change.
  absl::Duration seen_ ABSL_GUARDED_BY(state_.mutex) = absl::ZeroDuration();
  // Until this time, this replica does not claim an expired lease.
  absl::Duration abstains_until_ ABSL_GUARDED_BY(state_.mutex) = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::internal
