#include "replication/replica_leader.h"

#include <algorithm>
#include <utility>

#include "base/error.h"

namespace eventlog::inline v1::internal {

absl::Status ReplicaLeader::Commit(std::string change, absl::FunctionRef<absl::Status()> make) {
  EVENTLOG_RETURN_IF_ERROR(state_.store->EnsureJournalSpace());
  const Repetition repetition = RepetitionOf(change);
  EntryId name;
  {
    MutexLock lock(&state_.mutex);
    if (!state_.takes_changes || !state_.protocol->leads() || state_.is_draining) {
      return NotLeaderError();
    }
    name = state_.protocol->Append(std::move(change));
    state_.followers.OnAppend(name, state_.clock->Monotonic());
    state_.applying.insert(name);
    state_.WriteEntries();
  }
  RespondToPulls();
  state_.SyncEntries();
  const bool committed = AwaitCommit(name, repetition);
  const bool is_applied = committed && make().ok();
  {
    MutexLock lock(&state_.mutex);
    if (is_applied) state_.NoteApplied(name, repetition);
    // Step down if the entry is committed but could not be applied here. The other replicas have
    // the change, so this log is now behind theirs.
    if (committed && !is_applied) state_.Resign();
    state_.applying.erase(name);
    if (state_.is_draining) state_.coordinate_task.Schedule(absl::ZeroDuration());
    state_.changed.NotifyAll();
  }
  if (!committed) {
    // ChangeRole may have waited for this call
    state_.follow_task.Schedule(absl::ZeroDuration());
    return MakeError(ErrorReason::kTimedOut,
                     "this replica is no longer the leader, or too few replicas respond; the "
                     "change may or may not have been applied");
  }
  RespondToPulls();
  return absl::OkStatus();
}

// Returns false if this replica stops leading first. Polls for slow followers, because a wakeup at
// each acknowledgement would slow down every commit.
bool ReplicaLeader::AwaitCommit(const EntryId& name, Repetition repetition) {
  bool committed = false;
  const auto is_decided = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    const bool leads =
        state_.protocol->leads() && state_.protocol->chain().last().epoch == name.epoch;
    committed = leads && state_.protocol->committed() >= name;
    const bool is_next = repetition != Repetition::kOldQueues || *state_.applying.begin() == name;
    return !leads || (committed && is_next);
  };
  const absl::Duration interval = state_.options.replica_lag_time_max / 50;
  absl::Duration acknowledged = absl::InfiniteDuration();  // by the first follower
  while (!state_.Wait(state_.clock->Monotonic() + interval, is_decided)) {
    MutexLock lock(&state_.mutex);
    if (committed || !state_.followers.IsOnSuccessor(*state_.protocol, name)) continue;
    const absl::Duration now = state_.clock->Monotonic();
    acknowledged = std::min(acknowledged, now);
    if (now - acknowledged < state_.followers.max_lag()) continue;
    state_.followers.OnStall(&*state_.protocol, name, now);
    state_.changed.NotifyAll();
    state_.coordinate_task.Schedule(absl::ZeroDuration());
  }
  return committed;
}

void ReplicaLeader::NoteFetch(const Pull& pull, const PullResponse& reply) {
  const absl::Duration now = state_.clock->Monotonic();
  bool changes_isr = false;
  if (pull.leaves) {
    state_.followers.OnLeave(pull.replica);
    state_.protocol->GiveUpJoining(pull.replica);
    changes_isr = state_.protocol->IsMember(pull.replica);
  } else if (reply.verdict != Verdict::kOtherLog) {  // otherwise it times out as if it were silent
    state_.followers.OnFetch(*state_.protocol, pull, !reply.entries.empty(), now);
    changes_isr = state_.followers.MayJoin(*state_.protocol, pull.replica, now);
  }
  if (changes_isr && state_.coordinator_error.ok()) {
    state_.coordinate_task.Schedule(absl::ZeroDuration());
  }
}

bool ReplicaLeader::AreInSync(int32_t count, bool may_wait) {
  const auto are_in_sync = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    return std::ssize(state_.protocol->leadership().members) >= count;
  };
  if (may_wait) {
    state_.Wait(state_.clock->Monotonic() + state_.options.replica_lag_time_max,
                [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
                  return are_in_sync() || !state_.protocol->leads();
                });
  }
  MutexLock lock(&state_.mutex);
  return are_in_sync();
}

bool ReplicaLeader::HasUpdates(const Pull& pull, const PullResponse& response) {
  return !response.entries.empty() || response.committed > pull.committed ||
         response.verdict != Verdict::kFollow;
}

// Returns whether the follower's log is compatible with the leader's. If this leader was promoted
// and the follower still has the log from before the promotion, the follower must have no entry
// that this leader lacked at that time. Even uncommitted entries count, because the follower may
// already have applied them.
bool ReplicaLeader::IsRelated(const Pull& pull) const {
  const Lineage& lineage = state_.notes.lineage;
  if (pull.log == lineage.log) return true;
  if (pull.log == Uuid()) return pull.committed == EntryId();
  return pull.log == lineage.parent && pull.synced <= lineage.parent_end;
}

void ReplicaLeader::OnPull(const Pull& pull, const Transport::Answer& response) {
  std::optional<PullResponse> reply;
  bool has_committed = false;
  if (const MutexLock lock(&state_.mutex); !state_.stopped && state_.protocol.has_value()) {
    const EntryId before = state_.protocol->committed();
    if (IsRelated(pull)) {
      reply = state_.protocol->OnPull(pull);
    } else if (state_.protocol->leads()) {
      reply.emplace().verdict = Verdict::kOtherLog;
    }
    if (reply.has_value()) NoteFetch(pull, *reply);
    has_committed = state_.protocol->committed() > before;
    if (has_committed) state_.changed.NotifyAll();
    // A new leader accepts writes once it has applied its first entry.
    if (has_committed && !state_.takes_changes) state_.follow_task.Schedule(absl::ZeroDuration());
    if (reply.has_value()) {
      if (pull.leaves) return;
      reply->lineage = state_.notes.lineage;
      if (!HasUpdates(pull, *reply)) {
        // This fetch replaces any earlier one from the same follower that is still waiting.
        std::erase_if(
            parked_, [&](const ParkedPull& parked) { return parked.pull.replica == pull.replica; });
        parked_.push_back({pull, response, state_.clock->Monotonic()});
        return;
      }
    }
  }
  response(reply.has_value() ? absl::StatusOr<std::string>(Encode(*reply)) : NotLeaderError());
  if (has_committed) RespondToPulls();
}

// Responds to the long-polling fetches in parked_ for which there is now new data, or whose maximum
// wait has expired.
void ReplicaLeader::RespondToPulls() {
  std::vector<std::pair<Transport::Answer, absl::StatusOr<std::string>>> responses;
  {
    MutexLock lock(&state_.mutex);
    const absl::Duration now = state_.clock->Monotonic();
    std::erase_if(
        parked_, [&](const ParkedPull& parked) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
          std::optional<PullResponse> reply = state_.protocol->OnPull(parked.pull);
          if (!reply.has_value()) {
            responses.emplace_back(parked.response, NotLeaderError());
            return true;
          }
          const bool is_late =
              now - parked.since >= std::min(state_.options.replica_lag_time_max / 4, kMaxPollWait);
          if (!is_late && !HasUpdates(parked.pull, *reply)) return false;
          reply->lineage = state_.notes.lineage;
          responses.emplace_back(parked.response, Encode(*reply));
          return true;
        });
  }
  for (auto& [response, bytes] : responses) response(std::move(bytes));
}

std::vector<ReplicaLeader::ParkedPull> ReplicaLeader::TakeParked() {
  MutexLock lock(&state_.mutex);
  return std::exchange(parked_, {});
}

}  // namespace eventlog::inline v1::internal
