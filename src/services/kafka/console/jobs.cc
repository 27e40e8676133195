#include "kafka/console/jobs.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/clock.h"
#include "eventlog/dead_jobs.h"
#include "eventlog/errors.h"
#include "eventlog/redrive.h"
#include "eventlog/status_macros.h"
#include "kafka/console/text_search.h"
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

absl::StatusOr<std::optional<JobState>> ParseJobState(const std::string& name) {
  if (name.empty()) return std::nullopt;
  for (const JobState state : {JobState::kDelayed, JobState::kWaiting, JobState::kRunning}) {
    if (JobStateName(state) == name) return state;
  }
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

// Returns the job with its record, which is null if it has been deleted.
absl::StatusOr<Json> JobWithRecord(const JobQueue& queue, const JobDescription& job) {
  Json json = JobToJson(job);
  const absl::StatusOr<Record> record = queue.RecordAt(job.partition, job.offset);
  if (!record.ok() && ReasonOf(record.status()) != ErrorReason::kUnknownJob) return record.status();
  std::string encoded = record.ok() ? "" : "null";
  if (record.ok()) text::AppendJson(text::FieldsOf(*record), &encoded);
  json["record"] = Json::parse(encoded);
  return json;
}

// Returns the parts of a job or a dead job in which a search looks.
std::string SearchedText(const Json& job) {
  const Json& record = job.at(job.contains("letter") ? "letter" : "record");
  Json parts = Json::array();
  if (job.contains("reason")) parts.push_back(job["reason"]);
  for (const char* const field : {"key", "value", "headers"}) {
    if (record.contains(field) && !record[field].is_null()) parts.push_back(record[field]);
  }
  return parts.dump();
}

// Returns the jobs that follow the one with the ID `after`, at most `limit` of them.
using ListAfter = absl::FunctionRef<absl::StatusOr<std::vector<Json>>(const std::string& after,
                                                                      std::size_t limit)>;

// Returns the page that the parameters `after`, `limit` and `contains` select, with "more", and the
// ID after which the next page begins as "last". A search may end its page early.
absl::StatusOr<Json> PageOfJobs(const JobParameters& wanted, ListAfter list) {
  constexpr std::size_t kMaxPageBytes = 8 << 20;
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t limit, ParseJobLimit(wanted));
  const TextSearch search(wanted.at("contains"));
  const absl::Duration deadline = Clock::System()->Monotonic() + absl::Seconds(1);
  Json page = {{"jobs", Json::array()}, {"more", true}, {"last", wanted.at("after")}};
  std::size_t bytes = 0;
  do {
    // An additional job shows that there is another page.
    EVENTLOG_ASSIGN_OR_RETURN(auto jobs, list(page["last"].get<std::string>(), limit + 1));
    for (Json& job : jobs) {
      if (page["jobs"].size() == limit || bytes > kMaxPageBytes) return page;
      page["last"] = job["id"];
      const std::string searched = SearchedText(job);
      if (search.Find(searched) == std::string_view::npos) continue;
      bytes += searched.size();
      page["jobs"].push_back(std::move(job));
    }
    page["more"] = jobs.size() > limit;
  } while (page["more"] == true && Clock::System()->Monotonic() < deadline);
  return page;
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
    EVENTLOG_ASSIGN_OR_RETURN(const auto state, ParseJobState(wanted.at("state")));
    const auto read = [&](const std::string& after,
                          std::size_t limit) -> absl::StatusOr<std::vector<Json>> {
      EVENTLOG_ASSIGN_OR_RETURN(const auto listed, queue.List({state, limit, after}));
      std::vector<Json> jobs;
      for (const JobDescription& job : listed) {
        EVENTLOG_ASSIGN_OR_RETURN(jobs.emplace_back(), JobWithRecord(queue, job));
      }
      return jobs;
    };
    EVENTLOG_ASSIGN_OR_RETURN(Json page, PageOfJobs(wanted, read));
    EVENTLOG_ASSIGN_OR_RETURN(const JobCounts counts, queue.Count());
    page["counts"] = {
        {"delayed", counts.delayed}, {"waiting", counts.waiting}, {"running", counts.running}};
    page["writable"] = log->IsWritable();
    return Done(page);
  };
  return WithJobQueue(log, parameters,
                      {{"state", ""}, {"limit", "100"}, {"after", ""}, {"contains", ""}}, list);
}

net::HttpResponse DescribeJob(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  const auto describe = [](const JobQueue& queue,
                           const JobParameters& wanted) -> absl::StatusOr<net::HttpResponse> {
    std::string id = wanted.at("id");
    int32_t partition = 0;
    if (int64_t offset = 0; re2::RE2::FullMatch(id, "(\\d+):(\\d+)", &partition, &offset)) {
      EVENTLOG_ASSIGN_OR_RETURN(id, queue.IdAt(partition, offset));
    }
    EVENTLOG_ASSIGN_OR_RETURN(const JobDescription job, queue.Describe(id));
    EVENTLOG_ASSIGN_OR_RETURN(const Json json, JobWithRecord(queue, job));
    return Done(json);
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
    Log handle = log->Handle();
    const DeadJobs dead(&handle, DeadJobsIn(wanted));
    const auto read = [&](const std::string& after,
                          std::size_t limit) -> absl::StatusOr<std::vector<Json>> {
      EVENTLOG_ASSIGN_OR_RETURN(const auto listed, dead.List(limit, after));
      std::vector<Json> jobs;
      jobs.reserve(listed.size());
      for (const DeadJob& job : listed) jobs.emplace_back(text::JsonOfDeadJob(job));
      return jobs;
    };
    EVENTLOG_ASSIGN_OR_RETURN(Json page, PageOfJobs(wanted, read));
    EVENTLOG_ASSIGN_OR_RETURN(page["count"], dead.Count());
    page["writable"] = log->IsWritable();
    return Done(page);
  };
  return WithJobQueue(log, parameters, {{"limit", "100"}, {"after", ""}, {"contains", ""}}, list);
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
