#include "kafka/groups/consumer_groups.h"

#include <re2/re2.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "engine/offsets/group_offsets.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "kafka/topics/known_configs.h"

namespace eventlog::inline v1::kafka {
namespace {

// Kafka's defaults.
constexpr int64_t kSessionMs = 45'000;
constexpr int32_t kHeartbeatMs = 5000;
// Heartbeat interval for members whose assignment is about to change. It is shorter because members
// receive new assignments only in heartbeat responses.
constexpr int32_t kFastHeartbeatMs = 1000;
// for memory logs, so that rebalances in tests finish quickly
constexpr int32_t kTestHeartbeatMs = 100;

constexpr int32_t kJoins = 0;
constexpr int32_t kLeaves = -1;
constexpr int32_t kLeavesTemporarily = -2;

bool Contains(const std::vector<TopicPartition>& partitions, const TopicPartition& partition) {
  return std::find(partitions.begin(), partitions.end(), partition) != partitions.end();
}

// Groups sorted partitions by topic. `make_topic` makes an entry without partitions.
template <typename Topic, typename MakeTopic>
std::vector<Topic> ByTopic(const std::vector<TopicPartition>& partitions,
                           const MakeTopic& make_topic) {
  std::vector<Topic> topics;
  const std::string* last = nullptr;
  for (const TopicPartition& partition : partitions) {
    if (last == nullptr || *last != partition.topic) topics.push_back(make_topic(partition.topic));
    last = &partition.topic;
    topics.back().partitions.push_back(partition.partition);
  }
  return topics;
}

}  // namespace

ErrorCode ConsumerGroups::Check(const ConsumerGroupHeartbeatRequest& request, std::string* why) {
  const auto refuse = [why](ErrorCode code, const char* text) {
    *why = text;
    return code;
  };
  if (request.group_id.empty()) return refuse(ErrorCode::kInvalidRequest, "the group id is empty");
  if (request.member_epoch < kLeavesTemporarily) {
    return refuse(ErrorCode::kInvalidRequest, "the member epoch is below -2");
  }
  if (request.member_epoch == kLeavesTemporarily && !request.instance_id.has_value()) {
    return refuse(ErrorCode::kInvalidRequest,
                  "member epoch -2 (a temporary leave) requires an instance id");
  }
  if (!re2::RE2(request.subscribed_topic_regex.value_or(""), re2::RE2::Quiet).ok()) {
    return refuse(ErrorCode::kInvalidRegularExpression, "the subscribed topic regex is invalid");
  }
  const auto& assignor = request.server_assignor;
  if (assignor.has_value() && *assignor != kUniform && *assignor != kRange) {
    return refuse(ErrorCode::kUnsupportedAssignor, "unsupported assignor: use uniform or range");
  }
  if (request.member_epoch != kJoins) return ErrorCode::kNone;
  if (request.rebalance_timeout_ms <= 0) {
    return refuse(ErrorCode::kInvalidRequest, "a joining member must set a rebalance timeout");
  }
  if (!request.subscribed_topic_names.has_value() && !request.subscribed_topic_regex.has_value()) {
    return refuse(ErrorCode::kInvalidRequest, "a joining member must subscribe to topics");
  }
  if (request.topic_partitions.has_value() && !request.topic_partitions->empty()) {
    return refuse(ErrorCode::kInvalidRequest, "a joining member must not own partitions");
  }
  return ErrorCode::kNone;
}

ConsumerGroupHeartbeatResponse ConsumerGroups::Heartbeat(
    const ConsumerGroupHeartbeatRequest& request, const ClientIdentity& client,
    const Principal& sender, absl::Duration now) {
  Response response;
  std::string member_id = request.member_id;
  const auto refuse = [&](ErrorCode code, std::string why) {
    response.error_code = code;
    if (!why.empty()) response.error_message = std::move(why);
    return response;
  };
  std::string why;
  if (const ErrorCode code = Check(request, &why); code != ErrorCode::kNone) {
    return refuse(code, std::move(why));
  }
  const bool has_news = request.member_epoch <= kJoins || request.subscribed_topic_names ||
                        request.subscribed_topic_regex || request.server_assignor;
  if (has_news) store_->NoteChange(request.group_id);
  if (request.member_epoch < kJoins) {
    response.member_id = member_id;
    response.member_epoch = request.member_epoch;
    return refuse(Leave(request, now), "");
  }
  if (request.member_epoch == kJoins) {
    if (member_id.empty()) {
      member_id =
          fmt::format("{}-{:x}-{}", client.id, engine_->log_time().Now().wall_ms, ++last_member_);
    }
    const ErrorCode code = Join(request, client, member_id);
    if (code != ErrorCode::kNone) return refuse(code, "");
  }
  const auto group = groups_.find(request.group_id);
  if (group == groups_.end()) return refuse(ErrorCode::kUnknownMemberId, "");
  const ErrorCode held = CheckInstance(group->second, member_id, request.instance_id);
  const auto found = group->second.find(member_id);
  if (held != ErrorCode::kNone || found == group->second.end()) {
    return refuse(held == ErrorCode::kNone ? ErrorCode::kUnknownMemberId : held, "");
  }
  Member& member = found->second;
  member.sender = sender;
  if (request.member_epoch != kJoins) {
    const ErrorCode code = CheckEpoch(member, request);
    if (code != ErrorCode::kNone) return refuse(code, "");
  }
  member.expires = now + SessionTimeout(request.group_id);
  member.membership->NotePolled(engine_->log_time().Now().wall_ms);
  if (request.rebalance_timeout_ms > 0) {
    member.rebalance_timeout = absl::Milliseconds(request.rebalance_timeout_ms);
  }
  if (request.subscribed_topic_names.has_value()) member.names = *request.subscribed_topic_names;
  if (request.subscribed_topic_regex.has_value()) member.regex = *request.subscribed_topic_regex;
  if (request.server_assignor.has_value()) member.assignor = *request.server_assignor;
  const ErrorCode subscribed = SubscribeWithOthers(&group->second, &member);
  if (subscribed != ErrorCode::kNone) return refuse(subscribed, "");
  const bool has_changed = Follow(request, now, &member);
  if (has_changed || member.epoch != request.member_epoch) store_->NoteChange(request.group_id);
  // As in Kafka, a heartbeat that sets all optional fields always receives the full assignment.
  const bool is_full = request.rebalance_timeout_ms > 0 && request.topic_partitions.has_value() &&
                       request.subscribed_topic_names.has_value();
  if (has_changed || is_full || request.member_epoch == kJoins) {
    response.assignment = AssignmentOf(member);
  }
  response.member_id = member_id;
  response.member_epoch = member.epoch;
  response.heartbeat_interval_ms = HeartbeatMs(request.group_id, member);
  return response;
}

ErrorCode ConsumerGroups::Join(const ConsumerGroupHeartbeatRequest& request,
                               const ClientIdentity& client, const std::string& member_id) {
  const auto known = groups_.find(request.group_id);
  if (known != groups_.end() && request.instance_id.has_value()) {
    for (auto& [id, member] : known->second) {
      if (member.instance_id != request.instance_id || id == member_id) continue;
      if (!member.is_away) return ErrorCode::kUnreleasedInstanceId;
      // The new member inherits the partitions of the static member that left.
      auto moved = known->second.extract(id);
      moved.key() = member_id;
      moved.mapped().is_away = false;
      moved.mapped().client = client;
      known->second.insert(std::move(moved));
      return ErrorCode::kNone;
    }
  }
  // A member that rejoins has lost its state, or did not receive the previous response.
  Remove(request.group_id, member_id);
  const bool is_shared = !engine_->shares()->CheckHasOffsets(request.group_id).ok();
  if (is_shared) return ErrorCode::kGroupIdNotFound;
  auto membership = engine_->memberships()->Join(request.group_id, Assignor::kUniform);
  // Fails if the group is used by classic-protocol members or by an exclusive in-process consumer.
  if (!membership.ok()) return CodeOfJoin(membership.status(), ErrorCode::kGroupMaxSizeReached);
  engine_->groups()->NoteMember();
  Member& member = groups_[request.group_id][member_id];
  member.membership = *std::move(membership);
  member.client = client;
  member.instance_id = request.instance_id;
  return ErrorCode::kNone;
}

ErrorCode ConsumerGroups::Leave(const ConsumerGroupHeartbeatRequest& request, absl::Duration now) {
  const auto group = groups_.find(request.group_id);
  if (group == groups_.end()) return ErrorCode::kUnknownMemberId;
  const ErrorCode held = CheckInstance(group->second, request.member_id, request.instance_id);
  if (held != ErrorCode::kNone) return held;
  const auto member = group->second.find(request.member_id);
  if (member == group->second.end()) return ErrorCode::kUnknownMemberId;
  if (request.member_epoch == kLeaves) {
    Remove(request.group_id, request.member_id);
    return ErrorCode::kNone;
  }
  member->second.is_away = true;
  member->second.expires = now + SessionTimeout(request.group_id);
  return ErrorCode::kNone;
}

ErrorCode ConsumerGroups::CheckEpoch(const Member& member,
                                     const ConsumerGroupHeartbeatRequest& request) {
  if (member.is_away) return ErrorCode::kFencedMemberEpoch;
  if (request.member_epoch == member.epoch) return ErrorCode::kNone;
  // Accept the previous member epoch, because the response with the current epoch may have been
  // lost. However, fence a member that still claims partitions that are no longer assigned to it:
  // it has missed more than one response.
  const bool is_previous =
      request.member_epoch == member.previous_epoch && request.topic_partitions.has_value();
  const bool is_known =
      is_previous && std::all_of(request.topic_partitions->begin(), request.topic_partitions->end(),
                                 [&](const auto& topic) { return HasAssigned(member, topic); });
  return is_known ? ErrorCode::kNone : ErrorCode::kFencedMemberEpoch;
}

bool ConsumerGroups::HasAssigned(const Member& member, const Response::Topic& read) {
  const TopicFinder::Found found = topics_->ById(read.topic_id);
  return found.topic != nullptr &&
         std::all_of(read.partitions.begin(), read.partitions.end(), [&](int32_t partition) {
           return Contains(member.assigned, {*found.topic->name(), partition});
         });
}

ErrorCode ConsumerGroups::CheckInstance(const Members& members, const std::string& member_id,
                                        const std::optional<std::string>& instance_id) {
  if (!instance_id.has_value()) return ErrorCode::kNone;
  const auto holder = std::find_if(members.begin(), members.end(), [&](const auto& member) {
    return member.second.instance_id == instance_id;
  });
  if (holder == members.end()) return ErrorCode::kUnknownMemberId;
  return holder->first == member_id ? ErrorCode::kNone : ErrorCode::kFencedInstanceId;
}

ErrorCode ConsumerGroups::SubscribeWithOthers(Members* members, Member* member) {
  const absl::StatusOr<bool> has_changed = Subscribe(member);
  if (!has_changed.ok()) return CodeOf(has_changed.status());
  if (!*has_changed || member->regex.empty()) return ErrorCode::kNone;
  for (auto& [id, other] : *members) {
    // Ignore errors here: the other member receives its error in its own heartbeat response.
    if (&other != member && !other.regex.empty()) Subscribe(&other).IgnoreError();
  }
  return ErrorCode::kNone;
}

absl::StatusOr<bool> ConsumerGroups::Subscribe(Member* member) {
  std::vector<std::string> topics = member->names;
  if (!member->regex.empty()) {
    const re2::RE2 pattern(member->regex, re2::RE2::Quiet);
    for (std::string& name : engine_->topics().Names()) {
      const bool is_seen =
          acls_->Allow(member->sender, AclOperation::kDescribe, AclResource::kTopic, name);
      if (is_seen && re2::RE2::FullMatch(name, pattern)) topics.push_back(std::move(name));
    }
  }
  std::sort(topics.begin(), topics.end());
  topics.erase(std::unique(topics.begin(), topics.end()), topics.end());
  const internal::AssignmentStrategy strategy = member->assignor == kRange
                                                    ? internal::AssignmentStrategy::kRanges
                                                    : internal::AssignmentStrategy::kUniform;
  const bool is_known = topics == member->topics && strategy == member->membership->strategy();
  if (member->epoch != 0 && is_known) return false;
  member->membership->set_strategy(strategy);
  EVENTLOG_RETURN_IF_ERROR(
      engine_->topics()
          .Subscribe(member->membership.get(), internal::Subscription::ToNames(topics))
          .status());
  member->topics = std::move(topics);
  return true;
}

bool ConsumerGroups::StillReads(const ConsumerGroupHeartbeatRequest& request,
                                const TopicPartition& partition) {
  // the heartbeat omits the partitions if they have not changed
  if (!request.topic_partitions.has_value()) return true;
  return std::any_of(
      request.topic_partitions->begin(), request.topic_partitions->end(), [&](const auto& topic) {
        const TopicFinder::Found found = topics_->ById(topic.topic_id);
        if (found.topic == nullptr || *found.topic->name() != partition.topic) return false;
        const auto& read = topic.partitions;
        return std::find(read.begin(), read.end(), partition.partition) != read.end();
      });
}

bool ConsumerGroups::Follow(const ConsumerGroupHeartbeatRequest& request, absl::Duration now,
                            Member* member) {
  std::vector<TopicPartition> released;
  const bool gives_up =
      !member->revoked.empty() &&
      std::none_of(member->revoked.begin(), member->revoked.end(),
                   [&](const TopicPartition& partition) { return StillReads(request, partition); });
  if (gives_up) released = std::exchange(member->revoked, {});
  if (!member->revoked.empty()) return false;
  if (released.empty() && !member->membership->has_updates()) return false;

  const std::vector<TopicPartition> before = member->assigned;
  const auto ids_before = member->topic_ids;  // a recreated topic has the same name
  const internal::GroupChange change = member->membership->Follow(released);
  member->revoked = change.revoked;
  member->revoked_until =
      change.revoked.empty() ? absl::InfiniteDuration() : now + member->rebalance_timeout;
  std::erase_if(member->assigned, [&](const TopicPartition& partition) {
    const TopicFinder::Found found = topics_->ByName(partition.topic);
    const bool is_deleted =
        found.topic == nullptr || found.topic->id() != member->topic_ids[partition.topic];
    return is_deleted || Contains(change.revoked, partition);
  });
  for (const internal::TakenPartition& taken : change.taken) {
    member->assigned.push_back(taken.partition);
    member->topic_ids[taken.partition.topic] = taken.topic_id;
  }
  std::sort(member->assigned.begin(), member->assigned.end());
  member->membership->SetAssignment(member->assigned);
  if (change.revoked.empty()) {
    member->previous_epoch = member->epoch;
    member->epoch = member->restored_epoch + member->membership->generation();
  }
  return member->assigned != before || member->topic_ids != ids_before;
}

ConsumerGroups::Response::Assignment ConsumerGroups::AssignmentOf(const Member& member) {
  return {ByTopic<Response::Topic>(member.assigned, [this](const std::string& name) {
    const TopicFinder::Found found = topics_->ByName(name);
    return Response::Topic{found.topic == nullptr ? Uuid() : topics_->IdOf(*found.topic), {}};
  })};
}

void ConsumerGroups::Remove(const std::string& group, const std::string& member_id) {
  const auto known = groups_.find(group);
  if (known == groups_.end()) return;
  known->second.erase(member_id);
}

ErrorCode ConsumerGroups::Leave(const std::string& group, const LeaveGroupRequest::Member& member) {
  Members& members = groups_[group];
  auto found = members.find(member.member_id);
  if (member.member_id.empty() && member.group_instance_id.has_value()) {
    found = std::find_if(members.begin(), members.end(), [&member](const auto& each) {
      return each.second.instance_id == member.group_instance_id;
    });
  } else {
    const ErrorCode held = CheckInstance(members, member.member_id, member.group_instance_id);
    if (held != ErrorCode::kNone) return held;
  }
  if (found == members.end()) return ErrorCode::kUnknownMemberId;
  members.erase(found);
  return ErrorCode::kNone;
}

absl::Duration ConsumerGroups::SessionTimeout(const std::string& group) const {
  return absl::Milliseconds(configs_->OfGroup(group, kSessionConfig).value_or(kSessionMs));
}

int32_t ConsumerGroups::HeartbeatMs(const std::string& group, const Member& member) const {
  // Use a shorter interval if the assignment is likely to change. A member without partitions is
  // waiting for a topic to be created, or for other members to release partitions.
  const bool expects_some = member.assigned.empty() || !engine_->memberships()->IsSettled(group);
  const int32_t soon = engine_->options().memory ? kTestHeartbeatMs : kFastHeartbeatMs;
  const int32_t standard = expects_some ? soon : kHeartbeatMs;
  return static_cast<int32_t>(configs_->OfGroup(group, kHeartbeatConfig).value_or(standard));
}

bool ConsumerGroups::Has(std::string_view group) const {
  const auto known = groups_.find(group);
  return known != groups_.end() && !known->second.empty();
}

void ConsumerGroups::AddNames(std::set<std::string>* names) const {
  for (const auto& [name, members] : groups_) names->insert(name);
}

void ConsumerGroups::Forget(const std::string& group) {
  if (!Has(group)) groups_.erase(group);
}

bool ConsumerGroups::has_members() const {
  return std::any_of(groups_.begin(), groups_.end(),
                     [](const auto& group) { return !group.second.empty(); });
}

void ConsumerGroups::Renew(const std::string& group, const std::string& member_id,
                           absl::Duration now) {
  if (!Has(group)) return;
  Members& members = groups_.find(group)->second;
  const auto member = members.find(member_id);
  if (member == members.end()) return;
  member->second.expires = now + SessionTimeout(group);
  const bool gives_up = member->second.revoked_until != absl::InfiniteDuration();
  if (gives_up) member->second.revoked_until = now + member->second.rebalance_timeout;
}

void ConsumerGroups::Tick(absl::Duration now) {
  for (auto group = groups_.begin(); group != groups_.end();) {
    const auto is_late = [now](const auto& member) {
      return member.second.expires <= now || member.second.revoked_until <= now;
    };
    if (std::erase_if(group->second, is_late) > 0) store_->NoteChange(group->first);
    const bool is_over = group->second.empty() && groups_.size() > kMaxGroups;
    group = is_over ? groups_.erase(group) : std::next(group);
  }
}

MemberNotes ConsumerGroups::Notes(const std::string& group) const {
  if (!Has(group)) return {};
  MemberNotes notes = {EncodeNote(GroupNote{})};
  for (const auto& [id, member] : groups_.at(group)) {
    ConsumerMemberNote note = {
        member.instance_id, member.client.id,
        member.client.host, member.sender.user,
        member.sender.host, member.is_away,
        member.names,       member.regex,
        member.assignor,    absl::ToInt64Milliseconds(member.rebalance_timeout),
        member.epoch,       member.previous_epoch};
    for (const auto* const partitions : {&member.assigned, &member.revoked}) {
      for (const auto& [topic, partition] : *partitions) {
        note.partitions.push_back(
            {topic, member.topic_ids.at(topic), partition, partitions == &member.revoked});
      }
    }
    notes.members[id] = EncodeNote(std::move(note));
  }
  return notes;
}

void ConsumerGroups::Restore(const std::string& group, const MemberNotes& notes,
                             absl::Duration now) {
  if (notes.members.empty() || engine_->offsets()->IsActive(group)) return;
  Members members;
  for (const auto& [id, note] : notes.members) {
    std::optional<Member> member = Restored(group, note, now);
    if (!member.has_value()) return;
    members[id] = *std::move(member);
  }
  members.begin()->second.membership->KeepClaims();
  groups_[group] = std::move(members);
}

std::optional<ConsumerGroups::Member> ConsumerGroups::Restored(const std::string& group,
                                                               std::string_view bytes,
                                                               absl::Duration now) {
  std::optional<ConsumerMemberNote> note = DecodeNote<ConsumerMemberNote>(bytes);
  auto membership = engine_->memberships()->Join(group, Assignor::kUniform);
  if (!note.has_value() || !membership.ok()) return std::nullopt;
  Member member = {.membership = *std::move(membership),
                   .client = {note->client_id, note->client_host},
                   .sender = {note->user, note->user_host},
                   .instance_id = note->instance_id,
                   .is_away = note->is_away,
                   .names = note->names,
                   .regex = note->regex,
                   .assignor = note->assignor,
                   .rebalance_timeout = absl::Milliseconds(note->rebalance_timeout_ms),
                   .expires = now + SessionTimeout(group)};
  if (!Subscribe(&member).ok()) return std::nullopt;
  member.epoch = member.restored_epoch = note->epoch;
  member.previous_epoch = note->previous_epoch;
  std::vector<internal::TakenPartition> owned;
  for (const auto& [topic, topic_id, partition, is_revoked] : note->partitions) {
    (is_revoked ? member.revoked : member.assigned).push_back({topic, partition});
    member.topic_ids[topic] = topic_id;
    owned.push_back({{topic, partition}, topic_id});
  }
  if (!member.revoked.empty()) member.revoked_until = now + member.rebalance_timeout;
  member.membership->Claim(owned);
  member.membership->SetAssignment(member.assigned);
  return member;
}

std::optional<ErrorCode> ConsumerGroups::CheckCommit(const OffsetCommitRequest& request) const {
  if (!Has(request.group_id)) return std::nullopt;
  const auto known = groups_.find(request.group_id);
  const auto found = known->second.find(request.member_id);
  if (found == known->second.end()) return ErrorCode::kUnknownMemberId;
  const Member& member = found->second;
  if (member.is_away) return ErrorCode::kStaleMemberEpoch;
  if (request.generation_id == member.epoch) return ErrorCode::kNone;
  // A member with the previous epoch may commit only for partitions that it still owns.
  const auto has_all = [&](const OffsetCommitRequest::Topic& topic) {
    const TopicFinder::Found named = topics_->Find(topic);
    return named.topic == nullptr ||
           std::all_of(topic.partitions.begin(), topic.partitions.end(), [&](const auto& each) {
             return Contains(member.assigned, {*named.topic->name(), each.index});
           });
  };
  const bool is_good = request.generation_id == member.previous_epoch &&
                       std::all_of(request.topics.begin(), request.topics.end(), has_all);
  return is_good ? ErrorCode::kNone : ErrorCode::kStaleMemberEpoch;
}

ErrorCode ConsumerGroups::CheckFetch(const OffsetFetchRequest::Group& request) const {
  const auto group = groups_.find(request.group_id);
  const bool is_admin = !request.member_id.has_value() && request.member_epoch < 0;
  if (group == groups_.end() || is_admin) return ErrorCode::kNone;
  const auto member = group->second.find(request.member_id.value_or(""));
  if (member == group->second.end()) return ErrorCode::kUnknownMemberId;
  const bool is_current = request.member_epoch == member->second.epoch && !member->second.is_away;
  return is_current ? ErrorCode::kNone : ErrorCode::kStaleMemberEpoch;
}

ConsumerGroupDescribeResponse::Assignment ConsumerGroups::Described(
    const std::vector<TopicPartition>& partitions) const {
  return {ByTopic<ConsumerGroupDescribeResponse::Topic>(
      partitions, [this](const std::string& topic) -> ConsumerGroupDescribeResponse::Topic {
        const TopicFinder::Found found = topics_->ByName(topic);
        return {found.topic == nullptr ? Uuid() : topics_->IdOf(*found.topic), topic, {}};
      })};
}

ConsumerGroupDescribeResponse ConsumerGroups::Describe(
    const ConsumerGroupDescribeRequest& request) const {
  ConsumerGroupDescribeResponse response;
  for (const std::string& name : request.group_ids) {
    ConsumerGroupDescribeResponse::Group& group = response.groups.emplace_back();
    group.group_id = name;
    const auto members = engine_->memberships()->Describe(name, engine_->clock()->Now());
    const auto known = groups_.find(name);
    if (members.empty() && known == groups_.end()) {  // the client then tries DescribeGroups
      group.error_code = ErrorCode::kGroupIdNotFound;
      continue;
    }
    group.group_state = members.empty() ? "Empty" : StateName(name);
    const auto targets = engine_->memberships()->Targets(name);
    group.assignor_name = kUniform;
    if (known != groups_.end()) {
      const auto in_ranges =
          std::count_if(known->second.begin(), known->second.end(),
                        [](const auto& each) { return each.second.assignor == kRange; });
      if (2 * in_ranges > std::ssize(members)) group.assignor_name = kRange;
    }
    for (const GroupDescription::Member& each : members) {
      ConsumerGroupDescribeResponse::Member& member = group.members.emplace_back();
      member.member_id = each.member_id;
      // the name for in-process consumers; overwritten below for Kafka clients
      member.client_id = "eventlog";
      member.assignment = Described(each.partitions);
      const auto target = targets.find(each.member_id);
      member.target_assignment =
          target == targets.end() ? member.assignment : Described(target->second);
      if (known == groups_.end()) continue;
      for (const auto& [id, client] : known->second) {
        if (client.membership->id() != each.member_id) continue;
        member.member_id = id;
        member.instance_id = client.instance_id;
        member.member_epoch = client.epoch;
        member.client_id = client.client.id;
        member.client_host = client.client.host;
        member.subscribed_topic_names = client.names;
        if (!client.regex.empty()) member.subscribed_topic_regex = client.regex;
        group.group_epoch = std::max(group.group_epoch, client.epoch);
      }
    }
    group.assignment_epoch = group.group_epoch;
  }
  return response;
}

}  // namespace eventlog::inline v1::kafka
