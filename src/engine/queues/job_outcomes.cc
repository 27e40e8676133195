#include "engine/queues/job_outcomes.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/error.h"
#include "engine/queues/first_job_id.h"
#include "engine/topics/topic_state.h"
#include "eventlog/dead_letter.h"
#include "fmt/format.h"
#include "format/record_batch.h"

namespace eventlog::inline v1 {

std::string_view JobStateName(JobState state) {
  switch (state) {
    case JobState::kDelayed:
      return "delayed";
    case JobState::kWaiting:
      return "waiting";
    case JobState::kRunning:
      return "running";
    case JobState::kDone:
      return "done";
    case JobState::kDead:
      return "dead";
    case JobState::kCancelled:
      return "cancelled";
    case JobState::kFinished:
      break;
  }
  return "finished";
}

std::string JobQueue::OutcomeTopicOf(std::string_view group) {
  return std::string(group) + ".job-outcomes";
}

namespace internal {

JobId JobId::Of(const TopicState& topic, int32_t partition, JobPosition position) {
  return {topic.partition(0)->name().identity.topic.ToBase64(), partition, position};
}

absl::StatusOr<JobId> JobId::Parse(std::string_view text) {
  std::string_view rest = text;
  const auto next = [&rest] {
    std::string field(rest.substr(0, rest.find('.')));
    rest.remove_prefix(std::min(field.size() + 1, rest.size()));
    return field;
  };
  JobId id = {next()};
  const bool is_valid = absl::SimpleAtoi(next(), &id.partition) &&
                        absl::SimpleAtoi(next(), &id.position.offset) &&
                        absl::SimpleAtoi(next(), &id.position.leader_epoch) &&
                        id.position.offset >= 0 && id.position.offset < kMaxOffset;
  if (is_valid && id.ToString() == text) return id;
  return MakeError(ErrorReason::kInvalidOption,
                   fmt::format("\"{}\" is not a job ID, which has the form <topic ID>.<partition>."
                               "<offset>.<leader epoch>",
                               text));
}

std::string JobId::ToString() const {
  return fmt::format("{}.{}.{}.{}", topic_id, partition, position.offset, position.leader_epoch);
}

std::optional<std::string_view> JobIdHeaderOf(const RecordView& letter) {
  std::optional<std::string_view> id;
  for (const Header& header : letter.headers()) {
    if (header.key == DeadLetter::kTopic) id.reset();
    if (header.key == kDeadJobIdHeader) id = header.value.view();
  }
  return id;
}

std::string OriginalIdHeaderOf(std::string_view group) { return fmt::format("__job.id.{}", group); }

std::string JobIdOf(const TopicState& topic, std::string_view group, const RecordView& record) {
  return FirstJobId(JobId::Of(topic, 0, {}).topic_id, group, record);
}

JobOutcomes::JobOutcomes(const OpenTopics& topics, std::string_view group)
    : topic_(topics.Find(JobQueue::OutcomeTopicOf(group)).value_or(nullptr)) {}

absl::Status JobOutcomes::Add(std::string id, JobState state, int32_t deliveries,
                              std::string_view value) {
  if (topic_ == nullptr) return absl::OkStatus();
  Outcome& outcome = outcomes_.emplace_back(Outcome{std::move(id), {}});
  outcome.headers.Add(JobQueue::kStateHeader, JobStateName(state));
  outcome.headers.Add(JobQueue::kDeliveryCountHeader, std::to_string(deliveries));
  const ProducerRecord record = {outcome.key, value, outcome.headers.view()};
  EVENTLOG_RETURN_IF_ERROR(topic_->CheckCopy(record));
  records_[topic_->Route(record)].push_back(record);
  return absl::OkStatus();
}

void JobOutcomes::AddParts(std::vector<WritePart>* parts) const {
  for (const auto& [partition, records] : records_) {
    parts->push_back({.partition = topic_->partition(partition), .records = records});
  }
}

}  // namespace internal
}  // namespace eventlog::inline v1
