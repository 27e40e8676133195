// The leader role: commits changes and responds to fetches. It runs on the threads that write to
// the log, each of which waits until its entry is committed, and on the transport's threads.
#pragma once

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "replication/node_state.h"

namespace eventlog::inline v1::internal {

class ReplicaLeader {
 public:
  // A follower's long-polling fetch. The leader delays the response until there are new entries or
  // commits.
  struct ParkedPull {
    Pull pull;
    Transport::Answer response;
    absl::Duration since;
  };
  // `state` must outlive this object.
  explicit ReplicaLeader(NodeState* state) : state_(*state) {}

  // See Replicas.
  absl::Status Commit(std::string change, absl::FunctionRef<absl::Status()> make);
  bool AreInSync(int32_t count, bool may_wait);

  void OnPull(const Pull& pull, const Transport::Answer& response);
  void RespondToPulls() EVENTLOG_LOCKS(state_.mutex);
  // Removes the fetches that have not been answered.
  std::vector<ParkedPull> TakeParked();

 private:
  bool AwaitCommit(const EntryId& name, Repetition repetition) EVENTLOG_LOCKS(state_.mutex);
  void NoteFetch(const Pull& pull, const PullResponse& reply)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  bool IsRelated(const Pull& pull) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  static bool HasUpdates(const Pull& pull, const PullResponse& response);

  NodeState& state_;
  std::vector<ParkedPull> parked_ ABSL_GUARDED_BY(state_.mutex);
};

}  // namespace eventlog::inline v1::internal
