#include "connect/sink_transfer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "client/redrive_topic.h"
#include "connect/dead_letters.h"
#include "connect/key_search.h"
#include "eventlog/internal/lag.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// The partitions of kSinkStateTopic.
constexpr int32_t kIdsPartition = 0;
constexpr int32_t kNamingPartition = 1;
// Estimated size of a record. A poll reads a limited number of bytes from each partition, and this
// estimate is used to raise that limit so that a poll can return max_poll_records.
constexpr int64_t kBytesPerRecord = 256;
// Maximum number of consecutive dead letters per topic. A target system that is not ready may
// reject every record as invalid; without this limit, all records would become dead letters.
constexpr int kMaxConsecutiveRejections = 1'000;

// Adds the remedy and its risk to the error of an inbox that is ahead of a restored log.
absl::Status WithAdoption(const absl::Status& error, std::string_view inbox) {
  const ErrorReason reason = ReasonOf(error);
  if (reason != ErrorReason::kLogTruncated && reason != ErrorReason::kBeyondHighWatermark)
    return error;
  const absl::Status explained = MakeError(
      reason, fmt::format("{}. To continue at the log's position, run `eventlog connector adopt "
                          "LOG {}`. Records that are produced again after a restore are then "
                          "applied again, unless the handler deduplicates by the header `id`",
                          std::string(error.message()), inbox));
  const std::optional<int64_t> actual = ActualOffset(error);
  return actual.has_value() ? WithActualOffset(explained, *actual) : explained;
}

}  // namespace

SinkTransfer::SinkTransfer(Log& log, std::unique_ptr<SinkTask> task, ConnectorOptions options)
    : log_(log),
      task_(std::move(task)),
      options_(std::move(options)),
      redrive_topic_(RedriveTopicOf(options_.dead_letter_topic)),
      paused_(log.options().clock, options_.retry_backoff) {}

bool SinkTransfer::IsMissing(const std::string& topic) {
  return topic.find('*') == std::string::npos &&
         ReasonOf(log_->DescribeTopic(topic).status()) == ErrorReason::kUnknownTopic;
}

absl::StatusOr<Consumer> SinkTransfer::NewReader() {
  std::vector<std::string> present;
  missing_.clear();
  for (const std::string& topic : options_.topics) {
    (IsMissing(topic) ? missing_ : present).push_back(topic);
  }
  ConsumerOptions reading = {
      .topics = present.empty() ? std::exchange(missing_, {}) : present,
      .auto_offset_reset = AutoOffsetReset::kNone,
      .max_poll_records = options_.max_poll_records,
      .tuning = {.fetch_bytes = std::max(ConsumerTuning().fetch_bytes,
                                         kBytesPerRecord * options_.max_poll_records)},
      .isolation_level = IsolationLevel::kReadCommitted};
  if (!options_.dead_letter_topic.empty()) {
    reading.topics.push_back(redrive_topic_ + "*");  // a pattern, because it rarely exists
    reading.filter = [this](const RecordView& record) {
      return record.topic() != options_.dead_letter_topic;  // a topic pattern may match it
    };
  }
  return log_->NewConsumer(std::move(reading));
}

void SinkTransfer::CompleteContext(TaskContext* context) {
  context->has_key_since = [this](const Record& record, int64_t offset) {
    TopicPartition partition = {record.topic, record.partition};
    for (std::size_t i = 0; i < kept_.size(); ++i) {
      if (&kept_[i] != &record) continue;
      const Record original = Original(polled_indexes_[i]);  // the transform may have renamed it
      partition = {original.topic, original.partition};
    }
    return HasKeySince(*log_, partition, offset, options_.transform, record);
  };
}

// --- resuming

absl::Status SinkTransfer::Open(const Consumer* member) {
  member_ = member;
  if (!log_.is_read_only()) {
    EVENTLOG_RETURN_IF_ERROR(
        log_->HoldRecords({options_.name, options_.topics, options_.dead_letter_topic}));
  }
  EVENTLOG_ASSIGN_OR_RETURN(Consumer reader, NewReader());
  {
    MutexLock lock(&mutex_);
    reader_ = std::move(reader);
    topic_ids_.clear();
  }
  put_.clear();
  committed_.clear();
  paused_.Clear();
  for (const TopicPartition& partition : reader_.Assignment()) {
    // caches the topic ID, which Lag needs
    EVENTLOG_RETURN_IF_ERROR(TopicId(partition.topic).status());
  }
  return SeekToStoredOffsets();
}

absl::Status SinkTransfer::SeekToStoredOffsets() {
  EVENTLOG_ASSIGN_OR_RETURN(auto offsets, task_->Open());
  target_keeps_offsets_ = offsets.has_value();
  if (!target_keeps_offsets_ && log_.is_read_only()) {
    return MakeError(
        ErrorReason::kReadOnly,
        "cannot run this sink on a read-only log: the sink's target system does not store offsets, "
        "so they must be committed to the log");
  }
  if (!target_keeps_offsets_) {
    EVENTLOG_ASSIGN_OR_RETURN(offsets, log_->CommittedOffsets(options_.name));
  }
  const OffsetMap kept = ByPartition(*offsets);
  EVENTLOG_RETURN_IF_ERROR(LoadMetadata(kept));
  for (const TopicPartition& partition : reader_.Assignment()) {
    const auto stored_offset = kept.find(partition);
    EVENTLOG_RETURN_IF_ERROR(
        SeekPartition(partition, stored_offset == kept.end() ? nullptr : &stored_offset->second));
  }
  return task_->Kind() == "inbox" ? CommitDurable() : absl::OkStatus();
}

absl::Status SinkTransfer::LoadMetadata(const OffsetMap& kept) {
  const auto ids = kept.find({std::string(kSinkStateTopic), kIdsPartition});
  stored_ids_ = ids == kept.end() ? TopicIds() : DecodeTopicIds(ids->second.metadata);
  if (target_keeps_offsets_) return absl::OkStatus();
  const auto note = kept.find({std::string(kSinkStateTopic), kNamingPartition});
  const std::string stored = note == kept.end() ? "" : note->second.metadata;
  const bool has_begun = ids != kept.end();
  std::string naming = task_->Naming(has_begun ? std::optional(stored) : std::nullopt);
  if (naming == stored) return absl::OkStatus();
  WriteBatch batch;
  AddMetadata(kNamingPartition, std::move(naming), &batch);
  return log_->Write(batch);
}

absl::Status SinkTransfer::SeekPartition(const TopicPartition& partition,
                                         const TopicPartitionOffset* kept) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string id, TopicId(partition.topic));
  if (kept == nullptr) {
    // A missing offset may mean that the topic was recreated, because deleting a topic also deletes
    // its committed offsets. Compare the stored topic ID to detect that.
    const auto known = stored_ids_.find(partition.topic);
    if (known != stored_ids_.end() && known->second != id) {
      return TopicRecreatedError(partition.topic, location());
    }
    EVENTLOG_RETURN_IF_ERROR(reader_.Seek(partition, OffsetSpec::Earliest()));
    if (task_->Kind() == "inbox") {  // so that the group has a lag even if the first record fails
      EVENTLOG_ASSIGN_OR_RETURN(const int64_t start, reader_.Position(partition));
      put_[partition] = {partition.topic, partition.partition, start, -1, id};
    }
    return absl::OkStatus();
  }
  const absl::Status moved = SeekToStoredOffset(&reader_, *kept, id, location());
  if (!moved.ok()) return task_->Kind() == "inbox" ? WithAdoption(moved, options_.name) : moved;
  TopicPartitionOffset& stored_offset = put_[partition];
  stored_offset = *kept;
  stored_offset.metadata = id;
  if (!target_keeps_offsets_)
    // Offsets that the target stores are committed to the group later.
    committed_[partition] = stored_offset;
  return absl::OkStatus();
}

absl::StatusOr<std::string> SinkTransfer::TopicId(const std::string& topic) {
  {
    MutexLock lock(&mutex_);
    const auto known = topic_ids_.find(topic);
    if (known != topic_ids_.end()) return known->second;
  }
  EVENTLOG_ASSIGN_OR_RETURN(const TopicDescription description, log_->DescribeTopic(topic));
  MutexLock lock(&mutex_);
  return topic_ids_.emplace(topic, description.topic_id).first->second;
}

void SinkTransfer::Stop() {
  task_->Stop();
  polled_.Clear();
  kept_.clear();
}

void SinkTransfer::WakeReader() {
  MutexLock lock(&mutex_);
  reader_.Wakeup();
}

void SinkTransfer::Wakeup() {
  task_->Wakeup();
  WakeReader();
}

// --- moving records

absl::Status SinkTransfer::Move(absl::Duration timeout, MoveResult* moved) {
  absl::Status status = PollAndPut(timeout, moved);
  moved->warning = task_->TakeWarning();
  if (moved->warning.empty() && !std::exchange(has_named_missing_, true) && !missing_.empty()) {
    moved->warning = "these topics do not exist yet: " + absl::StrJoin(missing_, ", ");
  }
  if (status.ok()) moved->failing = paused_.records();
  return status;
}

absl::Status SinkTransfer::Trouble() const {
  const absl::Status paused = paused_.error();
  return paused.ok() ? task_->Trouble() : paused;
}

absl::Status SinkTransfer::PollAndPut(absl::Duration timeout, MoveResult* moved) {
  if (!std::all_of(missing_.begin(), missing_.end(),
                   [this](const std::string& topic) { return IsMissing(topic); })) {
    Stop();
    ends_.reset();
    EVENTLOG_RETURN_IF_ERROR(Open(member_));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const absl::Duration next_retry, paused_.ResumeDue(&reader_));
  const absl::Status polled = reader_.Poll(std::min(timeout, next_retry), &polled_);
  // During the poll, this replica may have lost leadership, or this connector its name. Another
  // connector then writes to the target.
  if (polled.ok() || ReasonOf(polled) == ErrorReason::kWokenUp) {
    EVENTLOG_RETURN_IF_ERROR(member_->CheckMembership());
  }
  if (ReasonOf(polled) != ErrorReason::kWokenUp) EVENTLOG_RETURN_IF_ERROR(polled);
  if (!polled_.empty()) EVENTLOG_RETURN_IF_ERROR(log_.CheckUsable());
  if (polled_.empty()) {
    EVENTLOG_RETURN_IF_ERROR(task_->Idle());
    if (std::exchange(has_put_, false)) SkipTransactionMarkers();
    EVENTLOG_RETURN_IF_ERROR(CommitDurable());
  } else {
    Transform();
    EVENTLOG_RETURN_IF_ERROR(Put(0, kept_.size(), moved));
  }
  if (!catching_up_) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(moved->caught_up, HasCaughtUp());
  catching_up_ = !moved->caught_up;
  return absl::OkStatus();
}

Record SinkTransfer::Original(std::size_t index) const {
  const RecordView& record = polled_[index];
  return record.topic() == redrive_topic_ ? FromDeadLetter(record) : record.ToOwned();
}

void SinkTransfer::Transform() {
  kept_.clear();
  polled_indexes_.clear();
  for (std::size_t i = 0; i < polled_.size(); ++i) {
    Record record = Original(i);
    if (options_.transform && !options_.transform(record)) continue;
    kept_.push_back(std::move(record));
    polled_indexes_.push_back(i);
  }
}

// Passes the records [begin, end) to the sink task. If the target rejects them without naming one,
// bisects the range to isolate the rejected record.
absl::StatusOr<bool> SinkTransfer::Put(std::size_t begin, std::size_t end, MoveResult* moved) {
  do {
    EVENTLOG_ASSIGN_OR_RETURN(const auto next, NextOffsets(begin, end));
    const std::size_t count = end - begin;
    const absl::Status put = task_->Put(absl::MakeConstSpan(kept_).subspan(begin, count), next);
    if (put.ok()) {
      moved->records += static_cast<int64_t>(count);
      EVENTLOG_RETURN_IF_ERROR(NoteStored(begin, end, next));
      return true;
    }
    const PutFailure failure = task_->DescribeFailure();
    if (failure.stored > 0 && failure.stored < count) {
      const std::size_t failed = begin + *failure.stored;
      EVENTLOG_ASSIGN_OR_RETURN(const auto reached, NextOffsets(begin, failed));
      moved->records += static_cast<int64_t>(*failure.stored);
      EVENTLOG_RETURN_IF_ERROR(NoteStored(std::exchange(begin, failed), failed, reached));
      if (failure.is_partial_success) {
        EVENTLOG_RETURN_IF_ERROR(member_->CheckMembership());
        continue;
      }
    }
    if (count == 0 || (!absl::IsInvalidArgument(put) && !failure.is_isolable)) {
      moved->retry_after = failure.retry_after;
      return put;
    }
    bool continues = true;
    if (count > 1 && !failure.stored.has_value() && failure.failed != 0) {
      const std::size_t middle = begin + std::min(failure.failed.value_or(count / 2), count - 1);
      EVENTLOG_ASSIGN_OR_RETURN(continues, Put(std::exchange(begin, middle), middle, moved));
    } else {
      EVENTLOG_ASSIGN_OR_RETURN(continues, HandleFailure(begin++, put, failure.is_isolable, moved));
    }
    if (!continues) return false;
  } while (begin < end);
  return true;
}

absl::StatusOr<bool> SinkTransfer::HandleFailure(std::size_t record, absl::Status why,
                                                 bool is_isolable, MoveResult* moved) {
  const RecordView& failed = polled_[polled_indexes_[record]];
  if (absl::IsInvalidArgument(why)) {
    why = SkipRejected(record, why, moved);
    if (why.ok()) return true;
    is_isolable = is_isolable && absl::IsInvalidArgument(why);  // it was not dead-lettered
  } else {
    why = Annotate(why, fmt::format("cannot store {}-{} offset {}", failed.topic(),
                                    failed.partition(), failed.offset()));
  }
  if (!is_isolable) {
    moved->failing = {{std::string(failed.topic()), failed.partition(), failed.offset()}};
    return why;
  }
  EVENTLOG_RETURN_IF_ERROR(paused_.Pause(&reader_, failed, std::move(why)));
  EVENTLOG_RETURN_IF_ERROR(RewindTo(record));
  return false;
}

// Makes the next polls return the rest of the batch again.
absl::Status SinkTransfer::RewindTo(std::size_t record) {
  OffsetMap firsts;
  for (std::size_t i = record == 0 ? 0 : polled_indexes_[record]; i < polled_.size(); ++i) {
    const TopicPartitionOffset at = {std::string(polled_[i].topic()), polled_[i].partition(),
                                     polled_[i].offset()};
    firsts.try_emplace({at.topic, at.partition}, at);
  }
  for (const auto& [partition, first] : firsts) {
    EVENTLOG_RETURN_IF_ERROR(reader_.Seek(partition, OffsetSpec::At(first.offset)));
  }
  return absl::OkStatus();
}

absl::Status SinkTransfer::NoteStored(std::size_t begin, std::size_t end,
                                      absl::Span<const TopicPartitionOffset> next) {
  ResetRejectionCounts(begin, end);
  for (const TopicPartitionOffset& offset : next) {
    put_[{offset.topic, offset.partition}] = offset;
    paused_.NoteStored(offset);
  }
  has_put_ = true;
  return CommitDurable();
}

absl::Status SinkTransfer::SkipRejected(std::size_t record, const absl::Status& why,
                                        MoveResult* moved) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto next, NextOffsets(record, record + 1));
  EVENTLOG_RETURN_IF_ERROR(WriteDeadLetter(record, why));
  EVENTLOG_RETURN_IF_ERROR(task_->Put({}, next));
  ++moved->dead_letters;
  return NoteStored(record, record, next);
}

// Returns the offsets at which to resume after the records [begin, end). The offsets also skip any
// following records that the transform filtered out.
absl::StatusOr<std::vector<TopicPartitionOffset>> SinkTransfer::NextOffsets(std::size_t begin,
                                                                            std::size_t end) {
  const std::size_t first = begin == 0 ? 0 : polled_indexes_[begin];
  const std::size_t last = end == polled_indexes_.size() ? polled_.size() : polled_indexes_[end];
  std::vector<TopicPartitionOffset> next;
  for (std::size_t i = first; i < last; ++i) {
    const RecordView& record = polled_[i];
    const bool same = !next.empty() && next.back().topic == record.topic() &&
                      next.back().partition == record.partition();
    if (!same) {
      TopicPartitionOffset& added = next.emplace_back();
      added.topic = std::string(record.topic());
      added.partition = record.partition();
      EVENTLOG_ASSIGN_OR_RETURN(added.metadata, TopicId(added.topic));
      // A pattern subscription restarts a recreated topic without an error. Detect that here: the
      // offsets go backwards.
      const auto before = put_.find({added.topic, added.partition});
      if (before != put_.end() && record.offset() < before->second.offset) {
        return TopicRecreatedError(added.topic, location());
      }
    }
    next.back().offset = record.offset() + 1;
    next.back().leader_epoch = record.leader_epoch();
  }
  return next;
}

absl::Status SinkTransfer::WriteDeadLetter(std::size_t record, const absl::Status& why) {
  const RecordView& original = polled_[polled_indexes_[record]];
  if (options_.dead_letter_topic.empty()) {
    return Annotate(why, fmt::format("the target rejected {}-{} offset {}", original.topic(),
                                     original.partition(), original.offset()));
  }
  int& rejected = rejected_[std::string(original.topic())];
  if (rejected == kMaxConsecutiveRejections) {
    return Annotate(
        why,
        fmt::format("the target has rejected {} consecutive records of topic {}, which suggests a "
                    "problem with the target, so {}-{} offset {} is not dead-lettered",
                    rejected, original.topic(), original.topic(), original.partition(),
                    original.offset()));
  }
  const Record dead_letter = ToDeadLetter(Original(polled_indexes_[record]), options_.name, why);
  EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log_->OpenTopic(options_.dead_letter_topic));
  WriteBatch batch;
  batch.Append(topic, dead_letter).ExpectMembership(member_->GroupMetadata());
  EVENTLOG_RETURN_IF_ERROR(log_->Write(batch));
  ++rejected;
  return absl::OkStatus();
}

void SinkTransfer::ResetRejectionCounts(std::size_t begin, std::size_t end) {
  for (std::size_t i = begin; i < end && !rejected_.empty(); ++i) {
    rejected_.erase(std::string(polled_[polled_indexes_[i]].topic()));
  }
}

// Advances the sink's offsets past transaction markers that follow the last record. Markers also
// occupy offsets, so the group's lag would otherwise never reach zero.
void SinkTransfer::SkipTransactionMarkers() {
  for (auto& [partition, offset] : put_) {
    const auto position = reader_.Position(partition);
    if (position.ok()) offset.offset = std::max(offset.offset, *position);
  }
}

absl::Status SinkTransfer::CommitDurable() {
  if (put_ == committed_) return absl::OkStatus();
  std::vector<TopicPartitionOffset> safe;
  for (const auto& [partition, offset] : put_) safe.push_back(offset);
  EVENTLOG_RETURN_IF_ERROR(task_->PreCommit(&safe));
  WriteBatch batch;
  OffsetMap committed;
  for (const TopicPartitionOffset& offset : safe) {
    TopicPartitionOffset& before = committed_[{offset.topic, offset.partition}];
    if (before != offset) batch.CommitOffsets(member_->GroupMetadata(), {&offset, 1});
    committed[{offset.topic, offset.partition}] = offset;
  }
  TopicIds ids = stored_ids_;
  if (!target_keeps_offsets_) {
    MutexLock lock(&mutex_);
    for (const auto& [topic, id] : topic_ids_) ids[topic] = id;
  }
  if (ids != stored_ids_) AddMetadata(kIdsPartition, EncodeTopicIds(ids), &batch);
  if (log_.is_read_only()) {
    MutexLock lock(&mutex_);
    stored_ = committed;
  } else {
    EVENTLOG_RETURN_IF_ERROR(log_->Write(batch));
  }
  committed_ = std::move(committed);
  stored_ids_ = std::move(ids);
  return absl::OkStatus();
}

void SinkTransfer::AddMetadata(int32_t partition, std::string text, WriteBatch* batch) {
  const TopicPartitionOffset note = {
      .topic = std::string(kSinkStateTopic), .partition = partition, .metadata = std::move(text)};
  batch->CommitOffsets(member_->GroupMetadata(), {&note, 1});
}

// --- CatchUp and Lag

void SinkTransfer::BeginCatchUp() {
  catching_up_ = true;
  ends_.reset();
  paused_.MakeDue();
}

absl::StatusOr<bool> SinkTransfer::HasCaughtUp() {
  if (!ends_.has_value()) {
    EVENTLOG_ASSIGN_OR_RETURN(ends_, reader_.ListOffsets(OffsetSpec::Latest()));
  }
  for (const TopicPartitionOffset& end : *ends_) {
    const auto position = reader_.Position({end.topic, end.partition});
    if (position.ok() && *position < end.offset) return false;
  }
  EVENTLOG_RETURN_IF_ERROR(task_->Idle());
  SkipTransactionMarkers();
  EVENTLOG_RETURN_IF_ERROR(CommitDurable());
  if (put_ == committed_) return true;
  EVENTLOG_RETURN_IF_ERROR(task_->Flush());
  EVENTLOG_RETURN_IF_ERROR(CommitDurable());
  return put_ == committed_;
}

int64_t SinkTransfer::Lag() {
  TopicIds topics;
  OffsetMap committed;
  {
    MutexLock lock(&mutex_);
    topics = topic_ids_;
    committed = stored_;
  }
  topics.erase(options_.dead_letter_topic);
  if (!log_.is_read_only()) {
    const auto offsets = log_->CommittedOffsets(options_.name);
    if (!offsets.ok()) return 0;
    committed = ByPartition(*offsets);
  }
  int64_t lag = 0;
  for (const auto& [topic, id] : topics) {
    const auto description = log_->DescribeTopic(topic);
    if (!description.ok()) continue;
    for (std::size_t i = 0; i < description->partitions.size(); ++i) {
      const Watermarks& ends = description->partitions[i].watermarks;
      const TopicPartition partition = {topic, static_cast<int32_t>(i)};
      const auto done = committed.find(partition);
      const int64_t from = done == committed.end() ? 0 : done->second.offset;
      lag +=
          LagBetween(*log_, partition, std::max(ends.log_start_offset, from), ends.high_watermark);
    }
  }
  return lag;
}

}  // namespace eventlog::inline v1::internal
