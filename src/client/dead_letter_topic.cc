#include "client/dead_letter_topic.h"

#include <algorithm>

#include "client/handle_access.h"
#include "engine/queues/job_outcomes.h"
#include "engine/topics/topic_state.h"
#include "eventlog/dead_jobs.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<Topic> OpenExistingTopic(Log* log, std::string_view name) {
  EVENTLOG_RETURN_IF_ERROR(log->DescribeTopic(name).status());
  return log->OpenTopic(name);
}

absl::Status DeadLetterTopic::Load() {
  if (ClusterOf(HandleAccess::State(topic_)) != nullptr) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(redriven_, log_->CommittedOffsets(group()));
  absl::StatusOr<Topic> removals =
      OpenExistingTopic(log_, DeadJobs::RemovalsTopicOf(topic_.name()));
  if (ReasonOf(removals.status()) == ErrorReason::kUnknownTopic) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(removals_, std::move(removals));
  return Read(*removals_, [this](const RecordView& removal) {
    removed_.emplace(removal.key());
    return true;
  });
}

std::string DeadLetterTopic::IdOf(const RecordView& letter) const {
  return JobId::Of(*HandleAccess::State(topic_), letter.partition(),
                   {letter.offset(), letter.leader_epoch()})
      .ToString();
}

bool DeadLetterTopic::IsRemoved(const RecordView& letter) const {
  const auto has_passed = [&letter](const TopicPartitionOffset& next) {
    return next.partition == letter.partition() && next.offset > letter.offset();
  };
  return std::any_of(redriven_.begin(), redriven_.end(), has_passed) ||
         (!removed_.empty() && removed_.contains(IdOf(letter)));
}

absl::Status DeadLetterTopic::Read(Visitor visit, std::string_view first) const {
  const absl::StatusOr<JobId> id = JobId::Parse(first);
  if (!id.ok() || id->topic_id != JobId::Of(*HandleAccess::State(topic_), 0, {}).topic_id) {
    return Read(topic_, visit);
  }
  const absl::StatusOr<Watermarks> ends = topic_.GetWatermarks(id->partition);
  const int64_t offset = id->position.offset;
  if (!ends.ok() || offset < ends->log_start_offset || offset >= ends->high_watermark) {
    return Read(topic_, visit);
  }
  return Read(topic_, id->partition, visit, offset).status();
}

absl::Status DeadLetterTopic::Read(const Topic& topic, Visitor visit) const {
  for (int32_t partition = 0; partition < topic.partitions(); ++partition) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool continues, Read(topic, partition, visit));
    if (!continues) break;
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> DeadLetterTopic::Read(const Topic& topic, int32_t partition, Visitor visit,
                                           std::optional<int64_t> from) const {
  EVENTLOG_ASSIGN_OR_RETURN(
      Consumer consumer, log_->NewConsumer({.assignment = {{std::string(topic.name()), partition}},
                                            .until = OffsetSpec::Latest(),
                                            .auto_offset_reset = AutoOffsetReset::kEarliest}));
  if (from.has_value()) {
    EVENTLOG_RETURN_IF_ERROR(
        consumer.Seek({std::string(topic.name()), partition}, OffsetSpec::At(*from)));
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

absl::Status DeadLetterTopic::Remove(const RecordView& letter, WriteBatch* batch) {
  if (!removals_.has_value()) {
    EVENTLOG_ASSIGN_OR_RETURN(removals_, log_->OpenTopic(DeadJobs::RemovalsTopicOf(topic_.name())));
  }
  batch->Append(*removals_, {.key = *removed_.insert(IdOf(letter)).first, .value = ""});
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
    EVENTLOG_RETURN_IF_ERROR(Read(topic, partition, advance).status());
    if (end > 0) EVENTLOG_RETURN_IF_ERROR(topic.DeleteRecords(partition, end));
  }
  return absl::OkStatus();
}

absl::Status DeadLetterTopic::DeleteRemoved() const {
  if (!removals_.has_value()) return absl::OkStatus();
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
