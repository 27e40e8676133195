#include "kafka/groups/live_members.h"

#include <algorithm>

#include "eventlog/clock.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/share_messages.h"

namespace eventlog::inline v1::kafka {
namespace {

// Clients send a heartbeat every 3 s by default.
constexpr absl::Duration kMaxSilence = absl::Seconds(5);

bool IsLate(absl::Duration heartbeat) {
  return Clock::System()->Monotonic() - heartbeat > kMaxSilence;
}

bool IsSame(const ClientIdentity& a, const ClientIdentity& b) {
  return a.id == b.id && a.host == b.host;
}

}  // namespace

template <typename Request>
void LiveMembers::RecordHeartbeat(const Exchange& exchange) {
  Request request;
  if (!exchange.Decode(&request)) return;
  const uint64_t connection = exchange.peer().connection;
  bool stays = !request.member_id.empty();  // a joining member has no id yet
  if constexpr (requires { request.member_epoch; }) stays = stays && request.member_epoch > 0;
  if (!stays) return Forget(connection);
  LastHeartbeat& heartbeat = heartbeats_[{request.group_id, request.member_id}];
  heartbeat.client = exchange.client();
  heartbeat.connection = connection;
  heartbeat.at = Clock::System()->Monotonic();
}

void LiveMembers::Forget(uint64_t connection) {
  std::erase_if(heartbeats_,
                [connection](const auto& each) { return each.second.connection == connection; });
}

void LiveMembers::NoteFetch(const Exchange& exchange) {
  FetchRequest request;
  if (!exchange.Decode(&request)) return;
  bool is_at_beginning = true;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      is_at_beginning = is_at_beginning && partition.fetch_offset == 0;
    }
  }
  readers_[exchange.peer().connection] = {exchange.client(), is_at_beginning};
}

void LiveMembers::Note(const Exchange& exchange) {
  const int16_t key = exchange.api().key;
  if (key == api::kFetch.key) NoteFetch(exchange);
  if (key == api::kListOffsets.key) begun_.insert(exchange.peer().connection);
  if (key == api::kLeaveGroup.key) Forget(exchange.peer().connection);
  if (key == api::kJoinGroup.key) RecordHeartbeat<JoinGroupRequest>(exchange);
  if (key == api::kSyncGroup.key) RecordHeartbeat<SyncGroupRequest>(exchange);
  if (key == api::kHeartbeat.key) RecordHeartbeat<HeartbeatRequest>(exchange);
  if (key == api::kConsumerGroupHeartbeat.key)
    RecordHeartbeat<ConsumerGroupHeartbeatRequest>(exchange);
  if (key == api::kShareGroupHeartbeat.key) RecordHeartbeat<ShareGroupHeartbeatRequest>(exchange);
}

void LiveMembers::Disconnect(uint64_t connection) {
  // Keep the entries of members that a broker reset has removed from their groups, because some
  // clients reconnect before their next heartbeat.
  std::erase_if(heartbeats_, [connection](const auto& each) {
    return each.second.connection == connection && !each.second.is_forgotten;
  });
  readers_.erase(connection);
  begun_.erase(connection);
}

std::vector<LiveMembers::Member> LiveMembers::List() const {
  std::vector<Member> members;
  for (const auto& [member, heartbeat] : heartbeats_) {
    if (!heartbeat.is_forgotten && !IsLate(heartbeat.at)) members.push_back(member);
  }
  return members;
}

void LiveMembers::Reset() {
  std::erase_if(heartbeats_, [](const auto& each) { return IsLate(each.second.at); });
  for (auto& [member, heartbeat] : heartbeats_) {
    heartbeat.is_forgotten = true;
    heartbeat.was_at_beginning =
        std::any_of(readers_.begin(), readers_.end(), [&heartbeat = heartbeat](const auto& each) {
          return each.second.is_at_beginning && IsSame(each.second.client, heartbeat.client);
        });
  }
  begun_.clear();
}

bool LiveMembers::IsTooEarly(const Exchange& exchange) {
  const uint64_t connection = exchange.peer().connection;
  const bool fetches = exchange.api().key == api::kFetch.key;
  const bool resumes = exchange.api().key == api::kOffsetForLeaderEpoch.key;
  if ((!fetches && !resumes) || begun_.contains(connection)) return false;
  // A consumer that starts after the reset first sends ListOffsets, or fetches from offset 0.
  const bool may_begin = fetches && readers_[connection].is_at_beginning;
  const bool is_early = std::any_of(heartbeats_.begin(), heartbeats_.end(), [&](const auto& each) {
    const LastHeartbeat& heartbeat = each.second;
    return heartbeat.is_forgotten && !IsLate(heartbeat.at) &&
           IsSame(heartbeat.client, exchange.client()) &&
           (!may_begin || heartbeat.was_at_beginning);
  });
  if (!is_early && fetches) begun_.insert(connection);
  return is_early;
}

}  // namespace eventlog::inline v1::kafka
