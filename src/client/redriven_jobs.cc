#include "client/redriven_jobs.h"

#include "absl/strings/numbers.h"
#include "base/text.h"
#include "client/handle_access.h"
#include "client/job_scanner.h"
#include "engine/topics/topic_state.h"
#include "eventlog/dead_letter.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<std::optional<std::string>> IdOfDeadJob(const RecordView& letter, const Topic& topic,
                                                       const std::string& group) {
  const std::shared_ptr<TopicState>& state = HandleAccess::State(topic);
  const HeadersView headers = letter.headers();
  if (const auto id = headers.Last(kDeadJobIdHeader); id.has_value()) {
    if (!id->starts_with(JobId::Of(*state, 0, {}).topic_id)) return std::nullopt;
    return std::string(*id);
  }
  // The job was dead-lettered before the group began to record outcomes.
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
  bool is_same = job.has_value() && job->timestamp == letter.timestamp();
  if (is_same) {
    const auto reject = [&is_same](const UnfinishedJob&) { return is_same = false; };
    EVENTLOG_RETURN_IF_ERROR(scanner.Scan(offset, offset + 1, reject));
  }
  if (!is_same) return std::nullopt;
  return std::move(job->id);
}

absl::Status RedrivenJobs::Add(const RecordView& letter, const Topic& topic, int32_t partition,
                               std::vector<Header>* headers) {
  EVENTLOG_ASSIGN_OR_RETURN(std::optional<std::string> id, IdOfDeadJob(letter, topic, group_));
  if (!id.has_value()) return absl::OkStatus();
  const TopicPartition key = {std::string(topic.name()), partition};
  if (!ends_.contains(key)) {
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks watermarks, topic.GetWatermarks(partition));
    ends_[key] = watermarks.high_watermark;
  }
  const JobId from = JobId::Of(*HandleAccess::State(topic), partition, {.offset = ends_[key]++});
  positions_.emplace_back(*std::move(id), from.ToString());
  header_ = OriginalIdHeaderOf(group_);
  std::erase_if(*headers, [this](const Header& header) { return header.key == header_; });
  headers->push_back({header_, positions_.back().first});
  return absl::OkStatus();
}

void RedrivenJobs::AppendTo(WriteBatch* batch) const {
  for (const auto& [id, position] : positions_) {
    const std::string key = RedriveKeyOf(id);
    batch->Append(outcomes_, {.key = id}).Append(outcomes_, {.key = key, .value = position});
  }
}

}  // namespace eventlog::inline v1::internal
