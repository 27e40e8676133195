// Replaces a leadership record that the coordinator has lost or may have rolled back. Such a record
// may list replicas that lack committed entries, so none of them may simply claim it. Instead a
// replica compares its last entry with those of all listed members. Every committed entry is in the
// replica with the greatest last entry.
#pragma once

#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "replication/node_state.h"

namespace eventlog::inline v1::internal {

// Number of epochs that a new leader skips if there may have been other leaders that it does not
// know of. The gap prevents it from reusing their epochs, which would duplicate entry IDs.
inline constexpr int64_t kUnknownEpochs = 1'000'000;

// The caller of every method holds the state's lock.
class RecordRecovery {
 public:
  // `state` must outlive this object.
  explicit RecordRecovery(NodeState* state) : state_(*state) {}

  // Call it for each record that was read. Returns whether the record cannot be trusted.
  bool Doubts(const Leadership& stored, bool may_be_rolled_back) ABSL_NO_THREAD_SAFETY_ANALYSIS;
  bool is_in_doubt() const { return since_.has_value(); }
  // Returns the record that replaces a doubted one, or why this replica must not store one yet.
  absl::StatusOr<Leadership> Recover(const Leadership& stored) const ABSL_NO_THREAD_SAFETY_ANALYSIS;
  // Returns the record with which this replica leads although others may have had more entries.
  // Fails if a replica that has sent a Hello since `since` is the better choice.
  absl::StatusOr<Leadership> Force(const Leadership& stored,
                                   absl::Duration since) const ABSL_NO_THREAD_SAFETY_ANALYSIS;

 private:
  // Returns the replicas of which one must have every committed entry.
  std::vector<ReplicaId> Listed(const Leadership& stored) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  absl::Status CheckMostComplete(absl::Duration since) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  Leadership LeadAlone(const Leadership& stored) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);

  NodeState& state_;
  std::optional<absl::Duration> since_;  // when the doubts began
  absl::Duration last_read_ = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::internal
