#include "client/dead_letter_topic.h"

#include <algorithm>

#include "base/error.h"
#include "client/existing_topic.h"
#include "client/handle_access.h"
#include "engine/queues/job_index.h"
#include "engine/topics/topic_state.h"
#include "eventlog/dead_jobs.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<Consumer> DeadLetterTopic::Join(bool reads) const {
  ConsumerOptions options = {.group = group(), .auto_offset_reset = AutoOffsetReset::kEarliest};
  if (reads) options.topics = {std::string(topic_.name())};
  absl::StatusOr<Consumer> consumer = log_->NewConsumer(options);
  if (ReasonOf(consumer.status()) != ErrorReason::kGroupActive) return consumer;
  return MakeError(ErrorReason::kGroupActive,
                   fmt::format("another redrive, retry or discard is changing the topic {}; try "
                               "again when it has finished",
                               topic_.name()));
}

absl::Status DeadLetterTopic::Load() {
  if (ClusterOf(HandleAccess::State(topic_)) != nullptr) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(redriven_, log_->CommittedOffsets(group()));
  return LoadRemovals();
}

absl::Status DeadLetterTopic::LoadRemovals() {
  EVENTLOG_ASSIGN_OR_RETURN(removals_, FindTopic(log_, DeadJobs::RemovalsTopicOf(topic_.name())));
  if (!removals_.has_value()) return absl::OkStatus();
  if (HandleAccess::State(*removals_)->has_key_index()) {
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks ends, removals_->GetWatermarks(0));
    looks_up_removals_ = ends.log_start_offset < ends.high_watermark;
    return absl::OkStatus();
  }
  const auto add = [this](const RecordView& removal) {
    removed_.emplace(removal.key());
    return true;
  };
  return Read(*removals_, 0, 0, add).status();
}

std::string DeadLetterTopic::IdOf(const RecordView& letter) const {
  return JobId::Of(*HandleAccess::State(topic_), letter.partition(),
                   {letter.offset(), letter.leader_epoch()})
      .ToString();
}

absl::StatusOr<bool> DeadLetterTopic::IsRemoved(const RecordView& letter) const {
  const auto has_passed = [&letter](const TopicPartitionOffset& next) {
    return next.partition == letter.partition() && next.offset > letter.offset();
  };
  if (std::any_of(redriven_.begin(), redriven_.end(), has_passed)) return true;
  if (!looks_up_removals_) return !removed_.empty() && removed_.contains(IdOf(letter));
  EVENTLOG_ASSIGN_OR_RETURN(const Record removal, removals_->Latest(IdOf(letter)));
  return removal.value.has_value();
}

absl::StatusOr<bool> DeadLetterTopic::Read(const Topic& topic, int32_t partition, int64_t from,
                                           Visitor visit) const {
  constexpr int32_t kRecordsPerPoll = 16;  // most visitors need few
  const TopicPartition assigned = {std::string(topic.name()), partition};
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks ends, topic.GetWatermarks(partition));
  if (from >= ends.high_watermark) return true;
  EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer,
                            log_->NewConsumer({.assignment = {assigned},
                                               .until = OffsetSpec::Latest(),
                                               .auto_offset_reset = AutoOffsetReset::kEarliest,
                                               .max_poll_records = kRecordsPerPoll}));
  if (from > ends.log_start_offset) {
    const absl::Status sought = consumer.Seek(assigned, OffsetSpec::At(from));
    if (ReasonOf(sought) != ErrorReason::kBelowLogStart) EVENTLOG_RETURN_IF_ERROR(sought);
  }
  ConsumerRecords records;
  do {
    EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
    for (const RecordView& record : records) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool continues, visit(record));
      if (!continues) return false;
    }
  } while (!records.caught_up());
  return true;
}

absl::StatusOr<std::pair<int64_t, int64_t>> DeadLetterTopic::BoundsOf(int32_t partition) const {
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks ends, topic_.GetWatermarks(partition));
  int64_t begin = ends.log_start_offset;
  for (const TopicPartitionOffset& next : redriven_) {
    if (next.partition == partition) begin = std::max(begin, next.offset);
  }
  return std::pair(std::min(begin, ends.high_watermark), ends.high_watermark);
}

absl::StatusOr<int64_t> DeadLetterTopic::CountOffsets() const {
  int64_t count = 0;
  std::vector<std::pair<int64_t, int64_t>> bounds;
  for (int32_t partition = 0; partition < topic_.partitions(); ++partition) {
    EVENTLOG_ASSIGN_OR_RETURN(bounds.emplace_back(), BoundsOf(partition));
    count += bounds.back().second - bounds.back().first;
  }
  if (!removals_.has_value()) return count;
  const std::string topic_id = JobId::Of(*HandleAccess::State(topic_), 0, {}).topic_id;
  const auto subtract = [&](const RecordView& removal) {
    const absl::StatusOr<JobId> id = JobId::Parse(removal.key());
    if (!id.ok() || id->topic_id != topic_id) return true;
    const auto number = static_cast<std::size_t>(id->partition);
    if (number < bounds.size() && id->position.offset >= bounds[number].first) --count;
    return true;
  };
  EVENTLOG_RETURN_IF_ERROR(Read(*removals_, 0, 0, subtract));
  return count;
}

absl::Status DeadLetterTopic::Remove(const RecordView& letter, WriteBatch* batch) {
  if (!removals_.has_value()) {
    TopicOptions options = LookupTopicOptions();
    options.durability.reset();  // a discard writes nothing else
    EVENTLOG_ASSIGN_OR_RETURN(removals_,
                              log_->OpenTopic(DeadJobs::RemovalsTopicOf(topic_.name()), options));
  }
  batch->Append(*removals_, {.key = IdOf(letter), .value = ""});
  return absl::OkStatus();
}

absl::Status DeadLetterTopic::DeleteWhile(const Topic& topic, Visitor is_obsolete) const {
  for (int32_t partition = 0; partition < topic.partitions(); ++partition) {
    int64_t end = 0;
    const auto advance = [&](const RecordView& record) {
      absl::StatusOr<bool> deletes = is_obsolete(record);
      if (deletes.value_or(false)) end = record.offset() + 1;
      return deletes;
    };
    EVENTLOG_RETURN_IF_ERROR(Read(topic, partition, 0, advance).status());
    if (end > 0) EVENTLOG_RETURN_IF_ERROR(topic.DeleteRecords(partition, end));
  }
  return absl::OkStatus();
}

absl::Status DeadLetterTopic::DeleteRemoved() {
  if (!removals_.has_value()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(LoadRemovals());
  EVENTLOG_RETURN_IF_ERROR(
      DeleteWhile(topic_, [this](const RecordView& letter) { return IsRemoved(letter); }));
  const std::string topic_id = JobId::Of(*HandleAccess::State(topic_), 0, {}).topic_id;
  return DeleteWhile(*removals_, [&](const RecordView& removal) -> absl::StatusOr<bool> {
    const absl::StatusOr<JobId> id = JobId::Parse(removal.key());
    if (!id.ok() || id->topic_id != topic_id) return true;  // the topic was recreated
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks watermarks, topic_.GetWatermarks(id->partition));
    return id->position.offset < watermarks.log_start_offset;
  });
}

}  // namespace eventlog::inline v1::internal
