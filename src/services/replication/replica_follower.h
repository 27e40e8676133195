// The fetch thread. It stores the entries from the leader, applies committed entries to the log,
// and sends the next fetch. It also switches the log between the leader and follower roles.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "replication/copy_target.h"
#include "replication/node_state.h"
#include "replication/replica_eraser.h"
#include "replication/replica_leader.h"

namespace eventlog::inline v1::internal {

class ReplicaFollower {
 public:
  // Adds this object's task to `thread`. The arguments must outlive it.
  ReplicaFollower(NodeState* state, ReplicaLeader* leader, ReplicaEraser* eraser, Scheduler* thread)
      : state_(*state), leading_(*leader), eraser_(*eraser) {
    state_.follow_task = {thread, thread->Add([this] { Follow(); })};
  }

  // Call it before the first task. Responses that arrive after `self` has expired are dropped.
  void SetSelf(std::weak_ptr<ReplicaFollower> self) { self_ = std::move(self); }
  // Stops waiting for the old leader's response. The caller holds the state's lock.
  void OnNewLeader() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    awaits_response_ = false;
    next_pull_ = absl::ZeroDuration();
  }
  // Whether the fetch thread has hung, in which case this replica could not begin to lead. The
  // caller holds the state's lock.
  bool IsStuck() const ABSL_NO_THREAD_SAFETY_ANALYSIS {
    return state_.clock->Monotonic() - last_active_ > state_.options.replica_lag_time_max / 2;
  }
  void OnReopen();
  // Notifies the leader that this follower is closing. Otherwise the leader's commits would stall
  // until this follower times out.
  void LeaveLeader();

 private:
  // The leader's newest committed entry according to a response, and the time at which its fetch
  // was sent. Used to compute this follower's lag.
  struct Newest {
    EntryId committed = {};
    absl::Duration asked = -absl::InfiniteDuration();
  };

  void Follow() EVENTLOG_LOCKS(state_.mutex);
  void TakeResponse() EVENTLOG_LOCKS(state_.mutex);
  absl::Status TakeEntries(std::string_view bytes) EVENTLOG_LOCKS(state_.mutex);
  absl::Status BeginCopy() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  absl::Status TakeCopy(std::string_view bytes) EVENTLOG_LOCKS(state_.mutex);
  void ApplyCommitted() EVENTLOG_LOCKS(state_.mutex);
  void Unsettle() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  bool HasCaughtUp() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  bool CanSettle() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  void Settle() EVENTLOG_LOCKS(state_.mutex);
  void ChangeRole() EVENTLOG_LOCKS(state_.mutex);
  Pull MakePull(bool leaves) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  std::optional<std::string> NextRequest() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  void SendPull() EVENTLOG_LOCKS(state_.mutex);
  void OnResponse(uint64_t number, absl::StatusOr<std::string> response)
      EVENTLOG_LOCKS(state_.mutex);

  NodeState& state_;
  ReplicaLeader& leading_;
  ReplicaEraser& eraser_;
  std::weak_ptr<ReplicaFollower> self_;
  std::unique_ptr<CopyTarget> copy_;                   // set during a full copy
  bool follows_ ABSL_GUARDED_BY(state_.mutex) = true;  // the log's role
  std::optional<absl::StatusOr<std::string>> response_ ABSL_GUARDED_BY(state_.mutex);
  uint64_t last_pull_ ABSL_GUARDED_BY(state_.mutex) = 0;
  // Sequence number of the first attempt of the current fetch. Responses with a lower number are
  // ignored.
  uint64_t oldest_pull_ ABSL_GUARDED_BY(state_.mutex) = 0;
  absl::Duration pulled_ ABSL_GUARDED_BY(state_.mutex) = -absl::InfiniteDuration();
  // When the current fetch was first sent, not counting retries.
  absl::Duration asked_ ABSL_GUARDED_BY(state_.mutex) = -absl::InfiniteDuration();
  // How long to wait for a response before retrying the fetch.
  absl::Duration retry_timeout_ ABSL_GUARDED_BY(state_.mutex) = absl::ZeroDuration();
  bool awaits_response_ ABSL_GUARDED_BY(state_.mutex) = false;
  absl::Duration next_pull_ ABSL_GUARDED_BY(state_.mutex) = absl::ZeroDuration();
  absl::Duration responded_ ABSL_GUARDED_BY(state_.mutex) = -absl::InfiniteDuration();
  bool expects_large_response_ ABSL_GUARDED_BY(state_.mutex) = false;  // as the last one was
  absl::Duration last_active_ ABSL_GUARDED_BY(state_.mutex) = state_.clock->Monotonic();
  // After the journal had no space for a response, this follower fetches nothing until this time.
  absl::Duration is_full_until_ ABSL_GUARDED_BY(state_.mutex) = -absl::InfiniteDuration();
  Newest newest_ ABSL_GUARDED_BY(state_.mutex);

  // See backup/replica_state.h. A follower is settled once it has applied `settles_at_`, which a
  // leader has committed after this log's last recovery or full copy, and has executed the erasure
  // requests up to there.
  bool is_settled_ ABSL_GUARDED_BY(state_.mutex) = false;
  std::optional<EntryId> settles_at_ ABSL_GUARDED_BY(state_.mutex);
};

}  // namespace eventlog::inline v1::internal
