// The `queue` subcommands that count, list, describe and cancel jobs.
#include <cstddef>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "base/error.h"
#include "cli/commands.h"
#include "cli/open_log.h"
#include "cli/queue_name.h"
#include "cli/result.h"
#include "cli/table.h"
#include "cli/unknown_name.h"
#include "eventlog/job_queue.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/escape.h"
#include "text/record_json.h"
#include "text/time_text.h"

namespace eventlog::inline v1::cli {
namespace {

// The open log of a command, and the jobs of its queue in each selected topic.
struct OpenedJobs {
  Log log;
  std::map<std::string, JobQueue> by_topic = {};
};

// Returns the topic of --topic, or else all topics in which the queue has state.
absl::StatusOr<std::set<std::string>> TopicsOfQueue(const JobCommand& command) {
  if (!command.topic.empty()) return std::set<std::string>{command.topic};
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto states,
      ReadQueue(command.directory, command.queue, " (pass --topic if no worker has used it yet)"));
  std::set<std::string> topics;
  for (const auto& state : states) topics.insert(state.topic);
  return topics;
}

absl::StatusOr<OpenedJobs> OpenJobs(const JobCommand& command, bool writes) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::set<std::string> topics, TopicsOfQueue(command));
  EVENTLOG_ASSIGN_OR_RETURN(Log log, writes ? OpenExistingLog(command.directory)
                                            : OpenToRead(command.directory, /*follows=*/false));
  OpenedJobs jobs = {std::move(log)};
  for (const std::string& name : topics) {
    // OpenTopic would create a misspelled topic.
    const absl::Status exists = jobs.log.DescribeTopic(name).status();
    EVENTLOG_RETURN_IF_ERROR(WithNearestTopic(exists, {name}, jobs.log));
    EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, jobs.log.OpenTopic(name));
    EVENTLOG_ASSIGN_OR_RETURN(jobs.by_topic[name], JobQueue::Open(topic, command.queue));
  }
  return jobs;
}

struct FoundJob {
  std::string topic = {};
  JobDescription job = {};
};

absl::StatusOr<FoundJob> FindJob(const OpenedJobs& jobs, const JobCommand& command) {
  for (const auto& [topic, queue] : jobs.by_topic) {
    absl::StatusOr<JobDescription> job = queue.Describe(command.id);
    if (job.ok()) return FoundJob{topic, *std::move(job)};
    if (ReasonOf(job.status()) != ErrorReason::kUnknownJob) return job.status();
  }
  return internal::MakeError(
      ErrorReason::kUnknownJob,
      fmt::format("queue {} has no job {}: the ID belongs to another topic, or the job was deleted",
                  command.queue, command.id));
}

std::optional<int64_t> DueMsOf(const JobDescription& job) {
  if (job.state != JobState::kDelayed) return std::nullopt;
  return absl::ToUnixMillis(job.due);
}

nlohmann::ordered_json JsonOfJob(const FoundJob& found) {
  const JobDescription& job = found.job;
  std::string record;  // encodes the outcome like the value of a record
  text::AppendJson({.value = job.outcome}, &record);
  nlohmann::ordered_json json;
  json["id"] = job.id;
  json["topic"] = found.topic;
  json["partition"] = job.partition;
  json["offset"] = job.offset;
  json["state"] = JobStateName(job.state);
  json["tries"] = job.delivery_count;
  json["due_ms"] = OrNull(DueMsOf(job));
  json["outcome"] = nlohmann::ordered_json::parse(record)["value"];
  return json;
}

std::string TableOfJobs(const std::vector<FoundJob>& jobs) {
  Table table({"id", "topic", "partition", "offset", "state", "tries", "due"});
  for (const auto& [topic, job] : jobs) {
    const std::optional<int64_t> due_ms = DueMsOf(job);
    table.Add({job.id, topic, std::to_string(job.partition), std::to_string(job.offset),
               std::string(JobStateName(job.state)), std::to_string(job.delivery_count),
               due_ms.has_value() ? text::TimeText(*due_ms) : "-"});
  }
  return table.ToString();
}

absl::StatusOr<int64_t> CountPurgeable(const JobQueue& queue) {
  EVENTLOG_ASSIGN_OR_RETURN(const JobCounts counts, queue.Count());
  return counts.delayed + counts.waiting;
}

}  // namespace

absl::StatusOr<int> RunQueueCount(const JobCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const OpenedJobs jobs, OpenJobs(command, /*writes=*/false));
  Table table({"topic", "delayed", "waiting", "running"});
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const auto& [topic, queue] : jobs.by_topic) {
    EVENTLOG_ASSIGN_OR_RETURN(const JobCounts counts, queue.Count());
    table.Add({topic, std::to_string(counts.delayed), std::to_string(counts.waiting),
               std::to_string(counts.running)});
    all.push_back({{"topic", topic},
                   {"delayed", counts.delayed},
                   {"waiting", counts.waiting},
                   {"running", counts.running}});
  }
  return PrintReport(command.json ? JsonReport(all) : table.ToString(), output);
}

absl::StatusOr<int> RunQueueJobs(const JobCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const OpenedJobs jobs, OpenJobs(command, /*writes=*/false));
  if (!command.after.empty() && jobs.by_topic.size() > 1) {
    return absl::InvalidArgumentError(
        fmt::format("queue {} has several topics, so --after requires --topic", command.queue));
  }
  const auto limit = static_cast<std::size_t>(command.limit);
  std::vector<FoundJob> listed;
  for (const auto& [topic, queue] : jobs.by_topic) {
    EVENTLOG_ASSIGN_OR_RETURN(auto page, queue.List({command.state, limit + 1, command.after}));
    if (page.size() > limit) {
      page.pop_back();
      Note(fmt::format("there are more jobs; continue with --topic {} --after {}", topic,
                       page.back().id));
    }
    for (JobDescription& job : page) listed.push_back({topic, std::move(job)});
  }
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  if (command.json) {
    for (const FoundJob& found : listed) all.push_back(JsonOfJob(found));
  }
  return PrintReport(command.json ? JsonReport(all) : TableOfJobs(listed), output);
}

absl::StatusOr<int> RunQueueJob(const JobCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const OpenedJobs jobs, OpenJobs(command, /*writes=*/false));
  EVENTLOG_ASSIGN_OR_RETURN(const FoundJob found, FindJob(jobs, command));
  const std::string& outcome = found.job.outcome;
  return PrintReport(
      command.json ? JsonReport(JsonOfJob(found))
                   : TableOfJobs({found}) +
                         (outcome.empty() ? "" : "outcome: " + text::OnOneLine(outcome) + "\n"),
      output);
}

absl::StatusOr<int> RunQueueCancel(const JobCommand& command, Output* /*output*/) {
  EVENTLOG_ASSIGN_OR_RETURN(OpenedJobs jobs, OpenJobs(command, /*writes=*/true));
  EVENTLOG_ASSIGN_OR_RETURN(const FoundJob found, FindJob(jobs, command));
  EVENTLOG_ASSIGN_OR_RETURN(const bool is_cancelled, jobs.by_topic[found.topic].Cancel(command.id));
  EVENTLOG_RETURN_IF_ERROR(jobs.log.Close());
  if (is_cancelled) return kExitGood;
  return absl::FailedPreconditionError(
      fmt::format("cannot cancel job {}: it is running or has finished", command.id));
}

absl::StatusOr<int> RunQueuePurge(const JobCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(OpenedJobs jobs, OpenJobs(command, /*writes=*/!command.dry_run));
  Table table({"topic", "cancelled"});
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const auto& [topic, queue] : jobs.by_topic) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t cancelled,
                              command.dry_run ? CountPurgeable(queue) : queue.Purge());
    table.Add({topic, std::to_string(cancelled)});
    all.push_back({{"topic", topic}, {"cancelled", cancelled}});
  }
  EVENTLOG_RETURN_IF_ERROR(jobs.log.Close());
  const char* const note = command.dry_run ? "a dry run: nothing was changed\n" : "";
  return PrintReport(command.json ? JsonReport(all) : table.ToString() + note, output);
}

}  // namespace eventlog::inline v1::cli
