#include "kafka/groups/classic_group.h"

#include <algorithm>
#include <utility>

namespace eventlog::inline v1::kafka {
namespace {

JoinGroupResponse JoinError(ErrorCode code, const std::string& member_id) {
  JoinGroupResponse response;
  response.error_code = code;
  response.member_id = member_id;
  return response;
}

SyncGroupResponse SyncError(ErrorCode code) {
  SyncGroupResponse response;
  response.error_code = code;
  return response;
}

}  // namespace

bool ClassicGroup::SameProtocols(const Member& member, const JoinGroupRequest& request) {
  return std::equal(member.protocols.begin(), member.protocols.end(), request.protocols.begin(),
                    request.protocols.end(), [](const auto& a, const auto& b) {
                      return a.name == b.name && a.metadata == b.metadata;
                    });
}

bool ClassicGroup::HasCommonProtocol(const JoinGroupRequest& request) const {
  if (request.protocol_type.empty() || request.protocols.empty()) return false;
  if (members_.empty()) return true;
  if (request.protocol_type != protocol_type_) return false;
  return std::any_of(
      request.protocols.begin(), request.protocols.end(), [this](const auto& wanted) {
        return std::all_of(members_.begin(), members_.end(), [&wanted](const auto& member) {
          const auto& known = member.second.protocols;
          return std::any_of(known.begin(), known.end(),
                             [&wanted](const auto& has) { return has.name == wanted.name; });
        });
      });
}

// Each member votes for the first of its protocols that all members support.
std::string ClassicGroup::ChooseProtocol() const {
  std::map<std::string, int> votes;
  for (const auto& [id, member] : members_) {
    for (const auto& protocol : member.protocols) {
      JoinGroupRequest only;
      only.protocol_type = protocol_type_;
      only.protocols = {protocol};
      if (!HasCommonProtocol(only)) continue;
      ++votes[protocol.name];
      break;
    }
  }
  const auto most = std::max_element(
      votes.begin(), votes.end(), [](const auto& a, const auto& b) { return a.second < b.second; });
  return most == votes.end() ? "" : most->first;
}

ClassicGroup::Members::iterator ClassicGroup::FindInstance(
    const std::optional<std::string>& instance_id) {
  if (!instance_id.has_value()) return members_.end();
  return std::find_if(members_.begin(), members_.end(),
                      [&](const auto& member) { return member.second.instance_id == instance_id; });
}

// Returns kFencedInstanceId for a static member that another client has replaced.
ErrorCode ClassicGroup::CheckMember(const std::string& member_id,
                                    const std::optional<std::string>& instance_id) const {
  if (instance_id.has_value()) {
    const auto has_instance = [&](const auto& member) {
      return member.second.instance_id == instance_id;
    };
    const auto known = std::find_if(members_.begin(), members_.end(), has_instance);
    if (known != members_.end() && known->first != member_id) return ErrorCode::kFencedInstanceId;
  }
  return members_.contains(member_id) ? ErrorCode::kNone : ErrorCode::kUnknownMemberId;
}

void ClassicGroup::Join(const JoinGroupRequest& request, int16_t version,
                        const ClientIdentity& client, absl::Duration now, JoinReply reply) {
  if (!HasCommonProtocol(request)) {
    return reply(JoinError(ErrorCode::kInconsistentGroupProtocol, request.member_id));
  }
  if (members_.empty()) protocol_type_ = request.protocol_type;
  const auto instance = FindInstance(request.group_instance_id);
  if (instance != members_.end() && request.member_id.empty()) {
    return JoinStatic(instance, request, version, client, now, std::move(reply));
  }
  if (request.member_id.empty()) {
    const std::string id = make_id_(client);
    constexpr int16_t kRequiresMemberId = 4;
    if (version >= kRequiresMemberId && !request.group_instance_id.has_value()) {
      // Make the client join again with the new id. If it became a member now and this response
      // were lost, its retry would leave a dead member in the group.
      pending_members_[id] = now + absl::Milliseconds(request.session_timeout_ms);
      return reply(JoinError(ErrorCode::kMemberIdRequired, id));
    }
    return Rejoin(members_.try_emplace(id).first, request, client, now, std::move(reply));
  }
  if (pending_members_.erase(request.member_id) > 0) {
    const auto added = members_.try_emplace(request.member_id).first;
    return Rejoin(added, request, client, now, std::move(reply));
  }
  const ErrorCode code = CheckMember(request.member_id, request.group_instance_id);
  if (code != ErrorCode::kNone) return reply(JoinError(code, request.member_id));
  Rejoin(members_.find(request.member_id), request, client, now, std::move(reply));
}

// A restarted static member resumes its membership without a rebalance, unless the group would
// choose another protocol. As in Kafka, newly subscribed topics wait for the next rebalance.
void ClassicGroup::JoinStatic(Members::iterator known, const JoinGroupRequest& request,
                              int16_t version, const ClientIdentity& client, absl::Duration now,
                              JoinReply reply) {
  const std::string old_id = known->first;
  // The member's protocol metadata may differ after a restart, because Java clients include their
  // last generation in it. So compare only the protocol that the group would choose.
  auto protocols = std::exchange(known->second.protocols, request.protocols);
  const bool unchanged = state_ == State::kStable && ChooseProtocol() == protocol_;
  known->second.protocols = std::move(protocols);
  auto moved = members_.extract(known);
  Member& member = moved.mapped();
  if (member.join) std::exchange(member.join, {})(JoinError(ErrorCode::kFencedInstanceId, old_id));
  if (member.sync) std::exchange(member.sync, {})(SyncError(ErrorCode::kFencedInstanceId));
  moved.key() = make_id_(client);
  const auto renamed = members_.insert(std::move(moved)).position;
  const bool leads = leader_ == old_id;
  if (state_ == State::kCompletingRebalance) {
    // The group leader is computing an assignment that uses this member's old id, so restart the
    // rebalance.
    Update(renamed, request, client, now, std::move(reply));
    PrepareRebalance(now);
    return CompleteJoinIfAllJoined(now);
  }
  if (!unchanged) {
    if (leads) leader_ = renamed->first;
    return Rejoin(renamed, request, client, now, std::move(reply));
  }
  Update(renamed, request, client, now, {});
  if (leads) leader_ = renamed->first;
  JoinGroupResponse response = CurrentGeneration(renamed->first);
  constexpr int16_t kSkipsAssignment = 9;
  if (leads && version >= kSkipsAssignment) {
    response.skip_assignment = true;
  } else if (leads) {
    // An old client does not support skip_assignment. Do not tell it that it is the group leader,
    // because it would reassign the partitions.
    response.leader = old_id;
    response.members.clear();
  }
  reply(std::move(response));
}

// Handles a JoinGroup request from an existing member, or from a member that was just added and has
// no protocols yet.
void ClassicGroup::Rejoin(Members::iterator member, const JoinGroupRequest& request,
                          const ClientIdentity& client, absl::Duration now, JoinReply reply) {
  const bool unchanged = SameProtocols(member->second, request);
  const bool answers_again = state_ == State::kCompletingRebalance ||
                             (state_ == State::kStable && member->first != leader_);
  if (unchanged && answers_again) {
    Update(member, request, client, now, {});
    return reply(CurrentGeneration(member->first));
  }
  const bool is_forming = state_ == State::kEmpty || (delayed_until_.has_value() && !unchanged);
  if (is_forming) delayed_until_ = now + initial_delay_;
  Update(member, request, client, now, std::move(reply));
  if (state_ != State::kPreparingRebalance) PrepareRebalance(now);
  CompleteJoinIfAllJoined(now);
}

void ClassicGroup::Update(Members::iterator member, const JoinGroupRequest& request,
                          const ClientIdentity& client, absl::Duration now, JoinReply reply) {
  Member& to = member->second;
  to.instance_id = request.group_instance_id;
  to.client = client;
  to.session_timeout = absl::Milliseconds(request.session_timeout_ms);
  to.rebalance_timeout = request.rebalance_timeout_ms < 0
                             ? to.session_timeout
                             : absl::Milliseconds(request.rebalance_timeout_ms);
  to.protocols = request.protocols;
  to.expires = now + to.session_timeout;
  // If an earlier JoinGroup request of this member is still pending, the client has abandoned it.
  if (to.join) to.join(JoinError(ErrorCode::kRebalanceInProgress, member->first));
  to.join = std::move(reply);
}

JoinGroupResponse ClassicGroup::CurrentGeneration(const std::string& member_id) const {
  JoinGroupResponse response;
  response.generation_id = generation_;
  response.protocol_type = protocol_type_;
  response.protocol_name = protocol_;
  response.leader = leader_;
  response.member_id = member_id;
  if (member_id != leader_) return response;
  for (const auto& [id, member] : members_) {
    const auto chosen = std::find_if(member.protocols.begin(), member.protocols.end(),
                                     [this](const auto& has) { return has.name == protocol_; });
    if (chosen == member.protocols.end()) continue;
    response.members.push_back({id, member.instance_id, chosen->metadata});
  }
  return response;
}

absl::Duration ClassicGroup::LongestRebalance() const {
  absl::Duration longest;
  for (const auto& [id, member] : members_) longest = std::max(longest, member.rebalance_timeout);
  return longest;
}

void ClassicGroup::PrepareRebalance(absl::Duration now) {
  CompleteSyncs(ErrorCode::kRebalanceInProgress);
  state_ = State::kPreparingRebalance;
  deadline_ = now + LongestRebalance();
}

void ClassicGroup::CompleteJoinIfAllJoined(absl::Duration now) {
  if (delayed_until_ > now && !members_.empty()) return;
  delayed_until_.reset();
  const bool all_joined = pending_members_.empty() &&
                          std::all_of(members_.begin(), members_.end(), [](const auto& member) {
                            return static_cast<bool>(member.second.join);
                          });
  if (all_joined) CompleteJoin(now);
}

void ClassicGroup::CompleteJoin(absl::Duration now) {
  // Static members that have not rejoined remain in the group until their sessions expire.
  std::erase_if(members_, [](const auto& member) {
    return !member.second.join && !member.second.instance_id.has_value();
  });
  ++generation_;
  delayed_until_.reset();
  deadline_ = absl::InfiniteDuration();
  if (members_.empty()) {
    state_ = State::kEmpty;
    return;
  }
  state_ = State::kCompletingRebalance;
  deadline_ = now + LongestRebalance();
  protocol_ = ChooseProtocol();
  const auto leader = members_.find(leader_);
  if (leader == members_.end() || !leader->second.join) {
    const auto joined = std::find_if(members_.begin(), members_.end(), [](const auto& member) {
      return static_cast<bool>(member.second.join);
    });
    leader_ = joined == members_.end() ? members_.begin()->first : joined->first;
  }
  for (auto& [id, member] : members_) {
    member.expires = now + member.session_timeout;
    member.is_new = false;
    if (member.join) std::exchange(member.join, {})(CurrentGeneration(id));
  }
}

void ClassicGroup::Sync(const SyncGroupRequest& request, absl::Duration now, SyncReply reply) {
  ErrorCode code = CheckMember(request.member_id, request.group_instance_id);
  if (code == ErrorCode::kNone && request.generation_id != generation_) {
    code = ErrorCode::kIllegalGeneration;
  }
  const bool fits =
      (!request.protocol_type.has_value() || request.protocol_type == protocol_type_) &&
      (!request.protocol_name.has_value() || request.protocol_name == protocol_);
  if (code == ErrorCode::kNone && !fits) code = ErrorCode::kInconsistentGroupProtocol;
  if (code == ErrorCode::kNone && state_ == State::kPreparingRebalance) {
    code = ErrorCode::kRebalanceInProgress;
  }
  if (code != ErrorCode::kNone) return reply(SyncError(code));
  Member& member = members_.at(request.member_id);
  member.expires = now + member.session_timeout;
  if (member.sync) member.sync(SyncError(ErrorCode::kRebalanceInProgress));
  member.sync = std::move(reply);
  if (state_ == State::kCompletingRebalance && request.member_id != leader_) return;
  if (state_ == State::kCompletingRebalance) {
    for (auto& [id, each] : members_) each.assignment.clear();
    for (const SyncGroupRequest::Assignment& share : request.assignments) {
      const auto to = members_.find(share.member_id);
      if (to != members_.end()) to->second.assignment = share.assignment.bytes;
    }
    state_ = State::kStable;
    deadline_ = absl::InfiniteDuration();
  }
  CompleteSyncs(ErrorCode::kNone);
}

void ClassicGroup::CompleteSyncs(ErrorCode code) {
  for (auto& [id, member] : members_) {
    if (!member.sync) continue;
    SyncGroupResponse response = SyncError(code);
    if (code == ErrorCode::kNone) {
      response.protocol_type = protocol_type_;
      response.protocol_name = protocol_;
      response.assignment.bytes = member.assignment;
    }
    std::exchange(member.sync, {})(std::move(response));
  }
}

ErrorCode ClassicGroup::Heartbeat(const HeartbeatRequest& request, absl::Duration now) {
  const ErrorCode code = CheckMember(request.member_id, request.group_instance_id);
  if (code != ErrorCode::kNone) return code;
  if (request.generation_id != generation_) return ErrorCode::kIllegalGeneration;
  Member& member = members_.at(request.member_id);
  member.expires = now + member.session_timeout;
  return state_ == State::kPreparingRebalance ? ErrorCode::kRebalanceInProgress : ErrorCode::kNone;
}

ErrorCode ClassicGroup::Leave(const LeaveGroupRequest::Member& leaving, absl::Duration now) {
  // An admin client identifies static members only by their instance id.
  const bool by_instance = leaving.member_id.empty() && leaving.group_instance_id.has_value();
  auto member = by_instance ? FindInstance(leaving.group_instance_id) : members_.end();
  if (!by_instance) {
    if (pending_members_.erase(leaving.member_id) > 0) {
      if (state_ == State::kPreparingRebalance) CompleteJoinIfAllJoined(now);
      return ErrorCode::kNone;
    }
    const ErrorCode code = CheckMember(leaving.member_id, leaving.group_instance_id);
    if (code != ErrorCode::kNone) return code;
    member = members_.find(leaving.member_id);
  }
  if (member == members_.end()) return ErrorCode::kUnknownMemberId;
  Remove(member, ErrorCode::kUnknownMemberId);
  AfterRemoval(now);
  return ErrorCode::kNone;
}

void ClassicGroup::Remove(Members::iterator member, ErrorCode why) {
  Member gone = std::move(member->second);
  const std::string id = member->first;
  members_.erase(member);
  if (gone.join) gone.join(JoinError(why, id));
  if (gone.sync) gone.sync(SyncError(why));
}

void ClassicGroup::AfterRemoval(absl::Duration now) {
  if (state_ == State::kStable || state_ == State::kCompletingRebalance) PrepareRebalance(now);
  if (state_ == State::kPreparingRebalance) CompleteJoinIfAllJoined(now);
}

ErrorCode ClassicGroup::CheckCommit(const OffsetCommitRequest& request) const {
  // A consumer with manually assigned partitions has no generation.
  if (request.generation_id < 0 && members_.empty()) return ErrorCode::kNone;
  const ErrorCode code = CheckMember(request.member_id, request.group_instance_id);
  if (code != ErrorCode::kNone) return code;
  if (request.generation_id != generation_) return ErrorCode::kIllegalGeneration;
  return state_ == State::kCompletingRebalance ? ErrorCode::kRebalanceInProgress : ErrorCode::kNone;
}

void ClassicGroup::Renew(const std::string& member_id, absl::Duration now) {
  const auto member = members_.find(member_id);
  if (member == members_.end()) return;
  member->second.expires = now + member->second.session_timeout;
  if (deadline_ != absl::InfiniteDuration()) deadline_ = now + LongestRebalance();
}

void ClassicGroup::Tick(absl::Duration now) {
  const std::size_t invited = pending_members_.size();
  std::erase_if(pending_members_,
                [now](const auto& invitation) { return invitation.second <= now; });
  bool removed = false;
  const bool late_syncs = state_ == State::kCompletingRebalance && deadline_ <= now;
  for (auto member = members_.begin(); member != members_.end();) {
    const auto next = std::next(member);
    const bool waits = member->second.join || member->second.sync;
    if (!waits && (member->second.expires <= now || late_syncs)) {
      Remove(member, ErrorCode::kUnknownMemberId);
      removed = true;
    }
    member = next;
  }
  if (removed) AfterRemoval(now);
  const bool waits_for_less =
      pending_members_.size() < invited && state_ == State::kPreparingRebalance;
  if (waits_for_less || delayed_until_.has_value()) CompleteJoinIfAllJoined(now);
  if (state_ == State::kPreparingRebalance && deadline_ <= now) CompleteJoin(now);
}

absl::Duration ClassicGroup::NextDeadline() const {
  absl::Duration next = std::min(deadline_, delayed_until_.value_or(deadline_));
  for (const auto& [id, expires] : pending_members_) next = std::min(next, expires);
  for (const auto& [id, member] : members_) {
    if (!member.join && !member.sync) next = std::min(next, member.expires);
  }
  return next;
}

MemberNotes ClassicGroup::Notes() const {
  MemberNotes notes = {EncodeNote(GroupNote{/*is_classic=*/true, state_ == State::kStable,
                                            generation_, protocol_type_, protocol_, leader_})};
  for (const auto& [id, member] : members_) {
    if (member.is_new) continue;
    notes.members[id] =
        EncodeNote(ClassicMemberNote{member.instance_id,
                                     member.client.id,
                                     member.client.host,
                                     absl::ToInt64Milliseconds(member.session_timeout),
                                     absl::ToInt64Milliseconds(member.rebalance_timeout),
                                     member.protocols,
                                     {member.assignment}});
  }
  return notes;
}

void ClassicGroup::Restore(const GroupNote& group, const MemberNotes& notes, absl::Duration now) {
  for (const auto& [id, bytes] : notes.members) {
    std::optional<ClassicMemberNote> note = DecodeNote<ClassicMemberNote>(bytes);
    if (!note.has_value()) return members_.clear();
    members_[id] = {.instance_id = std::move(note->instance_id),
                    .client = {std::move(note->client_id), std::move(note->client_host)},
                    .session_timeout = absl::Milliseconds(note->session_timeout_ms),
                    .rebalance_timeout = absl::Milliseconds(note->rebalance_timeout_ms),
                    .protocols = std::move(note->protocols),
                    .assignment = std::move(note->assignment.bytes),
                    .expires = now + absl::Milliseconds(note->session_timeout_ms),
                    .is_new = false};
  }
  if (members_.empty()) return;
  generation_ = group.generation;
  protocol_type_ = group.protocol_type;
  protocol_ = group.protocol;
  leader_ = group.leader;
  state_ = State::kStable;
  if (!group.is_stable) PrepareRebalance(now);
}

std::string_view ClassicGroup::StateName() const {
  switch (state_) {
    case State::kEmpty:
      return "Empty";
    case State::kPreparingRebalance:
      return "PreparingRebalance";
    case State::kCompletingRebalance:
      return "CompletingRebalance";
    case State::kStable:
      break;
  }
  return "Stable";
}

DescribeGroupsResponse::Group ClassicGroup::Describe() const {
  DescribeGroupsResponse::Group group;
  group.group_state = StateName();
  group.protocol_type = protocol_type_;
  const bool is_stable = state_ == State::kStable;
  if (is_stable) group.protocol_data = protocol_;
  for (const auto& [id, member] : members_) {
    DescribeGroupsResponse::Member described;
    described.member_id = id;
    described.group_instance_id = member.instance_id;
    described.client_id = member.client.id;
    described.client_host = member.client.host;
    described.assignment.bytes = member.assignment;  // during a rebalance, the previous one
    if (is_stable) {
      for (const auto& protocol : member.protocols) {
        if (protocol.name == protocol_) described.metadata = protocol.metadata;
      }
    }
    group.members.push_back(std::move(described));
  }
  return group;
}

std::optional<std::set<std::string>> ClassicGroup::Subscriptions() const {
  std::set<std::string> topics;
  for (const auto& [id, member] : members_) {
    if (protocol_type_ != kConsumerProtocol) return std::nullopt;
    for (const auto& protocol : member.protocols) {
      ConsumerProtocolSubscription subscription;
      if (!DecodeConsumerProtocol(protocol.metadata.bytes, &subscription)) return std::nullopt;
      topics.insert(subscription.topics.begin(), subscription.topics.end());
    }
  }
  return topics;
}

std::vector<GroupDescription::Member> ClassicGroup::Readers() const {
  std::vector<GroupDescription::Member> readers;
  for (const auto& [id, member] : members_) {
    GroupDescription::Member& reader = readers.emplace_back();
    reader.member_id = id;
    if (state_ != State::kStable || protocol_type_ != kConsumerProtocol) continue;
    ConsumerProtocolAssignment assignment;
    // An assignment in any other format is opaque to the coordinator.
    if (!DecodeConsumerProtocol(member.assignment, &assignment)) continue;
    for (const auto& [topic, partitions] : assignment.assigned_partitions) {
      for (const int32_t partition : partitions) reader.partitions.push_back({topic, partition});
    }
    std::sort(reader.partitions.begin(), reader.partitions.end());
  }
  return readers;
}

}  // namespace eventlog::inline v1::kafka
