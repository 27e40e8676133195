#include "kafka/groups/live_members.h"

#include <algorithm>

#include "eventlog/clock.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/protocol/share_messages.h"

namespace eventlog::inline v1::kafka {
namespace {

// Clients send a heartbeat every 3 s by default.
constexpr absl::Duration kMaxSilence = absl::Seconds(5);
// The assumed heartbeat interval of a member, unless a longer one has been observed.
constexpr absl::Duration kMinInterval = absl::Seconds(10);

absl::Duration SystemTime() { return Clock::System()->Monotonic(); }

}  // namespace

bool LiveMembers::State::IsRunning() const {
  if (connection.has_value() && !is_stale) return true;
  // A member that knows of the reset stops its heartbeats until the application polls it.
  const bool awaits_heartbeat = connection.has_value() && !knows_of_reset;
  return SystemTime() - heartbeat_at <=
         kMaxSilence +
             (awaits_heartbeat ? std::max(heartbeat_interval, kMinInterval) : absl::ZeroDuration());
}

template <typename Request>
void LiveMembers::NoteHeartbeat(const Exchange& exchange) {
  Request request;
  if (!exchange.Decode(&request)) return;
  const uint64_t connection = exchange.peer().connection;
  const Member member = {request.group_id, request.member_id};
  int32_t epoch = 0;
  bool joins = request.member_id.empty();  // a classic member has no id yet
  if constexpr (requires { request.generation_id; }) epoch = request.generation_id;
  if constexpr (requires { request.member_epoch; }) {
    epoch = request.member_epoch;
    if (epoch < 0) return NoteLeave(request.group_id, connection);
    joins = epoch == 0;
  }
  if (joins) NoteJoin(member, exchange);
  // A classic member that has received its id replaces the entry without one.
  const auto unnamed = members_.find({request.group_id, ""});
  if (!joins && unnamed != members_.end() && !unnamed->second.is_stale) members_.erase(unnamed);

  const absl::Duration now = SystemTime();
  const auto [entry, is_new] = members_.try_emplace(member);
  State& state = entry->second;
  if (!is_new) {
    state.heartbeat_interval = std::max(state.heartbeat_interval, now - state.heartbeat_at);
  }
  if (is_new || epoch != state.epoch) state.epoch_at = now;
  state.client = exchange.client();
  state.connection = connection;
  state.heartbeat_at = now;
  state.epoch = epoch;
  state.is_joining = joins;
  state.is_classic = !requires { request.member_epoch; };
  state.is_in_share_group = Request::kApi.key == api::kShareGroupHeartbeat.key;
  state.knows_of_reset = state.is_stale;
}

void LiveMembers::NoteJoin(const Member& member, const Exchange& exchange) {
  for (auto each = members_.begin(); each != members_.end();) {
    const State& state = each->second;
    const bool is_in_group = each->first.first == member.first;
    // Some clients join on a different connection than the one for their heartbeats.
    const bool is_same = each->first == member || state.connection == exchange.peer().connection ||
                         (state.knows_of_reset && state.client == exchange.client());
    if (is_in_group && state.is_stale && (is_same || state.IsRunning())) {
      resumed_.insert(member.first);
    }
    each = is_in_group && is_same ? members_.erase(each) : std::next(each);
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
  omitted_topics_.Note(exchange);
  if (key == api::kFetch.key) positions_.Note(exchange, SystemTime());
  if (key == api::kListOffsets.key && !IsStaleStart(exchange.client())) {
    begun_.insert(exchange.peer().connection);
  }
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

void LiveMembers::Disconnect(uint64_t connection) {
  // Keep stale members, because some clients reconnect before their next heartbeat.
  std::erase_if(members_, [connection](const auto& each) {
    return each.second.connection == connection && !each.second.is_stale;
  });
  for (auto& [member, state] : members_) {
    if (state.connection == connection) state.connection.reset();
  }
  positions_.Disconnect(connection);
  omitted_topics_.Disconnect(connection);
  begun_.erase(connection);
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
  for (auto& [member, state] : members_) {
    if (std::exchange(state.is_stale, true)) continue;
    state.past_start = positions_.PastStart(state.client);
    state.was_starting =
        !state.is_in_share_group && !positions_.HasFetched(state.client, state.epoch_at);
  }
  positions_.Clear();
  begun_.clear();
  resumed_.clear();
}

ErrorCode LiveMembers::CheckNotStale(const Exchange& exchange) {
  if (IsStaleRead(exchange)) return ErrorCode::kNotLeaderOrFollower;  // the client retries shortly
  return IsStaleCommit(exchange) ? ErrorCode::kUnknownMemberId : ErrorCode::kNone;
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

bool LiveMembers::IsStaleStart(const ClientIdentity& client) const {
  bool was_starting = false;
  for (const auto& [member, state] : members_) {
    if (state.client != client) continue;
    if (!state.is_stale) return false;
    was_starting = was_starting || (state.was_starting && state.IsRunning());
  }
  return was_starting;
}

bool LiveMembers::IsStaleRead(const Exchange& exchange) {
  const uint64_t connection = exchange.peer().connection;
  const bool fetches = exchange.api().key == api::kFetch.key;
  const bool resumes = exchange.api().key == api::kOffsetForLeaderEpoch.key;
  if ((!fetches && !resumes) || begun_.contains(connection)) return false;
  // A consumer that starts after the reset first sends ListOffsets, or fetches from offset 0.
  std::map<TopicPartition, int64_t> offsets;
  if (fetches) offsets = positions_.OffsetsOf(exchange);
  const bool is_stale = std::any_of(members_.begin(), members_.end(), [&](const auto& each) {
    const State& state = each.second;
    if (!state.is_stale || !state.IsRunning() || state.client != exchange.client()) return false;
    return std::none_of(offsets.begin(), offsets.end(), [&state](const auto& position) {
      return position.second == 0 && state.past_start.contains(position.first);
    });
  });
  if (!is_stale && fetches) begun_.insert(connection);
  return is_stale;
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
