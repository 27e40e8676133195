#include "replication/set_description.h"

#include <algorithm>
#include <set>
#include <string>

#include "fmt/format.h"
#include "replication/greeter.h"

namespace eventlog::inline v1::internal {
namespace {

// Collects what this replica knows. The caller holds the state's lock.
class SetDescriber {
 public:
  explicit SetDescriber(const NodeState& state) ABSL_NO_THREAD_SAFETY_ANALYSIS
      : state_(state),
        own_(OwnHello(state)),
        record_(&state.protocol->leadership()) {
    if (own_.record.has_value()) {
      leader_ = &own_;
      return;
    }
    for (const Hello* hello : state.peers.HeardSince(state.OnlineSince())) {
      if (!hello->record.has_value() || hello->record->epoch < record_->epoch) continue;
      // The other record is newer, or this replica has none because it follows a fixed leader.
      if (hello->record->epoch > record_->epoch) record_ = &*hello->record;
      leader_ = hello;
    }
  }

  ReplicaSetDescription Describe() const ABSL_NO_THREAD_SAFETY_ANALYSIS {
    ReplicaSetDescription set = {
        .self = own_.replica, .epoch = record_->epoch, .min_in_sync = roster().min_in_sync};
    if (own_.lineage.log != Uuid()) set.log_id = own_.lineage.log.ToBase64();
    std::set<ReplicaId> ids(record_->members.begin(), record_->members.end());
    ids.insert(own_.replica);
    for (const Roster::Member& member : roster().members) ids.insert(member.id);
    for (const Hello* hello : state_.peers.HeardSince(state_.OnlineSince())) {
      if (!roster().IsRemoved(hello->replica)) ids.insert(hello->replica);
    }
    for (const ReplicaId id : ids) set.replicas.push_back(DescribeMember(id));
    MakeNamesUnique(&set.replicas);
    std::ranges::sort(set.replicas, {}, &ReplicaDescription::name);
    const absl::Duration staleness = state_.clock->Monotonic() - state_.fresh;
    set.is_ready = own_.takes_changes ||
                   (!own_.record.has_value() && IsInSync(own_.replica) && state_.failure.ok() &&
                    state_.apply_error.ok() && staleness <= state_.options.replica_lag_time_max);
    set.problem = Problem(set);
    return set;
  }

 private:
  const Roster& roster() const ABSL_NO_THREAD_SAFETY_ANALYSIS {
    return record_->epoch == 0 ? state_.notes.roster : record_->roster;
  }
  bool IsInSync(ReplicaId id) const { return std::ranges::binary_search(record_->members, id); }

  ReplicaDescription DescribeMember(ReplicaId id) const ABSL_NO_THREAD_SAFETY_ANALYSIS {
    const bool is_own = id == own_.replica;
    ReplicaDescription member = {
        .id = id,
        .name = roster().NameOf(id),
        .is_leader = is_own ? own_.record.has_value() : id == record_->leader,
        .is_in_sync = IsInSync(id),
        .is_online = is_own || state_.peers.Find(id, state_.OnlineSince()) != nullptr};
    if (const Hello* const hello = is_own ? &own_ : state_.peers.Find(id)) {
      member.kafka_addresses = hello->kafka_addresses;
      if (member.is_online) member.name = NameOfReplica(id, hello->address);
      if (member.is_online) member.error = hello->error;
    }
    if (leader_ == nullptr) return member;
    if (record_->is_offer()) member.is_leader = id == leader_->replica;
    const auto lag = std::ranges::find(leader_->lags, id, &Hello::Lag::replica);
    if (lag != leader_->lags.end()) member.lag = absl::Milliseconds(lag->ms);
    return member;
  }

  // A replica that has lost its disk is listed next to its replacement for a while.
  static void MakeNamesUnique(std::vector<ReplicaDescription>* replicas) {
    std::ranges::stable_partition(*replicas, &ReplicaDescription::is_online);
    std::set<std::string> names;
    for (ReplicaDescription& replica : *replicas) {
      if (!names.insert(replica.name).second) replica.name = NameOfReplica(replica.id, "");
    }
  }

  std::string Problem(const ReplicaSetDescription& set) const {
    const auto responding = std::ranges::count_if(
        set.replicas, [](const auto& each) { return each.is_in_sync && each.is_online; });
    if (leader_ == nullptr) {
      return "there is no leader, or it does not respond" +
             (own_.error.empty() ? "" : ": " + own_.error);
    }
    if (responding < set.min_in_sync) {
      return fmt::format(
          "writes require {} in-sync replicas, but only {} can be reached; start the others, or "
          "lower the minimum",
          set.min_in_sync, responding);
    }
    if (!leader_->takes_changes) return "the leader does not accept writes yet";
    for (const ReplicaDescription& replica : set.replicas) {
      if (!replica.error.empty()) return replica.name + ": " + replica.error;
      // Without a coordinator, followers do not hear from each other.
      const bool greets = state_.options.coordinator != nullptr || own_.record.has_value();
      if (!replica.is_online && greets) return replica.name + " does not respond";
      if (!replica.is_in_sync) return replica.name + " is not in sync";
    }
    return "";
  }

  const NodeState& state_;
  const Hello own_;
  const Leadership* record_;
  const Hello* leader_ = nullptr;  // null unless it is online
};

}  // namespace

ReplicaSetDescription DescribeSet(const NodeState& state) { return SetDescriber(state).Describe(); }

}  // namespace eventlog::inline v1::internal
