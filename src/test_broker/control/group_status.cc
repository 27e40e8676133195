#include "test_broker/control/group_status.h"

#include <utility>

namespace eventlog::inline v1::kafka {
namespace {

// Adds the members of a ConsumerGroupDescribe or ShareGroupDescribe response.
template <typename Described>
void AddDescribed(const Described& group, GroupStatus* status) {
  if (group.members.empty()) return;
  status->is_stable = group.group_state == "Stable";
  for (const auto& described : group.members) {
    GroupStatus::Member& member = status->members.emplace_back();
    member.id = described.member_id;
    if (!described.client_host.empty()) {
      member.client = ClientIdentity{described.client_id, described.client_host};
    }
    const auto& subscribed = described.subscribed_topic_names;
    status->topics.insert(subscribed.begin(), subscribed.end());
    for (const auto& topic : described.assignment.topic_partitions) {
      for (const int32_t partition : topic.partitions) {
        member.partitions.push_back({topic.topic_name, partition});
      }
    }
  }
}

}  // namespace

GroupStatus StatusOfGroup(internal::Engine* engine, Groups* groups, const std::string& name) {
  GroupStatus status;
  AddDescribed(groups->DescribeShared({{name}}).groups.front(), &status);
  status.is_share_group = !engine->shares()->CheckHasOffsets(name).ok();
  AddDescribed(groups->DescribeNew({{name}}).groups.front(), &status);
  const auto classic = groups->Describe({{name}}, /*version=*/0).groups.front();
  const auto joined = groups->SubscriptionsOf(name).value_or(std::set<std::string>());
  status.topics.insert(joined.begin(), joined.end());
  for (GroupDescription::Member& reader : engine->memberships()->ClassicMembers(name)) {
    status.is_stable = classic.group_state == "Stable";
    for (const auto& described : classic.members) {
      if (described.member_id != reader.member_id) continue;
      status.members.push_back({described.member_id,
                                ClientIdentity{described.client_id, described.client_host},
                                std::move(reader.partitions)});
    }
  }
  for (const GroupStatus::Member& member : status.members) {
    for (const TopicPartition& partition : member.partitions) status.topics.insert(partition.topic);
  }
  return status;
}

}  // namespace eventlog::inline v1::kafka
