#include "kafka/groups/groups.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "base/text.h"
#include "engine/call.h"
#include "engine/offsets/group_offsets.h"
#include "fmt/format.h"
#include "kafka/security/sasl.h"

namespace eventlog::inline v1::kafka {
namespace {

// Returns a topic response without partitions, identified by name or id as in the request.
template <typename Response, typename Known>
Response TopicLike(const Known& topic) {
  return Response{topic.name, topic.topic_id, {}};
}

OffsetCommitRequest ToOffsetCommit(const TxnOffsetCommitRequest& request) {
  OffsetCommitRequest commit;
  commit.group_id = request.group_id;
  commit.generation_id = request.generation_id;
  commit.member_id = request.member_id;
  commit.group_instance_id = request.group_instance_id;
  for (const auto& topic : request.topics) {
    auto& to = commit.topics.emplace_back();
    to.name = topic.name;
    to.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      to.partitions.push_back({partition.index, partition.committed_offset,
                               partition.committed_leader_epoch, partition.committed_metadata});
    }
  }
  return commit;
}

// KafkaJS resets a group by committing −1 (the end) or −2 (the beginning). Kafka stores the number
// and leaves its interpretation to each client; we resolve it to an offset.
int64_t PositionOf(const internal::Partition& partition, int64_t committed) {
  constexpr int64_t kEnd = -1;
  constexpr int64_t kBeginning = -2;
  if (committed == kEnd) return partition.high_watermark();
  return committed == kBeginning ? partition.log_start_offset() : committed;
}

bool Lists(const internal::OffsetCommits& commits, const PendingKey& key) {
  return key.group == commits.group && std::ranges::any_of(commits.offsets, [&](const auto& each) {
           return each.partition == key.partition.partition && each.topic == key.partition.topic;
         });
}

// The authorized_operations bits with all group operations set.
constexpr int32_t kAllOfGroup = 0b1101'0100'1000;

template <typename Group>
void Authorize(bool is_asked, Group* group) {
  if (is_asked && group->error_code == ErrorCode::kNone) group->authorized_operations = kAllOfGroup;
}

// Maps a commit error to a code that Kafka's coordinators return. Java consumers throw a fatal
// exception on any other code.
ErrorCode CodeOfCommit(const absl::Status& status) {
  const ErrorCode code = CodeOf(status);
  switch (code) {
    case ErrorCode::kNonEmptyGroup:
      return ErrorCode::kUnknownMemberId;
    case ErrorCode::kNotLeaderOrFollower:
      return ErrorCode::kNotCoordinator;
    case ErrorCode::kKafkaStorageError:
    case ErrorCode::kNotEnoughReplicas:
    case ErrorCode::kRequestTimedOut:
      return ErrorCode::kCoordinatorNotAvailable;
    default:
      return code;
  }
}

}  // namespace

void Groups::Change(const std::string& name, const std::function<void(ClassicGroup*)>& change) {
  const auto make_id = [this](const ClientIdentity& client) {
    // The timestamp makes the id unique across restarts.
    return fmt::format("{}-{:x}-{}", client.id, engine_->log_time().Now().wall_ms, ++last_member_);
  };
  const auto delay = absl::Milliseconds(settings_->Number("group.initial.rebalance.delay.ms"));
  const auto found = groups_.try_emplace(name, make_id, delay).first;
  const bool was_held = found->second.has_members();
  change(&found->second);
  if (was_held && !found->second.has_members()) engine_->offsets()->Leave(name);
  const bool is_over = !found->second.has_formed() || groups_.size() > ConsumerGroups::kMaxGroups;
  if (found->second.is_idle() && is_over) groups_.erase(found);
  ScheduleTick();
}

void Groups::PublishMembers(const std::string& name) {
  const auto known = groups_.find(name);
  engine_->memberships()->SetClassicMembers(name, known == groups_.end()
                                                      ? std::vector<GroupDescription::Member>()
                                                      : known->second.Readers());
}

MemberNotes Groups::NotesOf(const std::string& name) const {
  const auto classic = groups_.find(name);
  const bool is_classic = classic != groups_.end() && classic->second.has_members();
  return is_classic ? classic->second.Notes() : consumer_groups_.Notes(name);
}

void Groups::Restore() {
  for (const auto& stored : store_.Load()) {
    const std::string& name = stored.first;
    store_.NoteChange(name);  // deletes the notes of the members that are not restored
    const std::optional<GroupNote> note = DecodeNote<GroupNote>(stored.second.group);
    if (!note.has_value() || !engine_->shares()->CheckHasOffsets(name).ok()) continue;
    if (!note->is_classic) {
      consumer_groups_.Restore(name, stored.second, now());
    } else if (engine_->offsets()->Join(name).ok()) {
      Change(name, [&](ClassicGroup* group) { group->Restore(*note, stored.second, now()); });
      if (!groups_.contains(name)) engine_->offsets()->Leave(name);
      PublishMembers(name);
    }
  }
  ScheduleTick();
}

void Groups::Join(Exchange exchange, const JoinGroupRequest& request) {
  const auto refuse = [&](ErrorCode code) {
    JoinGroupResponse response;
    response.error_code = code;
    response.member_id = request.member_id;
    exchange.Answer(std::move(response));
  };
  if (request.group_id.empty()) return refuse(ErrorCode::kInvalidGroupId);
  if (request.session_timeout_ms < settings_->Number("group.min.session.timeout.ms") ||
      request.session_timeout_ms > settings_->Number("group.max.session.timeout.ms")) {
    return refuse(ErrorCode::kInvalidSessionTimeout);
  }
  const absl::Status has_offsets = engine_->shares()->CheckHasOffsets(request.group_id);
  if (!has_offsets.ok()) return refuse(CodeOf(has_offsets));
  const auto known = groups_.find(request.group_id);
  const bool is_held = known != groups_.end() && known->second.has_members();
  const absl::Status taken =
      is_held ? absl::OkStatus() : engine_->offsets()->Join(request.group_id);
  if (!taken.ok()) return refuse(CodeOfJoin(taken, ErrorCode::kGroupMaxSizeReached));
  engine_->groups()->NoteMember();
  consumer_groups_.Forget(request.group_id);
  store_.NoteChange(request.group_id);
  store_.Hold(request.group_id, &exchange);
  Change(request.group_id, [&](ClassicGroup* group) {
    const int16_t version = exchange.version();
    const ClientIdentity client = exchange.client();
    auto waiting = std::make_shared<Exchange>(std::move(exchange));
    group->Join(request, version, client, now(),
                [waiting](JoinGroupResponse response) { waiting->Answer(std::move(response)); });
  });
  const auto joined = groups_.find(request.group_id);
  const bool has_members = joined != groups_.end() && joined->second.has_members();
  if (!is_held && !has_members) engine_->offsets()->Leave(request.group_id);
  PublishMembers(request.group_id);
}

void Groups::Sync(Exchange exchange, const SyncGroupRequest& request) {
  store_.NoteChange(request.group_id);
  store_.Hold(request.group_id, &exchange);
  const auto waiting = std::make_shared<Exchange>(std::move(exchange));
  Change(request.group_id, [&](ClassicGroup* group) {
    group->Sync(request, now(),
                [waiting](SyncGroupResponse response) { waiting->Answer(std::move(response)); });
  });
  PublishMembers(request.group_id);
}

void Groups::ConsumerGroupHeartbeat(Exchange exchange,
                                    const ConsumerGroupHeartbeatRequest& request) {
  const auto classic = groups_.find(request.group_id);
  if (classic != groups_.end() && classic->second.is_idle()) groups_.erase(classic);
  store_.Hold(request.group_id, &exchange);
  exchange.Answer(
      consumer_groups_.Heartbeat(request, exchange.client(), Sasl::SenderOf(exchange), now()));
  ScheduleTick();
}

void Groups::ShareGroupHeartbeat(Exchange exchange, const ShareGroupHeartbeatRequest& request) {
  exchange.Answer(share_members_.Heartbeat(request, exchange.client(), now()));
  ScheduleTick();
}

HeartbeatResponse Groups::Heartbeat(const HeartbeatRequest& request) {
  HeartbeatResponse response;
  Change(request.group_id,
         [&](ClassicGroup* group) { response.error_code = group->Heartbeat(request, now()); });
  return response;
}

ErrorCode Groups::Remove(const std::string& group, const LeaveGroupRequest::Member& member) {
  store_.NoteChange(group);
  if (consumer_groups_.Has(group)) return consumer_groups_.Leave(group, member);
  ErrorCode code = ErrorCode::kNone;
  Change(group, [&](ClassicGroup* classic) { code = classic->Leave(member, now()); });
  PublishMembers(group);
  return code;
}

void Groups::Leave(Exchange exchange, const LeaveGroupRequest& request) {
  const internal::Call call(engine_);
  if (!call.status().ok()) return exchange.Close();
  LeaveGroupResponse response;
  std::vector<LeaveGroupRequest::Member> leaving = request.members;
  constexpr int16_t kManyMembers = 3;
  const bool is_old = exchange.version() < kManyMembers;
  if (is_old) leaving.push_back({request.member_id, {}, {}});
  for (const LeaveGroupRequest::Member& member : leaving) {
    const ErrorCode code = Remove(request.group_id, member);
    response.members.push_back({member.member_id, member.group_instance_id, code});
    if (is_old) response.error_code = code;
  }
  store_.Hold(request.group_id, &exchange);
  exchange.Answer(std::move(response));
}

ErrorCode Groups::CheckCommit(const OffsetCommitRequest& request) {
  if (request.group_id.empty()) return ErrorCode::kInvalidGroupId;
  const bool is_shared = !engine_->shares()->CheckHasOffsets(request.group_id).ok();
  if (is_shared) return ErrorCode::kGroupIdNotFound;
  const auto checked = consumer_groups_.CheckCommit(request);
  if (checked.has_value()) return *checked;
  const auto group = groups_.find(request.group_id);
  if (group != groups_.end()) return group->second.CheckCommit(request);
  // The coordinator does not know the group, for example after a reset. UNKNOWN_MEMBER_ID makes a
  // consumer rejoin, with both the classic and the KIP-848 protocol.
  return request.generation_id < 0 ? ErrorCode::kNone : ErrorCode::kUnknownMemberId;
}

// A producer may omit the identity of the consumer whose offsets it commits.
ErrorCode Groups::CheckCommit(const TxnOffsetCommitRequest& request) {
  const bool names_member = request.generation_id >= 0 || !request.member_id.empty();
  const ErrorCode code = names_member ? CheckCommit(ToOffsetCommit(request)) : ErrorCode::kNone;
  // As in Kafka, a transaction may commit offsets during a rebalance. A stale member epoch is
  // reported as ILLEGAL_GENERATION, because producers do not know member epochs.
  if (code == ErrorCode::kRebalanceInProgress) return ErrorCode::kNone;
  return code == ErrorCode::kStaleMemberEpoch ? ErrorCode::kIllegalGeneration : code;
}

OffsetCommitResponse Groups::Commit(
    const OffsetCommitRequest& request, ErrorCode checked,
    absl::FunctionRef<ErrorCode(const internal::OffsetCommits&)> store) {
  OffsetCommitResponse response;
  internal::OffsetCommits commits = {request.group_id, {}};
  std::vector<OffsetCommitResponse::Partition*> committed;
  response.topics.reserve(request.topics.size());
  for (const auto& topic : request.topics) {
    auto& answers = response.topics.emplace_back(TopicLike<OffsetCommitResponse::Topic>(topic));
    const TopicFinder::Found found = topics_->Find(topic);
    answers.partitions.reserve(topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      auto& answer = answers.partitions.emplace_back();
      answer.index = partition.index;
      answer.error_code = checked != ErrorCode::kNone ? checked : found.Check(partition.index);
      if (answer.error_code != ErrorCode::kNone) continue;
      if (std::ssize(partition.committed_metadata.value_or("")) > max_metadata_bytes_) {
        answer.error_code = ErrorCode::kOffsetMetadataTooLarge;
        continue;
      }
      commits.offsets.push_back(
          {*found.topic->name(), partition.index,
           PositionOf(*found.topic->partition(partition.index), partition.committed_offset),
           partition.committed_leader_epoch, partition.committed_metadata.value_or("")});
      committed.push_back(&answer);
    }
  }
  if (committed.empty()) return response;
  const ErrorCode code = store(commits);
  for (OffsetCommitResponse::Partition* const answer : committed) answer->error_code = code;
  return response;
}

OffsetCommitResponse Groups::Commit(const OffsetCommitRequest& request, ErrorCode checked) {
  return Commit(request, checked, [&](const internal::OffsetCommits& commits) {
    // A client that is not a member may commit only while the group has no members. In-process
    // consumers count as members.
    const bool is_member = request.generation_id >= 0;
    const auto is_committed = [&commits](const PendingKey& key, const PendingOffset& /*offset*/) {
      return Lists(commits, key);
    };
    return transactions_->Override(TransactionCoordinator::Fate::kSuperseded, is_committed, [&] {
      return CodeOfCommit(is_member ? engine_->groups()->CommitAsMember(commits)
                                    : engine_->groups()->Alter(commits.group, commits.offsets));
    });
  });
}

TxnOffsetCommitResponse Groups::Commit(const TxnOffsetCommitRequest& request, int16_t version,
                                       ErrorCode checked) {
  OffsetCommitResponse committed =
      Commit(ToOffsetCommit(request), checked, [&](const internal::OffsetCommits& commits) {
        return transactions_->CommitOffsets(request, version, commits);
      });
  TxnOffsetCommitResponse response;
  for (auto& topic : committed.topics) {
    response.topics.push_back({topic.name, topic.topic_id, std::move(topic.partitions)});
  }
  return response;
}

OffsetFetchResponse::Group Groups::OffsetsOf(const OffsetFetchRequest::Group& request,
                                             bool require_stable) {
  OffsetFetchResponse::Group group;
  group.group_id = request.group_id;
  const std::vector<TopicPartitionOffset> offsets = engine_->offsets()->Committed(request.group_id);
  std::map<std::pair<std::string_view, int32_t>, const TopicPartitionOffset*> committed;
  for (const TopicPartitionOffset& offset : offsets) {
    committed[{offset.topic, offset.partition}] = &offset;
  }
  const auto answer_of = [&](std::string_view topic, int32_t partition) {
    OffsetFetchResponse::Partition answer;
    answer.index = partition;
    if (const auto found = committed.find({topic, partition}); found != committed.end()) {
      answer.committed_offset = found->second->offset;
      answer.committed_leader_epoch = found->second->leader_epoch;
      answer.metadata = found->second->metadata;
    }
    if (require_stable &&
        transactions_->HasPendingOffset({request.group_id, {std::string(topic), partition}})) {
      answer = {.index = partition, .error_code = ErrorCode::kUnstableOffsetCommit};
    }
    return answer;
  };
  if (request.topics.has_value()) {
    for (const auto& topic : *request.topics) {
      auto& answers = group.topics.emplace_back(TopicLike<OffsetFetchResponse::Topic>(topic));
      const TopicFinder::Found found = topics_->Find(topic);
      const std::string_view name = found.topic == nullptr ? topic.name : *found.topic->name();
      for (const int32_t partition : topic.partitions) {
        answers.partitions.push_back(answer_of(name, partition));
        if (name.empty()) answers.partitions.back().error_code = found.error_code;
      }
    }
    return group;
  }
  for (const TopicPartitionOffset& offset : offsets) {
    if (group.topics.empty() || group.topics.back().name != offset.topic) {
      const TopicFinder::Found found = topics_->ByName(offset.topic);
      if (found.topic == nullptr) continue;
      group.topics.push_back({offset.topic, topics_->IdOf(*found.topic), {}});
    }
    group.topics.back().partitions.push_back(answer_of(offset.topic, offset.partition));
  }
  return group;
}

OffsetFetchResponse Groups::FetchOffsets(const OffsetFetchRequest& request, int16_t version) {
  OffsetFetchResponse response;
  constexpr int16_t kManyGroups = 8;
  if (version < kManyGroups) {
    response.topics =
        OffsetsOf({request.group_id, {}, -1, request.topics}, request.require_stable).topics;
    return response;
  }
  for (const auto& group : request.groups) {
    response.groups.push_back(OffsetsOf(group, request.require_stable));
  }
  return response;
}

DescribeGroupsResponse Groups::Describe(const DescribeGroupsRequest& request, int16_t version) {
  constexpr int16_t kReportsUnknownGroup = 6;
  DescribeGroupsResponse response;
  for (const std::string& name : request.groups) {
    const auto known = groups_.find(name);
    DescribeGroupsResponse::Group group;
    if (known != groups_.end()) {
      group = known->second.Describe();
    } else {
      const bool exists = HasOffsets(name);
      group.group_state = exists ? "Empty" : "Dead";
      if ((!exists || consumer_groups_.Knows(name)) && version >= kReportsUnknownGroup) {
        group.error_code = ErrorCode::kGroupIdNotFound;
      }
    }
    group.group_id = name;
    Authorize(request.include_authorized_operations, &group);
    response.groups.push_back(std::move(group));
  }
  return response;
}

ConsumerGroupDescribeResponse Groups::DescribeNew(const ConsumerGroupDescribeRequest& request) {
  ConsumerGroupDescribeResponse response = consumer_groups_.Describe(request);
  for (auto& group : response.groups) {
    Authorize(request.include_authorized_operations, &group);
    if (group.error_code != ErrorCode::kGroupIdNotFound) continue;
    const bool exists = groups_.contains(group.group_id) || HasOffsets(group.group_id);
    group.error_message = exists ? "the group has no members that use the consumer protocol"
                                 : "the group does not exist";
  }
  return response;
}

ShareGroupDescribeResponse Groups::DescribeShared(const ShareGroupDescribeRequest& request) {
  ShareGroupDescribeResponse response = share_members_.Describe(request);
  for (auto& group : response.groups) Authorize(request.include_authorized_operations, &group);
  return response;
}

bool Groups::HasOffsets(const std::string& group) const {
  if (!engine_->offsets()->Committed(group).empty()) return true;
  if (transactions_->GroupsWithPendingOffsets().contains(group)) return true;
  internal::MutexLock lock(&mutex_);
  return emptied_.contains(group);
}

ListGroupsResponse Groups::List(const ListGroupsRequest& request) {
  ListGroupsResponse response;
  const auto is_wanted = [](const std::vector<std::string>& wanted, std::string_view value) {
    return wanted.empty() || std::any_of(wanted.begin(), wanted.end(), [value](const auto& each) {
             return absl::EqualsIgnoreCase(each, internal::ToAbsl(value));
           });
  };
  const auto add = [&](const std::string& name, std::string_view protocol, std::string_view state,
                       std::string_view type) {
    if (!is_wanted(request.states_filter, state) || !is_wanted(request.types_filter, type)) return;
    response.groups.push_back({name, std::string(protocol), std::string(state), std::string(type)});
  };
  for (const auto& [name, group] : groups_) {
    add(name, group.protocol_type(), group.StateName(), "classic");
  }
  std::set<std::string> others = engine_->memberships()->Groups();
  const std::set<std::string> active = others;
  for (std::string& name : engine_->offsets()->Groups()) others.insert(std::move(name));
  others.merge(transactions_->GroupsWithPendingOffsets());
  consumer_groups_.AddNames(&others);
  {
    internal::MutexLock lock(&mutex_);
    others.insert(emptied_.begin(), emptied_.end());
  }
  for (const std::string& name : others) {
    if (groups_.contains(name)) continue;
    const bool is_new = active.contains(name) || consumer_groups_.Knows(name);
    // A group that has committed offsets but never had members has no protocol type.
    add(name, is_new ? kConsumerProtocol : "",
        active.contains(name) ? consumer_groups_.StateName(name) : "Empty",
        is_new ? "consumer" : "classic");
  }
  for (const std::string& name : share_members_.Names()) {
    add(name, "share", share_members_.Has(name) ? "Stable" : "Empty", "share");
  }
  return response;
}

ErrorCode Groups::Forget(const std::string& group, bool* was_known) {
  const auto known = groups_.find(group);
  const bool is_held = known != groups_.end() && known->second.has_members();
  if (is_held || consumer_groups_.Has(group) || share_members_.Has(group)) {
    return ErrorCode::kNonEmptyGroup;
  }
  {
    internal::MutexLock lock(&mutex_);
    *was_known = emptied_.erase(group) > 0;
  }
  *was_known = *was_known || known != groups_.end() || consumer_groups_.Knows(group);
  if (known != groups_.end()) groups_.erase(known);
  consumer_groups_.Forget(group);
  return ErrorCode::kNone;
}

ErrorCode Groups::Delete(const std::string& group) {
  const bool has_pending = transactions_->GroupsWithPendingOffsets().contains(group);
  const auto is_of_group = [&group](const PendingKey& key, const PendingOffset& /*offset*/) {
    return key.group == group;
  };
  return transactions_->Override(TransactionCoordinator::Fate::kDeleted, is_of_group, [&] {
    const ErrorCode code = CodeOf(engine_->groups()->DeleteGroup(group));
    return code == ErrorCode::kGroupIdNotFound && has_pending ? ErrorCode::kNone : code;
  });
}

std::optional<std::set<std::string>> Groups::SubscriptionsOf(const std::string& group) const {
  const auto known = groups_.find(group);
  if (known == groups_.end() || !known->second.has_members()) return std::nullopt;
  return known->second.Subscriptions();
}

OffsetDeleteResponse Groups::DeleteOffsets(
    const OffsetDeleteRequest& request, const std::optional<std::set<std::string>>& subscriptions) {
  const std::string& group = request.group_id;
  OffsetDeleteResponse response;
  std::vector<TopicPartition> partitions;
  for (const auto& topic : request.topics) {
    auto& answers = response.topics.emplace_back();
    answers.name = topic.name;
    const TopicFinder::Found found = topics_->ByName(topic.name);
    const bool is_read = subscriptions.has_value()
                             ? subscriptions->contains(topic.name)
                             : engine_->memberships()->ReadersOf(topic.name).contains(group);
    for (const auto& partition : topic.partitions) {
      auto& answer = answers.partitions.emplace_back();
      answer.index = partition.index;
      if (found.Check(partition.index) != ErrorCode::kNone) {
        answer.error_code = ErrorCode::kUnknownTopicOrPartition;
      } else if (is_read) {
        answer.error_code = ErrorCode::kGroupSubscribedToTopic;
      } else {
        partitions.push_back({topic.name, partition.index});
      }
    }
  }
  const bool has_readers =
      subscriptions.has_value() || engine_->memberships()->Groups().contains(group);
  const bool has_offsets = HasOffsets(group);
  const auto is_deleted = [&](const PendingKey& key, const PendingOffset& /*offset*/) {
    return key.group == group && std::ranges::find(partitions, key.partition) != partitions.end();
  };
  const auto remove = [&] {
    internal::OffsetCommits stored = {group, {}};
    for (const TopicPartition& partition : partitions) {
      const bool is_present =
          engine_->offsets()->Committed({group, partition.topic, partition.partition}).has_value();
      if (is_present) stored.offsets.push_back({partition.topic, partition.partition});
    }
    if (stored.offsets.empty()) return ErrorCode::kNone;
    return CodeOf(has_readers ? engine_->groups()->Delete(absl::MakeConstSpan(&stored, 1))
                              : engine_->groups()->Delete(group, partitions));
  };
  response.error_code =
      has_readers || has_offsets
          ? transactions_->Override(TransactionCoordinator::Fate::kDeleted, is_deleted, remove)
          : ErrorCode::kGroupIdNotFound;
  if (has_offsets && engine_->offsets()->Committed(group).empty()) {
    internal::MutexLock lock(&mutex_);
    if (emptied_.size() < ConsumerGroups::kMaxGroups) emptied_.insert(group);
  }
  return response;
}

void Groups::Tick() {
  timer_.reset();
  consumer_groups_.Tick(now());
  share_members_.Tick(now());
  std::vector<std::string> names;
  for (const auto& [name, group] : groups_) {
    if (group.NextDeadline() <= now()) names.push_back(name);
  }
  for (const std::string& name : names) {
    store_.NoteChange(name);
    Change(name, [this](ClassicGroup* group) { group->Tick(now()); });
    PublishMembers(name);
  }
  ScheduleTick();
}

// A periodic check is cheaper than rescheduling a timer on every heartbeat.
void Groups::ScheduleTick() {
  const bool is_idle =
      groups_.empty() && !consumer_groups_.has_members() && !share_members_.has_members();
  if (timer_ != nullptr || is_idle) return;
  timer_ = loop_->After(absl::Milliseconds(100), [this] { Tick(); });
}

void Groups::Renew(const std::string& group, const std::string& member_id) {
  const auto classic = groups_.find(group);
  if (classic != groups_.end()) classic->second.Renew(member_id, now());
  consumer_groups_.Renew(group, member_id, now());
  share_members_.Renew(group, member_id, now());
}

void Groups::Clear() {
  timer_.reset();
  for (const auto& [name, group] : groups_) {
    if (group.has_members()) engine_->offsets()->Leave(name);
    engine_->memberships()->SetClassicMembers(name, {});
  }
  groups_.clear();
  consumer_groups_.Clear();
  share_members_.Clear();
  internal::MutexLock lock(&mutex_);
  emptied_.clear();
}

}  // namespace eventlog::inline v1::kafka
