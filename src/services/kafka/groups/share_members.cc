#include "kafka/groups/share_members.h"

#include <iterator>
#include <numeric>
#include <utility>

#include "kafka/topics/known_configs.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr int32_t kJoinsShare = 0;
constexpr int32_t kLeavesShare = -1;
constexpr int64_t kShareSessionMs = 45'000;  // as in Kafka
// Heartbeat intervals. They are short because members learn of new topics and partitions only from
// heartbeat responses, and tests have to wait for those responses.
constexpr int32_t kShareHeartbeatMs = 1000;
constexpr int32_t kTestShareHeartbeatMs = 100;

std::vector<int32_t> NumbersBelow(int32_t end) {
  std::vector<int32_t> numbers(static_cast<std::size_t>(end));
  std::iota(numbers.begin(), numbers.end(), 0);
  return numbers;
}

}  // namespace

ErrorCode ShareMembers::Check(const ShareGroupHeartbeatRequest& request, std::string* why) {
  const bool has_topics =
      request.subscribed_topic_names.has_value() && !request.subscribed_topic_names->empty();
  if (request.group_id.empty()) {
    *why = "the group id is empty";
  } else if (request.member_id.empty()) {
    *why = "the member id is empty";
  } else if (request.member_epoch < kLeavesShare) {
    *why = "the member epoch is below -1";
  } else if (request.member_epoch == kJoinsShare && !has_topics) {
    *why = "a joining member must subscribe to topics";
  }
  return why->empty() ? ErrorCode::kNone : ErrorCode::kInvalidRequest;
}

ShareGroupHeartbeatResponse ShareMembers::Heartbeat(const ShareGroupHeartbeatRequest& request,
                                                    const ClientIdentity& client,
                                                    absl::Duration now) {
  Response response;
  std::string why;
  response.error_code = Check(request, &why);
  if (!why.empty()) response.error_message = std::move(why);
  if (response.error_code == ErrorCode::kNone) {
    response.error_code = request.member_epoch == kLeavesShare  ? Leave(request)
                          : request.member_epoch == kJoinsShare ? Join(request, client)
                                                                : CheckMember(request);
  }
  if (response.error_code != ErrorCode::kNone) return response;
  response.member_id = request.member_id;
  response.member_epoch = request.member_epoch;
  if (request.member_epoch == kLeavesShare) return response;

  Group& group = groups_.find(request.group_id)->second;
  Member& member = group.members.find(request.member_id)->second;
  Renew(request.group_id, request.member_id, now);
  if (request.subscribed_topic_names.has_value()) member.names = *request.subscribed_topic_names;
  Topics topics = Find(member.names);
  const bool has_changed = member.epoch == 0 || topics != member.topics;
  if (has_changed) {
    member.topics = std::move(topics);
    member.previous_epoch = std::exchange(member.epoch, ++group.epoch);
  }
  // As in Kafka, a heartbeat that lists the subscribed topics always receives the full assignment.
  if (has_changed || request.subscribed_topic_names.has_value()) {
    response.assignment = Response::Assignment();
    for (const auto& [name, topic] : member.topics) {
      response.assignment->topic_partitions.push_back(
          {{}, topic.id, NumbersBelow(topic.partitions)});
    }
  }
  response.member_epoch = member.epoch;
  const int32_t standard = engine_->options().memory ? kTestShareHeartbeatMs : kShareHeartbeatMs;
  response.heartbeat_interval_ms = static_cast<int32_t>(
      configs_->OfGroup(request.group_id, kShareHeartbeatConfig).value_or(standard));
  return response;
}

ErrorCode ShareMembers::Join(const ShareGroupHeartbeatRequest& request,
                             const ClientIdentity& client) {
  const auto known = groups_.find(request.group_id);
  const bool is_full = known != groups_.end() && known->second.members.size() >= kMaxMembers &&
                       !known->second.members.contains(request.member_id);
  if (is_full) return ErrorCode::kGroupMaxSizeReached;
  auto membership = std::make_unique<ShareMembership>(engine_->shares(), request.group_id);
  // Joining fails if the group name is in use by a consumer group.
  if (!membership->status().ok()) {
    return CodeOfJoin(membership->status(), ErrorCode::kGroupIdNotFound);
  }
  // A member that rejoins has lost its state, or did not receive the previous response.
  Member& member = groups_[request.group_id].members[request.member_id];
  member = {std::move(membership), client, request.rack_id};
  return ErrorCode::kNone;
}

ErrorCode ShareMembers::CheckMember(const ShareGroupHeartbeatRequest& request) const {
  const auto group = groups_.find(request.group_id);
  if (group == groups_.end()) return ErrorCode::kUnknownMemberId;
  const auto member = group->second.members.find(request.member_id);
  if (member == group->second.members.end()) return ErrorCode::kUnknownMemberId;
  // Accept the previous member epoch, because the response with the current epoch may have been
  // lost.
  const bool is_known = request.member_epoch == member->second.epoch ||
                        request.member_epoch == member->second.previous_epoch;
  const bool leaves = request.member_epoch == kLeavesShare;
  return is_known || leaves ? ErrorCode::kNone : ErrorCode::kFencedMemberEpoch;
}

ErrorCode ShareMembers::Leave(const ShareGroupHeartbeatRequest& request) {
  const ErrorCode code = CheckMember(request);
  if (code != ErrorCode::kNone) return code;
  const auto group = groups_.find(request.group_id);
  group->second.members.erase(request.member_id);
  if (group->second.members.empty()) groups_.erase(group);
  return ErrorCode::kNone;
}

ShareMembers::Topics ShareMembers::Find(const std::vector<std::string>& names) const {
  Topics topics;
  for (const std::string& name : names) {
    const TopicFinder::Found found = topics_->ByName(name);
    if (found.topic == nullptr) continue;
    topics[name] = {topics_->IdOf(*found.topic),
                    static_cast<int32_t>(found.topic->partitions().size())};
  }
  return topics;
}

std::set<std::string> ShareMembers::Names() const {
  std::set<std::string> names;
  for (const auto& [name, group] : groups_) names.insert(name);
  for (std::string& name : engine_->shares()->Groups()) names.insert(std::move(name));
  return names;
}

void ShareMembers::Renew(const std::string& group, const std::string& member_id,
                         absl::Duration now) {
  const auto known = groups_.find(group);
  if (known == groups_.end()) return;
  const auto member = known->second.members.find(member_id);
  if (member == known->second.members.end()) return;
  const int64_t session_ms =
      configs_->OfGroup(group, kShareSessionConfig).value_or(kShareSessionMs);
  member->second.expires = now + absl::Milliseconds(session_ms);
}

void ShareMembers::Tick(absl::Duration now) {
  for (auto group = groups_.begin(); group != groups_.end();) {
    std::erase_if(group->second.members,
                  [now](const auto& member) { return member.second.expires <= now; });
    group = group->second.members.empty() ? groups_.erase(group) : std::next(group);
  }
}

ShareGroupDescribeResponse ShareMembers::Describe(const ShareGroupDescribeRequest& request) const {
  ShareGroupDescribeResponse response;
  const std::set<std::string> names = Names();
  for (const std::string& name : request.group_ids) {
    ShareGroupDescribeResponse::Group& group = response.groups.emplace_back();
    group.group_id = name;
    if (!names.contains(name)) {
      group.error_code = ErrorCode::kGroupIdNotFound;
      group.error_message = "the share group does not exist";
      continue;
    }
    group.assignor_name = "simple";
    group.group_state = "Empty";
    const auto known = groups_.find(name);
    if (known == groups_.end()) continue;
    group.group_state = "Stable";
    group.group_epoch = group.assignment_epoch = known->second.epoch;
    for (const auto& [id, member] : known->second.members) {
      ShareGroupDescribeResponse::Member& described = group.members.emplace_back();
      described.member_id = id;
      described.rack_id = member.rack_id;
      described.member_epoch = member.epoch;
      described.client_id = member.client.id;
      described.client_host = member.client.host;
      described.subscribed_topic_names = member.names;
      for (const auto& [topic_name, topic] : member.topics) {
        described.assignment.topic_partitions.push_back(
            {topic.id, topic_name, NumbersBelow(topic.partitions)});
      }
    }
  }
  return response;
}

}  // namespace eventlog::inline v1::kafka
