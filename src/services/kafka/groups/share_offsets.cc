#include "kafka/groups/share_offsets.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/offsets/group_offsets.h"
#include "group/share_groups.h"

namespace eventlog::inline v1::kafka {
namespace {

using OffsetsOfPartition = DescribeShareGroupOffsetsResponse::Partition;

// Fills in the group's start offset and lag for one partition.
void DescribeQueue(const internal::TopicState& topic, internal::ShareQueue* queue,
                   OffsetsOfPartition* answer) {
  const internal::Partition& partition = *topic.partition(queue->key.partition);
  const int64_t log_start = partition.log_start_offset();
  const int64_t end = partition.high_watermark();
  internal::MutexLock lock(&queue->mutex);
  answer->start_offset = std::clamp(queue->records.start(), log_start, std::max(log_start, end));
  answer->lag = queue->records.CountUnfinished(log_start, end);
}

// As in Kafka, a consumer group of the same name means that there is no such share group.
ErrorCode CodeOfShareChange(const absl::Status& status) {
  const ErrorCode code = CodeOf(status);
  return code == ErrorCode::kInconsistentGroupProtocol ? ErrorCode::kGroupIdNotFound : code;
}

}  // namespace

DescribeShareGroupOffsetsResponse ShareOffsets::Describe(
    const DescribeShareGroupOffsetsRequest& request) {
  DescribeShareGroupOffsetsResponse response;
  for (const auto& wanted : request.groups) {
    auto& group = response.groups.emplace_back();
    group.group_id = wanted.group_id;
    std::map<std::pair<int32_t, int32_t>, std::shared_ptr<internal::ShareQueue>> queues;
    for (const auto& queue : engine_->shares()->QueuesOf(wanted.group_id)) {
      queues[{queue->key.topic_id, queue->key.partition}] = queue;
    }
    std::vector<TopicWith<int32_t>> topics;
    if (wanted.topics.has_value()) topics = *wanted.topics;
    if (!wanted.topics.has_value()) {
      for (const TopicPartitionOffset& offset : engine_->groups()->Committed(wanted.group_id)) {
        if (queues.empty()) break;  // a consumer group, not a share group
        if (topics.empty() || topics.back().name != offset.topic)
          topics.push_back({offset.topic, {}});
        topics.back().partitions.push_back(offset.partition);
      }
    }
    for (const auto& topic : topics) {
      const TopicFinder::Found found = topics_->ByName(topic.name);
      auto& answers = group.topics.emplace_back();
      answers.topic_name = topic.name;
      if (found.topic != nullptr) answers.topic_id = topics_->IdOf(*found.topic);
      for (const int32_t partition : topic.partitions) {
        OffsetsOfPartition& answer = answers.partitions.emplace_back();
        answer.index = partition;
        if (found.topic == nullptr) continue;
        const auto queue = queues.find({found.topic->id(), partition});
        if (queue != queues.end()) DescribeQueue(*found.topic, queue->second.get(), &answer);
      }
    }
  }
  return response;
}

AlterShareGroupOffsetsResponse ShareOffsets::Alter(const AlterShareGroupOffsetsRequest& request) {
  AlterShareGroupOffsetsResponse response;
  std::vector<TopicPartitionOffset> offsets;
  for (const auto& topic : request.topics) {
    const TopicFinder::Found found = topics_->ByName(topic.name);
    auto& answers = response.topics.emplace_back();
    answers.topic_name = topic.name;
    if (found.topic != nullptr) answers.topic_id = topics_->IdOf(*found.topic);
    for (const auto& partition : topic.partitions) {
      const bool exists = found.Check(partition.index) == ErrorCode::kNone;
      const ErrorCode code = exists ? ErrorCode::kNone : ErrorCode::kUnknownTopicOrPartition;
      answers.partitions.push_back({partition.index, code, {}});
      if (exists) offsets.push_back({topic.name, partition.index, partition.start_offset});
    }
  }
  response.error_code = CodeOfShareChange(records_->Reset(request.group_id, offsets));
  return response;
}

DeleteShareGroupOffsetsResponse ShareOffsets::Delete(
    const DeleteShareGroupOffsetsRequest& request) {
  DeleteShareGroupOffsetsResponse response;
  const bool is_share_group = !engine_->shares()->CheckHasOffsets(request.group_id).ok();
  if (!is_share_group) {
    response.error_code = ErrorCode::kGroupIdNotFound;
    return response;
  }
  std::vector<TopicPartition> partitions;
  for (const auto& topic : request.topics) {
    const TopicFinder::Found found = topics_->ByName(topic.name);
    auto& answer = response.topics.emplace_back();
    answer.topic_name = topic.name;
    answer.error_code = found.error_code;
    if (found.topic == nullptr) continue;
    answer.topic_id = topics_->IdOf(*found.topic);
    for (const auto& queue : engine_->shares()->QueuesOf(request.group_id)) {
      if (queue->key.topic_id != found.topic->id()) continue;
      partitions.push_back({topic.name, queue->key.partition});
    }
  }
  response.error_code = CodeOf(records_->Delete(request.group_id, partitions));
  return response;
}

}  // namespace eventlog::inline v1::kafka
