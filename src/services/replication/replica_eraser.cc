#include "replication/replica_eraser.h"

#include <algorithm>
#include <string>

#include "base/error.h"
#include "engine/call.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/replicas/replica_erasures.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr absl::Duration kErasurePause = absl::Milliseconds(10);

}  // namespace

// A full copy may have a request without the records that it refers to.
std::optional<int64_t> ReplicaEraser::EndOfRequests() const {
  const auto has_caught_up = [this] {
    MutexLock lock(&state_.mutex);
    return state_.has_caught_up;
  };
  if (!has_caught_up()) return std::nullopt;
  const int64_t end = state_.engine->erasures().end();
  return has_caught_up() ? std::optional(end) : std::nullopt;
}

void ReplicaEraser::RunIfRequested() {
  const std::optional<int64_t> end = EndOfRequests();
  MutexLock lock(&state_.mutex);
  if (!end.has_value() || begun_ != finished_) return;
  const bool is_due =
      state_.erasure_error.ok()
          ? *end > state_.notes.erased || state_.notes.needs_purge || !state_.has_erased
          : *end > std::max(state_.notes.erased, state_.erasure_failed);
  if (is_due) task_.Schedule(absl::ZeroDuration());
}

void ReplicaEraser::OnErasure() {
  MutexLock lock(&state_.mutex);
  if (state_.stopped || !state_.protocol.has_value()) return;
  ++erasures_;
  if (!std::exchange(state_.notes.needs_purge, true)) state_.WriteNotes();
  if (begun_ == finished_) task_.Schedule(absl::ZeroDuration());
}

void ReplicaEraser::Run() {
  if (!state_.NewestApplied().has_value()) return task_.Schedule(kErasurePause);
  if (!round_.has_value()) round_ = Begin();
  absl::Status purged;
  if (round_->last.has_value()) {
    const std::optional<EntryId> applied = state_.NewestApplied();
    if (applied < round_->last) return task_.Schedule(kErasurePause);
    purged = Purge(*round_->last, *applied);
  }
  Finish(*std::exchange(round_, std::nullopt), purged);
}

// A replica that was away while the leader met a compaction deadline always needs a full copy,
// because the leader has purged its entries.
bool ReplicaEraser::IsFirstAfterCopy() const {
  MutexLock lock(&state_.mutex);
  return state_.has_copied && !state_.has_erased;
}

ReplicaEraser::Round ReplicaEraser::Begin() {
  Round round;
  int64_t begin = 0;
  {
    MutexLock lock(&state_.mutex);
    round.number = ++begun_;
    begin = state_.notes.erased;
  }
  round.end = EndOfRequests();
  if (round.end > begin) {
    round.status =
        state_.UseLog([&] { return state_.engine->erasures().Execute(begin, *round.end); });
  }
  if (round.end.has_value() && IsFirstAfterCopy()) {
    round.status.Update(state_.UseLog([&] { return state_.engine->erasures().MeetDeadlines(); }));
  }
  {
    MutexLock lock(&state_.mutex);
    round.erasures = erasures_;
    if (!state_.notes.needs_purge) return round;
  }
  const absl::Status rolled = state_.store->Roll();
  round.status.Update(rolled);
  MutexLock lock(&state_.mutex);
  if (rolled.ok()) round.last = state_.protocol->chain().last();
  return round;
}

absl::Status ReplicaEraser::Purge(const EntryId& last, const EntryId& applied) {
  EVENTLOG_RETURN_IF_ERROR(state_.UseLog([&] { return state_.engine->checkpointer()->Make(); }));
  int64_t kept_from = 0;
  {
    MutexLock lock(&state_.mutex);
    ReplicaProtocol& protocol = *state_.protocol;
    // Another leader may have replaced `last`.
    const EntryId base = protocol.chain().Has(last) ? last : applied;
    state_.notes.base = std::max(state_.notes.base, base);
    EVENTLOG_RETURN_IF_ERROR(state_.store->WriteNotes(state_.notes));
    kept_from = state_.store->Forget(base);
    const absl::Duration now = state_.clock->Monotonic();
    EntryId needed = state_.followers.OldestNeeded(protocol, base, now);
    for (const auto& [copy, served] : state_.served_copies) {
      if (now - served <= state_.options.replica_lag_time_max) needed = std::min(needed, copy);
    }
    protocol.ForgetAll(needed);
  }
  EVENTLOG_RETURN_IF_ERROR(state_.store->DeleteBelow(kept_from));
  return state_.store->EraseLeftovers();
}

void ReplicaEraser::Finish(const Round& round, const absl::Status& purged) {
  MutexLock lock(&state_.mutex);
  const ReplicaNotes before = state_.notes;
  state_.erasure_error = OwnCopy(round.status.ok() ? purged : round.status);
  if (round.last.has_value() && purged.ok() && round.erasures == erasures_) {
    state_.notes.needs_purge = false;
  }
  if (state_.erasure_error.ok()) {
    state_.notes.erased = std::max(state_.notes.erased, round.end.value_or(0));
    state_.has_erased = state_.has_erased || (round.end.has_value() && state_.has_caught_up);
    backoff_.Reset();
  }
  state_.erasure_failed = state_.erasure_error.ok() ? 0 : round.end.value_or(0);
  if (state_.notes != before) state_.WriteNotes();
  finished_ = round.number;
  state_.changed.NotifyAll();
  if (!state_.erasure_error.ok()) {
    task_.Schedule(backoff_.Next());
  } else if (state_.notes.needs_purge) {
    task_.Schedule(absl::ZeroDuration());
  }
  if (round.end > before.erased) state_.Announce();
  state_.follow_task.Schedule(absl::ZeroDuration());  // it may settle now, or have more requests
}

std::optional<absl::Status> ReplicaEraser::ResultOfFollowers(int64_t end) const {
  absl::Status result;
  for (const ReplicaId replica : state_.protocol->AwaitedFollowers()) {
    const Hello* const hello = state_.peers.Find(replica);
    if (hello != nullptr && hello->erased >= end) continue;
    if (replica == state_.protocol->joining() && !state_.protocol->pending().has_value()) continue;
    if (hello == nullptr || hello->erasure_failed < end) return std::nullopt;
    result.Update(absl::UnavailableError(
        fmt::format("replica {} cannot erase its copies, and keeps trying: {}",
                    NameOfReplica(replica, hello->address), hello->error)));
  }
  return result;
}

void ReplicaEraser::ReportAbsent() const {
  const Roster& roster = state_.protocol->leadership().roster;
  for (const Roster::Member& member : roster.members) {
    if (state_.protocol->IsMember(member.id)) continue;
    state_.Report(LogEvent::Kind::kErasureIncomplete,
                  fmt::format("replica {} is not in sync, and keeps the erased records until it "
                              "catches up",
                              roster.NameOf(member.id)));
  }
}

absl::Status ReplicaEraser::AwaitErasure(int64_t end) {
  int64_t earlier_rounds = 0;
  int64_t term = 0;
  {
    MutexLock lock(&state_.mutex);
    earlier_rounds = begun_;
    term = state_.Term();
  }
  const absl::Duration deadline = state_.clock->Monotonic() + state_.options.replica_lag_time_max;
  std::optional<absl::Status> result;
  const auto is_decided = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    // A follower's purge waits until a leader has decided its newest entry.
    const bool is_stuck = finished_ <= earlier_rounds && !state_.takes_changes &&
                          state_.clock->Monotonic() > deadline;
    if (!state_.failure.ok() || (end > 0 ? term == 0 || state_.Term() != term : is_stuck)) {
      result = MakeError(ErrorReason::kTimedOut,
                         "the leader has changed or is unavailable; the erasure continues later");
    } else if (finished_ > earlier_rounds) {
      const bool is_complete = end == 0 || !state_.erasure_error.ok();
      result = is_complete ? OwnCopy(state_.erasure_error) : ResultOfFollowers(end);
    }
    return result.has_value();
  };
  for (bool needs_round = true; !result.has_value();) {
    if (state_.engine->gate()->is_shut()) return ClosedError("the log");
    if (needs_round) task_.Schedule(absl::ZeroDuration());
    state_.Wait(state_.clock->Monotonic() + kErasurePause, is_decided);
    MutexLock lock(&state_.mutex);
    needs_round = begun_ == earlier_rounds;
  }
  MutexLock lock(&state_.mutex);
  if (result->ok() && end > 0) ReportAbsent();
  return *std::move(result);
}

}  // namespace eventlog::inline v1::internal
