#include <nlohmann/json.hpp>
#include <utility>

#include "cli/commands.h"
#include "cli/open_log.h"
#include "cli/queue_name.h"
#include "cli/result.h"
#include "cli/table.h"
#include "eventlog/dead_jobs.h"
#include "eventlog/dead_letter.h"
#include "eventlog/log.h"
#include "eventlog/redrive.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "inspect/stored_log.h"
#include "text/escape.h"

namespace eventlog::inline v1::cli {
namespace {

using inspect::StoredLog;

absl::StatusOr<int64_t> CountDeadLetters(const StoredLog& log, const std::string& directory,
                                         const std::string& queue) {
  const auto topic = log.FindTopic(DeadLetter::TopicOf(queue));
  if (!topic.ok()) return 0;
  if (log.FindTopic(DeadJobs::RemovalsTopicOf(DeadLetter::TopicOf(queue))).ok()) {
    EVENTLOG_ASSIGN_OR_RETURN(Log opened, OpenToRead(directory, /*follows=*/false));
    return DeadJobs(&opened, {.group = queue}).Count();
  }
  int64_t records = 0;
  for (int32_t i = 0; i < (*topic)->partitions; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(const inspect::StoredPartition partition,
                              log.OpenPartition(**topic, i));
    records += partition.end_offset() - partition.log_start_offset();
  }
  return records;
}

absl::StatusOr<StoredLog::Queues> ReadQueues(const StoredLog& log, const QueueCommand& command) {
  if (command.queue.empty()) return log.ReadQueues();
  EVENTLOG_ASSIGN_OR_RETURN(auto states, ReadQueue(command.directory, command.queue));
  return StoredLog::Queues{{command.queue, std::move(states)}};
}

std::string PlainText(const std::string& queue, const std::vector<StoredLog::QueueState>& states,
                      int64_t dead_letters) {
  Table table({"topic", "partition", "waiting", "held", "failed"});
  for (const StoredLog::QueueState& state : states) {
    table.Add({state.topic, std::to_string(state.partition), std::to_string(state.waiting),
               std::to_string(state.held), std::to_string(state.failed)});
  }
  std::string text = fmt::format("{}\n{}", text::OnOneLine(queue), table.ToString());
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

void NoteKept(const TopicPartitionOffset& letter, const absl::Status& reason) {
  Note(
      fmt::format("{}-{}: the record at offset {} cannot be redriven, and remains in this "
                  "dead-letter topic: {}",
                  letter.topic, letter.partition, letter.offset, Describe(reason)));
}

}  // namespace

absl::StatusOr<int> RunQueueList(const QueueCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const StoredLog log,
                            StoredLog::Read(FileSystem::Posix(), command.directory));
  EVENTLOG_ASSIGN_OR_RETURN(const auto queues, log.ReadQueues());
  return PrintReport(NameReport("queue", NamesOf(queues), command.json), output);
}

absl::StatusOr<int> RunQueueDescribe(const QueueCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const StoredLog log,
                            StoredLog::ReadOnce(FileSystem::Posix(), command.directory));
  EVENTLOG_ASSIGN_OR_RETURN(const auto queues, ReadQueues(log, command));
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const auto& [queue, states] : queues) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t dead_letters,
                              CountDeadLetters(log, command.directory, queue));
    if (command.json) {
      all.push_back(JsonOf(queue, states, dead_letters));
    } else {
      EVENTLOG_RETURN_IF_ERROR(output->Append(PlainText(queue, states, dead_letters)));
    }
  }
  if (!command.json) return kExitGood;
  return PrintReport(JsonReport(all), output);
}

absl::StatusOr<int> RunQueueReset(const GroupResetCommand& command, Output* output) {
  EVENTLOG_RETURN_IF_ERROR(ReadQueue(command.directory, command.group));
  return ResetOffsets(command, output);
}

absl::StatusOr<int> RunQueueRedrive(const QueueRedriveCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const StoredLog stored,
                            StoredLog::Read(FileSystem::Posix(), command.directory));
  RedriveCounts count;
  if (command.from.empty() && !stored.FindTopic(DeadLetter::TopicOf(command.queue)).ok()) {
    if (command.is_connector) {
      return absl::NotFoundError(fmt::format(
          "the topic {} does not exist; pass the connector's dead_letter_topic as --from",
          DeadLetter::TopicOf(command.queue)));
    }
    // There is no dead-letter topic yet, so only check that the queue exists.
    EVENTLOG_RETURN_IF_ERROR(ReadQueue(command.directory, command.queue));
  } else {
    EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenForCopies(command.directory, OpenMode::kExisting));
    const RedriveOptions options = {.group = command.queue,
                                    .dead_letter_topic = command.from,
                                    .on_kept = NoteKept,
                                    .connector = command.is_connector};
    EVENTLOG_ASSIGN_OR_RETURN(count, Redrive(&log, options));
    EVENTLOG_RETURN_IF_ERROR(log.Close());
  }
  EVENTLOG_RETURN_IF_ERROR(output->Append(fmt::format("{} put back\n", count.moved)));
  return count.kept == 0 ? kExitGood : kExitFailed;
}

}  // namespace eventlog::inline v1::cli
