#include "client/original_records.h"

#include <vector>

#include "absl/strings/numbers.h"
#include "base/error.h"
#include "base/text.h"
#include "client/handle_access.h"
#include "client/redrive_topic.h"
#include "eventlog/dead_letter.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

OriginalRecords::OriginalRecords(Log* log, const RedriveOptions& options, WriteBatch* batch)
    : log_(log), options_(options), batch_(batch) {
  if (options.connector || HandleAccess::Cluster(*log) != nullptr) return;
  jobs_.emplace(log, options.group, batch);
}

absl::Status OriginalRecords::Add(const RecordView& letter) {
  const auto name = letter.headers().Last(DeadLetter::kTopic);
  const auto partition = letter.headers().Last(DeadLetter::kPartition);
  ProducerRecord record(letter);
  if (partition == "") {
    return MakeError(absl::StatusCode::kInvalidArgument,
                     "the dead letter is one part of a value that is too large for the log");
  }
  if (!name.has_value() || !partition.has_value() ||
      !absl::SimpleAtoi(ToAbsl(*partition), &record.partition)) {
    return MakeError(absl::StatusCode::kInvalidArgument,
                     "the record is not a dead letter: the header with its original "
                     "topic or partition is missing or invalid");
  }
  if (!options_.topic.empty() && *name != options_.topic) {
    return MakeError(absl::StatusCode::kInvalidArgument,
                     fmt::format("the dead letter belongs to topic {}", *name));
  }
  // A record of a source was never in a partition.
  const bool is_from_source = record.partition == kAnyPartition;
  if (options_.connector && !is_from_source) return AddForSink(letter);
  if (is_from_source) EVENTLOG_RETURN_IF_ERROR(log_->OpenTopic(*name));
  EVENTLOG_ASSIGN_OR_RETURN(const TopicDescription known, log_->DescribeTopic(*name));
  EVENTLOG_ASSIGN_OR_RETURN(const Topic target, log_->OpenTopic(known.name));
  const std::vector<Header> headers = DeadLetter::HeadersBefore(letter.headers());
  record.headers = headers;
  if (IsJob(letter)) return jobs_->Append(letter, target, record);
  if (known.options.key_index == true && !record.key.is_null()) {
    // The topic may have been recreated with a different number of partitions.
    record.partition = PartitionForKey(letter.key(), target.partitions());
  }
  batch_->Append(target, record);
  return absl::OkStatus();
}

absl::Status OriginalRecords::Keep(const RecordView& letter, const Topic& letters) {
  if (IsJob(letter)) return jobs_->Keep(letter, letters);
  ProducerRecord same(letter);
  same.partition = letter.partition();
  batch_->Append(letters, same);
  return absl::OkStatus();
}

absl::Status OriginalRecords::AddForSink(const RecordView& letter) const {
  const TopicOptions options = {.retention = absl::Hours(24),
                                .retain_for_groups = {options_.group}};
  EVENTLOG_ASSIGN_OR_RETURN(const Topic topic,
                            log_->OpenTopic(RedriveTopicOf(letter.topic()), options));
  batch_->Append(topic, letter);
  return absl::OkStatus();
}

absl::Status OriginalRecords::Finish() {
  return jobs_.has_value() ? jobs_->Finish() : absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
