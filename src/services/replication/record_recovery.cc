#include "replication/record_recovery.h"

#include <algorithm>
#include <string>

#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

bool RecordRecovery::Doubts(const Leadership& stored, bool may_be_rolled_back) {
  const Leadership& known = state_.protocol->leadership();
  const ReplicaNotes& notes = state_.notes;
  const bool is_older = (stored.version < known.version && stored.epoch <= known.epoch) ||
                        stored.epoch < std::max(known.epoch, state_.protocol->chain().last().epoch);
  // A standalone log and the leader of a set without a coordinator have all entries.
  const bool is_first = stored.version == 0 && known.version == 0 && !notes.follows;
  const bool doubts = state_.options.coordinator != nullptr && !is_first &&
                      (may_be_rolled_back || is_older || stored.version == 0);
  // During a gap between reads, another replica may have replaced the record and committed more,
  // before a second rollback. What the others have reported until then is out of date.
  const absl::Duration now = state_.clock->Monotonic();
  const bool has_gap = now - last_read_ > state_.options.replica_lag_time_max / 2;
  last_read_ = now;
  if (!doubts || has_gap) since_.reset();
  if (doubts && !since_.has_value()) {
    since_ = now;
    state_.Announce();
  }
  return doubts;
}

std::vector<ReplicaId> RecordRecovery::Listed(const Leadership& stored) const {
  const Leadership& known = state_.protocol->leadership();
  if (state_.protocol->is_leader()) return state_.protocol->AwaitedFollowers();
  std::vector<ReplicaId> listed = stored.members;
  listed.insert(listed.end(), known.members.begin(), known.members.end());
  // Without a record from the last leader, any member may have been in sync.
  if (std::max(stored.epoch, known.epoch) < state_.protocol->chain().last().epoch ||
      listed.empty()) {
    for (const Roster::Member& member : state_.notes.roster.members) listed.push_back(member.id);
  }
  std::erase_if(listed, [this](ReplicaId id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    return id == state_.protocol->id() || state_.notes.roster.IsRemoved(id);
  });
  return listed;
}

absl::Status RecordRecovery::CheckMostComplete(absl::Duration since) const {
  const Hello* best = nullptr;
  for (const Hello* hello : state_.peers.HeardSince(since)) {
    if (best == nullptr || hello->last > best->last) best = hello;
    const bool is_online = state_.peers.Find(hello->replica, state_.OnlineSince()) != nullptr;
    if (hello->record.has_value() && is_online && !state_.protocol->is_leader()) {
      return absl::FailedPreconditionError(
          fmt::format("replica {} is the leader", NameOfReplica(hello->replica, hello->address)));
    }
  }
  const EntryId last = state_.IsIncomplete() ? EntryId() : state_.protocol->chain().last();
  if (best != nullptr && best->last > last) {
    return absl::FailedPreconditionError(
        fmt::format("replica {} is the most complete one that can be reached",
                    NameOfReplica(best->replica, best->address)));
  }
  if (last == EntryId()) {
    return absl::FailedPreconditionError("this replica has no complete copy of the log");
  }
  if (state_.options.advertised_address.empty() && state_.notes.roster.members.size() > 1) {
    return absl::FailedPreconditionError("this replica has no address, so none could follow it");
  }
  return absl::OkStatus();
}

// The others rejoin the ISR once they have all of its entries.
Leadership RecordRecovery::LeadAlone(const Leadership& stored) const {
  const ReplicaProtocol& protocol = *state_.protocol;
  const int64_t epoch =
      std::max({stored.epoch, protocol.leadership().epoch, protocol.chain().last().epoch});
  return {.version = stored.version,
          .epoch = epoch + kUnknownEpochs,
          .leader = protocol.id(),
          .members = {protocol.id()},
          .lineage = state_.notes.lineage,
          .address = state_.options.advertised_address,
          .roster = state_.notes.roster};
}

absl::StatusOr<Leadership> RecordRecovery::Recover(const Leadership& stored) const {
  const ReplicaProtocol& protocol = *state_.protocol;
  const Leadership& known = protocol.leadership();
  EVENTLOG_RETURN_IF_ERROR(CheckMostComplete(*since_));
  std::vector<ReplicaId> silent = Listed(stored);
  std::erase_if(silent, [this](ReplicaId id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
    const Hello* const hello = state_.peers.Find(id, *since_);
    // A replica that was still leading may have committed more after its Hello.
    return hello != nullptr && (state_.protocol->is_leader() || !hello->record.has_value());
  });
  std::ranges::sort(silent);
  silent.erase(std::unique(silent.begin(), silent.end()), silent.end());
  // Too few of a leader's followers to commit anything cannot have replaced it.
  if (std::ssize(silent) >= (protocol.is_leader() ? known.roster.min_in_sync : 1)) {
    return absl::UnavailableError(
        fmt::format("replica {} may have more records, but does not respond; start it, or force "
                    "the leadership",
                    state_.notes.roster.NameOf(silent.front())));
  }
  if (protocol.is_leader()) {
    Leadership again = protocol.Renew();
    if (stored != known) again.epoch = std::max(stored.epoch, known.epoch) + 1;
    again.version = stored.version;
    return again;
  }
  // This gives the previous leader priority, and unlisted replicas the time to greet.
  const absl::Duration delay =
      state_.options.replica_lag_time_max / (known.leader == protocol.id() ? 4 : 2);
  if (state_.clock->Monotonic() < *since_ + delay) {
    return absl::UnavailableError("waiting for other replicas");
  }
  return LeadAlone(stored);
}

absl::StatusOr<Leadership> RecordRecovery::Force(const Leadership& stored,
                                                 absl::Duration since) const {
  EVENTLOG_RETURN_IF_ERROR(CheckMostComplete(since));
  Leadership forced = LeadAlone(stored);
  forced.lineage = {Uuid::Generate(state_.log_options.random), state_.notes.lineage.log,
                    state_.protocol->chain().last()};
  const auto reachable = static_cast<int32_t>(1 + state_.peers.HeardSince(since).size());
  forced.roster.min_in_sync = std::min(forced.roster.min_in_sync, reachable);
  return forced;
}

}  // namespace eventlog::inline v1::internal
