#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/did_you_mean.h"
#include "base/error.h"
#include "base/text.h"
#include "cli/commands.h"
#include "cli/open_log.h"
#include "cli/result.h"
#include "cli/table.h"
#include "eventlog/dead_letter.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "inspect/stored_log.h"

namespace eventlog::inline v1::cli {
namespace {

using inspect::StoredLog;

absl::StatusOr<int64_t> CountDeadLetters(const StoredLog& log, const std::string& queue) {
  const auto topic = log.FindTopic(DeadLetter::TopicOf(queue));
  if (!topic.ok()) return 0;
  int64_t records = 0;
  for (int32_t i = 0; i < (*topic)->partitions; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(const inspect::StoredPartition partition,
                              log.OpenPartition(**topic, i));
    records += partition.end_offset() - partition.log_start_offset();
  }
  return records;
}

absl::StatusOr<StoredLog::Queues> ReadQueues(const StoredLog& log, const std::string& queue) {
  EVENTLOG_ASSIGN_OR_RETURN(StoredLog::Queues queues, log.ReadQueues());
  if (queue.empty()) return queues;
  const auto found = queues.find(queue);
  if (found == queues.end()) {
    return internal::MakeError(
        ErrorReason::kUnknownGroup,
        fmt::format("unknown queue {}{}", queue, internal::DidYouMean(queue, NamesOf(queues))));
  }
  return StoredLog::Queues{*found};
}

std::string PlainText(const std::string& queue, const std::vector<StoredLog::QueueState>& states,
                      int64_t dead_letters) {
  Table table({"topic", "partition", "waiting", "held", "failed"});
  for (const StoredLog::QueueState& state : states) {
    table.Add({state.topic, std::to_string(state.partition), std::to_string(state.waiting),
               std::to_string(state.held), std::to_string(state.failed)});
  }
  std::string text = fmt::format("{}\n{}", queue, table.ToString());
  if (dead_letters > 0) {
    text += fmt::format("dead letters: {} in {}\n", dead_letters, DeadLetter::TopicOf(queue));
  }
  return text;
}

nlohmann::ordered_json JsonOf(const std::string& queue,
                              const std::vector<StoredLog::QueueState>& states,
                              int64_t dead_letters) {
  nlohmann::ordered_json json;
  json["queue"] = queue;
  json["partitions"] = nlohmann::ordered_json::array();
  for (const StoredLog::QueueState& state : states) {
    nlohmann::ordered_json entry;
    entry["topic"] = state.topic;
    entry["partition"] = state.partition;
    entry["waiting"] = state.waiting;
    entry["held"] = state.held;
    entry["failed"] = state.failed;
    json["partitions"].push_back(std::move(entry));
  }
  json["dead_letters"] = dead_letters;
  return json;
}

// Restores the original record from the dead letter `letter`, and adds it to *batch for its
// original topic and partition. If that is impossible, returns the error and adds nothing.
absl::Status AddOriginalRecord(Log* log, const RecordView& letter, WriteBatch* batch) {
  const auto name = letter.headers().Last(DeadLetter::kTopic);
  const auto partition = letter.headers().Last(DeadLetter::kPartition);
  ProducerRecord record(letter);
  if (!name.has_value() || !partition.has_value() ||
      !absl::SimpleAtoi(internal::ToAbsl(*partition), &record.partition)) {
    return absl::InvalidArgumentError(
        "the record is not a dead letter: the header with its original topic or partition is "
        "missing or invalid");
  }
  EVENTLOG_ASSIGN_OR_RETURN(const TopicDescription known, log->DescribeTopic(*name));
  EVENTLOG_ASSIGN_OR_RETURN(const Topic target, log->OpenTopic(known.name));
  if (known.options.key_index == true && !record.key.is_null()) {
    // Choose the partition by key, because the topic may have been recreated with a different
    // number of partitions.
    record.partition = kAnyPartition;
  }
  const std::vector<Header> headers = DeadLetter::HeadersBefore(letter.headers());
  record.headers = headers;
  batch->Append(target, record);
  return absl::OkStatus();
}

// Checks that the topic `letters` is a dead-letter topic, and contains no dead letters of queues
// other than `queue`. The check is needed because several queues may use the same dead-letter
// topic, and because the user may have named an ordinary topic by mistake.
absl::Status CheckDeadLetterTopic(const std::string& queue, const std::string& letters, Log* log) {
  EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer,
                            log->NewConsumer({.topics = {letters}, .until = OffsetSpec::Latest()}));
  ConsumerRecords records;
  bool has_letters = false;
  bool has_records = false;
  do {
    EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
    has_records = has_records || !records.empty();
    for (const RecordView& letter : records) {
      has_letters = has_letters || letter.headers().Last(DeadLetter::kTopic).has_value();
      const auto other = letter.headers().Last(DeadLetter::kGroup);
      if (!other.has_value() || *other == queue) continue;
      return absl::FailedPreconditionError(
          fmt::format("{}-{}: the record at offset {} is a dead letter of another queue, {}; "
                      "nothing was redriven",
                      letter.topic(), letter.partition(), letter.offset(), std::string(*other)));
    }
  } while (!records.caught_up());
  if (has_letters || !has_records) return absl::OkStatus();
  return absl::FailedPreconditionError(letters + " has no dead letters; nothing was changed");
}

struct Redriven {
  int64_t put_back = 0;
  int64_t kept = 0;
};

// Moves the dead letters that exist when it starts back to their original topics. A dead letter
// that cannot be moved is appended to the dead-letter topic again, so that all old records of that
// topic can be deleted at the end. Every append is atomic with a commit of the read position, so a
// redrive that is killed resumes where it stopped.
class Redriver {
 public:
  Redriver(Log* log, std::string letters)
      : log_(log), letters_(std::move(letters)), position_{.group = letters_ + ".redrive"} {}

  absl::StatusOr<Redriven> Run() {
    EVENTLOG_ASSIGN_OR_RETURN(topic_, log_->OpenTopic(letters_));
    EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer,
                              log_->NewConsumer({.group = position_.group, .topics = {letters_}}));
    EVENTLOG_ASSIGN_OR_RETURN(ends_, consumer.ListOffsets(OffsetSpec::Latest()));
    ConsumerRecords records;
    do {
      EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
      EVENTLOG_RETURN_IF_ERROR(Move(records));
    } while (!records.caught_up());
    for (const TopicPartitionOffset& end : ends_) {
      EVENTLOG_RETURN_IF_ERROR(topic_.DeleteRecords(end.partition, end.offset));
    }
    EVENTLOG_RETURN_IF_ERROR(consumer.Close());
    const absl::Status forgotten = log_->DeleteGroup(position_.group);
    // Ignore NotFound: if the dead-letter topic was empty, the group never committed an offset.
    if (!absl::IsNotFound(forgotten)) EVENTLOG_RETURN_IF_ERROR(forgotten);
    return count_;
  }

 private:
  const TopicPartitionOffset& EndOf(int32_t partition) const {
    return ends_[static_cast<std::size_t>(partition)];
  }

  absl::Status Move(const ConsumerRecords& records) {
    std::vector<RecordView> letters;
    // Skip the dead letters that this run could not redrive and has appended to the topic again.
    for (const RecordView& letter : records) {
      if (letter.offset() < EndOf(letter.partition()).offset) letters.push_back(letter);
    }
    std::vector<TopicPartitionOffset> next = records.NextOffsets();
    for (TopicPartitionOffset& offset : next) {
      const TopicPartitionOffset& end = EndOf(offset.partition);
      if (offset.offset > end.offset) offset = end;
    }
    // For each dead letter: OK, or the error that prevents it from being redriven.
    std::vector<absl::Status> results(letters.size());
    std::vector<RecordMetadata> places;
    for (bool moved = false; !moved;) {
      EVENTLOG_ASSIGN_OR_RETURN(moved, TryMove(letters, next, &results, &places));
    }
    for (std::size_t i = 0; i < letters.size(); ++i) {
      ++(results[i].ok() ? count_.put_back : count_.kept);
      if (results[i].ok()) continue;
      Note(
          fmt::format("{}-{}: the record at offset {} cannot be redriven, and remains in this "
                      "dead-letter topic: {}",
                      letters_, places[i].partition, places[i].offset, Describe(results[i])));
    }
    return absl::OkStatus();
  }

  // Tries to redrive `letters` in one atomic write. If the log rejects one of them, stores the
  // error in its entry of *results, writes nothing and returns false, so that the caller can retry.
  absl::StatusOr<bool> TryMove(const std::vector<RecordView>& letters,
                               const std::vector<TopicPartitionOffset>& next,
                               std::vector<absl::Status>* results,
                               std::vector<RecordMetadata>* places) {
    WriteBatch batch;
    for (std::size_t i = 0; i < letters.size(); ++i) {
      absl::Status* const result = &(*results)[i];
      if (result->ok()) *result = AddOriginalRecord(log_, letters[i], &batch);
      if (result->ok()) continue;
      ProducerRecord same(letters[i]);
      same.partition = letters[i].partition();
      batch.Append(topic_, same);
    }
    batch.CommitOffsets(position_, next);
    absl::Status written = log_->Write(batch, places);
    if (written.ok()) return true;
    const std::size_t refused = FailedIndex(written).value_or(letters.size());
    const bool is_caused_by_record = absl::IsInvalidArgument(written) || absl::IsNotFound(written);
    if (refused >= letters.size() || !is_caused_by_record || !(*results)[refused].ok())
      return written;
    (*results)[refused] = std::move(written);
    return false;
  }

  Log* const log_;
  const std::string letters_;
  const ConsumerGroupMetadata position_;
  Topic topic_;
  // The end offset of each partition of the dead-letter topic when the redrive started.
  std::vector<TopicPartitionOffset> ends_;
  Redriven count_;
};

}  // namespace

absl::StatusOr<int> RunQueueList(const QueueCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const StoredLog log,
                            StoredLog::Read(FileSystem::Posix(), command.directory));
  EVENTLOG_ASSIGN_OR_RETURN(const auto queues, log.ReadQueues());
  EVENTLOG_RETURN_IF_ERROR(output->Append(NameReport("queue", NamesOf(queues), command.json)));
  return kExitGood;
}

absl::StatusOr<int> RunQueueDescribe(const QueueCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const StoredLog log,
                            StoredLog::Read(FileSystem::Posix(), command.directory));
  EVENTLOG_ASSIGN_OR_RETURN(const auto queues, ReadQueues(log, command.queue));
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const auto& [queue, states] : queues) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t dead_letters, CountDeadLetters(log, queue));
    if (command.json) {
      all.push_back(JsonOf(queue, states, dead_letters));
    } else {
      EVENTLOG_RETURN_IF_ERROR(output->Append(PlainText(queue, states, dead_letters)));
    }
  }
  if (!command.json) return kExitGood;
  EVENTLOG_RETURN_IF_ERROR(output->Append(JsonReport(all)));
  return kExitGood;
}

absl::StatusOr<int> RunQueueReset(const GroupResetCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const StoredLog log,
                            StoredLog::Read(FileSystem::Posix(), command.directory));
  EVENTLOG_RETURN_IF_ERROR(ReadQueues(log, command.group));
  return ResetOffsets(command, output);
}

absl::StatusOr<int> RunQueueRedrive(const QueueRedriveCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const StoredLog stored,
                            StoredLog::Read(FileSystem::Posix(), command.directory));
  const std::string letters =
      command.from.empty() ? DeadLetter::TopicOf(command.queue) : command.from;
  Redriven count;
  if (command.from.empty() && !stored.FindTopic(letters).ok()) {
    // There is no dead-letter topic yet, so only check that the queue exists.
    EVENTLOG_RETURN_IF_ERROR(ReadQueues(stored, command.queue));
  } else {
    EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenForCopies(command.directory, OpenMode::kExisting));
    EVENTLOG_RETURN_IF_ERROR(CheckDeadLetterTopic(command.queue, letters, &log));
    EVENTLOG_ASSIGN_OR_RETURN(count, Redriver(&log, letters).Run());
    EVENTLOG_RETURN_IF_ERROR(log.Close());
  }
  EVENTLOG_RETURN_IF_ERROR(output->Append(fmt::format("{} put back\n", count.put_back)));
  return count.kept == 0 ? kExitGood : kExitFailed;
}

}  // namespace eventlog::inline v1::cli
