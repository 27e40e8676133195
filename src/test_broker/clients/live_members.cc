#include "test_broker/clients/live_members.h"

#include <algorithm>
#include <utility>

#include "eventlog/clock.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/protocol/share_messages.h"

namespace eventlog::inline v1::kafka {
namespace {

// Clients send a heartbeat every 3 s by default.
constexpr absl::Duration kMaxSilence = absl::Seconds(5);
// The assumed heartbeat interval of a member, unless a longer one has been observed.
constexpr absl::Duration kMinInterval = absl::Seconds(10);
// After it has rejoined, a client that seeks to offsets of its own need not request the group's.
constexpr absl::Duration kMaxOffsetFetchDelay = absl::Seconds(1);
// A request may arrive this much later than one that was sent after it on another connection.
constexpr absl::Duration kMaxReordering = absl::Milliseconds(20);

absl::Duration SystemTime() { return Clock::System()->Monotonic(); }

// Begins the temporary id of a member that has not received its own yet.
constexpr char kUnnamed = '\n';

std::string UnnamedId(const Exchange& exchange) {
  return kUnnamed + std::to_string(exchange.peer().connection);
}

}  // namespace

bool LiveMembers::State::IsRunning() const {
  if (connection.has_value() && !is_stale) return true;
  // A member that knows of the reset stops its heartbeats until the application polls it.
  const bool awaits_heartbeat = (connection.has_value() || is_cut_off) && !knows_of_reset;
  return SystemTime() - heartbeat_at <=
         kMaxSilence +
             (awaits_heartbeat ? std::max(heartbeat_interval, kMinInterval) : absl::ZeroDuration());
}

bool LiveMembers::State::MayUseOldOffsets() const {
  return is_stale || old_reads.may_be_unaware ? IsRunning() : SystemTime() < old_reads.ends_at;
}

template <typename Request>
void LiveMembers::NoteHeartbeat(const Exchange& exchange) {
  Request request;
  if (!exchange.Decode(&request)) return;
  const uint64_t connection = exchange.peer().connection;
  Member member = {request.group_id, request.member_id};
  int32_t epoch = 0;
  bool joins = request.member_id.empty();
  if constexpr (requires { request.generation_id; }) {
    if (joins) return;  // a heartbeat of a consumer that has discarded its id
    epoch = request.generation_id;
  }
  if constexpr (requires { request.member_epoch; }) {
    epoch = request.member_epoch;
    if (epoch < 0) return NoteLeave(request.group_id, connection);
    joins = epoch == 0;
  }
  if (Request::kApi.key == api::kJoinGroup.key && KnowsOfReset(member)) {
    joins = true;
    auto state = members_.extract(member);
    state.key().second = UnnamedId(exchange);
    subscriptions_.Replace(member, state.key());
    member = members_.insert(std::move(state)).position->first;
  }
  if (member.second.empty()) member.second = UnnamedId(exchange);
  OldReads inherited;
  const bool has_new_id = !joins && !members_.contains(member);
  const bool had_topics = has_new_id && !subscriptions_.TopicsOf(member).empty();
  if constexpr (requires { subscriptions_.Update(member, exchange.client(), request); }) {
    subscriptions_.Update(member, exchange.client(), request);
  }
  if (has_new_id) inherited = NoteNewId(member, exchange, had_topics);
  if (joins) inherited = NoteJoin(member, exchange);

  const absl::Duration now = SystemTime();
  const auto [entry, is_new] = members_.try_emplace(member);
  State& state = entry->second;
  if (is_new) {
    state.old_reads = std::move(inherited);
  } else {
    state.heartbeat_interval = std::max(state.heartbeat_interval, now - state.heartbeat_at);
  }
  if (Request::kApi.key != api::kJoinGroup.key && !state.is_stale) {  // it has its partitions
    state.old_reads.ends_at = std::min(state.old_reads.ends_at, now + kMaxOffsetFetchDelay);
  }
  if (Request::kApi.key == api::kHeartbeat.key && state.is_stale) {
    state.old_reads.may_be_unaware = false;
  }
  if (is_new || epoch != state.epoch) state.epoch_at = now;
  state.client = exchange.client();
  state.connection = connection;
  state.broker = brokers_->ReachedBy(exchange.peer());
  state.is_cut_off = false;
  state.heartbeat_at = now;
  state.epoch = epoch;
  state.is_joining = joins;
  state.is_classic = !requires { request.member_epoch; };
  state.knows_of_reset = state.is_stale;
  if constexpr (requires { request.topic_partitions; }) NoteOwned(request, &state);
}

// The fetches of a partition's previous owner say nothing about the start offset of the next one.
void LiveMembers::NoteOwned(const ConsumerGroupHeartbeatRequest& request, State* state) {
  if (!request.topic_partitions.has_value()) return;
  std::set<TopicPartition> owned;
  for (const auto& topic : *request.topic_partitions) {
    const auto found = topics_->ById(topic.topic_id).topic;
    if (found == nullptr) continue;
    for (const int32_t partition : topic.partitions) owned.insert({*found->name(), partition});
  }
  for (const TopicPartition& partition : state->owned) {
    if (!owned.contains(partition)) positions_.NoteReleased(state->client, partition, SystemTime());
  }
  state->owned = std::move(owned);
}

LiveMembers::OldReads LiveMembers::NoteJoin(const Member& member, const Exchange& exchange) {
  auto former = members_.end();
  int best = 0;
  for (auto each = members_.lower_bound({member.first, ""});
       each != members_.end() && each->first.first == member.first; ++each) {
    const State& state = each->second;
    if (state.is_stale && state.IsRunning()) resumed_.insert(member.first);
    // Some clients join on a different connection than the one for their heartbeats.
    const bool may_have_reconnected = (state.knows_of_reset || !state.connection.has_value()) &&
                                      state.client == exchange.client() &&
                                      subscriptions_.AreEqual(each->first, member);
    const int likelihood = each->first == member                            ? 3
                           : state.connection == exchange.peer().connection ? 2
                           : may_have_reconnected                           ? 1
                                                                            : 0;
    if (likelihood <= best) continue;
    best = likelihood;
    former = each;
  }
  if (former == members_.end()) return {};
  if (former->second.is_stale) resumed_.insert(member.first);
  subscriptions_.Replace(former->first, member);
  return members_.extract(former).mapped().old_reads;
}

LiveMembers::OldReads LiveMembers::NoteNewId(const Member& member, const Exchange& exchange,
                                             bool had_topics) {
  auto unnamed = members_.find({member.first, UnnamedId(exchange)});
  // A member that had topics also had its id, and has only reconnected.
  if (unnamed == members_.end() && !had_topics) {
    const bool names_topics = !subscriptions_.TopicsOf(member).empty();
    unnamed = std::find_if(members_.begin(), members_.end(), [&](const auto& each) {
      return each.first.first == member.first && each.first.second.starts_with(kUnnamed) &&
             each.second.client == exchange.client() &&
             (!names_topics || subscriptions_.AreEqual(each.first, member));
    });
  }
  if (unnamed == members_.end()) return {};
  subscriptions_.Replace(unnamed->first, member);
  auto state = members_.extract(unnamed);
  if (!state.mapped().is_stale) return state.mapped().old_reads;
  // A reset has intervened, so the coordinator does not know the new id either.
  state.key() = member;
  members_.insert(std::move(state));
  return {};
}

void LiveMembers::NoteOffsetFetch(const Exchange& exchange) {
  OffsetFetchRequest request;
  if (!exchange.Decode(&request)) return;
  // Old versions have one group, and new ones a list.
  std::set<std::string> groups = {request.group_id};
  for (const OffsetFetchRequest::Group& group : request.groups) groups.insert(group.group_id);
  const uint64_t connection = exchange.peer().connection;
  const bool identifies_member =
      std::any_of(members_.begin(), members_.end(),
                  [&](const auto& each) { return each.second.connection == connection; });
  for (auto& [member, state] : members_) {
    absl::Duration& ends_at = state.old_reads.ends_at;
    const bool has_partitions = ends_at != absl::InfiniteDuration();
    if (has_partitions && groups.contains(member.first) && state.client == exchange.client()) {
      ends_at = std::min(ends_at, SystemTime() + kMaxReordering);
      if (!identifies_member || state.connection == connection)
        state.old_reads.may_be_unaware = false;
    }
  }
}

void LiveMembers::NoteLeave(const std::string& group, uint64_t connection) {
  std::erase_if(members_, [&](const auto& each) {
    return each.first.first == group && each.second.connection == connection;
  });
  const auto next = members_.lower_bound({group, ""});
  if (next == members_.end() || next->first.first != group) resumed_.erase(group);
}

void LiveMembers::Note(const Exchange& exchange) {
  const int16_t key = exchange.api().key;
  subscriptions_.Note(exchange);
  if (LeaveGroupRequest leave; key == api::kLeaveGroup.key && exchange.Decode(&leave)) {
    NoteLeave(leave.group_id, exchange.peer().connection);
  }
  if (key == api::kJoinGroup.key) NoteHeartbeat<JoinGroupRequest>(exchange);
  if (key == api::kSyncGroup.key) NoteHeartbeat<SyncGroupRequest>(exchange);
  if (key == api::kHeartbeat.key) NoteHeartbeat<HeartbeatRequest>(exchange);
  if (key == api::kConsumerGroupHeartbeat.key)
    NoteHeartbeat<ConsumerGroupHeartbeatRequest>(exchange);
  if (key == api::kShareGroupHeartbeat.key) NoteHeartbeat<ShareGroupHeartbeatRequest>(exchange);
}

void LiveMembers::NoteServed(const Exchange& exchange) {
  if (exchange.api().key == api::kFetch.key) positions_.Note(exchange, SystemTime());
  if (exchange.api().key == api::kOffsetFetch.key) NoteOffsetFetch(exchange);
}

void LiveMembers::Disconnect(uint64_t connection) {
  // Keep stale members, because some clients reconnect before their next heartbeat.
  std::erase_if(members_, [connection](const auto& each) {
    return each.second.connection == connection && !each.second.is_stale && !each.second.is_cut_off;
  });
  for (auto& [member, state] : members_) {
    if (state.connection == connection) state.connection.reset();
  }
  positions_.Disconnect(connection);
  subscriptions_.Disconnect(connection);
}

void LiveMembers::NoteStop(int32_t broker) {
  for (auto& [member, state] : members_) {
    if (state.broker == broker && state.connection.has_value()) state.is_cut_off = true;
  }
}

void LiveMembers::NoteStart() {
  for (auto& [member, state] : members_) {
    if (state.is_cut_off) state.heartbeat_at = SystemTime();
  }
}

std::vector<LiveMembers::Member> LiveMembers::List() const {
  std::vector<Member> members;
  for (const auto& [member, state] : members_) {
    const bool is_late = SystemTime() - state.heartbeat_at > kMaxSilence;
    if (!state.is_stale && !state.is_joining && !is_late) members.push_back(member);
  }
  return members;
}

std::set<std::string> LiveMembers::RunningGroups() const {
  std::set<std::string> groups;
  for (const auto& [member, state] : members_) {
    if (state.IsRunning()) groups.insert(member.first);
  }
  return groups;
}

int32_t LiveMembers::CountReaders(const Member& member, const TopicPartition& partition) const {
  const auto found = members_.find(member);
  if (found == members_.end()) return 0;
  return positions_.CountReaders(found->second.client, partition, found->second.epoch_at);
}

std::set<std::string> LiveMembers::RunningTopicsOf(const std::string& group) const {
  return subscriptions_.TopicsOf(group, [this](const Member& member) {
    const auto found = members_.find(member);
    return found != members_.end() && found->second.IsRunning();
  });
}

std::set<std::string> LiveMembers::TopicsOf(const std::string& group) const {
  return subscriptions_.TopicsOf(group, [this](const Member& member) {
    const auto found = members_.find(member);
    return found == members_.end() || !found->second.had_stopped || found->second.IsRunning();
  });
}

void LiveMembers::AddConsumers(const std::string& group,
                               std::vector<Drain::Consumer>* consumers) const {
  for (const auto& [member, state] : members_) {
    if (member.first != group || state.is_stale || !state.connection.has_value()) continue;
    consumers->push_back({group, member.second, *state.connection, state.is_classic});
  }
}

void LiveMembers::Reset() {
  std::erase_if(members_, [](const auto& each) {
    return !each.second.connection.has_value() && !each.second.IsRunning();
  });
  subscriptions_.Reset([this](const Member& member) { return members_.contains(member); });
  for (auto& [member, state] : members_) {
    state.had_stopped = !state.IsRunning();
    if (state.is_stale) continue;
    if (!state.MayUseOldOffsets()) state.old_reads = {.rebalanced_at = state.epoch_at};
    state.is_stale = true;
    state.old_reads.ends_at = absl::InfiniteDuration();
    for (const std::string& name : subscriptions_.TopicsOf(member)) {
      const auto topic = topics_->ByName(name).topic;
      state.old_reads.partitions[name] = topic == nullptr ? 0 : topic->size().partitions;
    }
    state.old_reads.may_be_unaware = state.is_classic && !state.old_reads.partitions.empty();
  }
  positions_.Reset();
  resumed_.clear();
}

bool LiveMembers::IsStaleJoin(const Member& member, const Exchange& join) const {
  if (!member.second.empty()) return KnowsOfReset(member);  // otherwise the join fails
  return std::any_of(members_.begin(), members_.end(), [&](const auto& each) {
    const State& state = each.second;
    return each.first.first == member.first && state.is_stale && state.client == join.client() &&
           (state.knows_of_reset || state.connection == join.peer().connection);
  });
}

std::size_t LiveMembers::CountStale(const std::string& group) const {
  return static_cast<std::size_t>(
      std::count_if(members_.begin(), members_.end(), [&](const auto& each) {
        return each.first.first == group && each.second.is_stale && each.second.IsRunning();
      }));
}

bool LiveMembers::MayBeUnaware(const Member& member) const {
  const auto found = members_.find(member);
  return found != members_.end() && !found->second.is_stale &&
         found->second.old_reads.may_be_unaware;
}

bool LiveMembers::IsUnawareCommit(const Exchange& exchange) const {
  OffsetCommitRequest request;
  return exchange.api().key == api::kOffsetCommit.key && exchange.Decode(&request) &&
         MayBeUnaware({request.group_id, request.member_id});
}

std::optional<LiveMembers::Member> LiveMembers::EvictIfUnaware(const Exchange& exchange) {
  HeartbeatRequest request;
  if (exchange.api().key != api::kHeartbeat.key || !exchange.Decode(&request)) return std::nullopt;
  const Member member = {request.group_id, request.member_id};
  if (!MayBeUnaware(member)) return std::nullopt;
  State& state = members_.at(member);
  if (SystemTime() < state.old_reads.ends_at) return std::nullopt;
  state.is_stale = true;
  state.old_reads.ends_at = absl::InfiniteDuration();
  return member;
}

bool LiveMembers::IsReplaced(const Member& member, const Exchange& join) const {
  return !members_.contains(member) && members_.contains({member.first, UnnamedId(join)});
}

bool LiveMembers::KnowsOfReset(const Member& member) const {
  const auto found = members_.find(member);
  return found != members_.end() && found->second.knows_of_reset;
}

bool LiveMembers::IsStale(const Member& member) const {
  const auto found = members_.find(member);
  return found != members_.end() && found->second.is_stale;
}

template <typename Request>
bool LiveMembers::IsStaleLeaveHeartbeat(const Exchange& exchange) const {
  Request request;
  return exchange.api().key == Request::kApi.key && exchange.Decode(&request) &&
         request.member_epoch < 0 && IsStale({request.group_id, request.member_id});
}

bool LiveMembers::IsStaleLeave(const Exchange& exchange) const {
  if (LeaveGroupRequest leave;
      exchange.api().key == api::kLeaveGroup.key && exchange.Decode(&leave)) {
    // Old versions name one member, and new ones a list. Only an administrator lists several.
    return leave.members.size() <= 1 &&
           IsStale({leave.group_id,
                    leave.members.empty() ? leave.member_id : leave.members.front().member_id});
  }
  return IsStaleLeaveHeartbeat<ConsumerGroupHeartbeatRequest>(exchange) ||
         IsStaleLeaveHeartbeat<ShareGroupHeartbeatRequest>(exchange);
}

std::map<std::string, FetchPositions::StaleMembers> LiveMembers::StaleMembersOf(
    const ClientIdentity& client) const {
  std::map<std::string, FetchPositions::StaleMembers> by_topic;
  for (const auto& [member, state] : members_) {
    if (state.client != client || !state.MayUseOldOffsets()) continue;
    for (const auto& [topic, partitions] : state.old_reads.partitions) {
      FetchPositions::StaleMembers& stale = by_topic[topic];
      stale.groups.insert(member.first);
      stale.partitions = std::max(stale.partitions, partitions);
      stale.rebalanced_at = std::max(stale.rebalanced_at, state.old_reads.rebalanced_at);
    }
  }
  if (by_topic.empty()) return by_topic;
  for (const auto& [member, state] : members_) {
    if (state.client != client || state.is_stale) continue;
    for (const std::string& topic : subscriptions_.TopicsOf(member)) {
      if (by_topic.contains(topic)) by_topic[topic].has_current_member = true;
    }
  }
  return by_topic;
}

bool LiveMembers::IsStaleFetch(const Exchange& exchange) const {
  if (exchange.api().key != api::kFetch.key) return false;
  const auto stale = StaleMembersOf(exchange.client());
  return !stale.empty() && positions_.MayBeStale(exchange, stale);
}

bool LiveMembers::IsStaleValidation(const Exchange& exchange) const {
  OffsetForLeaderEpochRequest request;
  if (exchange.api().key != api::kOffsetForLeaderEpoch.key || !exchange.Decode(&request)) {
    return false;
  }
  const auto stale = StaleMembersOf(exchange.client());
  return std::any_of(request.topics.begin(), request.topics.end(), [&stale](const auto& topic) {
    return stale.contains(topic.name) && !stale.at(topic.name).has_current_member;
  });
}

// Before they rejoin, some clients commit their positions without a member id and generation, which
// the coordinator would accept because the group is empty.
bool LiveMembers::IsStaleCommit(const Exchange& exchange) const {
  OffsetCommitRequest request;
  if (exchange.api().key != api::kOffsetCommit.key || !exchange.Decode(&request)) return false;
  return std::any_of(members_.begin(), members_.end(), [&](const auto& each) {
    return each.first.first == request.group_id && each.second.is_stale &&
           each.second.connection == exchange.peer().connection;
  });
}

void LiveMembers::AddStartOffsets(const std::string& group, const ClientIdentity& client,
                                  std::vector<OffsetFetchResponse::Topic>* topics) const {
  const auto is_client = [&](const auto& each) {
    return each.first.first == group && each.second.client == client;
  };
  if (!IsResumed(group) || std::none_of(members_.begin(), members_.end(), is_client)) return;
  for (OffsetFetchResponse::Topic& topic : *topics) {
    const TopicFinder::Found found = topics_->Find(topic);
    for (OffsetFetchResponse::Partition& partition : topic.partitions) {
      if (partition.committed_offset >= 0 || partition.error_code != ErrorCode::kNone) continue;
      const bool exists = found.Check(partition.index) == ErrorCode::kNone;
      partition.committed_offset =
          exists ? found.topic->partition(partition.index)->log_start_offset() : 0;
    }
  }
}

}  // namespace eventlog::inline v1::kafka
