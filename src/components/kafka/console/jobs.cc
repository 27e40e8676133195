#include "kafka/console/jobs.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "eventlog/dead_jobs.h"
#include "eventlog/errors.h"
#include "eventlog/redrive.h"
#include "eventlog/status_macros.h"
#include "kafka/http/json.h"
#include "text/dead_job_json.h"
#include "text/record_json.h"
#include "text/time_text.h"

namespace eventlog::inline v1::kafka {
namespace {

using Json = nlohmann::json;
using JobParameters = std::map<std::string, std::string>;

constexpr int64_t kMaxJobs = 1000;  // per response

// Opens the queue that the request names, and responds with the result of `respond`. `wanted`
// contains the other parameters that the request may have, with their defaults.
net::HttpResponse WithJobQueue(
    ConsoleLog* log, const net::HttpRequest::Fields& parameters, JobParameters wanted,
    absl::FunctionRef<absl::StatusOr<net::HttpResponse>(const JobQueue&, const JobParameters&)>
        respond) {
  wanted.insert({{"group", ""}, {"topic", ""}});
  for (const auto& [name, value] : parameters) {
    if (!wanted.contains(name)) return Refuse(400, "unknown parameter: " + name);
    wanted[name] = value;
  }
  if (wanted["group"].empty() || wanted["topic"].empty()) {
    return Refuse(400, "the parameters group and topic are required");
  }
  const absl::StatusOr<JobQueue> queue = log->Jobs(wanted["group"], wanted["topic"]);
  if (ReasonOf(queue.status()) == ErrorReason::kInconsistentGroupProtocol) {
    return Refuse(409, std::string(queue.status().message()));
  }
  if (!queue.ok()) return Refuse(queue.status());
  absl::StatusOr<net::HttpResponse> response = respond(*queue, wanted);
  return response.ok() ? *std::move(response) : Refuse(response.status());
}

absl::StatusOr<std::size_t> ParseJobLimit(const JobParameters& wanted) {
  const int64_t limit = text::ParseNumber(wanted.at("limit")).value_or(0);
  if (limit == 0) {
    return absl::InvalidArgumentError("limit must be a positive number, not " + wanted.at("limit"));
  }
  return static_cast<std::size_t>(std::min(limit, kMaxJobs));
}

absl::StatusOr<JobFilter> ParseJobFilter(const JobParameters& wanted) {
  JobFilter filter = {.after = wanted.at("after")};
  EVENTLOG_ASSIGN_OR_RETURN(filter.limit, ParseJobLimit(wanted));
  const std::string& name = wanted.at("state");
  for (const JobState state : {JobState::kDelayed, JobState::kWaiting, JobState::kRunning}) {
    if (JobStateName(state) == name) filter.state = state;
  }
  if (name.empty() || filter.state.has_value()) return filter;
  return absl::InvalidArgumentError("state must be delayed, waiting or running, not " + name);
}

Json JobToJson(const JobDescription& job) {
  std::string record;  // encodes the outcome like the value of a record
  text::AppendJson({.value = job.outcome}, &record);
  return {{"id", job.id},
          {"partition", job.partition},
          {"offset", job.offset},
          {"state", JobStateName(job.state)},
          {"tries", job.delivery_count},
          {"due_ms", job.state == JobState::kDelayed ? Json(absl::ToUnixMillis(job.due)) : Json()},
          {"outcome", Json::parse(record)["value"]}};
}

DeadJobsOptions DeadJobsIn(const JobParameters& wanted) {
  return {.group = wanted.at("group"), .topic = wanted.at("topic")};
}

// Calls `one` or `all`, as the parameters select.
net::HttpResponse ChangeDeadJobs(
    ConsoleLog* log, const net::HttpRequest::Fields& parameters,
    absl::Status (DeadJobs::*one)(absl::Span<const std::string>) const,
    absl::FunctionRef<absl::StatusOr<int64_t>(Log*, const DeadJobsOptions&)> all) {
  const auto change = [&](const JobQueue& /*queue*/,
                          const JobParameters& wanted) -> absl::StatusOr<net::HttpResponse> {
    const std::string& id = wanted.at("id");
    if (wanted.at("all") != (id.empty() ? "true" : "")) {
      return Refuse(400, "either the parameter id or all=true is required");
    }
    Log handle = log->Handle();
    EVENTLOG_RETURN_IF_ERROR(handle.CheckWritable());
    int64_t count = 1;
    if (id.empty()) {
      EVENTLOG_ASSIGN_OR_RETURN(count, all(&handle, DeadJobsIn(wanted)));
    } else {
      EVENTLOG_RETURN_IF_ERROR((DeadJobs(&handle, DeadJobsIn(wanted)).*one)({id}));
    }
    return Done({{"count", count}});
  };
  return WithJobQueue(log, parameters, {{"id", ""}, {"all", ""}}, change);
}

}  // namespace

net::HttpResponse ListJobs(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  const auto list = [log](const JobQueue& queue,
                          const JobParameters& wanted) -> absl::StatusOr<net::HttpResponse> {
    EVENTLOG_ASSIGN_OR_RETURN(JobFilter filter, ParseJobFilter(wanted));
    ++filter.limit;  // an additional job shows that there is another page
    EVENTLOG_ASSIGN_OR_RETURN(auto page, queue.List(filter));
    EVENTLOG_ASSIGN_OR_RETURN(const JobCounts counts, queue.Count());
    const bool has_more = page.size() == filter.limit;
    if (has_more) page.pop_back();
    Json jobs = Json::array();
    for (const JobDescription& job : page) jobs.push_back(JobToJson(job));
    return Done(
        {{"counts",
          {{"delayed", counts.delayed}, {"waiting", counts.waiting}, {"running", counts.running}}},
         {"jobs", jobs},
         {"more", has_more},
         {"writable", log->IsWritable()}});
  };
  return WithJobQueue(log, parameters, {{"state", ""}, {"limit", "100"}, {"after", ""}}, list);
}

net::HttpResponse DescribeJob(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  const auto describe = [](const JobQueue& queue,
                           const JobParameters& wanted) -> absl::StatusOr<net::HttpResponse> {
    EVENTLOG_ASSIGN_OR_RETURN(const JobDescription job, queue.Describe(wanted.at("id")));
    return Done(JobToJson(job));
  };
  return WithJobQueue(log, parameters, {{"id", ""}}, describe);
}

net::HttpResponse CancelJob(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  const auto cancel = [](const JobQueue& queue,
                         const JobParameters& wanted) -> absl::StatusOr<net::HttpResponse> {
    EVENTLOG_ASSIGN_OR_RETURN(const bool is_cancelled, queue.Cancel(wanted.at("id")));
    if (is_cancelled) return Done();
    return Refuse(409, "cannot cancel job " + wanted.at("id") + ": it is running or has finished");
  };
  return WithJobQueue(log, parameters, {{"id", ""}}, cancel);
}

net::HttpResponse PurgeJobs(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  const auto purge = [](const JobQueue& queue,
                        const JobParameters& /*wanted*/) -> absl::StatusOr<net::HttpResponse> {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t cancelled, queue.Purge());
    return Done({{"cancelled", cancelled}});
  };
  return WithJobQueue(log, parameters, {}, purge);
}

net::HttpResponse ListDeadJobs(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  const auto list = [log](const JobQueue& /*queue*/,
                          const JobParameters& wanted) -> absl::StatusOr<net::HttpResponse> {
    EVENTLOG_ASSIGN_OR_RETURN(const std::size_t limit, ParseJobLimit(wanted));
    Log handle = log->Handle();
    const DeadJobs dead(&handle, DeadJobsIn(wanted));
    EVENTLOG_ASSIGN_OR_RETURN(auto page, dead.List(limit + 1, wanted.at("after")));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t count, dead.Count());
    const bool has_more = page.size() > limit;
    if (has_more) page.pop_back();
    Json jobs = Json::array();
    for (const DeadJob& job : page) jobs.emplace_back(text::JsonOfDeadJob(job));
    return Done(
        {{"count", count}, {"jobs", jobs}, {"more", has_more}, {"writable", log->IsWritable()}});
  };
  return WithJobQueue(log, parameters, {{"limit", "100"}, {"after", ""}}, list);
}

net::HttpResponse RetryDeadJobs(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  const auto all = [](Log* handle, const DeadJobsOptions& dead) -> absl::StatusOr<int64_t> {
    EVENTLOG_ASSIGN_OR_RETURN(const RedriveCounts counts,
                              Redrive(handle, {.group = dead.group, .topic = dead.topic}));
    return counts.moved;
  };
  return ChangeDeadJobs(log, parameters, &DeadJobs::Retry, all);
}

net::HttpResponse DiscardDeadJobs(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  return ChangeDeadJobs(
      log, parameters, &DeadJobs::Discard,
      [](Log* handle, const DeadJobsOptions& dead) { return DeadJobs(handle, dead).Purge(); });
}

}  // namespace eventlog::inline v1::kafka
