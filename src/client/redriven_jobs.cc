#include "client/redriven_jobs.h"

#include "absl/strings/numbers.h"
#include "base/text.h"
#include "client/existing_topic.h"
#include "client/handle_access.h"
#include "client/job_scanner.h"
#include "engine/topics/topic_state.h"
#include "eventlog/dead_letter.h"
#include "eventlog/status_macros.h"
#include "format/addressed_key.h"
#include "group/share_groups.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<std::optional<std::string>> IdOfDeadJob(const RecordView& letter, const Topic& topic,
                                                       const std::string& group) {
  const std::shared_ptr<TopicState>& state = HandleAccess::State(topic);
  const HeadersView headers = letter.headers();
  if (const auto id = JobIdHeaderOf(letter); id.has_value()) {
    if (!id->starts_with(JobId::Of(*state, 0, {}).topic_id)) return std::nullopt;
    return std::string(*id);
  }
  // Version 0.2.0 stored the ID only if the group recorded outcomes.
  int32_t partition = 0;
  int64_t offset = 0;
  if (!absl::SimpleAtoi(ToAbsl(headers.Last(DeadLetter::kPartition).value_or("")), &partition) ||
      !absl::SimpleAtoi(ToAbsl(headers.Last(DeadLetter::kOffset).value_or("")), &offset) ||
      partition < 0 || partition >= topic.partitions()) {
    return std::nullopt;
  }
  JobScanner scanner(state, partition, group);
  EVENTLOG_ASSIGN_OR_RETURN(std::optional<StoredJob> job, scanner.Find(offset));
  // If the topic was recreated, the offset belongs to another job.
  bool is_same = job.has_value() && job->record.timestamp == letter.timestamp();
  if (is_same) {
    const auto reject = [&is_same](const UnfinishedJob&) { return is_same = false; };
    EVENTLOG_RETURN_IF_ERROR(scanner.Scan(offset, offset + 1, reject));
  }
  if (!is_same) return std::nullopt;
  return std::move(job->id);
}

RedrivenJobs::RedrivenJobs(Log* log, const std::string& group, WriteBatch* batch)
    : log_(log),
      group_(group),
      batch_(batch),
      is_share_group_(!HandleAccess::State(*log)->shares()->QueuesOf(group).empty()) {}

bool RedrivenJobs::IsJob(const RecordView& letter) const {
  if (letter.headers().Last(DeadLetter::kGroup) != group_) return false;
  return is_share_group_ || JobIdHeaderOf(letter).has_value();
}

absl::Status RedrivenJobs::Append(const RecordView& letter, const Topic& topic,
                                  ProducerRecord record) {
  const TopicState& state = *HandleAccess::State(topic);
  const std::string key = EncodeAddressedKey({group_, record.key});
  record.key = key;
  if (state.has_key_index()) record.partition = PartitionForKey(key, topic.partitions());
  EVENTLOG_RETURN_IF_ERROR(state.FindPartition(record.partition));
  const std::string id_header = OriginalIdHeaderOf(group_);
  std::vector<Header> headers;
  for (const Header& header : record.headers) {
    if (header.key != id_header) headers.push_back(header);
  }
  EVENTLOG_ASSIGN_OR_RETURN(const auto id, IdOfDeadJob(letter, topic, group_));
  if (id.has_value()) {
    headers.push_back({id_header, *id});
    entries_.Add(*id, state, record.partition);
    ids_.push_back(*id);
  }
  record.headers = headers;
  batch_->Append(topic, record);
  return absl::OkStatus();
}

// The copy follows indexed dead letters, so it needs an entry even if the original has none.
absl::Status RedrivenJobs::Keep(const RecordView& letter, const Topic& letters) {
  std::optional<std::string> id(JobIdHeaderOf(letter));
  Headers headers(letter.headers());
  if (!id.has_value()) {
    const std::string_view name = letter.headers().Last(DeadLetter::kTopic).value_or("");
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<Topic> topic, FindTopic(log_, name));
    if (topic.has_value()) {
      EVENTLOG_ASSIGN_OR_RETURN(id, IdOfDeadJob(letter, *topic, group_));
    }
    if (id.has_value()) headers.Add(kDeadJobIdHeader, *id);
  }
  if (id.has_value()) {
    entries_.AddDead(*id, letter.key(), *HandleAccess::State(letters), letter.partition());
  }
  ProducerRecord same(letter);
  same.partition = letter.partition();
  same.headers = headers.view();
  batch_->Append(letters, same);
  return absl::OkStatus();
}

absl::Status RedrivenJobs::Finish() {
  EVENTLOG_RETURN_IF_ERROR(JobIndexTopic(log_, group_).Append(entries_, batch_));
  if (ids_.empty()) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const std::optional<Topic> outcomes,
                            FindTopic(log_, JobQueue::OutcomeTopicOf(group_)));
  if (!outcomes.has_value()) return absl::OkStatus();
  for (const std::string& id : ids_) batch_->Append(*outcomes, {.key = id});
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
