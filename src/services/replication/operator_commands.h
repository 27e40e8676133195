// Carries out an operator's commands, one at a time. Each states a goal, and the coordinator thread
// changes the leadership record until the goal is reached or cannot be.
#pragma once

#include <functional>
#include <optional>

#include "replication/node_state.h"
#include "replication/record_recovery.h"

namespace eventlog::inline v1::internal {

class OperatorCommands {
 public:
  using Done = std::function<void(const absl::Status& result)>;

  // The arguments must outlive this object.
  OperatorCommands(NodeState* state, const RecordRecovery* recovery)
      : state_(*state), recovery_(*recovery) {}

  // Calls `done` once, without a lock, and at the latest in Stop.
  void Submit(OperatorCommand command, Done done) EVENTLOG_LOCKS(state_.mutex);
  void Stop() EVENTLOG_LOCKS(state_.mutex);

  // --- for the coordinator thread
  // Returns the record that the command needs to store next, if any. The caller holds the state's
  // lock.
  std::optional<Leadership> NextRecord(const Leadership& stored) ABSL_NO_THREAD_SAFETY_ANALYSIS;
  // Calls `done` if the command has ended, or cannot continue because of the replica's errors.
  void FinishIfEnded() EVENTLOG_LOCKS(state_.mutex);

 private:
  struct Running {
    OperatorCommand command;
    Done done;
    absl::Duration since = {};
    std::optional<int64_t> version = {};  // of the first record that it has seen
    bool has_acted = false;               // it has returned a record
    std::optional<absl::Status> result = {};
  };
  // The record to store, nullopt to wait, or an error that ends the command.
  using Step = absl::StatusOr<std::optional<Leadership>>;

  absl::Status CheckPossible(const OperatorCommand& command) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  absl::Status CheckElected() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  Step Succeed() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  Step StepDown() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  Step SetMinInSync() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  Step RemoveMember() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);
  Step ForceLeadership(const Leadership& stored) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex);

  NodeState& state_;
  const RecordRecovery& recovery_;
  std::optional<Running> running_ ABSL_GUARDED_BY(state_.mutex);
};

// Returns the minimum of in-sync replicas below which an ISR of this size does not stay.
inline int32_t LowestMinInSync(std::size_t in_sync) { return in_sync >= 3 ? 2 : 1; }

}  // namespace eventlog::inline v1::internal
