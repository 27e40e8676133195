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
    if (!state_.takes_changes || !state_.protocol->leads()) return NotLeaderError();
    name = state_.protocol->Append(std::move(change));
    state_.applying.insert(name);
    state_.WriteEntries();
  }
  RespondToPulls();
  state_.SyncEntries();
  bool committed = false;
  state_.Wait(absl::InfiniteDuration(), [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    const bool leads =
        state_.protocol->leads() && state_.protocol->chain().last().epoch == name.epoch;
    committed = leads && state_.protocol->committed() >= name;
    const bool is_next = repetition != Repetition::kOldQueues || *state_.applying.begin() == name;
    return !leads || (committed && is_next);
  });
  const bool is_applied = committed && make().ok();
  {
    MutexLock lock(&state_.mutex);
    if (is_applied) state_.NoteApplied(name, repetition);
    // Step down if the entry is committed but could not be applied here. The other replicas have
    // the change, so this log is now behind theirs.
    if (committed && !is_applied) state_.Resign();
    state_.applying.erase(name);
    state_.changed.NotifyAll();
  }
  if (!committed) {
    // ChangeRole may have waited for this call
    state_.follow_task.Schedule(absl::ZeroDuration());
    return MakeError(
        ErrorReason::kTimedOut,
        "this replica is no longer the leader; the change may or may not have been applied");
  }
  RespondToPulls();
  return absl::OkStatus();
}

bool ReplicaLeader::AreInSync(bool may_wait) {
  const auto are_in_sync = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    return state_.protocol->leadership().members.size() > 1;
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
  {
    MutexLock lock(&state_.mutex);
    if (state_.stopped || !state_.protocol.has_value()) return;
    const EntryId before = state_.protocol->committed();
    if (IsRelated(pull)) {
      reply = state_.protocol->OnPull(pull);
    } else if (state_.protocol->leads()) {
      reply.emplace().verdict = Verdict::kOtherLog;
    }
    has_committed = state_.protocol->committed() > before;
    if (has_committed) state_.changed.NotifyAll();
    if (reply.has_value()) {
      // Do not count the fetch of a follower with an incompatible log, so that it times out like an
      // unresponsive one.
      if (reply->verdict != Verdict::kOtherLog)
        state_.last_fetch[pull.replica] = state_.clock->Monotonic();
      if (pull.leaves) state_.last_fetch[pull.replica] = -absl::InfiniteDuration();
      if (pull.leaves || state_.protocol->CanAdd(pull.replica)) {
        state_.coordinate_task.Schedule(absl::ZeroDuration());
      }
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
  std::vector<std::pair<Transport::Answer, std::string>> responses;
  {
    MutexLock lock(&state_.mutex);
    const absl::Duration now = state_.clock->Monotonic();
    std::erase_if(
        parked_, [&](const ParkedPull& parked) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
          std::optional<PullResponse> reply = state_.protocol->OnPull(parked.pull);
          if (!reply.has_value()) return true;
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
