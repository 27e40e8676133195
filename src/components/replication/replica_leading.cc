// The leader role: commits changes, responds to fetches, serves full copies of the log, and
// discards old entries.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "replication/replica_node.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kMaxCopyRequests = 100;

}  // namespace

absl::Status ReplicaNode::Commit(std::string change, absl::FunctionRef<absl::Status()> make) {
  EVENTLOG_RETURN_IF_ERROR(store_->EnsureJournalSpace());
  const Repetition repetition = RepetitionOf(change);
  EntryId name;
  {
    MutexLock lock(&mutex_);
    if (!takes_changes_ || !protocol_->leads()) return NotLeaderError();
    name = protocol_->Append(std::move(change));
    applying_.insert(name);
    WriteEntries();
  }
  RespondToPulls();
  SyncEntries();
  bool committed = false;
  Wait(absl::InfiniteDuration(), [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const bool leads = protocol_->leads() && protocol_->chain().last().epoch == name.epoch;
    committed = leads && protocol_->committed() >= name;
    const bool is_next = repetition != Repetition::kOldQueues || *applying_.begin() == name;
    return !leads || (committed && is_next);
  });
  const bool is_applied = committed && make().ok();
  {
    MutexLock lock(&mutex_);
    if (is_applied) NoteApplied(name, repetition);
    // Step down if the entry is committed but could not be applied here. The other replicas have
    // the change, so this log is now behind theirs.
    if (committed && !is_applied) Resign();
    applying_.erase(name);
    changed_.NotifyAll();
  }
  if (!committed) {
    // ChangeRole may have waited for this call
    pulls_->Schedule(follow_task_, absl::ZeroDuration());
    return MakeError(
        ErrorReason::kTimedOut,
        "this replica is no longer the leader; the change may or may not have been applied");
  }
  RespondToPulls();
  return absl::OkStatus();
}

bool ReplicaNode::AreInSync(bool may_wait) {
  const auto are_in_sync = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return protocol_->leadership().members.size() > 1;
  };
  if (may_wait) {
    Wait(clock_->Monotonic() + options_.replica_lag_time_max,
         [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
           return are_in_sync() || !protocol_->leads();
         });
  }
  MutexLock lock(&mutex_);
  return are_in_sync();
}

bool ReplicaNode::HasUpdates(const Pull& pull, const PullResponse& response) {
  return !response.entries.empty() || response.committed > pull.committed ||
         response.verdict != Verdict::kFollow;
}

// Returns whether the follower's log is compatible with the leader's. If this leader was promoted
// and the follower still has the log from before the promotion, the follower must have no entry
// that this leader lacked at that time. Even uncommitted entries count, because the follower may
// already have applied them.
bool ReplicaNode::IsRelated(const Pull& pull) const {
  const Lineage& lineage = notes_.lineage;
  if (pull.log == lineage.log) return true;
  if (pull.log == Uuid()) return pull.committed == EntryId();
  return pull.log == lineage.parent && pull.synced <= lineage.parent_end;
}

void ReplicaNode::OnRequest(const std::string& request, const Transport::Answer& response) {
  const absl::StatusOr<Pull> pull = DecodePull(request);
  // A transport need not deliver errors, but any message tells the sender this replica's protocol.
  if (ReasonOf(pull.status()) == ErrorReason::kNewerFormat) return response(Encode(PullResponse()));
  if (!pull.ok()) {
    const absl::StatusOr<CopyRequest> copy = DecodeCopyRequest(request);
    if (!copy.ok()) return response(pull.status());
    MutexLock lock(&mutex_);
    if (stopped_ || copy_requests_.size() >= kMaxCopyRequests) return;
    copy_requests_.emplace_back(*copy, response);
    return copies_->Schedule(copy_task_, absl::ZeroDuration());
  }
  std::optional<PullResponse> reply;
  bool has_committed = false;
  {
    MutexLock lock(&mutex_);
    if (stopped_ || !protocol_.has_value()) return;
    const EntryId before = protocol_->committed();
    if (IsRelated(*pull)) {
      reply = protocol_->OnPull(*pull);
    } else if (protocol_->leads()) {
      reply.emplace().verdict = Verdict::kOtherLog;
    }
    has_committed = protocol_->committed() > before;
    if (has_committed) changed_.NotifyAll();
    if (reply.has_value()) {
      // Do not count the fetch of a follower with an incompatible log, so that it times out like an
      // unresponsive one.
      if (reply->verdict != Verdict::kOtherLog) last_fetch_[pull->replica] = clock_->Monotonic();
      if (pull->leaves) last_fetch_[pull->replica] = -absl::InfiniteDuration();
      if (pull->leaves || protocol_->CanAdd(pull->replica)) {
        slow_->Schedule(coordinate_task_, absl::ZeroDuration());
      }
      if (pull->leaves) return;
      reply->lineage = notes_.lineage;
      if (!HasUpdates(*pull, *reply)) {
        // This fetch replaces any earlier one from the same follower that is still waiting.
        std::erase_if(parked_, [&](const ParkedPull& parked) {
          return parked.pull.replica == pull->replica;
        });
        parked_.push_back({*pull, response, clock_->Monotonic()});
        return;
      }
    }
  }
  response(reply.has_value() ? absl::StatusOr<std::string>(Encode(*reply)) : NotLeaderError());
  if (has_committed) RespondToPulls();
}

// Responds to the long-polling fetches in parked_ for which there is now new data, or whose maximum
// wait has expired.
void ReplicaNode::RespondToPulls() {
  std::vector<std::pair<Transport::Answer, std::string>> responses;
  {
    MutexLock lock(&mutex_);
    const absl::Duration now = clock_->Monotonic();
    std::erase_if(parked_, [&](const ParkedPull& parked) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      std::optional<PullResponse> reply = protocol_->OnPull(parked.pull);
      if (!reply.has_value()) return true;
      const bool is_late =
          now - parked.since >= std::min(options_.replica_lag_time_max / 4, kMaxPollWait);
      if (!is_late && !HasUpdates(parked.pull, *reply)) return false;
      reply->lineage = notes_.lineage;
      responses.emplace_back(parked.response, Encode(*reply));
      return true;
    });
  }
  for (auto& [response, bytes] : responses) response(std::move(bytes));
}

// --- copy thread

// Returns the newest entry such that it and all earlier entries are applied to the log. With a
// manual clock, returns nullopt while a Commit is in progress. All tasks then run on the caller's
// thread, so this thread may be inside that Commit and hold the log's locks.
std::optional<EntryId> ReplicaNode::NewestApplied() const {
  MutexLock lock(&mutex_);
  if (turns_ != nullptr && !applying_.empty()) return std::nullopt;
  const EntryId applied = !takes_changes_     ? applied_
                          : applying_.empty() ? protocol_->committed()
                                              : protocol_->chain().Before(*applying_.begin());
  return std::min(applied, protocol_->committed());
}

CopySource::Newest ReplicaNode::NewestEntries() const {
  MutexLock lock(&mutex_);
  return {protocol_->chain().last(), notes_.applied};
}

void ReplicaNode::ServeCopies() {
  for (;;) {
    std::pair<CopyRequest, Transport::Answer> next;
    {
      MutexLock lock(&mutex_);
      if (copy_requests_.empty()) return;
      next = std::move(copy_requests_.front());
      copy_requests_.pop_front();
    }
    const std::optional<EntryId> applied = NewestApplied();
    absl::StatusOr<CopyResponse> response = absl::UnavailableError(
        "the leader cannot serve a full copy of its log at the moment; retry");
    if (applied.has_value()) {
      UseLog([&] {
        response =
            copy_source_.Answer(engine_, next.first, *applied, [this] { return NewestEntries(); });
        return absl::OkStatus();
      }).IgnoreError();
    }
    next.second(response.ok() ? absl::StatusOr<std::string>(Encode(*response)) : response.status());
  }
}

void ReplicaNode::DiscardEntries() {
  const std::optional<EntryId> applied = NewestApplied();
  if (!applied.has_value()) return copies_->Schedule(forget_task_, kRetry);
  const absl::Status checkpointed = UseLog([&] { return engine_->checkpointer()->Make(); });
  if (!checkpointed.ok()) return;  // retried when the next entry is written
  int64_t kept_from = 0;
  {
    MutexLock lock(&mutex_);
    const auto enough = static_cast<std::size_t>(log_options_.tuning.journal_bytes) / 2;
    protocol_->Forget(*applied, enough);
    kept_from = store_->Forget(protocol_->chain().base());
  }
  static_cast<void>(store_->DeleteBelow(kept_from));
}

}  // namespace eventlog::inline v1::internal
