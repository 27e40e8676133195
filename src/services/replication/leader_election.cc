#include "replication/leader_election.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "engine/replicas/replica_applier.h"
#include "fmt/ranges.h"

namespace eventlog::inline v1::internal {
namespace {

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
}

void LeaderElection::Begin() {
  MutexLock lock(&state_.mutex);
  seen_ = state_.clock->Monotonic();
}

void LeaderElection::Coordinate() {
  Coordinator* const coordinator = CurrentCoordinator();
  if (coordinator == nullptr) return;
  state_.coordinate_task.Schedule(state_.options.replica_lag_time_max / 5);
  const absl::StatusOr<Coordinator::Entry> entry = coordinator->Read();
  std::optional<Leadership> next;
  if (const MutexLock lock(&state_.mutex); !state_.stopped && state_.failure.ok()) {
    next = OnRead(entry);
    state_.WriteEntries();
  }
  if (next.has_value()) Store(coordinator, *std::move(next));
  state_.SyncEntries();
  state_.follow_task.Schedule(absl::ZeroDuration());
  commands_.FinishIfEnded();
}

std::optional<Leadership> LeaderElection::OnRead(const absl::StatusOr<Coordinator::Entry>& entry) {
  const bool is_healthy = !state_.engine->health().poisoned() && state_.apply_error.ok();
  if (!is_healthy) state_.Resign();
  const absl::StatusOr<Leadership> stored = entry.ok() ? ToLeadership(*entry) : entry.status();
  state_.coordinator_error = OwnCopy(stored.status());
  state_.refusal = RefusalOf(entry.status());
  if (!stored.ok()) {
    OnCoordinatorFailure();
    return std::nullopt;
  }
  if (!CheckLog(*stored)) return std::nullopt;
  const bool is_doubted = recovery_.Doubts(*stored, entry->may_be_rolled_back);
  // A leader can trust a record that is newer than its own.
  const Leadership& known = state_.protocol->leadership();
  const bool is_newer = state_.protocol->is_leader() && stored->version > known.version &&
                        stored->epoch >= known.epoch;
  if (!is_doubted || is_newer) TakeRecord(*stored);
  if (!is_healthy || !state_.failure.ok()) return std::nullopt;
  if (auto commanded = commands_.NextRecord(*stored); commanded.has_value()) return commanded;
  return is_doubted ? RecoveredRecord(*stored) : NextRecord(*stored);
}

void LeaderElection::Store(Coordinator* coordinator, Leadership next) {
  const absl::StatusOr<int64_t> version = coordinator->CompareAndSet(next.version, Encode(next));
  MutexLock lock(&state_.mutex);
  if (version.ok()) {
    // One change often enables the next, such as the removal of the previous leader.
    if (next != state_.protocol->leadership())
      state_.coordinate_task.Schedule(absl::ZeroDuration());
    next.version = *version;
    recovery_.Doubts(next, /*may_be_rolled_back=*/false);
    state_.coordinator_error = absl::OkStatus();
    TakeRecord(next);
    return state_.WriteEntries();
  }
  state_.refusal = RefusalOf(version.status());
  if (absl::IsAborted(version.status())) {
    return state_.coordinate_task.Schedule(kReplicaRetry);  // to learn which replica was faster
  }
  state_.coordinator_error = OwnCopy(version.status());
  OnCoordinatorFailure();
}

void LeaderElection::OnCoordinatorFailure() {
  const absl::Duration now = state_.clock->Monotonic();
  // If the leader still responds, let it renew its lease first when the coordinator is back.
  if (state_.leader_error.ok()) abstains_until_ = now + state_.options.replica_lag_time_max / 2;
  // Once the lease has expired, another replica may be the leader. But only an ISR member can be,
  // and it would no longer fetch. A silent one cannot be removed without the coordinator either.
  if (now - seen_ <= state_.options.replica_lag_time_max) return;
  if (!state_.followers.DoAllFetch(*state_.protocol, now)) state_.Resign();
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

// Returns false, and stops the replica, if the record belongs to another log.
bool LeaderElection::CheckLog(const Leadership& stored) {
  const Lineage& own = state_.notes.lineage;
  const bool is_empty = own.log == Uuid() && state_.protocol->chain().last() == EntryId();
  // After a forced promotion, the leader decides whether this replica can follow it.
  const bool is_related = stored.lineage.log == own.log || stored.lineage.log == own.parent ||
                          (stored.lineage.parent == own.log && own.log != Uuid());
  // An empty replica may have replaced a lost record, which this replica then restores.
  const Leadership& known = state_.protocol->leadership();
  const bool is_older = stored.version < known.version && stored.epoch <= known.epoch;
  if (is_empty || is_related || is_older || stored.version == 0 ||
      stored.leader == state_.protocol->id()) {
    return true;
  }
  state_.Fail(MakeError(
      ErrorReason::kWrongLog,
      state_.log_options.directory +
          ": the leadership record in the coordinator belongs to a different log. The replica "
          "that has the data must be opened first. If an empty replica was opened first, stop "
          "it, remove its directory and delete the coordinator's record"));
  return false;
}

void LeaderElection::TakeRecord(const Leadership& stored) {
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
  state_.SetRoster(stored.roster);
  if (!state_.failure.ok()) return;
  if (stored.leader == 0 && state_.protocol->leadership().leader != 0) {
    lost_leader_ = state_.protocol->leadership().leader;
  } else if (stored.leader != 0 && stored.leader != state_.protocol->id()) {
    lost_leader_ = 0;
    state_.yields_until = -absl::InfiniteDuration();  // the successor may step down in turn
  }
  // The next leader cannot commit until this replica has found it.
  if (stored.address.empty() && stored.leader == 0 &&
      state_.clock->Monotonic() - seen_ < state_.options.replica_lag_time_max) {
    state_.coordinate_task.Schedule(kReplicaRetry);
  }
  const bool was_leader = state_.protocol->is_leader();
  const Leadership& known = state_.protocol->leadership();
  const bool changes_isr =
      stored.members != known.members || stored.roster.min_in_sync != known.roster.min_in_sync;
  if (changes_isr || stored.epoch != known.epoch) state_.Announce();
  state_.protocol->OnLeadership(stored);
  if (!state_.protocol->leads()) state_.takes_changes = false;
  if (was_leader && !state_.protocol->is_leader()) state_.are_all_in_sync = false;
  if (was_leader && state_.protocol->is_leader() && changes_isr) ReportInSync();
  if (!was_leader && state_.protocol->is_leader()) {
    state_.followers.Begin(*state_.protocol, state_.clock->Monotonic());
    if (lost_leader_ != 0) state_.followers.OnLeave(std::exchange(lost_leader_, 0));
    state_.coordinate_task.Schedule(absl::ZeroDuration());
  }
  if (state_.leader != stored.address) follower_.OnNewLeader();
  state_.leader = stored.address;
  state_.changed.NotifyAll();
}

void LeaderElection::ReportInSync() const {
  const Leadership& record = state_.protocol->leadership();
  std::vector<std::string> names;
  for (const ReplicaId id : record.members) {
    const Hello* const hello = state_.peers.Find(id);
    names.push_back(hello == nullptr ? record.roster.NameOf(id)
                                     : NameOfReplica(id, hello->address));
  }
  std::ranges::sort(names);
  state_.Report(LogEvent::Kind::kInSyncChanged,
                fmt::format("in-sync replicas: {}; writes require {}", fmt::join(names, ", "),
                            record.roster.min_in_sync));
}

std::optional<Leadership> LeaderElection::RecoveredRecord(const Leadership& stored) {
  absl::StatusOr<Leadership> recovered = recovery_.Recover(stored);
  if (recovered.ok() && !follower_.IsStuck()) return *std::move(recovered);
  state_.coordinator_error = absl::UnavailableError(
      "the coordinator has lost the leadership record, or may have rolled it back: " +
      std::string(recovered.status().message()));
  state_.coordinate_task.Schedule(state_.options.replica_lag_time_max / 20);
  OnCoordinatorFailure();
  return std::nullopt;
}

Leadership LeaderElection::FirstRecord() const {
  const ReplicaId id = state_.protocol->id();
  const EntryId last = state_.protocol->chain().last();
  const int64_t epoch = std::max<int64_t>(last.epoch, state_.engine->applier().leader_epoch());
  Lineage lineage = state_.notes.lineage;
  if (state_.is_promoted) lineage = {Uuid(), lineage.log, last};
  if (lineage.log == Uuid()) lineage.log = Uuid::Generate(state_.log_options.random);
  Roster roster = state_.notes.roster;
  roster.min_in_sync = 1;
  roster.Put(id, state_.options.advertised_address);
  return {.epoch = epoch + (state_.is_promoted ? kUnknownEpochs : 1),
          .leader = id,
          .members = {id},
          .lineage = lineage,
          .address = state_.options.advertised_address,
          .roster = std::move(roster)};
}

// Returns the leadership record that this replica should try to store in the coordinator, if any.
std::optional<Leadership> LeaderElection::NextRecord(const Leadership& stored) {
  if (state_.IsIncomplete()) return std::nullopt;
  if (stored.version == 0) return FirstRecord();
  const absl::Duration now = state_.clock->Monotonic();
  return state_.protocol->is_leader() ? LeadersRecord(stored, now) : ClaimIfDue(stored, now);
}

bool LeaderElection::HasReadCorruption() const {
  return state_.engine->storage().errors().count(StorageErrors::Kind::kCorruption) > 0;
}

// Returns nullopt if this replica is not in the ISR, or would be of no use as the leader.
std::optional<Leadership> LeaderElection::Claim() const {
  std::optional<Leadership> claim = state_.protocol->Claim();
  if (!claim.has_value() || follower_.IsStuck()) return std::nullopt;
  // The record may come from a backup of the coordinator.
  for (const Hello* hello : state_.peers.HeardSince(state_.OnlineSince())) {
    if (hello->committed > state_.protocol->chain().last()) return std::nullopt;
  }
  claim->address = state_.options.advertised_address;
  // Without an address, the other members could not follow it.
  return claim->address.empty() && claim->members.size() > 1 ? std::nullopt : claim;
}

// Returns the time from which this replica may claim the leadership, unless the record changes.
absl::Duration LeaderElection::ClaimTime(const Leadership& stored) const {
  const absl::Duration lease = state_.options.replica_lag_time_max;
  if (stored.leader == state_.protocol->id()) return seen_;
  // A replica with corrupt data leads only if no other one does.
  const bool is_corrupt = HasReadCorruption();
  const absl::Duration delay = is_corrupt ? lease / 2 : absl::ZeroDuration();
  const bool is_vacant = stored.leader == 0 && !(is_corrupt && stored.is_offer());
  return std::max(state_.yields_until,
                  delay + (is_vacant ? seen_ : std::max(seen_ + lease, abstains_until_)));
}

std::optional<Leadership> LeaderElection::ClaimIfDue(const Leadership& stored, absl::Duration now) {
  std::optional<Leadership> claim = Claim();
  if (!claim.has_value()) return std::nullopt;
  if (const absl::Duration due = ClaimTime(stored); now < due) {
    state_.coordinate_task.Schedule(due - now);
    return std::nullopt;
  }
  if (stored.leader != state_.protocol->id() && stored.leader != 0) lost_leader_ = stored.leader;
  return claim;
}

Roster LeaderElection::NextRoster() const {
  const ReplicaProtocol& protocol = *state_.protocol;
  Roster roster = protocol.leadership().roster;
  for (const Hello* hello : state_.peers.HeardSince(state_.OnlineSince())) {
    roster.Put(hello->replica, hello->address);
  }
  roster.Put(protocol.id(), state_.options.advertised_address);
  // A new replica replaces an older one at the same address as soon as it is in sync.
  const std::vector<Roster::Member> members = roster.members;
  for (auto older = members.begin(); older != members.end(); ++older) {
    const bool is_replaced = std::any_of(older + 1, members.end(), [&](const auto& newer) {
      return !newer.address.empty() && newer.address == older->address &&
             protocol.IsMember(newer.id);
    });
    const bool is_gone = state_.peers.Find(older->id, state_.OnlineSince()) == nullptr;
    if (is_replaced && is_gone && !protocol.IsMember(older->id)) roster.Remove(older->id);
  }
  if (state_.options.coordinator != nullptr) {
    const auto responding = static_cast<std::size_t>(
        state_.followers.CountResponding(protocol, state_.clock->Monotonic()));
    roster.min_in_sync = std::max(roster.min_in_sync, LowestMinInSync(responding));
  }
  return roster;
}

// Returns an ISR change or an offer if one is due, and otherwise the record that renews the lease.
std::optional<Leadership> LeaderElection::LeadersRecord(const Leadership& stored,
                                                        absl::Duration now) {
  ReplicaProtocol& protocol = *state_.protocol;
  if (protocol.pending().has_value()) return protocol.pending();
  const bool may_offer =
      state_.options.coordinator != nullptr && stored.members.size() > 1 && !stored.address.empty();
  // The followers may be healthy, so they can take over before they are removed.
  if (may_offer && state_.followers.IsCutOff(protocol, now)) {
    if (!stored.is_offer()) return protocol.Offer();
    const absl::Duration left = seen_ + state_.options.replica_lag_time_max / 2 - now;
    if (left > absl::ZeroDuration()) {
      state_.coordinate_task.Schedule(left);
      return std::nullopt;
    }
    state_.followers.GiveUpSilent(now);
  }
  if (Roster roster = NextRoster(); roster != protocol.leadership().roster) {
    Leadership next = protocol.Renew();
    next.roster = std::move(roster);
    return next;
  }
  if (auto change = state_.followers.NextChange(&protocol, now); change.has_value()) return change;
  const bool lacks_followers =
      state_.followers.CountResponding(protocol, now) < stored.roster.min_in_sync;
  // This ends the writes that wait. In its next epoch, it accepts none until it has followers.
  if (lacks_followers && state_.takes_changes) {
    state_.Resign();
    state_.changed.NotifyAll();
    state_.coordinate_task.Schedule(absl::ZeroDuration());
    return std::nullopt;
  }
  return may_offer && (lacks_followers || HasReadCorruption()) ? protocol.Offer()
                                                               : protocol.Renew();
}

void LeaderElection::LeaveLead() {
  Leadership record;
  {
    MutexLock lock(&state_.mutex);
    if (!state_.protocol.has_value() || !state_.protocol->leads() ||
        state_.options.coordinator == nullptr || recovery_.is_in_doubt())
      return;
    record = state_.protocol->Vacate();
    state_.Resign();
  }
  static_cast<void>(state_.options.coordinator->CompareAndSet(record.version, Encode(record)));
}

}  // namespace eventlog::inline v1::internal
