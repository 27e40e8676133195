#include "kafka_client/groups.h"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <tuple>

#include "base/error.h"
#include "fmt/format.h"
#include "kafka_client/kafka_cluster.h"
#include "kafka_client/retry.h"
#include "kafka_client/topics.h"

namespace eventlog::inline v1::kafka_client {
namespace {

using internal::MakeError;

absl::Status UnknownGroup(std::string_view group) {
  return MakeError(ErrorReason::kUnknownGroup, fmt::format("group {} does not exist", group));
}

// Maps the error of a request that alters or deletes a group to the error that a local log would
// return.
absl::Status GroupError(absl::Status answer, const rd_kafka_group_result_t* result,
                        std::string_view group) {
  const rd_kafka_error_t* const error = rd_kafka_group_result_error(result);
  switch (error == nullptr ? RD_KAFKA_RESP_ERR_NO_ERROR : rd_kafka_error_code(error)) {
    case RD_KAFKA_RESP_ERR_UNKNOWN_MEMBER_ID:
    case RD_KAFKA_RESP_ERR_NON_EMPTY_GROUP:
      return MakeError(ErrorReason::kGroupActive,
                       fmt::format("group {} has an open consumer", group));
    case RD_KAFKA_RESP_ERR_GROUP_ID_NOT_FOUND:
      return UnknownGroup(group);
    default:
      return answer;
  }
}

GroupDescription::Member MemberOf(const rd_kafka_MemberDescription_t* remote) {
  GroupDescription::Member member;
  member.member_id = rd_kafka_MemberDescription_consumer_id(remote);
  const auto* const partitions =
      rd_kafka_MemberAssignment_partitions(rd_kafka_MemberDescription_assignment(remote));
  for (int i = 0; partitions != nullptr && i < partitions->cnt; ++i) {
    member.partitions.push_back({partitions->elems[i].topic, partitions->elems[i].partition});
  }
  std::sort(member.partitions.begin(), member.partitions.end());
  return member;
}

// Fails with Unavailable while a transaction is committing offsets for the group. Kafka finishes a
// transaction shortly after the commit call has returned.
absl::StatusOr<std::vector<TopicPartitionOffset>> CommittedOffsetsOnce(const Client& client,
                                                                       const std::string& group) {
  // List all partitions explicitly. Otherwise Kafka omits a partition whose first committed offset
  // is still in an open transaction.
  EVENTLOG_ASSIGN_OR_RETURN(const auto counts, CountPartitions(client));
  const PartitionList all(rd_kafka_topic_partition_list_new(static_cast<int>(counts.size())));
  for (const auto& [topic, count] : counts) {
    if (count > 0) {
      rd_kafka_topic_partition_list_add_range(all.get(), topic.c_str(), 0, count - 1);
    }
  }
  const Owned<rd_kafka_ListConsumerGroupOffsets_t, rd_kafka_ListConsumerGroupOffsets_destroy>
      wanted(rd_kafka_ListConsumerGroupOffsets_new(group.c_str(), all.get()));
  const std::string call =
      fmt::format("fetching the committed offsets of group {} from the cluster", group);
  EVENTLOG_ASSIGN_OR_RETURN(
      const Event event,
      CallAdmin(client, RD_KAFKA_ADMIN_OP_LISTCONSUMERGROUPOFFSETS, call, false,
                [&](auto* options, auto* queue) {
                  rd_kafka_error_destroy(
                      rd_kafka_AdminOptions_set_require_stable_offsets(options, 1));
                  rd_kafka_ListConsumerGroupOffsets_t* one = wanted.get();
                  rd_kafka_ListConsumerGroupOffsets(client.get(), &one, 1, options, queue);
                }));
  std::size_t count = 0;
  const auto* const results = rd_kafka_ListConsumerGroupOffsets_result_groups(
      rd_kafka_event_ListConsumerGroupOffsets_result(event.get()), &count);
  EVENTLOG_RETURN_IF_ERROR(ResultOf(client, results[0], call));
  const auto* const found = rd_kafka_group_result_partitions(results[0]);
  std::vector<TopicPartitionOffset> offsets;
  for (int i = 0; i < found->cnt; ++i) {
    const rd_kafka_topic_partition_t& each = found->elems[i];
    EVENTLOG_RETURN_IF_ERROR(client.StatusOf(each.err, call));
    if (each.offset < 0) continue;
    TopicPartitionOffset& offset = offsets.emplace_back();
    offset = {each.topic, each.partition, each.offset};
    offset.metadata.assign(static_cast<const char*>(each.metadata), each.metadata_size);
  }
  std::sort(offsets.begin(), offsets.end(), [](const auto& a, const auto& b) {
    return std::tie(a.topic, a.partition) < std::tie(b.topic, b.partition);
  });
  return offsets;
}

absl::StatusOr<std::vector<std::string>> ListGroupsOnce(const Client& client) {
  constexpr char kCall[] = "listing the groups of the cluster";
  EVENTLOG_ASSIGN_OR_RETURN(const Event event,
                            CallAdmin(client, RD_KAFKA_ADMIN_OP_LISTCONSUMERGROUPS, kCall, false,
                                      [&](const auto* options, auto* queue) {
                                        rd_kafka_ListConsumerGroups(client.get(), options, queue);
                                      }));
  const auto* const result = rd_kafka_event_ListConsumerGroups_result(event.get());
  std::size_t count = 0;
  const rd_kafka_error_t** const errors = rd_kafka_ListConsumerGroups_result_errors(result, &count);
  if (count > 0) return client.StatusOf(rd_kafka_error_code(errors[0]), kCall);
  const auto* const groups = rd_kafka_ListConsumerGroups_result_valid(result, &count);
  std::vector<std::string> names;
  for (std::size_t i = 0; i < count; ++i) {
    names.emplace_back(rd_kafka_ConsumerGroupListing_group_id(groups[i]));
  }
  std::sort(names.begin(), names.end());
  return names;
}

absl::StatusOr<GroupDescription> DescribeGroupOnce(const Client& client, const std::string& group) {
  const std::string call = fmt::format("describing group {} in the cluster", group);
  EVENTLOG_ASSIGN_OR_RETURN(const Event event,
                            CallAdmin(client, RD_KAFKA_ADMIN_OP_DESCRIBECONSUMERGROUPS, call, false,
                                      [&](const auto* options, auto* queue) {
                                        const char* name = group.c_str();
                                        rd_kafka_DescribeConsumerGroups(client.get(), &name, 1,
                                                                        options, queue);
                                      }));
  std::size_t count = 0;
  const auto* const found = rd_kafka_DescribeConsumerGroups_result_groups(
      rd_kafka_event_DescribeConsumerGroups_result(event.get()), &count)[0];
  GroupDescription description;
  description.name = group;
  if (const auto* const error = rd_kafka_ConsumerGroupDescription_error(found); error != nullptr) {
    const absl::Status failed = client.StatusOf(rd_kafka_error_code(error), call);
    // For an unknown group, newer brokers return GROUP_ID_NOT_FOUND, and older ones return a group
    // in the state Dead. Both cases are handled below.
    if (rd_kafka_error_code(error) != RD_KAFKA_RESP_ERR_GROUP_ID_NOT_FOUND) return failed;
  } else {
    const std::size_t members = rd_kafka_ConsumerGroupDescription_member_count(found);
    for (std::size_t i = 0; i < members; ++i) {
      description.members.push_back(MemberOf(rd_kafka_ConsumerGroupDescription_member(found, i)));
    }
  }
  EVENTLOG_ASSIGN_OR_RETURN(const auto committed, CommittedOffsetsOnce(client, group));
  if (committed.empty() && description.members.empty()) return UnknownGroup(group);
  for (const TopicPartitionOffset& offset : committed) {
    const auto now = WatermarksOf(client, {offset.topic, offset.partition});
    if (!now.ok() && !absl::IsNotFound(now.status())) return now.status();
    description.partitions.push_back({offset, now.ok() ? now->high_watermark - offset.offset : -1});
  }
  return description;
}

absl::Status AlterOffsetsOnce(const Client& client, const std::string& group,
                              absl::Span<const TopicPartitionOffset> offsets) {
  const PartitionList list = ListOf(offsets);
  const Owned<rd_kafka_AlterConsumerGroupOffsets_t, rd_kafka_AlterConsumerGroupOffsets_destroy>
      wanted(rd_kafka_AlterConsumerGroupOffsets_new(group.c_str(), list.get()));
  const std::string call = fmt::format("altering the offsets of group {} in the cluster", group);
  EVENTLOG_ASSIGN_OR_RETURN(
      const Event event, CallAdmin(client, RD_KAFKA_ADMIN_OP_ALTERCONSUMERGROUPOFFSETS, call, false,
                                   [&](const auto* options, auto* queue) {
                                     rd_kafka_AlterConsumerGroupOffsets_t* one = wanted.get();
                                     rd_kafka_AlterConsumerGroupOffsets(client.get(), &one, 1,
                                                                        options, queue);
                                   }));
  std::size_t count = 0;
  const auto* const results = rd_kafka_AlterConsumerGroupOffsets_result_groups(
      rd_kafka_event_AlterConsumerGroupOffsets_result(event.get()), &count);
  EVENTLOG_RETURN_IF_ERROR(GroupError(ResultOf(client, results[0], call), results[0], group));
  const auto* const altered = rd_kafka_group_result_partitions(results[0]);
  for (int i = 0; i < altered->cnt; ++i) {
    if (altered->elems[i].err == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) {
      EVENTLOG_RETURN_IF_ERROR(CheckCommittedPartitionsExist(client, offsets));
    }
    EVENTLOG_RETURN_IF_ERROR(client.StatusOf(altered->elems[i].err, call));
  }
  return absl::OkStatus();
}

absl::Status DeleteGroupOnce(const Client& client, const std::string& group) {
  const Owned<rd_kafka_DeleteGroup_t, rd_kafka_DeleteGroup_destroy> unwanted(
      rd_kafka_DeleteGroup_new(group.c_str()));
  const std::string call = fmt::format("deleting group {} in the cluster", group);
  EVENTLOG_ASSIGN_OR_RETURN(
      const Event event, CallAdmin(client, RD_KAFKA_ADMIN_OP_DELETEGROUPS, call, false,
                                   [&](const auto* options, auto* queue) {
                                     rd_kafka_DeleteGroup_t* one = unwanted.get();
                                     rd_kafka_DeleteGroups(client.get(), &one, 1, options, queue);
                                   }));
  std::size_t count = 0;
  const auto* const results =
      rd_kafka_DeleteGroups_result_groups(rd_kafka_event_DeleteGroups_result(event.get()), &count);
  return GroupError(ResultOf(client, results[0], call), results[0], group);
}

}  // namespace

PartitionList ListOf(absl::Span<const TopicPartitionOffset> offsets) {
  PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(offsets.size())));
  for (const TopicPartitionOffset& offset : offsets) {
    rd_kafka_topic_partition_t* const remote =
        rd_kafka_topic_partition_list_add(list.get(), offset.topic.c_str(), offset.partition);
    remote->offset = offset.offset;
    if (offset.metadata.empty()) continue;
    remote->metadata = strdup(offset.metadata.c_str());  // the list frees it
    remote->metadata_size = offset.metadata.size();
  }
  return list;
}

absl::StatusOr<std::vector<std::string>> ListRemoteGroups(const Client& client) {
  return Retry(client, [&] { return ListGroupsOnce(client); });
}

absl::StatusOr<std::vector<TopicPartitionOffset>> RemoteCommittedOffsets(GroupClient* client,
                                                                         const std::string& group) {
  return client->Call(group,
                      [&](const Client& current) { return CommittedOffsetsOnce(current, group); });
}

absl::StatusOr<GroupDescription> DescribeRemoteGroup(GroupClient* client,
                                                     const std::string& group) {
  return client->Call(group,
                      [&](const Client& current) { return DescribeGroupOnce(current, group); });
}

absl::Status AlterRemoteOffsets(GroupClient* client, const std::string& group,
                                absl::Span<const TopicPartitionOffset> offsets) {
  if (offsets.empty()) return absl::OkStatus();
  for (const auto& offset : offsets) EVENTLOG_RETURN_IF_ERROR(CheckRemoteCommit(offset));
  return client->Call(
      group, [&](const Client& current) { return AlterOffsetsOnce(current, group, offsets); });
}

absl::Status DeleteRemoteGroup(GroupClient* client, const std::string& group) {
  return client->Call(group,
                      [&](const Client& current) { return DeleteGroupOnce(current, group); });
}

absl::Status CheckRemoteCommit(const TopicPartitionOffset& offset) {
  if (offset.offset < 0) {
    return internal::MakeError(ErrorReason::kBelowLogStart,
                               "a committed offset must not be negative");
  }
  if (offset.partition >= 0) return absl::OkStatus();
  return internal::MakeError(ErrorReason::kInvalidOption,
                             "the partition of a committed offset must not be negative");
}

absl::Status CheckCommittedPartitionsExist(const Client& client,
                                           absl::Span<const TopicPartitionOffset> offsets) {
  std::vector<TopicPartition> partitions;
  for (const auto& offset : offsets) partitions.push_back({offset.topic, offset.partition});
  return CheckPartitionsExist(client, partitions);
}

}  // namespace eventlog::inline v1::kafka_client
