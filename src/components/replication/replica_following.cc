// The fetch thread. It stores the entries from the leader, applies committed entries to the log,
// and sends the next fetch. It also switches the log between the leader and follower roles.
#include <algorithm>
#include <utility>

#include "backup/replica_state.h"
#include "base/error.h"
#include "fmt/format.h"
#include "replication/replica_node.h"
#include "segment/batch_reader.h"

namespace eventlog::inline v1::internal {

void ReplicaNode::Follow() {
  pulls_->Schedule(follow_task_, std::min(options_.replica_lag_time_max / 8, kMaxPollWait / 2));
  TakeResponse();
  RespondToPulls();
  ChangeRole();
  ApplyCommitted();
  Settle();
  ChangeRole();
  SendPull();
}

void ReplicaNode::TakeResponse() {
  std::optional<absl::StatusOr<std::string>> bytes;
  {
    MutexLock lock(&mutex_);
    bytes = std::exchange(response_, std::nullopt);
  }
  if (!bytes.has_value()) return;
  const absl::Status room = bytes->ok() ? store_->EnsureJournalSpace() : absl::OkStatus();
  absl::Status taken = bytes->status();
  if (taken.ok()) taken = room;
  if (taken.ok()) taken = copy_ == nullptr ? TakeEntries(**bytes) : TakeCopy(**bytes);
  if (!taken.ok()) copy_.reset();
  MutexLock lock(&mutex_);
  leader_error_ = OwnCopy(taken);
  if (taken.ok()) return;
  // If this follower has no journal space, delay its next fetch long enough for the leader to
  // remove it from the ISR.
  const absl::Duration pause = room.ok() ? kRetry : 2 * options_.replica_lag_time_max;
  next_pull_ = clock_->Monotonic() + pause;
}

absl::Status ReplicaNode::TakeEntries(std::string_view bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(PullResponse response, DecodePullResponse(bytes));
  {
    MutexLock lock(&mutex_);
    // Ignore the response if this replica has become the leader since it sent the fetch.
    if (protocol_->is_leader()) return absl::OkStatus();
    // If a full copy is incomplete and another replica has been promoted since it began, the copy
    // can continue only if the new leader's log has every change that was copied so far.
    const bool has_other_copy = notes_.IsIncomplete(protocol_->chain().last()) &&
                                response.lineage.log != notes_.lineage.log &&
                                (response.lineage.parent != notes_.lineage.log ||
                                 notes_.copied > response.lineage.parent_end);
    const bool is_unrelated = response.verdict == Verdict::kOtherLog && response.epoch == 0;
    if (is_unrelated || has_other_copy) {
      Fail(MakeError(
          ErrorReason::kWrongLog,
          log_options_.directory +
              ": the leader has a different log, or lacks records that this replica has. To keep "
              "this replica's data, stop the leader and promote this replica. To follow the leader "
              "instead, back up any data that you need and remove this replica's directory"));
      return absl::OkStatus();
    }
    SetLineage(response.lineage, /*follows=*/true);
    if (response.verdict == Verdict::kCopy || notes_.copies) return BeginCopy();
    const EntryId leader_committed = response.committed;
    // Until then, a new leader does not know all entries that its predecessors have committed.
    const bool has_committed = leader_committed.epoch == response.epoch &&
                               response.epoch >= protocol_->chain().last().epoch;
    const bool is_last = response.entries.empty();
    if (!protocol_->OnResponse(std::move(response))) {
      return MakeError(ErrorReason::kWrongLog,
                       "the leader lacks committed entries that this follower has; check whether "
                       "the leader's directory was restored from a backup");
    }
    if (has_committed && !settles_at_.has_value()) settles_at_ = leader_committed;
    if (is_last) newest_ = {leader_committed, asked_};
    WriteEntries();
  }
  SyncEntries();
  return absl::OkStatus();
}

absl::Status ReplicaNode::BeginCopy() {
  is_settled_ = false;
  settles_at_.reset();
  EVENTLOG_RETURN_IF_ERROR(MarkUnsettled(log_options_.file_system, log_options_.directory));
  notes_.copies = true;  // remains set until a copy completes, even with a new leader
  EVENTLOG_RETURN_IF_ERROR(store_->WriteNotes(notes_));
  copy_ = std::make_unique<CopyTarget>(engine_);
  return absl::OkStatus();
}

absl::Status ReplicaNode::TakeCopy(std::string_view bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(CopyResponse response, DecodeCopyResponse(bytes));
  {
    MutexLock lock(&mutex_);
    if (response.upto > notes_.copied) {
      notes_.copied = response.upto;
      EVENTLOG_RETURN_IF_ERROR(store_->WriteNotes(notes_));
    }
  }
  EVENTLOG_RETURN_IF_ERROR(UseLog([&] { return copy_->Take(std::move(response)); }));
  if (options_.copy_bytes_per_second > 0) {
    const double share =
        static_cast<double>(bytes.size()) / static_cast<double>(options_.copy_bytes_per_second);
    MutexLock lock(&mutex_);
    next_pull_ = clock_->Monotonic() + absl::Seconds(share);
  }
  // Send the next request before writing this data, so that the leader reads from its disk
  // concurrently.
  SendPull();
  bool is_complete = false;
  EVENTLOG_RETURN_IF_ERROR(UseLog([&]() -> absl::Status {
    EVENTLOG_ASSIGN_OR_RETURN(is_complete, copy_->Store());
    return absl::OkStatus();
  }));
  if (!is_complete) return absl::OkStatus();
  MutexLock lock(&mutex_);
  const EntryId base = copy_->copy();
  notes_.copied = copy_->deletions_upto();
  copy_.reset();
  notes_.base = notes_.applied = base;
  notes_.copies = false;
  if (const absl::Status begun = store_->Reset(notes_); !begun.ok()) {
    FailStore(begun);
    return begun;
  }
  const Leadership record = protocol_->leadership();
  protocol_.emplace(store_->replica_id(), EntryChain(base), base);
  protocol_->OnLeadership(record);
  applied_ = base;
  return absl::OkStatus();
}

void ReplicaNode::ApplyCommitted() {
  for (;;) {
    ReplicatedEntry entry;
    bool is_applied = false;
    {
      MutexLock lock(&mutex_);
      if (follows_ && applied_ >= newest_.committed) fresh_ = std::max(fresh_, newest_.asked);
      const ReplicatedEntry* const next = protocol_->chain().After(applied_);
      if (!follows_ || next == nullptr || next->name > protocol_->committed()) {
        // Clear the error only when all committed entries are applied. Reapplying an old entry may
        // succeed even though the entry that failed would fail again.
        apply_error_ = absl::OkStatus();
        return;
      }
      entry = *next;
      is_applied =
          RepetitionOf(entry.body) == Repetition::kOldConfigs && entry.name <= notes_.topics;
    }
    const absl::Status applied = UseLog([&] {
      if (is_applied) return absl::OkStatus();
      return entry.name.number == 0
                 ? engine_->applier().BeginEpoch(static_cast<int32_t>(entry.name.epoch))
                 : engine_->applier().Apply(entry.body);
    });
    MutexLock lock(&mutex_);
    if (!applied.ok()) {
      apply_error_ = OwnCopy(applied);
      if (IsDamage(applied)) Fail(applied);
      // The failure may have poisoned the log, and reopening it may lose changes that were applied
      // but not yet durable. So rewind applied_ to the last entry known to be durably applied, and
      // apply the later entries again.
      applied_ = std::max(protocol_->chain().base(), notes_.applied);
      return;
    }
    applied_ = entry.name;
    if (!is_applied) NoteApplied(applied_, RepetitionOf(entry.body));
  }
}

bool ReplicaNode::CanSettle() const {
  if (is_settled_ || notes_.copies || engine_->health().poisoned()) return false;
  if (protocol_->leads()) return takes_changes_ || applied_ == protocol_->chain().last();
  return settles_at_.has_value() && applied_ >= *settles_at_;
}

// Allows backups of the log. If the file cannot be written, the next call retries.
void ReplicaNode::Settle() {
  {
    MutexLock lock(&mutex_);
    if (!CanSettle()) return;
  }
  UseLog([this] {  // so that the generation does not change
    MutexLock lock(&mutex_);
    if (!CanSettle()) return absl::OkStatus();
    is_settled_ =
        MarkSettled(log_options_.file_system, log_options_.directory, engine_->generation(),
                    fmt::format("{}.{}", applied_.epoch, applied_.number))
            .ok();
    return absl::OkStatus();
  })
      .IgnoreError();
}

// Switches the log between the leader and follower roles. The log starts to accept client writes
// once this replica is the leader and has applied all earlier entries. It starts to apply another
// leader's entries once all in-flight client writes have finished.
void ReplicaNode::ChangeRole() {
  bool begins_to_follow = false;
  {
    MutexLock lock(&mutex_);
    if (!protocol_->leads()) takes_changes_ = false;
    begins_to_follow = !follows_ && !takes_changes_ && applying_.empty();
    const bool begins_to_lead =
        follows_ && protocol_->leads() && applied_ == protocol_->chain().last();
    if (!begins_to_follow && !begins_to_lead) return;
  }
  Settle();  // so that a backup succeeds once AwaitLeadership has returned
  engine_->applier().SetFollows(begins_to_follow);
  MutexLock lock(&mutex_);
  follows_ = begins_to_follow;
  takes_changes_ = !begins_to_follow && protocol_->leads();
  if (follows_) {  // rewind: as leader, it may have failed to apply committed entries
    applied_ = std::max(protocol_->chain().base(), notes_.applied);
  }
  changed_.NotifyAll();
}

void ReplicaNode::SendPull() {
  std::string pull;
  std::string leader;
  uint64_t number = 0;
  {
    MutexLock lock(&mutex_);
    const bool follows = !protocol_->is_leader() && !leader_.empty();
    // A poisoned log fetches nothing until Log::Reopen.
    if (engine_->health().poisoned()) return changed_.NotifyAll();
    if (stopped_ || !failure_.ok() || !follows) return;
    // The next request depends on this response. Repeating the previous one would produce a second
    // response, which a copy would apply to the next partition.
    if (response_.has_value()) return;
    const absl::Duration now = clock_->Monotonic();
    const absl::Duration due = awaits_response_ ? pulled_ + retry_timeout_ : next_pull_;
    if (now < due) return pulls_->Schedule(follow_task_, due - now);
    if (copy_ != nullptr) {
      const std::optional<CopyRequest> next = copy_->Next();
      if (!next.has_value()) return;
      pull = Encode(*next);
    } else {
      Pull next = protocol_->MakePull();
      next.log = notes_.lineage.log;
      pull = Encode(next);
    }
    leader = leader_;
    number = ++last_pull_;
    // On a slow link, a response may arrive after the request has been retried. Remember the number
    // of the first attempt, so that the response to any attempt is accepted.
    if (!awaits_response_) {
      oldest_pull_ = number;
      asked_ = now;
    }
    const bool is_slow = awaits_response_ && copy_ != nullptr;
    retry_timeout_ = is_slow ? std::min(2 * retry_timeout_, absl::Minutes(1))
                             : options_.replica_lag_time_max / 2;
    pulled_ = now;
    awaits_response_ = true;
  }
  options_.transport->Call(leader, std::move(pull),
                           [weak = weak_from_this(), number](absl::StatusOr<std::string> response) {
                             if (const auto node = weak.lock(); node != nullptr)
                               node->OnResponse(number, std::move(response));
                           });
}

void ReplicaNode::OnResponse(uint64_t number, absl::StatusOr<std::string> response) {
  {
    MutexLock lock(&mutex_);
    if (number < oldest_pull_ || !awaits_response_) return;
    awaits_response_ = false;
    response_ = std::move(response);
  }
  pulls_->Schedule(follow_task_, absl::ZeroDuration());
}

}  // namespace eventlog::inline v1::internal
