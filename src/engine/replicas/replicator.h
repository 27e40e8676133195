// The leader's side of replication: it replicates each change before applying it, and checks that
// a topic has as many in-sync replicas as it requires. ReplicaApplier is the follower's side.
#pragma once

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/role.h"

namespace eventlog::inline v1::internal {

class Replicas;
class TopicState;

// Thread-safe. Also used in logs without replicas.
class Replicator {
 public:
  // `replicas` is null unless the log is replicated. The pointers must outlive this object.
  Replicator(const LogRole* role, Replicas* replicas, bool is_in_memory)
      : role_(role), replicas_(replicas), is_in_memory_(is_in_memory) {}

  // Commits a change to the replicas, if there are any, and applies it locally by calling `make`.
  absl::Status Replicate(std::string change, absl::FunctionRef<absl::Status()> make) const;
  // Checks before an append that TopicState::min_in_sync replicas are in sync. With `may_wait`,
  // waits up to replica_lag_time_max for them. Errors: FailedPrecondition (kNotLeader), Unavailable
  // (kNotEnoughReplicas).
  absl::Status AwaitReplicas(const TopicState& topic, bool may_wait = true) const;
  // Checks after an append that `count` replicas are still in sync, and so have the records. Fails
  // with DeadlineExceeded (kTimedOut).
  absl::Status CheckInSync(int32_t count) const;
  // Like CheckInSync, for the topic's minimum.
  absl::Status CheckReplicated(const TopicState& topic) const;
  // Fails with FailedPrecondition (kNotLeader) in a follower. Call it before a member is checked,
  // because a promotion evicts stale members first and only then makes the log writable.
  absl::Status CheckLeads() const {
    return replicas_ == nullptr ? absl::OkStatus() : role_->CheckWritable();
  }
  // A leader may not know yet that it has been replaced. This finds out, by committing an empty
  // change. Fails with FailedPrecondition (kNotLeader).
  absl::Status ConfirmLeadership() const;
  Replicas* replicas() const { return replicas_; }

 private:
  const LogRole* const role_;
  Replicas* const replicas_;
  const bool is_in_memory_;
};

}  // namespace eventlog::inline v1::internal
