#include "replication/operator_commands.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/error.h"
#include "engine/call.h"
#include "fmt/ranges.h"
#include "replication/set_description.h"

namespace eventlog::inline v1::internal {

using CommandKind = OperatorCommand::Kind;

absl::Status OperatorCommands::CheckElected() const {
  if (state_.protocol->is_leader()) return absl::OkStatus();
  return MakeError(ErrorReason::kNotLeader, "this replica is not the leader");
}

absl::Status OperatorCommands::CheckPossible(const OperatorCommand& command) const {
  if (state_.stopped) return ClosedError("the replica");
  EVENTLOG_RETURN_IF_ERROR(state_.failure);
  if (running_.has_value()) return absl::UnavailableError("another command is still running");
  if (state_.options.coordinator == nullptr && command.kind != CommandKind::kRemoveMember) {
    return absl::FailedPreconditionError("this replica has no coordinator");
  }
  if (command.kind != CommandKind::kForceLeadership) return CheckElected();
  if (!state_.protocol->is_leader()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "this replica is the leader already; if it lacks followers, lower the minimum of in-sync "
      "replicas");
}

void OperatorCommands::Submit(OperatorCommand command, Done done) {
  absl::Status possible;
  {
    MutexLock lock(&state_.mutex);
    possible = OwnCopy(CheckPossible(command));
    if (possible.ok()) {
      running_ = {std::move(command), std::move(done), state_.clock->Monotonic()};
      return state_.coordinate_task.Schedule(absl::ZeroDuration());
    }
  }
  done(possible);
}

void OperatorCommands::Stop() {
  if (const MutexLock lock(&state_.mutex); running_.has_value()) {
    running_->result = ClosedError("the replica");
  }
  FinishIfEnded();
}

void OperatorCommands::FinishIfEnded() {
  std::optional<Running> ended;
  {
    MutexLock lock(&state_.mutex);
    if (!running_.has_value()) return;
    // Without the coordinator's record, only a forced leadership can continue.
    const bool forces = running_->command.kind == CommandKind::kForceLeadership;
    absl::Status error = state_.failure;
    if (!forces || !recovery_.is_in_doubt()) error.Update(state_.coordinator_error);
    if (state_.clock->Monotonic() > running_->since + 2 * state_.options.replica_lag_time_max) {
      error.Update(MakeError(ErrorReason::kTimedOut, "the command has not finished in time"));
    }
    if (!running_->result.has_value() && error.ok()) return;
    if (!running_->result.has_value()) running_->result = OwnCopy(error);
    ended = std::exchange(running_, std::nullopt);
    state_.is_draining = false;
  }
  ended->done(*ended->result);
}

std::optional<Leadership> OperatorCommands::NextRecord(const Leadership& stored) {
  if (!running_.has_value() || state_.protocol->pending().has_value()) return std::nullopt;
  const CommandKind kind = running_->command.kind;
  if (recovery_.is_in_doubt() && kind != CommandKind::kForceLeadership) return std::nullopt;
  if (!running_->version.has_value()) running_->version = stored.version;
  Step step = kind == CommandKind::kStepDown       ? StepDown()
              : kind == CommandKind::kSetMinInSync ? SetMinInSync()
              : kind == CommandKind::kRemoveMember ? RemoveMember()
                                                   : ForceLeadership(stored);
  if (!step.ok()) running_->result = step.status();
  running_->has_acted = running_->has_acted || (step.ok() && step->has_value());
  return std::move(step).value_or(std::nullopt);
}

OperatorCommands::Step OperatorCommands::Succeed() {
  running_->result = absl::OkStatus();
  return std::nullopt;
}

OperatorCommands::Step OperatorCommands::StepDown() {
  const ReplicaProtocol& protocol = *state_.protocol;
  const absl::Duration now = state_.clock->Monotonic();
  if (!protocol.is_leader()) {
    state_.is_draining = false;
    return protocol.leadership().leader == 0 ? std::nullopt : Succeed();
  }
  if (running_->has_acted && !state_.is_draining) {
    return absl::UnavailableError("no follower has taken over, so this replica leads again");
  }
  if (!state_.followers.HasSuccessor(protocol, now)) {
    return absl::FailedPreconditionError("no in-sync follower could take over");
  }
  // The outcome of a write that is still in progress would be unknown.
  state_.is_draining = true;
  const absl::Duration left = running_->since + state_.followers.max_lag() - now;
  if (!state_.applying.empty() && left > absl::ZeroDuration()) {
    state_.coordinate_task.Schedule(left);
    return std::nullopt;
  }
  state_.yields_until = now + state_.options.replica_lag_time_max / 2;
  return protocol.Vacate();
}

OperatorCommands::Step OperatorCommands::SetMinInSync() {
  EVENTLOG_RETURN_IF_ERROR(CheckElected());
  Leadership next = state_.protocol->Renew();
  const int32_t count = running_->command.count;
  if (count == next.roster.min_in_sync) return Succeed();
  const int32_t lowest = LowestMinInSync(next.members.size());
  const int64_t highest = std::max<int64_t>(std::ssize(next.members), next.roster.min_in_sync);
  // A member that has just died is about to leave the ISR.
  const auto is_dying = [](const auto& each) { return each.is_in_sync && !each.is_online; };
  if (count >= 1 && count < lowest && std::ranges::any_of(DescribeSet(state_).replicas, is_dying)) {
    return std::nullopt;
  }
  if (count < lowest || count > highest) {
    return MakeError(ErrorReason::kInvalidOption,
                     fmt::format("the minimum must be {} to {} while {} replicas are in sync",
                                 lowest, highest, next.members.size()));
  }
  next.roster.min_in_sync = count;
  return next;
}

OperatorCommands::Step OperatorCommands::RemoveMember() {
  EVENTLOG_RETURN_IF_ERROR(CheckElected());
  const std::string& name = running_->command.name;
  const ReplicaSetDescription set = DescribeSet(state_);
  const auto member = std::ranges::find(set.replicas, name, &ReplicaDescription::name);
  if (member == set.replicas.end()) {
    if (running_->has_acted) return Succeed();
    std::vector<std::string> names;
    names.reserve(set.replicas.size());
    for (const ReplicaDescription& replica : set.replicas) names.push_back(replica.name);
    return absl::NotFoundError(fmt::format("there is no replica named {}; the members are {}", name,
                                           fmt::join(names, ", ")));
  }
  // It may have stopped just now.
  const absl::Duration lease = state_.options.replica_lag_time_max;
  if (member->id == set.self || state_.peers.Find(member->id, running_->since + lease / 10)) {
    return absl::FailedPreconditionError(name + " is running; stop it first");
  }
  if (member->is_online) return std::nullopt;
  if (member->is_in_sync) {
    if (std::ssize(state_.protocol->leadership().members) > set.min_in_sync) return std::nullopt;
    return absl::FailedPreconditionError(
        name + " is one of the minimum of in-sync replicas; add another one, or lower the minimum");
  }
  Leadership next = state_.protocol->Renew();
  next.roster.Remove(member->id);
  return next;
}

OperatorCommands::Step OperatorCommands::ForceLeadership(const Leadership& stored) {
  if (state_.protocol->is_leader()) return Succeed();
  if (stored.version != running_->version) {
    return absl::FailedPreconditionError(
        fmt::format("replica {} is the leader, and renews its lease", stored.address));
  }
  // A leader would renew its lease in this time, and every reachable replica greets.
  const absl::Duration left =
      running_->since + state_.options.replica_lag_time_max / 2 - state_.clock->Monotonic();
  if (left <= absl::ZeroDuration()) return recovery_.Force(stored, running_->since);
  state_.coordinate_task.Schedule(left);
  return std::nullopt;
}

}  // namespace eventlog::inline v1::internal
