#include "connect/source_transfer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/error.h"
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
  if (has_data) {
    EVENTLOG_RETURN_IF_ERROR(Write(&read, &moved->records));
    if (has_moved) position_ = std::move(read.position);
    EVENTLOG_RETURN_IF_ERROR(task_->Commit(position_));
  }
  moved->caught_up = read.caught_up || !has_data;
  moved->may_pause = !has_data;
  return absl::OkStatus();
}

absl::Status SourceTransfer::Write(SourceRecords* read, int64_t* written) {
  WriteBatch batch;
  std::vector<const std::string*> topics;  // topic of each element of the batch
  for (Record& record : read->records) {
    if (options_.transform && !options_.transform(record)) continue;
    EVENTLOG_ASSIGN_OR_RETURN(const Topic* const topic, FindTopic(record.topic));
    batch.Append(*topic, record);
    topics.push_back(&record.topic);
  }
  if (!read->position.empty()) {
    const TopicPartitionOffset position = {.topic = std::string(kPositionTopic),
                                           .metadata = read->position};
    batch.CommitOffsets(member_->GroupMetadata(), {&position, 1});
  } else {
    batch.ExpectMembership(member_->GroupMetadata());
  }
  const absl::Status stored = log_->Write(batch);
  const std::size_t rejected = FailedIndex(stored).value_or(topics.size());
  if (rejected < topics.size()) return Annotate(stored, "topic " + *topics[rejected]);
  EVENTLOG_RETURN_IF_ERROR(stored);
  *written = static_cast<int64_t>(topics.size());
  return absl::OkStatus();
}

absl::StatusOr<const Topic*> SourceTransfer::FindTopic(const std::string& name) {
  const auto known = topics_.find(name);
  if (known != topics_.end()) return &known->second;
  EVENTLOG_ASSIGN_OR_RETURN(Topic topic, log_->OpenTopic(TopicNameOf(name)));
  return &topics_.emplace(name, std::move(topic)).first->second;
}

}  // namespace eventlog::inline v1::internal
