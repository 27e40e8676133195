// The `queue` subcommands that list, describe, retry and discard dead jobs.
#include <cstddef>
#include <nlohmann/json.hpp>
#include <set>

#include "cli/commands.h"
#include "cli/open_log.h"
#include "cli/queue_name.h"
#include "cli/result.h"
#include "cli/table.h"
#include "eventlog/dead_jobs.h"
#include "eventlog/dead_letter.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/dead_job_json.h"
#include "text/escape.h"
#include "text/time_text.h"

namespace eventlog::inline v1::cli {
namespace {

int64_t CountDistinct(const std::vector<std::string>& ids) {
  return std::ssize(std::set(ids.begin(), ids.end()));
}

// Opens the log, and rejects a misspelled queue or dead-letter topic, which would appear empty.
absl::StatusOr<Log> OpenDeadJobs(const DeadJobCommand& command, bool writes) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, writes ? OpenForCopies(command.directory, OpenMode::kExisting)
                                            : OpenToRead(command.directory, /*follows=*/false));
  if (!command.from.empty()) {
    EVENTLOG_RETURN_IF_ERROR(log.DescribeTopic(command.from));
  } else if (!log.DescribeTopic(DeadLetter::TopicOf(command.queue)).ok()) {
    EVENTLOG_RETURN_IF_ERROR(ReadQueue(command.directory, command.queue));
  }
  return log;
}

DeadJobs DeadJobsOf(Log* log, const DeadJobCommand& command) {
  return {log, {.group = command.queue, .dead_letter_topic = command.from}};
}

std::string TableOfDeadJobs(const std::vector<DeadJob>& jobs) {
  Table table({"id", "topic", "task", "tries", "reason"});
  for (const DeadJob& dead : jobs) {
    const std::string& reason = dead.job.outcome;
    table.Add({dead.job.id, dead.topic,
               std::string(dead.letter.headers.view().Last("task").value_or("-")),
               std::to_string(dead.job.delivery_count), reason.substr(0, reason.find('\n'))});
  }
  return table.ToString();
}

std::string TextOfDeadJob(const DeadJob& dead) {
  std::string text = fmt::format(
      "id: {}\ntopic: {}, partition {}, offset {}\ntimestamp: {}\ntries: {}\n", dead.job.id,
      dead.topic, dead.job.partition, dead.job.offset,
      text::TimeText(absl::ToUnixMillis(dead.letter.timestamp)), dead.job.delivery_count);
  if (dead.letter.key.has_value())
    text += fmt::format("key: {}\n", text::OnOneLine(*dead.letter.key));
  for (const Header& header : dead.letter.headers.view()) {
    if (header.key.starts_with("__")) continue;
    text += fmt::format("header {}: {}\n", text::OnOneLine(header.key),
                        text::OnOneLine(header.value.view()));
  }
  text += fmt::format("value: {}\nreason: {}\n", dead.letter.value.value_or(""), dead.job.outcome);
  return dead.details.empty() ? text : text + dead.details + "\n";
}

absl::StatusOr<std::vector<DeadJob>> SelectDeadJobs(const DeadJobs& dead,
                                                    const DeadJobCommand& command) {
  std::vector<DeadJob> jobs;
  for (const std::string& id : command.ids) {
    EVENTLOG_ASSIGN_OR_RETURN(jobs.emplace_back(), dead.Find(id));
  }
  if (!jobs.empty()) return jobs;
  const auto limit = static_cast<std::size_t>(command.limit);
  EVENTLOG_ASSIGN_OR_RETURN(jobs, dead.List(limit + 1, command.after));
  if (jobs.size() > limit) {
    jobs.pop_back();
    Note("there are more dead jobs; continue with --after " + jobs.back().job.id);
  }
  return jobs;
}

}  // namespace

absl::StatusOr<int> RunQueueDead(const DeadJobCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenDeadJobs(command, /*writes=*/false));
  EVENTLOG_ASSIGN_OR_RETURN(const auto jobs, SelectDeadJobs(DeadJobsOf(&log, command), command));
  std::string text;
  if (command.json) {
    nlohmann::ordered_json all = nlohmann::ordered_json::array();
    for (const DeadJob& dead : jobs) all.push_back(text::JsonOfDeadJob(dead));
    text = JsonReport(all);
  } else if (command.ids.empty()) {
    text = TableOfDeadJobs(jobs);
  } else {
    for (const DeadJob& dead : jobs) text += (text.empty() ? "" : "\n") + TextOfDeadJob(dead);
  }
  return PrintReport(text, output);
}

absl::StatusOr<int> RunQueueRetry(const DeadJobCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenDeadJobs(command, /*writes=*/true));
  EVENTLOG_RETURN_IF_ERROR(DeadJobsOf(&log, command).Retry(command.ids));
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  return PrintReport(fmt::format("{} put back\n", CountDistinct(command.ids)), output);
}

absl::StatusOr<int> RunQueueDiscard(const DeadJobCommand& command, Output* output) {
  if (command.all != command.ids.empty()) {
    return absl::InvalidArgumentError("pass either the IDs of dead jobs or --all");
  }
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenDeadJobs(command, /*writes=*/true));
  int64_t count = CountDistinct(command.ids);
  if (command.all) {
    EVENTLOG_ASSIGN_OR_RETURN(count, DeadJobsOf(&log, command).Purge());
  } else {
    EVENTLOG_RETURN_IF_ERROR(DeadJobsOf(&log, command).Discard(command.ids));
  }
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  return PrintReport(fmt::format("{} discarded\n", count), output);
}

}  // namespace eventlog::inline v1::cli
