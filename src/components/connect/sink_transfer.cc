#include "connect/sink_transfer.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "eventlog/dead_letter.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// The metadata of its offsets are notes of ours.
constexpr std::string_view kNotesTopic = "eventlog.sink";
constexpr int32_t kIdsPartition = 0;
constexpr int32_t kNamingPartition = 1;
// A poll ends after some bytes of each partition. There should be as many records as are wanted.
constexpr int64_t kBytesPerRecord = 256;
// A target that is not ready may refuse all records as if they were bad. They must not all become
// dead letters.
constexpr int kMostRefused = 1'000;

}  // namespace

SinkTransfer::SinkTransfer(Log& log, std::unique_ptr<SinkTask> task, ConnectorOptions options)
    : log_(log), task_(std::move(task)), options_(std::move(options)) {}

absl::StatusOr<Consumer> SinkTransfer::NewReader() {
  ConsumerOptions reading = {
      .topics = options_.topics,
      .auto_offset_reset = AutoOffsetReset::kNone,
      .max_poll_records = options_.max_poll_records,
      .tuning = {.fetch_bytes = std::max(ConsumerTuning().fetch_bytes,
                                         kBytesPerRecord * options_.max_poll_records)},
      .isolation_level = IsolationLevel::kReadCommitted};
  if (!options_.dead_letter_topic.empty()) {
    reading.filter = [this](const RecordView& record) {
      return record.topic() != options_.dead_letter_topic;  // a pattern may match it
    };
  }
  return log_->NewConsumer(std::move(reading));
}

// --- where it goes on

absl::Status SinkTransfer::Open() {
  EVENTLOG_ASSIGN_OR_RETURN(Consumer reader, NewReader());
  {
    MutexLock lock(&mutex_);
    reader_ = std::move(reader);
    topic_ids_.clear();
  }
  put_.clear();
  committed_.clear();
  for (const TopicPartition& partition : reader_.Assignment()) {
    EVENTLOG_RETURN_IF_ERROR(TopicId(partition.topic).status());  // also for Lag
  }
  return GoToPlaces();
}

absl::Status SinkTransfer::GoToPlaces() {
  EVENTLOG_ASSIGN_OR_RETURN(auto offsets, task_->Open());
  target_keeps_offsets_ = offsets.has_value();
  if (!target_keeps_offsets_ && log_.is_read_only()) {
    return absl::PermissionDeniedError(
        "the target keeps no offsets, and a log that is only read takes none for it");
  }
  if (!target_keeps_offsets_) {
    EVENTLOG_ASSIGN_OR_RETURN(offsets, log_->CommittedOffsets(options_.name));
  }
  const OffsetMap kept = ByPartition(*offsets);
  TakeNotes(kept);
  for (const TopicPartition& partition : reader_.Assignment()) {
    const auto place = kept.find(partition);
    EVENTLOG_RETURN_IF_ERROR(GoTo(partition, place == kept.end() ? nullptr : &place->second));
  }
  return absl::OkStatus();
}

void SinkTransfer::TakeNotes(const OffsetMap& kept) {
  const auto ids = kept.find({std::string(kNotesTopic), kIdsPartition});
  stored_ids_ = ids == kept.end() ? TopicIds() : DecodeTopicIds(ids->second.metadata);
  if (target_keeps_offsets_) return;
  const auto naming = kept.find({std::string(kNotesTopic), kNamingPartition});
  stored_naming_ = naming == kept.end() ? "" : naming->second.metadata;
  const bool has_begun = ids != kept.end();
  naming_ = task_->Naming(has_begun ? std::optional(stored_naming_) : std::nullopt);
}

absl::Status SinkTransfer::GoTo(const TopicPartition& partition, const TopicPartitionOffset* kept) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string id, TopicId(partition.topic));
  if (kept == nullptr) {
    // With a topic the log also deletes the offsets that groups have in it.
    const auto known = stored_ids_.find(partition.topic);
    if (known != stored_ids_.end() && known->second != id) {
      return RemadeError(partition.topic, keeper());
    }
    return reader_.Seek(partition, OffsetSpec::Earliest());
  }
  EVENTLOG_RETURN_IF_ERROR(SeekToKept(&reader_, *kept, id, keeper()));
  TopicPartitionOffset& place = put_[partition];
  place = *kept;
  place.metadata = id;
  if (!target_keeps_offsets_) committed_[partition] = place;  // else the group gets a copy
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

absl::Status SinkTransfer::Move(absl::Duration timeout, Moved* moved) {
  absl::Status status = PollAndPut(timeout, moved);
  moved->warning = task_->TakeWarning();
  return status;
}

absl::Status SinkTransfer::PollAndPut(absl::Duration timeout, Moved* moved) {
  const absl::Status polled = reader_.Poll(timeout, &polled_);
  if (ReasonOf(polled) != ErrorReason::kWokenUp) EVENTLOG_RETURN_IF_ERROR(polled);
  if (polled_.empty()) {
    EVENTLOG_RETURN_IF_ERROR(task_->Idle());
    if (std::exchange(has_put_, false)) PassMarkers();
    EVENTLOG_RETURN_IF_ERROR(CommitSafe());
  } else {
    // It may have lost the lead while it waited. Then another connector puts these records.
    EVENTLOG_RETURN_IF_ERROR(log_.CheckUsable());
    Transform();
    EVENTLOG_RETURN_IF_ERROR(Put(0, kept_.size(), moved));
  }
  if (!catching_up_) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(moved->caught_up, HasCaughtUp());
  catching_up_ = !moved->caught_up;
  return absl::OkStatus();
}

void SinkTransfer::Transform() {
  kept_.clear();
  places_.clear();
  for (std::size_t i = 0; i < polled_.size(); ++i) {
    Record record = polled_[i].ToOwned();
    if (options_.transform && !options_.transform(record)) continue;
    kept_.push_back(std::move(record));
    places_.push_back(i);
  }
}

// Halves what the target refuses until one record is left.
absl::Status SinkTransfer::Put(std::size_t begin, std::size_t end, Moved* moved) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto next, NextOffsets(begin, end));
  const std::size_t count = end - begin;
  const absl::Status stored = task_->Put(absl::MakeConstSpan(kept_).subspan(begin, count), next);
  const bool is_refused = absl::IsInvalidArgument(stored) && count > 0;
  if (is_refused && count > 1) {
    const std::size_t middle = begin + count / 2;
    EVENTLOG_RETURN_IF_ERROR(Put(begin, middle, moved));
    return Put(middle, end, moved);
  }
  if (is_refused) {
    EVENTLOG_RETURN_IF_ERROR(SetAside(begin, stored));
    EVENTLOG_RETURN_IF_ERROR(task_->Put({}, next));
    ++moved->dead_letters;
  } else {
    EVENTLOG_RETURN_IF_ERROR(stored);
    moved->records += static_cast<int64_t>(count);
    NoteTaken(begin, end);
  }
  for (const TopicPartitionOffset& offset : next) put_[{offset.topic, offset.partition}] = offset;
  has_put_ = true;
  return CommitSafe();
}

// Those behind the records, and behind what the transform has dropped after them.
absl::StatusOr<std::vector<TopicPartitionOffset>> SinkTransfer::NextOffsets(std::size_t begin,
                                                                            std::size_t end) {
  const std::size_t first = begin == 0 ? 0 : places_[begin];
  const std::size_t last = end == places_.size() ? polled_.size() : places_[end];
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
      // A pattern goes on with the new topic of a name.
      const auto before = put_.find({added.topic, added.partition});
      if (before != put_.end() && record.offset() < before->second.offset) {
        return RemadeError(added.topic, keeper());
      }
    }
    next.back().offset = record.offset() + 1;
    next.back().leader_epoch = record.leader_epoch();
  }
  return next;
}

absl::Status SinkTransfer::SetAside(std::size_t record, const absl::Status& why) {
  const RecordView& original = polled_[places_[record]];
  if (options_.dead_letter_topic.empty()) {
    return Annotate(why, fmt::format("the target refuses {}-{} offset {}", original.topic(),
                                     original.partition(), original.offset()));
  }
  int& refused = refused_[std::string(original.topic())];
  if (refused == kMostRefused) {
    return Annotate(why, fmt::format("the target has refused {} records of {} one after another, "
                                     "which may be its own fault, and now {}-{} offset {}",
                                     refused, original.topic(), original.topic(),
                                     original.partition(), original.offset()));
  }
  const DeadLetter dead_letter(original, options_.name, 1, ToStd(why.message()));
  EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log_->OpenTopic(options_.dead_letter_topic));
  EVENTLOG_RETURN_IF_ERROR(topic.Append(dead_letter.record()));
  ++refused;
  return absl::OkStatus();
}

void SinkTransfer::NoteTaken(std::size_t begin, std::size_t end) {
  for (std::size_t i = begin; i < end && !refused_.empty(); ++i) {
    refused_.erase(std::string(polled_[places_[i]].topic()));
  }
}

// The ends of transactions take offsets, too. Those behind the last record count as stored, so that
// the group has no lag then.
void SinkTransfer::PassMarkers() {
  for (auto& [partition, offset] : put_) {
    const auto position = reader_.Position(partition);
    if (position.ok()) offset.offset = std::max(offset.offset, *position);
  }
}

absl::Status SinkTransfer::CommitSafe() {
  if (put_ == committed_) return absl::OkStatus();
  std::vector<TopicPartitionOffset> safe;
  for (const auto& [partition, offset] : put_) safe.push_back(offset);
  EVENTLOG_RETURN_IF_ERROR(task_->PreCommit(&safe));
  WriteBatch batch;
  OffsetMap committed;
  for (const TopicPartitionOffset& offset : safe) {
    TopicPartitionOffset& before = committed_[{offset.topic, offset.partition}];
    if (before != offset) batch.CommitOffsets({.group = options_.name}, {&offset, 1});
    committed[{offset.topic, offset.partition}] = offset;
  }
  TopicIds ids = stored_ids_;
  if (!target_keeps_offsets_) {
    MutexLock lock(&mutex_);
    for (const auto& [topic, id] : topic_ids_) ids[topic] = id;
  }
  AddNotes(ids, &batch);
  if (log_.is_read_only()) {
    MutexLock lock(&mutex_);
    stored_ = committed;
  } else {
    EVENTLOG_RETURN_IF_ERROR(log_->Write(batch));
  }
  committed_ = std::move(committed);
  stored_ids_ = std::move(ids);
  stored_naming_ = naming_;
  return absl::OkStatus();
}

void SinkTransfer::AddNotes(const TopicIds& ids, WriteBatch* batch) {
  const auto add = [&](int32_t partition, std::string text) {
    const TopicPartitionOffset note = {
        .topic = std::string(kNotesTopic), .partition = partition, .metadata = std::move(text)};
    batch->CommitOffsets({.group = options_.name}, {&note, 1});
  };
  if (ids != stored_ids_) add(kIdsPartition, EncodeTopicIds(ids));
  if (naming_ != stored_naming_) add(kNamingPartition, naming_);
}

// --- being asked

void SinkTransfer::BeginCatchUp() {
  catching_up_ = true;
  ends_.reset();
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
  PassMarkers();
  EVENTLOG_RETURN_IF_ERROR(CommitSafe());
  if (put_ == committed_) return true;
  EVENTLOG_RETURN_IF_ERROR(task_->Flush());
  EVENTLOG_RETURN_IF_ERROR(CommitSafe());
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
      const auto done = committed.find({topic, static_cast<int32_t>(i)});
      const int64_t from = done == committed.end() ? 0 : done->second.offset;
      lag += std::max<int64_t>(ends.high_watermark - std::max(ends.log_start_offset, from), 0);
    }
  }
  return lag;
}

}  // namespace eventlog::inline v1::internal
