// The leader's side of replication: it replicates each change before applying it, and checks that
// topics with `replicated` durability have a follower. ReplicaApplier is the follower's side.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/replicas/replicas.h"
#include "engine/role.h"

namespace eventlog::inline v1::internal {

class TopicState;

// Thread-safe. Also used in logs without replicas.
class Replicator {
 public:
  // `replicas` is null unless the log is replicated. The pointers must outlive this object.
  Replicator(const LogRole* role, Replicas* replicas, bool is_in_memory)
      : role_(role), replicas_(replicas), is_in_memory_(is_in_memory) {}

  // Commits a change to the replicas, if there are any, and applies it locally by calling `make`.
  absl::Status Replicate(std::string change, absl::FunctionRef<absl::Status()> make) const;
  // Checks before an append that at least one follower is in sync, if the topic's durability
  // requires that. With `may_wait`, waits up to replica_lag_time_max for a follower. Errors:
  // FailedPrecondition (kNotLeader), Unavailable (kNotEnoughReplicas).
  absl::Status AwaitReplicas(const TopicState& topic, bool may_wait = true) const;
  // Checks after an append that at least one follower is still in sync, and so has the records.
  // Fails with DeadlineExceeded (kTimedOut).
  absl::Status CheckInSync() const;
  // Like CheckInSync, if the topic's durability requires a follower.
  absl::Status CheckReplicated(const TopicState& topic) const;
  // Fails with FailedPrecondition (kNotLeader) in a follower. Call it before a member is checked,
  // because a promotion evicts stale members first and only then makes the log writable.
  absl::Status CheckLeads() const {
    return replicas_ == nullptr ? absl::OkStatus() : role_->CheckWritable();
  }
  // See Replicas::OtherLeader.
  std::string OtherLeader() const {
    return role_->get() == Role::kFollower ? replicas_->OtherLeader() : std::string();
  }

 private:
  const LogRole* const role_;
  Replicas* const replicas_;
  const bool is_in_memory_;
};

}  // namespace eventlog::inline v1::internal
