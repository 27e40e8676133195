#include "test_broker/control/group_conditions.h"

#include <algorithm>
#include <set>
#include <vector>

#include "engine/call.h"
#include "engine/offsets/group_offsets.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "kafka/topics/topic_access.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr int32_t kShownPartitions = 10;

// Describes a group without members, and names the other groups in case its name is misspelled.
std::string DescribeEmptyGroup(const std::string& group, const LiveMembers& live_members) {
  std::string why =
      "it has no members. A consumer joins only while it is polled, and with some clients only "
      "after its topic exists";
  for (const std::string& other : live_members.RunningGroups()) {
    if (other != group) why += "\n  another group has members: " + other;
  }
  return why;
}

// Returns whether the partition has a record from `offset` on that belongs to no transaction or to
// a committed one. It may follow an open transaction, which consumers then have to wait for.
absl::StatusOr<bool> HasCommittedRecord(internal::Partition* partition, int64_t offset) {
  constexpr int64_t kReadBytes = 64 << 10;
  const int64_t end = partition->high_watermark();
  const internal::PartitionTransactions transactions = partition->transactions().state();
  const auto is_committed = [&transactions](const internal::BatchHeader& batch) {
    if ((batch.attributes & internal::kControlBatch) != 0 || batch.record_count == 0) return false;
    if ((batch.attributes & internal::kTransactional) == 0) return true;
    return !transactions.IsAborted(batch) &&
           std::none_of(transactions.open.begin(), transactions.open.end(), [&](const auto& open) {
             return open.producer_id == batch.writer.producer_id &&
                    open.first_offset <= batch.base_offset;
           });
  };
  internal::FetchCursor cursor;
  for (std::vector<internal::StoredBatch> batches; offset < end; batches.clear()) {
    EVENTLOG_RETURN_IF_ERROR(partition->Read(offset, kReadBytes, &cursor, &batches));
    if (batches.empty()) break;
    for (const internal::StoredBatch& batch : batches) {
      if (is_committed(batch.header)) return true;
    }
    offset = batches.back().header.next_offset();
  }
  return false;
}

}  // namespace

WaitCondition GroupConditions::Assigned(const std::string& group, int32_t members) const {
  return {[*this, group, members]() -> absl::StatusOr<bool> {
            const internal::Call call(engine_.get());
            EVENTLOG_RETURN_IF_ERROR(call.status());
            return WhyNotAssigned(group, members).empty();
          },
          [*this, group, members](int64_t timeout_ms) {
            return fmt::format("group {} is not reading its partitions after {} ms: {}", group,
                               timeout_ms, WhyNotAssigned(group, members));
          }};
}

WaitCondition GroupConditions::Committed(const std::string& group) const {
  return {[*this, group]() -> absl::StatusOr<bool> {
            EVENTLOG_ASSIGN_OR_RETURN(const std::string why, WhyNotCommitted(group));
            return why.empty();
          },
          [*this, group](int64_t timeout_ms) {
            return fmt::format("group {} has not committed all records after {} ms: {}", group,
                               timeout_ms, WhyNotCommitted(group).value_or(""));
          }};
}

std::string GroupConditions::WhyNotAssigned(const std::string& group, int32_t members) const {
  const GroupStatus status = StatusOfGroup(engine_.get(), groups_, group);
  if (status.members.empty()) return DescribeEmptyGroup(group, *live_members_);
  if (std::ssize(status.members) < members) {
    return fmt::format("it has {} of {} members", status.members.size(), members);
  }
  if (!status.is_stable) return "it is rebalancing";
  const std::set<std::string> topics = RunningTopicsOf(group);
  if (topics.empty()) return "its members subscribe to no existing topic";
  std::set<TopicPartition> assigned;
  for (const GroupStatus::Member& member : status.members) {
    assigned.insert(member.partitions.begin(), member.partitions.end());
  }
  for (const std::string& topic : topics) {
    const absl::StatusOr<int32_t> partitions = CountPartitions(engine_.get(), topic);
    if (!partitions.ok()) return fmt::format("topic {} does not exist", topic);
    for (int32_t partition = 0; partition < *partitions; ++partition) {
      if (assigned.contains({topic, partition})) continue;
      return fmt::format("partition {} of {} is not assigned", partition, topic);
    }
  }
  for (const GroupStatus::Member& member : status.members) {
    for (const TopicPartition& partition : member.partitions) {
      if (HasStartOffset(group, status, member, partition)) continue;
      return fmt::format("member {} has not fetched partition {} of {}", member.id,
                         partition.partition, partition.topic);
    }
  }
  return "";
}

bool GroupConditions::HasStartOffset(const std::string& group, const GroupStatus& status,
                                     const GroupStatus::Member& member,
                                     const TopicPartition& partition) const {
  if (!member.client.has_value() || live_members_->IsResumed(group)) return true;
  if (status.is_share_group) {
    const auto topic = engine_->topics().Find(partition.topic);
    const auto queues = engine_->shares()->QueuesOf(group);
    return topic.ok() && std::any_of(queues.begin(), queues.end(), [&topic](const auto& queue) {
             return queue->key.topic_id == (*topic)->id();
           });
  }
  if (engine_->offsets()->Committed({group, partition.topic, partition.partition})) return true;
  // The client chooses the offset after the rebalance, and reveals it with its first fetch.
  const int32_t readers = live_members_->CountReaders({group, member.id}, partition);
  return readers > 0 && readers >= CountAssigned(*member.client, partition);
}

int32_t GroupConditions::CountAssigned(const ClientIdentity& client,
                                       const TopicPartition& partition) const {
  int32_t count = 0;
  for (const std::string& group : live_members_->RunningGroups()) {
    const GroupStatus status = StatusOfGroup(engine_.get(), groups_, group);
    for (const GroupStatus::Member& member : status.members) {
      const bool reads = std::find(member.partitions.begin(), member.partitions.end(), partition) !=
                         member.partitions.end();
      if (reads && !status.is_share_group && member.client == client) ++count;
    }
  }
  return count;
}

absl::StatusOr<std::string> GroupConditions::WhyNotCommitted(const std::string& group) const {
  const internal::Call call(engine_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  GroupStatus status = StatusOfGroup(engine_.get(), groups_, group);
  std::set<std::string> topics = live_members_->TopicsOf(group);
  topics.merge(status.topics);
  if (status.members.empty()) {  // only then can other consumers commit
    topics.merge(live_members_->subscriptions().SelfAssignedTopicsOf(group));
    for (const auto& committed : engine_->groups()->Committed(group))
      topics.insert(committed.topic);
  }
  if (topics.empty()) return DescribeEmptyGroup(group, *live_members_);
  return WhyBehind(group, topics);
}

std::set<std::string> GroupConditions::RunningTopicsOf(const std::string& group) const {
  std::set<std::string> topics = live_members_->RunningTopicsOf(group);
  topics.merge(StatusOfGroup(engine_.get(), groups_, group).topics);
  return topics;
}

absl::StatusOr<bool> GroupConditions::HasCommitted(const std::string& group,
                                                   const std::set<std::string>& topics) const {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string why, WhyBehind(group, topics));
  return why.empty();
}

absl::StatusOr<std::string> GroupConditions::WhyBehind(const std::string& group,
                                                       const std::set<std::string>& topics) const {
  const bool is_share_group = !engine_->shares()->CheckHasOffsets(group).ok();
  std::string lines;
  int32_t behind = 0;
  for (const std::string& name : topics) {
    const auto topic = engine_->topics().Find(name);
    for (int32_t i = 0; topic.ok() && i < std::ssize((*topic)->partitions()); ++i) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_done, HasFinished(group, is_share_group, **topic, i));
      if (is_done || ++behind > kShownPartitions) continue;
      lines += fmt::format("\n  partition {} of {}: end offset {}", i, name,
                           (*topic)->partition(i)->high_watermark());
      if (!is_share_group) {
        const auto committed = engine_->offsets()->Committed({group, name, i});
        lines +=
            committed ? fmt::format(", committed offset {}", committed->offset) : ", no commit";
      }
      if (live_members_->TopicsOf(group).contains(name) && !RunningTopicsOf(group).contains(name)) {
        lines += "; its consumer has stopped";
      }
    }
  }
  if (behind == 0) return "";
  return fmt::format("it is behind in {} partition{}{}", behind, behind == 1 ? "" : "s", lines);
}

absl::StatusOr<bool> GroupConditions::HasFinished(const std::string& group, bool is_share_group,
                                                  const internal::TopicState& topic,
                                                  int32_t partition) const {
  const int64_t start = topic.partition(partition)->log_start_offset();
  const int64_t end = topic.partition(partition)->high_watermark();
  if (start == end) return true;
  if (is_share_group) {
    return engine_->shares()->CountUnfinished({group, topic.id(), partition}, start, end) == 0;
  }
  const auto committed = engine_->offsets()->Committed({group, *topic.name(), partition});
  // A commit beyond the end refers to the records before a reset.
  const int64_t next = committed && committed->offset <= end ? committed->offset : start;
  EVENTLOG_ASSIGN_OR_RETURN(
      const bool has_more,
      HasCommittedRecord(topic.partition(partition).get(), std::max(next, start)));
  return !has_more;
}

}  // namespace eventlog::inline v1::kafka
