#include "eventlog/redrive.h"

#include <utility>
#include <vector>

#include "base/error.h"
#include "client/dead_letter_topic.h"
#include "client/existing_topic.h"
#include "client/handle_access.h"
#include "client/job_index_topic.h"
#include "client/original_records.h"
#include "client/remote_handles.h"
#include "eventlog/dead_letter.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace {

// Checks that the topic `letters` is a dead-letter topic, and contains no dead letters of groups
// other than `group`. The check is needed because several queues may use the same dead-letter
// topic, and because the user may have named an ordinary topic by mistake.
absl::Status CheckDeadLetterTopic(const std::string& group, const std::string& letters, Log* log) {
  EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer,
                            log->NewConsumer({.topics = {letters},
                                              .until = OffsetSpec::Latest(),
                                              .auto_offset_reset = AutoOffsetReset::kEarliest}));
  ConsumerRecords records;
  bool has_letters = false;
  bool has_records = false;
  do {
    EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
    has_records = has_records || !records.empty();
    for (const RecordView& letter : records) {
      has_letters = has_letters || letter.headers().Last(DeadLetter::kTopic).has_value();
      const auto other = letter.headers().Last(DeadLetter::kGroup);
      if (!other.has_value() || *other == group) continue;
      return internal::MakeError(
          absl::StatusCode::kFailedPrecondition,
          fmt::format("{}-{}: the record at offset {} is a dead letter of another queue, {}; "
                      "nothing was redriven",
                      letter.topic(), letter.partition(), letter.offset(), std::string(*other)));
    }
  } while (!records.caught_up());
  if (has_letters || !has_records) return absl::OkStatus();
  return internal::MakeError(absl::StatusCode::kFailedPrecondition,
                             letters + " has no dead letters; nothing was changed");
}

// Moves the dead letters that exist when it starts back to their original topics. A dead letter
// that cannot be moved is appended to the dead-letter topic again, so that all old records of that
// topic can be deleted at the end. Every append is atomic with a commit of the read position, so a
// redrive that is killed resumes where it stopped.
class Redriver {
 public:
  Redriver(Log* log, const RedriveOptions& options, Topic letters)
      : log_(log),
        options_(options),
        letters_(letters),
        removals_(log, std::move(letters)),
        group_(removals_.group()) {}

  absl::StatusOr<RedriveCounts> Run() {
    EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, removals_.Join(/*reads=*/true));
    EVENTLOG_ASSIGN_OR_RETURN(ends_, consumer.ListOffsets(OffsetSpec::Latest()));
    EVENTLOG_RETURN_IF_ERROR(removals_.Load());
    ConsumerRecords records;
    do {
      EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
      member_ = consumer.GroupMetadata();
      EVENTLOG_RETURN_IF_ERROR(Move(records));
    } while (!records.caught_up());
    for (const TopicPartitionOffset& end : ends_) {
      EVENTLOG_RETURN_IF_ERROR(letters_.DeleteRecords(end.partition, end.offset));
    }
    EVENTLOG_RETURN_IF_ERROR(removals_.DeleteRemoved());
    if (internal::HandleAccess::Cluster(*log_) == nullptr) {
      EVENTLOG_RETURN_IF_ERROR(
          internal::JobIndexTopic(log_, options_.group).Trim(counts_.moved + counts_.kept));
    }
    EVENTLOG_RETURN_IF_ERROR(consumer.Close());
    const absl::Status deleted = log_->DeleteGroup(group_);
    // The group has no offsets if the topic was empty, and is active if another redrive has begun.
    if (!absl::IsNotFound(deleted) && ReasonOf(deleted) != ErrorReason::kGroupActive) {
      EVENTLOG_RETURN_IF_ERROR(deleted);
    }
    return counts_;
  }

 private:
  const TopicPartitionOffset& EndOf(int32_t partition) const {
    return ends_[static_cast<std::size_t>(partition)];
  }

  absl::Status Move(const ConsumerRecords& records) {
    std::vector<RecordView> letters;
    // Skip the dead letters that were appended after the start, including those that were kept.
    for (const RecordView& letter : records) {
      if (letter.offset() >= EndOf(letter.partition()).offset) continue;
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_removed, removals_.IsRemoved(letter));
      if (!is_removed) letters.push_back(letter);
    }
    std::vector<TopicPartitionOffset> next = records.NextOffsets();
    for (TopicPartitionOffset& offset : next) {
      const TopicPartitionOffset& end = EndOf(offset.partition);
      if (offset.offset > end.offset) offset = end;
    }
    return MoveInParts(letters, next);
  }

  // One poll can return more than fits into a write.
  absl::Status MoveInParts(absl::Span<const RecordView> letters,
                           const std::vector<TopicPartitionOffset>& next) {
    absl::Status moved = MoveAtOnce(letters, next);
    if (ReasonOf(moved) != ErrorReason::kRecordTooLarge || letters.size() < 2) return moved;
    const auto half = letters.first(letters.size() / 2);
    std::vector<TopicPartitionOffset> after_half;
    for (const RecordView& letter : half) {
      std::erase_if(after_half,
                    [&](const auto& each) { return each.partition == letter.partition(); });
      after_half.push_back({std::string(letter.topic()), letter.partition(), letter.offset() + 1,
                            letter.leader_epoch()});
    }
    EVENTLOG_RETURN_IF_ERROR(MoveInParts(half, after_half));
    return MoveInParts(letters.subspan(half.size()), next);
  }

  absl::Status MoveAtOnce(absl::Span<const RecordView> letters,
                          const std::vector<TopicPartitionOffset>& next) {
    // For each dead letter: OK, or the error that prevents it from being redriven.
    std::vector<absl::Status> results(letters.size());
    std::vector<RecordMetadata> positions;
    for (bool moved = false; !moved;) {
      EVENTLOG_ASSIGN_OR_RETURN(moved, TryMove(letters, next, &results, &positions));
    }
    for (std::size_t i = 0; i < letters.size(); ++i) {
      ++(results[i].ok() ? counts_.moved : counts_.kept);
      if (results[i].ok() || !options_.on_kept) continue;
      options_.on_kept({std::string(letters_.name()), positions[i].partition, positions[i].offset},
                       results[i]);
    }
    return absl::OkStatus();
  }

  // Tries to redrive `letters` in one atomic write. If the log rejects one of them, stores the
  // error in its entry of *results, writes nothing and returns false, so that the caller can retry.
  absl::StatusOr<bool> TryMove(absl::Span<const RecordView> letters,
                               const std::vector<TopicPartitionOffset>& next,
                               std::vector<absl::Status>* results,
                               std::vector<RecordMetadata>* positions) {
    WriteBatch batch;
    internal::OriginalRecords originals(log_, options_, &batch);
    for (std::size_t i = 0; i < letters.size(); ++i) {
      absl::Status* const result = &(*results)[i];
      if (result->ok()) *result = originals.Add(letters[i]);
      if (!result->ok()) EVENTLOG_RETURN_IF_ERROR(originals.Keep(letters[i], letters_));
    }
    EVENTLOG_RETURN_IF_ERROR(originals.Finish());
    batch.CommitOffsets(member_, next);
    absl::Status written = log_->Write(batch, positions);
    if (written.ok()) return true;
    const std::size_t rejected = FailedIndex(written).value_or(letters.size());
    const bool is_caused_by_record = absl::IsInvalidArgument(written) || absl::IsNotFound(written);
    if (rejected >= letters.size() || !is_caused_by_record || !(*results)[rejected].ok()) {
      return written;
    }
    (*results)[rejected] = std::move(written);
    return false;
  }

  Log* const log_;
  const RedriveOptions& options_;
  const Topic letters_;
  internal::DeadLetterTopic removals_;
  const std::string group_;  // stores the position
  ConsumerGroupMetadata member_;
  // The end offset of each partition of the dead-letter topic when the redrive started.
  std::vector<TopicPartitionOffset> ends_;
  RedriveCounts counts_;
};

}  // namespace

absl::StatusOr<RedriveCounts> Redrive(Log* log, const RedriveOptions& options) {
  if (auto* const remote = internal::RemoteOf(*log)) return remote->Redrive(options);
  if (options.group.empty()) {
    return internal::MakeError(ErrorReason::kInvalidOption, "RedriveOptions: 'group' must be set");
  }
  const bool is_default = options.dead_letter_topic.empty();
  const std::string name =
      is_default ? DeadLetter::TopicOf(options.group) : options.dead_letter_topic;
  absl::StatusOr<Topic> letters = internal::OpenExistingTopic(log, name);
  if (is_default && absl::IsNotFound(letters.status())) return RedriveCounts();
  EVENTLOG_RETURN_IF_ERROR(letters.status());
  EVENTLOG_RETURN_IF_ERROR(CheckDeadLetterTopic(options.group, name, log));
  return Redriver(log, options, *std::move(letters)).Run();
}

}  // namespace eventlog::inline v1
