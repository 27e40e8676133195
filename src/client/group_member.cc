#include "client/group_member.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/error.h"
#include "engine/offsets/group_offsets.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/open_topics.h"
#include "engine/topics/topic_state.h"
#include "group/share_groups.h"

namespace eventlog::inline v1::internal {
namespace {

// A replica keeps no list of its consumers, so this only reports an eviction.
class ReplicaRegistration final : public ConsumerRegistration {
 public:
  ReplicaRegistration(const Membership* member, std::string group)
      : member_(member), group_(std::move(group)) {}

  absl::Status Check() const override {
    if (!member_->is_evicted()) return absl::OkStatus();
    return MakeError(ErrorReason::kGroupActive,
                     "the consumer has lost group " + group_ +
                         ", because a consumer of another replica has committed offsets for it");
  }
  void SetPartitions(std::vector<TopicPartition> /*partitions*/) override {}
  void NoteFollowed() override {}

 private:
  const Membership* const member_;
  const std::string group_;
};

// A consumer keeps a deleted topic that it has named, even if it also reads the topic's successor.
Membership::TopicIds TopicIdsOf(absl::Span<const std::unique_ptr<PartitionFetcher>> fetchers) {
  Membership::TopicIds ids;
  for (const auto& fetcher : fetchers) {
    const TopicState& topic = *fetcher->topic();
    int32_t& id = ids[*topic.name()];
    if (id == 0 || !topic.CheckNotDeleted().ok()) id = topic.id();
  }
  return ids;
}

}  // namespace

absl::Status GroupMember::Join() {
  EVENTLOG_RETURN_IF_ERROR(engine_->shares()->CheckHasOffsets(options_.group));
  if (!options_.group.empty() || !options_.topics.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(
        member_, engine_->memberships()->JoinWhenFree(options_.group, options_.assignor));
  }
  if (!options_.group.empty()) engine_->groups()->NoteMember();
  if (follows()) {
    EVENTLOG_ASSIGN_OR_RETURN(
        named_, engine_->topics().Subscribe(member_.get(), Subscription(options_.topics)));
  }
  return Register();
}

absl::Status GroupMember::Register() {
  if (engine_->storage().kind() == LogKind::kReplicated && !options_.group.empty()) {
    registration_ = std::make_unique<ReplicaRegistration>(member_.get(), options_.group);
  }
  Sharing* const sharing = engine_->role().sharing();
  if (sharing == nullptr) return absl::OkStatus();
  Membership* const member = options_.group.empty() ? nullptr : member_.get();
  EVENTLOG_ASSIGN_OR_RETURN(registration_, sharing->owner_client()->Join(options_, named_, member));
  return absl::OkStatus();
}

void GroupMember::Leave() {
  named_.clear();
  if (!shares()) last_generation_ = Metadata().generation;
  registration_.reset();
  member_.reset();
}

void GroupMember::Abandon() {
  static_cast<void>(member_.release());
  static_cast<void>(registration_.release());
}

void GroupMember::Swap(GroupMember* other) {
  member_.swap(other->member_);
  registration_.swap(other->registration_);
  named_.swap(other->named_);
  revoked_.swap(other->revoked_);
  std::swap(assigned_partitions_, other->assigned_partitions_);
}

ConsumerGroupMetadata GroupMember::Metadata() const {
  if (member_ == nullptr) return {options_.group, last_generation_};
  return {options_.group, member_->generation(), shares() ? member_->id() : ""};
}

std::vector<TakenPartition> GroupMember::Follow() {
  GroupChange change = member_->Follow(revoked_);
  revoked_ = std::move(change.revoked);
  if (registration_ != nullptr) registration_->NoteFollowed();
  return std::move(change.taken);
}

void GroupMember::SetPartitions(const Fetchers& fetchers) {
  assigned_partitions_ = fetchers.size();
  if (!options_.group.empty()) {
    member_->SetAssignment(PartitionsOf(fetchers));
    member_->SetTopicIds(TopicIdsOf(fetchers));
  }
  if (registration_ != nullptr) registration_->SetPartitions(PartitionsOf(fetchers));
}

void GroupMember::CountExpectedPartitions() {
  if (!follows() || shares()) return;
  const int64_t changes = engine_->topics().changes();
  if (std::exchange(counted_topic_changes_, changes) == changes) return;
  expected_partitions_ = 0;
  for (const auto& topic : named_) expected_partitions_ += topic->partitions().size();
  const Subscription subscription(options_.topics);
  if (!subscription.has_patterns()) return;
  for (const auto& topic : engine_->topics().Matching(subscription)) {
    expected_partitions_ += topic->partitions().size();
  }
}

absl::Status GroupMember::CheckNamed() const {
  for (const auto& topic : named_) EVENTLOG_RETURN_IF_ERROR(topic->CheckNotDeleted());
  return absl::OkStatus();
}

bool GroupMember::IsForgotten(const TopicState& topic) const {
  return !options_.topics.empty() && !topic.CheckNotDeleted().ok() &&
         std::none_of(named_.begin(), named_.end(),
                      [&topic](const auto& named) { return named.get() == &topic; });
}

}  // namespace eventlog::inline v1::internal
