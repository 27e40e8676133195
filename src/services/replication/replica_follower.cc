#include "replication/replica_follower.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "backup/replica_state.h"
#include "base/error.h"
#include "engine/offsets/reservation_expiry.h"
#include "engine/replicas/replica_applier.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

void ReplicaFollower::Follow() {
  state_.follow_task.Schedule(std::min(state_.options.replica_lag_time_max / 8, kMaxPollWait / 2));
  TakeResponse();
  leading_.RespondToPulls();
  ChangeRole();
  ApplyCommitted();
  Settle();
  ChangeRole();
  SendPull();
  eraser_.RunIfRequested();
}

void ReplicaFollower::TakeResponse() {
  std::optional<absl::StatusOr<std::string>> bytes;
  {
    MutexLock lock(&state_.mutex);
    bytes = std::exchange(response_, std::nullopt);
  }
  if (!bytes.has_value()) return;
  const absl::Status room = bytes->ok() ? state_.store->EnsureJournalSpace() : absl::OkStatus();
  absl::Status taken = bytes->status();
  if (taken.ok()) taken = room;
  if (taken.ok()) taken = copy_ == nullptr ? TakeEntries(**bytes) : TakeCopy(**bytes);
  if (!taken.ok()) copy_.reset();
  MutexLock lock(&state_.mutex);
  state_.leader_error = OwnCopy(taken);
  const absl::Duration now = state_.clock->Monotonic();
  if (bytes->ok()) {
    responded_ = now;
    expects_large_response_ = (*bytes)->size() > ReplicaProtocol::kMaxResponseBytes / 16;
  }
  if (taken.ok()) return;
  next_pull_ = now + kReplicaRetry;
  if (!room.ok()) is_full_until_ = now + state_.options.replica_lag_time_max;
  if (!bytes->ok() && now - responded_ < state_.options.replica_lag_time_max) {
    state_.coordinate_task.Schedule(absl::ZeroDuration());  // the leader may have left
  }
}

absl::Status ReplicaFollower::TakeEntries(std::string_view bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(PullResponse response, DecodePullResponse(bytes));
  {
    MutexLock lock(&state_.mutex);
    // Ignore the response if this replica has become the leader since it sent the fetch.
    if (state_.protocol->is_leader()) return absl::OkStatus();
    // If a full copy is incomplete and another replica has been promoted since it began, the copy
    // can continue only if the new leader's log has every change that was copied so far.
    const bool has_other_copy = state_.notes.IsIncomplete(state_.protocol->chain().last()) &&
                                response.lineage.log != state_.notes.lineage.log &&
                                (response.lineage.parent != state_.notes.lineage.log ||
                                 state_.notes.copied > response.lineage.parent_end);
    const bool is_unrelated = response.verdict == Verdict::kOtherLog && response.epoch == 0;
    if (is_unrelated || has_other_copy) {
      state_.Fail(MakeError(
          ErrorReason::kWrongLog,
          state_.log_options.directory +
              ": the leader has a different log, or lacks records that this replica has. To keep "
              "this replica's data, stop the leader and make this replica lead. To follow the "
              "leader instead, back up any data that you need and remove this replica's "
              "directory"));
      return absl::OkStatus();
    }
    state_.SetLineage(response.lineage, /*follows=*/true);
    if (response.verdict == Verdict::kCopy || state_.notes.copies) return BeginCopy();
    const EntryId leader_committed = response.committed;
    // Until then, a new leader does not know all entries that its predecessors have committed.
    const bool has_committed = leader_committed.epoch == response.epoch &&
                               response.epoch >= state_.protocol->chain().last().epoch;
    const bool is_last = response.entries.empty();
    state_.are_all_in_sync = response.are_all_in_sync;
    if (!state_.protocol->OnResponse(std::move(response))) {
      return MakeError(ErrorReason::kWrongLog,
                       "the leader lacks committed entries that this follower has; check whether "
                       "the leader's directory was restored from a backup");
    }
    if (has_committed && !settles_at_.has_value()) settles_at_ = leader_committed;
    // Under continuous writes, no response is the last.
    const bool is_reached = has_committed && state_.applied >= newest_.committed;
    if (is_last || is_reached) newest_ = {leader_committed, asked_};
    state_.WriteEntries();
  }
  state_.SyncEntries();
  return absl::OkStatus();
}

absl::Status ReplicaFollower::BeginCopy() {
  Unsettle();
  EVENTLOG_RETURN_IF_ERROR(
      MarkUnsettled(state_.log_options.file_system, state_.log_options.directory));
  state_.notes.copies = true;  // remains set until a copy completes, even with a new leader
  EVENTLOG_RETURN_IF_ERROR(state_.store->WriteNotes(state_.notes));
  copy_ = std::make_unique<CopyTarget>(state_.engine);
  return absl::OkStatus();
}

absl::Status ReplicaFollower::TakeCopy(std::string_view bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(CopyResponse response, DecodeCopyResponse(bytes));
  {
    MutexLock lock(&state_.mutex);
    if (response.upto > state_.notes.copied) {
      state_.notes.copied = response.upto;
      EVENTLOG_RETURN_IF_ERROR(state_.store->WriteNotes(state_.notes));
    }
  }
  EVENTLOG_RETURN_IF_ERROR(state_.UseLog([&] { return copy_->Take(std::move(response)); }));
  if (state_.options.copy_bytes_per_second > 0) {
    const double share = static_cast<double>(bytes.size()) /
                         static_cast<double>(state_.options.copy_bytes_per_second);
    MutexLock lock(&state_.mutex);
    next_pull_ = state_.clock->Monotonic() + absl::Seconds(share);
  }
  // Send the next request before writing this data, so that the leader reads from its disk
  // concurrently.
  SendPull();
  bool is_complete = false;
  EVENTLOG_RETURN_IF_ERROR(state_.UseLog([&]() -> absl::Status {
    EVENTLOG_ASSIGN_OR_RETURN(is_complete, copy_->Store());
    return absl::OkStatus();
  }));
  if (!is_complete) return absl::OkStatus();
  MutexLock lock(&state_.mutex);
  const EntryId base = copy_->copy();
  state_.notes.copied = copy_->deletions_upto();
  copy_.reset();
  state_.notes.base = state_.notes.applied = base;
  state_.notes.copies = false;
  state_.has_copied = true;
  if (const absl::Status begun = state_.store->Reset(state_.notes); !begun.ok()) {
    state_.FailStore(begun);
    return begun;
  }
  const Leadership record = state_.protocol->leadership();
  state_.protocol.emplace(state_.store->replica_id(), EntryChain(base), base);
  state_.protocol->OnLeadership(record);
  state_.applied = base;
  return absl::OkStatus();
}

void ReplicaFollower::ApplyCommitted() {
  for (;;) {
    ReplicatedEntry entry;
    bool is_applied = false;
    {
      MutexLock lock(&state_.mutex);
      last_active_ = state_.clock->Monotonic();
      if (follows_ && state_.applied >= newest_.committed)
        state_.fresh = std::max(state_.fresh, newest_.asked);
      const ReplicatedEntry* const next = state_.protocol->chain().After(state_.applied);
      if (!follows_ || next == nullptr || next->name > state_.protocol->committed()) {
        // Clear the error only when all committed entries are applied. Reapplying an old entry may
        // succeed even though the entry that failed would fail again.
        state_.apply_error = absl::OkStatus();
        return;
      }
      entry = *next;
      is_applied = RepetitionOf(entry.body.bytes()) == Repetition::kOldConfigs &&
                   entry.name <= state_.notes.topics;
    }
    const absl::Status applied = state_.UseLog([&] {
      if (is_applied) return absl::OkStatus();
      return entry.name.number == 0
                 ? state_.engine->applier().BeginEpoch(static_cast<int32_t>(entry.name.epoch))
                 : state_.engine->applier().Apply(entry.body.bytes());
    });
    MutexLock lock(&state_.mutex);
    if (!applied.ok()) {
      state_.apply_error = OwnCopy(applied);
      if (IsDamage(applied)) state_.Fail(applied);
      // The failure may have poisoned the log, and reopening it may lose changes that were applied
      // but not yet durable. So rewind to the last entry known to be durably applied, and
      // apply the later entries again.
      state_.Rewind();
      return;
    }
    state_.applied = entry.name;
    if (!is_applied) state_.NoteApplied(state_.applied, RepetitionOf(entry.body.bytes()));
  }
}

void ReplicaFollower::Unsettle() {
  is_settled_ = state_.has_caught_up = state_.has_erased = false;
  settles_at_.reset();
}

bool ReplicaFollower::HasCaughtUp() const {
  if (state_.notes.copies || state_.engine->health().poisoned()) return false;
  if (state_.protocol->leads())
    return state_.takes_changes || state_.applied == state_.protocol->chain().last();
  return settles_at_.has_value() && state_.applied >= *settles_at_;
}

bool ReplicaFollower::CanSettle() const {
  return !is_settled_ && HasCaughtUp() && (state_.protocol->leads() || state_.has_erased);
}

// Allows backups of the log. If the file cannot be written, the next call retries.
void ReplicaFollower::Settle() {
  {
    MutexLock lock(&state_.mutex);
    state_.has_caught_up = state_.has_caught_up || HasCaughtUp();
    if (!CanSettle()) return;
  }
  state_
      .UseLog([this] {  // so that the generation does not change
        MutexLock lock(&state_.mutex);
        if (!CanSettle()) return absl::OkStatus();
        is_settled_ = MarkSettled(state_.log_options.file_system, state_.log_options.directory,
                                  state_.engine->generation(),
                                  fmt::format("{}.{}", state_.applied.epoch, state_.applied.number))
                          .ok();
        return absl::OkStatus();
      })
      .IgnoreError();
}

// Switches the log between the leader and follower roles. The log starts to accept client writes
// once this replica is the leader and has applied all earlier entries. It starts to apply another
// leader's entries once all in-flight client writes have finished.
void ReplicaFollower::ChangeRole() {
  bool begins_to_follow = false;
  {
    MutexLock lock(&state_.mutex);
    if (!state_.protocol->leads()) state_.takes_changes = false;
    begins_to_follow = !follows_ && !state_.takes_changes && state_.applying.empty();
    const bool begins_to_lead =
        follows_ && state_.protocol->leads() && state_.applied == state_.protocol->chain().last();
    if (!begins_to_follow && !begins_to_lead) return;
  }
  Settle();  // so that a backup succeeds once AwaitLeadership has returned
  state_.engine->applier().SetFollows(begins_to_follow);
  if (!begins_to_follow) internal::ExpireReservationsLater(state_.engine);
  MutexLock lock(&state_.mutex);
  follows_ = begins_to_follow;
  state_.takes_changes = !begins_to_follow && state_.protocol->leads();
  if (follows_) {  // rewind: as leader, it may have failed to apply committed entries
    state_.Rewind();
  }
  state_.Report(follows_ ? LogEvent::Kind::kFollower : LogEvent::Kind::kLeader,
                follows_ ? "this replica is no longer the leader"
                         : fmt::format("this replica leads in epoch {}",
                                       state_.protocol->chain().last().epoch));
  state_.Announce();
  state_.changed.NotifyAll();
}

Pull ReplicaFollower::MakePull(bool leaves) const {
  Pull pull = state_.protocol->MakePull();
  pull.log = state_.notes.lineage.log;
  pull.leaves = leaves;
  pull.may_lead =
      !state_.options.advertised_address.empty() || state_.options.coordinator == nullptr;
  return pull;
}

// Returns the next request for the leader, if one is due.
std::optional<std::string> ReplicaFollower::NextRequest() {
  const absl::Duration lease = state_.options.replica_lag_time_max;
  const absl::Duration now = state_.clock->Monotonic();
  const absl::Duration due = awaits_response_ ? pulled_ + retry_timeout_ : next_pull_;
  if (now < due) {
    state_.follow_task.Schedule(due - now);
    return std::nullopt;
  }
  // A follower that cannot store or apply entries could not take over, so it leaves the ISR.
  const bool is_failing = copy_ == nullptr && (now < is_full_until_ || !state_.apply_error.ok());
  if (is_failing || state_.engine->health().poisoned()) {
    ++last_pull_;
    awaits_response_ = false;
    next_pull_ = now + lease / 10;
    return Encode(MakePull(/*leaves=*/true));
  }
  std::string request;
  if (copy_ == nullptr) {
    request = Encode(MakePull(/*leaves=*/false));
  } else if (const std::optional<CopyRequest> next = copy_->Next(); next.has_value()) {
    request = Encode(*next);
  } else {
    return std::nullopt;
  }
  ++last_pull_;
  // On a slow link, a response may arrive after the request has been retried. Remember the number
  // of the first attempt, so that the response to any attempt is accepted.
  if (awaits_response_) {
    state_.leader_error =
        MakeError(ErrorReason::kTimedOut, "no response from the leader at " + state_.leader);
  } else {
    oldest_pull_ = last_pull_;
    asked_ = now;
  }
  const bool is_slow = awaits_response_ && copy_ != nullptr;
  // Retry early, so that a few lost messages do not look like a failure. But on a slow link, the
  // duplicates of large responses would delay each other.
  const absl::Duration timeout =
      expects_large_response_ ? lease / 2 : std::min(lease / 2, 2 * kMaxPollWait);
  retry_timeout_ = is_slow ? std::min(2 * retry_timeout_, absl::Minutes(1)) : timeout;
  pulled_ = now;
  awaits_response_ = true;
  return request;
}

void ReplicaFollower::SendPull() {
  std::optional<std::string> pull;
  std::string leader;
  uint64_t number = 0;
  {
    MutexLock lock(&state_.mutex);
    const bool follows = !state_.protocol->is_leader() && !state_.leader.empty();
    if (state_.engine->health().poisoned()) state_.changed.NotifyAll();  // for AwaitLeadership
    if (state_.stopped || !state_.failure.ok() || !follows) return;
    // The next request depends on this response. Repeating the previous one would produce a second
    // response, which a copy would apply to the next partition.
    if (response_.has_value()) return;
    pull = NextRequest();
    if (!pull.has_value()) return;
    leader = state_.leader;
    number = last_pull_;
  }
  state_.options.transport->Call(leader, *std::move(pull),
                                 [weak = self_, number](absl::StatusOr<std::string> response) {
                                   if (const auto node = weak.lock(); node != nullptr)
                                     node->OnResponse(number, std::move(response));
                                 });
}

void ReplicaFollower::OnResponse(uint64_t number, absl::StatusOr<std::string> response) {
  {
    MutexLock lock(&state_.mutex);
    if (number < oldest_pull_ || !awaits_response_) return;
    awaits_response_ = false;
    response_ = std::move(response);
  }
  state_.follow_task.Schedule(absl::ZeroDuration());
}

void ReplicaFollower::OnReopen() {
  MutexLock lock(&state_.mutex);
  state_.Resign();
  // Reopening the log may have lost changes that were applied but not yet durable, on a follower as
  // well as on a leader. Rewind, so that those entries are applied again.
  state_.Rewind();
  Unsettle();
  state_.changed.NotifyAll();
}

void ReplicaFollower::LeaveLeader() {
  Pull last;
  std::string leader;
  {
    MutexLock lock(&state_.mutex);
    if (!state_.protocol.has_value() || state_.protocol->is_leader() || state_.leader.empty())
      return;
    last = MakePull(/*leaves=*/true);
    leader = state_.leader;
  }
  auto delivered = std::make_shared<std::promise<void>>();
  const std::future<void> is_delivered = delivered->get_future();
  // The future becomes ready when the callback is destroyed, whether or not it was called.
  state_.options.transport->Call(
      leader, Encode(last),
      [delivered = std::move(delivered)](const absl::StatusOr<std::string>&) {});
  // Wait for delivery: the process may exit next, which would drop the message.
  if (state_.turns == nullptr) is_delivered.wait_for(std::chrono::seconds(1));
}

}  // namespace eventlog::inline v1::internal
