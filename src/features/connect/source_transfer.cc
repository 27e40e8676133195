#include "connect/source_transfer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/text.h"
#include "connect/dead_letters.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::string_view kPositionTopic = "eventlog.source";

// Escapes the characters of an external name that are not allowed in topic names.
std::string TopicNameOf(std::string_view name) {
  std::string topic;
  for (const char letter : name) {
    const auto byte = static_cast<unsigned char>(letter);
    const bool is_allowed = absl::ascii_isalnum(byte) || letter == '.' || letter == '-';
    topic += is_allowed || letter == '_' ? std::string(1, letter) : fmt::format("_{:02x}", byte);
  }
  return topic;
}

// Whether the error is the fault of a record, so that a retry would fail too.
bool IsRejection(const absl::Status& error) {
  return absl::IsInvalidArgument(error) || ReasonOf(error) == ErrorReason::kReservedTopic;
}

absl::Status WithNameOf(const Record& record, const absl::Status& error) {
  return Annotate(error, record.offset > 0
                             ? fmt::format("record {} for topic {}", record.offset, record.topic)
                             : "topic " + record.topic);
}

// The timestamp of the oldest record that a source has not stored is about that of `record`.
absl::Time TimeOf(const Record& record) {
  return record.timestamp == absl::InfinitePast() ? absl::InfiniteFuture() : record.timestamp;
}

}  // namespace

absl::StatusOr<std::string> StoredPosition(SharedLog* log, std::string_view name) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto committed, (*log)->CommittedOffsets(name));
  const auto found = std::find_if(committed.begin(), committed.end(), [](const auto& offset) {
    return offset.topic == kPositionTopic;
  });
  return found == committed.end() ? std::string() : found->metadata;
}

SourceTransfer::SourceTransfer(Log& log, std::unique_ptr<SourceTask> task, ConnectorOptions options)
    : log_(log), task_(std::move(task)), options_(std::move(options)) {}

absl::Status SourceTransfer::Open(const Consumer* member) {
  member_ = member;
  EVENTLOG_ASSIGN_OR_RETURN(position_, StoredPosition(&log_, options_.name));
  return task_->Start(position_);
}

void SourceTransfer::Stop() {
  task_->Stop();
  topics_.clear();  // a topic may have been deleted
}

absl::Status SourceTransfer::Move(absl::Duration timeout, MoveResult* moved) {
  SourceRecords read;
  const absl::Status polled = task_->Poll(timeout, &read);
  moved->warning = std::move(read.warning);
  EVENTLOG_RETURN_IF_ERROR(polled);
  const bool has_moved = !read.position.empty() && read.position != position_;
  if (!read.records.empty() && !read.position.empty() && !has_moved) {
    return absl::InternalError(
        "the source returned records without advancing its position, so a restart would duplicate "
        "them");
  }
  const bool has_data = has_moved || !read.records.empty();
  SourceBacklog before = {read.remaining.value_or(0) + std::ssize(read.records)};
  SourceBacklog after = {read.remaining.value_or(0)};
  if (!read.records.empty()) before.oldest = TimeOf(read.records.front());
  if (!read.records.empty() && after.records > 0) after.oldest = TimeOf(read.records.back());
  if (read.remaining.has_value()) moved->backlog = before;
  if (has_data) {
    EVENTLOG_RETURN_IF_ERROR(Store(&read, moved));
    if (read.remaining.has_value()) moved->backlog = after;
    if (has_moved) position_ = std::move(read.position);
    EVENTLOG_RETURN_IF_ERROR(task_->Commit(position_));
  }
  moved->caught_up = read.caught_up || !has_data;
  moved->may_pause = !has_data;
  return absl::OkStatus();
}

void SourceTransfer::Transform(SourceRecords* read) const {
  std::vector<Record> kept;
  std::map<std::size_t, absl::Status> errors;
  for (std::size_t i = 0; i < read->records.size(); ++i) {
    const auto error = read->errors.find(i);
    if (error != read->errors.end()) {
      errors[kept.size()] = error->second;
    } else if (!options_.transform(read->records[i])) {
      continue;
    }
    kept.push_back(std::move(read->records[i]));
  }
  read->records = std::move(kept);
  read->errors = std::move(errors);
}

absl::Status SourceTransfer::Store(SourceRecords* read, MoveResult* moved) {
  if (options_.transform) Transform(read);
  absl::Status written = Write(*read);
  if (IsRejection(written)) {
    const std::size_t known = read->errors.size();
    EVENTLOG_RETURN_IF_ERROR(FindRejected(read));
    if (read->errors.size() > known) written = Write(*read);
  }
  if (!written.ok() && rejected_.has_value()) moved->failing = {*rejected_};
  EVENTLOG_RETURN_IF_ERROR(written);
  moved->dead_letters = std::ssize(read->errors);
  moved->records = std::ssize(read->records) - moved->dead_letters;
  if (read->errors.empty()) return absl::OkStatus();
  const auto& [index, why] = *read->errors.rbegin();
  moved->warning = fmt::format("dead letter in {}: {}", options_.dead_letter_topic,
                               ToStd(WithNameOf(read->records[index], why).message()));
  return absl::OkStatus();
}

absl::Status SourceTransfer::FindRejected(SourceRecords* read) {
  for (std::size_t i = 0; i < read->records.size(); ++i) {
    const Record& record = read->records[i];
    const absl::Status checked = log_.Check(TopicNameOf(record.topic), record);
    if (!IsRejection(checked)) {
      EVENTLOG_RETURN_IF_ERROR(checked);
    } else {
      read->errors.emplace(i, checked);
    }
  }
  return absl::OkStatus();
}

absl::Status SourceTransfer::Write(const SourceRecords& read) {
  rejected_.reset();
  if (options_.dead_letter_topic.empty() && !read.errors.empty()) {
    return Reject(read.records[read.errors.begin()->first], read.errors.begin()->second);
  }
  WriteBatch batch;
  for (std::size_t i = 0; i < read.records.size(); ++i) {
    if (read.errors.contains(i)) continue;
    EVENTLOG_ASSIGN_OR_RETURN(const Topic* const topic, FindTopic(read.records[i].topic));
    batch.Append(*topic, read.records[i]);
  }
  for (const auto& [index, why] : read.errors) {
    EVENTLOG_RETURN_IF_ERROR(AddDeadLetter(read.records[index], why, &batch));
  }
  if (!read.position.empty()) {
    const TopicPartitionOffset position = {.topic = std::string(kPositionTopic),
                                           .metadata = read.position};
    batch.CommitOffsets(member_->GroupMetadata(), {&position, 1});
  } else {
    batch.ExpectMembership(member_->GroupMetadata());
  }
  const absl::Status stored = log_->Write(batch);
  const std::size_t failed = FailedIndex(stored).value_or(read.records.size());
  const bool is_known = failed < read.records.size() && read.errors.empty();
  return is_known ? Reject(read.records[failed], stored) : stored;
}

absl::Status SourceTransfer::Reject(const Record& record, const absl::Status& why) {
  rejected_ = {.topic = record.topic, .partition = -1, .offset = record.offset};
  return WithNameOf(record, why);
}

// A value that could make `batch` too large is written immediately instead, in parts.
absl::Status SourceTransfer::AddDeadLetter(Record record, const absl::Status& why,
                                           WriteBatch* batch) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic* const letters, FindTopic(options_.dead_letter_topic));
  record.topic = TopicNameOf(record.topic);
  record.partition = kAnyPartition;
  const auto part_bytes = static_cast<std::size_t>(log_->options().max_write_bytes / 4);
  if (!record.value.has_value() || record.value->size() <= part_bytes) {
    batch->Append(*letters, ToDeadLetter(std::move(record), options_.name, why));
    return absl::OkStatus();
  }
  for (const Record& part : ToDeadLetterParts(std::move(record), options_.name, why, part_bytes)) {
    WriteBatch one;
    one.Append(*letters, part).ExpectMembership(member_->GroupMetadata());
    EVENTLOG_RETURN_IF_ERROR(log_->Write(one));
  }
  return absl::OkStatus();
}

absl::StatusOr<const Topic*> SourceTransfer::FindTopic(const std::string& name) {
  const auto known = topics_.find(name);
  if (known != topics_.end()) return &known->second;
  EVENTLOG_ASSIGN_OR_RETURN(Topic topic, log_->OpenTopic(TopicNameOf(name)));
  return &topics_.emplace(name, std::move(topic)).first->second;
}

}  // namespace eventlog::inline v1::internal
