#include "replication/leader_election.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "engine/replicas/replica_applier.h"
#include "format/file_names.h"
#include "format/replica_status.h"

namespace eventlog::inline v1::internal {
namespace {

// Number of epochs that a new leader skips if there may have been other leaders that it does not
// know of. The gap prevents it from reusing their epochs, which would duplicate entry IDs.
constexpr int64_t kUnknownEpochs = 1'000'000;
constexpr absl::Duration kReportAgain = absl::Minutes(1);

// Returns `error` if it needs an operator's intervention, or OK if it may be transient.
absl::Status RefusalOf(const absl::Status& error) {
  const bool is_refusal = absl::IsUnauthenticated(error) || absl::IsPermissionDenied(error) ||
                          absl::IsUnimplemented(error);
  return is_refusal ? OwnCopy(error) : absl::OkStatus();
}

}  // namespace

LeaderElection::LeaderElection(NodeState* state, ReplicaFollower* follower, Scheduler* thread)
    : state_(*state), follower_(*follower) {
  state_.coordinate_task = {thread, thread->Add([this] { Coordinate(); })};
  status_task_ = {thread, thread->Add([this] { WriteStatus(); })};
}

void LeaderElection::Begin() {
  MutexLock lock(&state_.mutex);
  seen_ = state_.clock->Monotonic();
  next_report_ = seen_ + state_.options.replica_lag_time_max;
}

void LeaderElection::Coordinate() {
  Coordinator* const coordinator = CurrentCoordinator();
  if (coordinator == nullptr) return;
  state_.coordinate_task.Schedule(state_.options.replica_lag_time_max / 5);
  const absl::StatusOr<Coordinator::Entry> entry = coordinator->Read();
  std::optional<Leadership> next;
  {
    MutexLock lock(&state_.mutex);
    if (state_.stopped || !state_.failure.ok()) return;
    if (state_.engine->health().poisoned() || !state_.apply_error.ok()) state_.Resign();
    const absl::StatusOr<Leadership> stored = entry.ok() ? ToLeadership(*entry) : entry.status();
    state_.coordinator_error = OwnCopy(stored.status());
    state_.refusal = RefusalOf(entry.status());
    if (stored.ok()) {
      TakeRecord(*stored);
      if (state_.failure.ok()) next = NextRecord(*stored);
    } else if (state_.clock->Monotonic() - seen_ > state_.options.replica_lag_time_max) {
      state_.Resign();  // another replica may have become the leader
    }
    state_.WriteEntries();
  }
  if (next.has_value()) {
    const absl::StatusOr<int64_t> version =
        coordinator->CompareAndSet(next->version, Encode(*next));
    MutexLock lock(&state_.mutex);
    if (version.ok()) {
      next->version = *version;
      TakeRecord(*next);
      state_.WriteEntries();
    } else {
      if (!absl::IsAborted(version.status())) state_.coordinator_error = OwnCopy(version.status());
      state_.refusal = RefusalOf(version.status());
      // The write to the coordinator failed, so a leader can neither renew its lease nor remove an
      // unresponsive replica from the ISR. It steps down once the lease has expired.
      const bool is_late = state_.clock->Monotonic() - seen_ > state_.options.replica_lag_time_max;
      if (state_.protocol->is_leader() && is_late) state_.Resign();
    }
  }
  state_.SyncEntries();
  state_.follow_task.Schedule(absl::ZeroDuration());
}

Coordinator* LeaderElection::CurrentCoordinator() {
  if (state_.options.coordinator != nullptr) return state_.options.coordinator;
  MutexLock lock(&state_.mutex);
  return state_.options.leader.empty() || state_.is_promoted ? &own_coordinator_ : nullptr;
}

absl::StatusOr<Leadership> LeaderElection::ToLeadership(const Coordinator::Entry& entry) {
  if (entry.version == 0) return Leadership();
  EVENTLOG_ASSIGN_OR_RETURN(Leadership stored, DecodeLeadership(entry.value));
  stored.version = entry.version;
  return stored;
}

void LeaderElection::TakeRecord(const Leadership& stored) {
  if (stored.version < seen_version_) {  // the coordinator has lost the record
    was_disconnected_ = state_.clock->Monotonic() - seen_ > state_.options.replica_lag_time_max;
  }
  if (stored.version != seen_version_) {
    seen_version_ = stored.version;
    seen_ = state_.clock->Monotonic();
  }
  if (stored.version == 0) return;
  const bool is_empty =
      state_.notes.lineage.log == Uuid() && state_.protocol->chain().last() == EntryId();
  if (is_empty || stored.leader == state_.protocol->id()) {
    // With a coordinator, always mark this replica as a follower. Even if it is the leader now,
    // another replica may take over later without this one noticing.
    state_.SetLineage(stored.lineage, state_.options.coordinator != nullptr ||
                                          stored.leader != state_.protocol->id());
  }
  if (stored.lineage.log != state_.notes.lineage.log) {
    // If the coordinator's record is older than the one this replica knows, RestoredRecord will
    // overwrite it.
    if (stored.version < state_.protocol->leadership().version) return;
    return state_.Fail(MakeError(
        ErrorReason::kWrongLog,
        state_.log_options.directory +
            ": the leadership record in the coordinator belongs to a different log. The replica "
            "that has the data must be opened first. If an empty replica was opened first, stop "
            "it, remove its directory and delete the coordinator's record"));
  }
  if (stored.leader == 0 && state_.protocol->leadership().leader != 0) {
    lost_leader_ = state_.protocol->leadership().leader;
  } else if (stored.leader != 0 && stored.leader != state_.protocol->id()) {
    lost_leader_ = 0;
  }
  const bool was_leader = state_.protocol->is_leader();
  state_.protocol->OnLeadership(stored);
  if (!state_.protocol->leads()) state_.takes_changes = false;
  // Discard stale fetch times: followers do not fetch from a replica that is not the leader.
  if (!was_leader) state_.last_fetch.clear();
  if (!was_leader && state_.protocol->is_leader() && lost_leader_ != 0) {
    state_.last_fetch[std::exchange(lost_leader_, 0)] =
        -absl::InfiniteDuration();  // so that it is removed from the ISR
    state_.coordinate_task.Schedule(absl::ZeroDuration());
  }
  if (state_.leader != stored.address) follower_.OnNewLeader();
  state_.leader = stored.address;
  state_.changed.NotifyAll();
}

// Returns the leadership record to store after the coordinator has lost it or was rolled back to an
// older version. Replicas that saw the lost record still know the ISR, and can restore it.
// Staggered timeouts make them try in this order: the current leader, the previous leader, any
// other ISR member, and last the replicas that were disconnected and so may have been removed from
// the ISR without knowing it.
std::optional<Leadership> LeaderElection::RestoredRecord(int64_t version) const {
  const Leadership& last = state_.protocol->leadership();
  const bool leads = state_.protocol->is_leader();
  std::optional<Leadership> again = leads ? last : state_.protocol->Claim();
  const absl::Duration timeout = state_.options.replica_lag_time_max * (was_disconnected_ ? 2 : 1) /
                                 (last.leader == state_.protocol->id() ? 2 : 1);
  if (!again.has_value() || (!leads && state_.clock->Monotonic() - seen_ <= timeout)) {
    return std::nullopt;
  }
  again->version = version;
  again->epoch = last.epoch + (leads ? 1 : kUnknownEpochs);
  again->address = state_.options.advertised_address;
  return again;
}

// Returns the leadership record that this replica should try to store in the coordinator, if any.
std::optional<Leadership> LeaderElection::NextRecord(const Leadership& stored) {
  const absl::Duration now = state_.clock->Monotonic();
  const ReplicaId id = state_.protocol->id();
  if (state_.engine->health().poisoned() || !state_.apply_error.ok()) return std::nullopt;
  if (state_.notes.IsIncomplete(state_.protocol->chain().last())) return std::nullopt;
  if (stored.version < state_.protocol->leadership().version) return RestoredRecord(stored.version);
  if (stored.version == 0) {
    const bool is_lost =
        state_.options.coordinator != nullptr && state_.notes.lineage.log != Uuid();
    // The coordinator has lost the leadership record. Before creating a new one, wait so that a
    // replica that remembers the old one can restore it; see RestoredRecord.
    if (is_lost && state_.notes.follows && now - seen_ <= 3 * state_.options.replica_lag_time_max) {
      return std::nullopt;
    }
    const int64_t epoch = std::max<int64_t>(state_.protocol->chain().last().epoch,
                                            state_.engine->applier().leader_epoch());
    Lineage lineage = state_.notes.lineage;
    if (state_.is_promoted) lineage = {Uuid(), lineage.log, state_.protocol->chain().last()};
    if (lineage.log == Uuid()) lineage.log = Uuid::Generate(state_.log_options.random);
    const int64_t step = state_.is_promoted || is_lost ? kUnknownEpochs : 1;
    return Leadership{0, epoch + step, id, {id}, lineage, state_.options.advertised_address};
  }
  if (!state_.protocol->is_leader()) {
    const bool is_late = now - seen_ > state_.options.replica_lag_time_max;
    const bool is_vacant = stored.leader == 0 || stored.leader == id || is_late;
    std::optional<Leadership> claim = is_vacant ? state_.protocol->Claim() : std::nullopt;
    if (!claim.has_value()) return std::nullopt;
    if (is_late && stored.leader != id && stored.leader != 0) lost_leader_ = stored.leader;
    claim->address = state_.options.advertised_address;
    return claim;
  }
  if (state_.protocol->pending().has_value()) return state_.protocol->pending();
  for (const ReplicaId member : stored.members) {
    const absl::Duration last_fetch = state_.last_fetch.try_emplace(member, now).first->second;
    if (member == id || now - last_fetch <= state_.options.replica_lag_time_max) continue;
    if (auto change = state_.protocol->Remove(member); change.has_value()) return change;
  }
  for (const auto& [replica, last_fetch] : state_.last_fetch) {
    if (now - last_fetch > state_.options.replica_lag_time_max) {
      state_.protocol->GiveUpJoining(replica);
      continue;
    }
    if (auto change = state_.protocol->Add(replica); change.has_value()) return change;
    state_.protocol->AwaitJoining(replica);
  }
  return state_.protocol->leadership();  // rewriting the unchanged record renews the lease
}

// Writes the status file. Errors are ignored, because the file is only informational.
void LeaderElection::WriteStatus() {
  const absl::Duration interval = state_.options.replica_lag_time_max / 5;
  status_task_.Schedule(interval);
  ReplicaStatus status = {.interval_ms = absl::ToInt64Milliseconds(interval)};
  {
    MutexLock lock(&state_.mutex);
    const absl::Duration lag = state_.clock->Monotonic() - state_.fresh;
    status.leads = state_.takes_changes;
    status.leader = state_.leader;
    status.epoch = state_.protocol->chain().last().epoch;
    status.in_sync = std::ssize(state_.protocol->leadership().members);
    status.lag_ms = lag == absl::InfiniteDuration() ? -1 : absl::ToInt64Milliseconds(lag);
    if (status.leads) status.lag_ms = 0;
    status.written_ms = absl::ToUnixMillis(state_.clock->Now());
    const absl::Status problem =
        state_.failure.ok() ? state_.engine->health().Check() : state_.failure;
    status.problem = std::string(problem.message());
    status.last_error = std::string(state_.LastError().message());
  }
  std::string text = ToText(status);
  // Pad with newlines, so that the write overwrites all of the previous status.
  text.resize(std::max<std::size_t>(text.size(), 1024), '\n');
  FileSystem* const files = state_.log_options.file_system;
  const std::string path = ReplicaStatusPath(state_.log_options.directory);
  auto file = files->OpenFile(path, FileSystem::Open::kExisting);
  if (!file.ok()) file = files->OpenFile(path, FileSystem::Open::kCreateNew);
  if (file.ok()) (*file)->WriteAt(0, {text}).IgnoreError();
  ReportError(status.problem.empty() ? status.last_error : status.problem);
}

// Reports `error` to the log's observer once errors have persisted for replica_lag_time_max, which
// is longer than a normal failover. Repeats the report every minute while they persist.
void LeaderElection::ReportError(const std::string& error) {
  const absl::Duration now = state_.clock->Monotonic();
  if (error.empty()) next_report_ = now + state_.options.replica_lag_time_max;
  if (now < next_report_) return;
  next_report_ = now + kReportAgain;
  state_.engine->notifier()->Report({.kind = LogEvent::Kind::kReplicaError, .message = error});
}

void LeaderElection::LeaveLead() {
  Leadership record;
  {
    MutexLock lock(&state_.mutex);
    if (!state_.protocol.has_value() || !state_.protocol->leads() ||
        state_.options.coordinator == nullptr)
      return;
    record = state_.protocol->leadership();
    state_.Resign();
  }
  record.leader = 0;
  record.address.clear();
  static_cast<void>(state_.options.coordinator->CompareAndSet(record.version, Encode(record)));
}

}  // namespace eventlog::inline v1::internal
