#include "jobs.h"

#include <cstddef>
#include <cstdint>
#include <new>
#include <optional>
#include <string>
#include <vector>

#include "eventlog/dead_jobs.h"
#include "eventlog/job_queue.h"
#include "eventlog/redrive.h"
#include "log.h"
#include "queue.h"
#include "records.h"
#include "stored_events.h"

namespace eventlog::python {
namespace {

void OpenJobs(JobQueue* jobs, const Topic& topic, const std::string& group) {
  new (jobs) JobQueue(Run([&] { return JobQueue::Open(topic, group); }));
}

std::vector<JobDescription> ListJobs(const JobQueue& jobs, const std::optional<std::string>& state,
                                     std::size_t limit, const std::string& after) {
  JobFilter filter = {.limit = limit, .after = after};
  if (state.has_value()) filter.state = JobState::kFinished;  // which List rejects
  for (const JobState each : {JobState::kDelayed, JobState::kWaiting, JobState::kRunning}) {
    if (state == JobStateName(each)) filter.state = each;
  }
  return Run([&] { return jobs.List(filter); });
}

nb::tuple CountJobs(const JobQueue& jobs) {
  const JobCounts counts = Run([&] { return jobs.Count(); });
  return nb::make_tuple(counts.delayed, counts.waiting, counts.running);
}

int64_t RedriveJobs(OpenLog& open, const std::string& group, const std::string& topic,
                    bool is_connector) {
  const RedriveOptions options = {.group = group, .topic = topic, .connector = is_connector};
  return Run([&] { return Redrive(&open.log, options); }).moved;
}

void BindJobDescription(nb::module_& module) {
  using Job = JobDescription;
  nb::class_<Job>(module, "JobDescription")
      .def_ro("id", &Job::id)
      .def_ro("partition", &Job::partition)
      .def_ro("offset", &Job::offset)
      .def_ro("tries", &Job::delivery_count)
      .def_prop_ro("state", [](const Job& job) { return ToText(JobStateName(job.state)); })
      .def_prop_ro("due_millis",
                   [](const Job& job) {
                     return job.state == JobState::kDelayed
                                ? std::optional(absl::ToUnixMillis(job.due))
                                : std::nullopt;
                   })
      .def_prop_ro("outcome", [](const Job& job) {
        return nb::bytes(job.outcome.data(), job.outcome.size());
      });
}

void OpenDeadJobs(DeadJobs* dead, OpenLog& open, const std::string& group,
                  const std::string& topic) {
  new (dead) DeadJobs(&open.log, {.group = group, .topic = topic});
}

void BindDeadJobs(nb::module_& module) {
  using Ids = const std::vector<std::string>&;
  nb::class_<DeadJob>(module, "DeadJob")
      .def_ro("job", &DeadJob::job)
      .def_prop_ro(
          "details",
          [](const DeadJob& dead) { return nb::bytes(dead.details.data(), dead.details.size()); })
      .def_prop_ro("letter", [](const DeadJob& dead) {
        return ReadRecord(NewOrigin(dead.letter.topic, dead.letter.partition), dead.letter);
      });
  nb::class_<DeadJobs>(module, "DeadJobs")
      .def("__init__", OpenDeadJobs, nb::keep_alive<1, 2>())
      .def("list",
           [](const DeadJobs& dead, std::size_t limit, const std::string& after) {
             return Run([&] { return dead.List(limit, after); });
           })
      .def("find", [](const DeadJobs& dead,
                      const std::string& id) { return Run([&] { return dead.Find(id); }); })
      .def("count", [](const DeadJobs& dead) { return Run([&] { return dead.Count(); }); })
      .def("retry", [](const DeadJobs& dead, Ids ids) { Run([&] { return dead.Retry(ids); }); })
      .def("discard", [](const DeadJobs& dead, Ids ids) { Run([&] { return dead.Discard(ids); }); })
      .def("purge", [](const DeadJobs& dead) { return Run([&] { return dead.Purge(); }); });
}

}  // namespace

void BindJobs(nb::module_& module) {
  module.attr("OUTCOME_STATE_HEADER") = ToText(JobQueue::kStateHeader);
  module.attr("OUTCOME_TRIES_HEADER") = ToText(JobQueue::kDeliveryCountHeader);
  module.attr("IMMEDIATE_HEADER") = ToText(JobQueue::kImmediateHeader);
  module.def("redrive", RedriveJobs);
  module.def("outcome_topic_of",
             [](const std::string& group) { return JobQueue::OutcomeTopicOf(group); });
  module.def("redriven_key_of", [](const std::string& group, nb::handle key) {
    const std::string bytes = JobQueue::RedrivenKeyOf(group, FromText(key));
    return nb::bytes(bytes.data(), bytes.size());
  });
  BindJobDescription(module);
  BindDeadJobs(module);
  nb::class_<JobQueue>(module, "Jobs")
      .def("__init__", OpenJobs, nb::keep_alive<1, 2>())
      .def("id_of", [](const JobQueue& jobs, const Hold& hold) { return jobs.IdOf(hold.job()); })
      .def("id_at",
           [](const JobQueue& jobs, int32_t partition, int64_t offset) {
             return Run([&] { return jobs.IdAt(partition, offset); });
           })
      .def("record_at",
           [](const JobQueue& jobs, int32_t partition, int64_t offset) {
             const Record record = Run([&] { return jobs.RecordAt(partition, offset); });
             return ReadRecord(NewOrigin(record.topic, record.partition), record);
           })
      .def("describe", [](const JobQueue& jobs,
                          const std::string& id) { return Run([&] { return jobs.Describe(id); }); })
      .def("list", ListJobs, nb::arg().none(), nb::arg(), nb::arg())
      .def("count", CountJobs)
      .def("cancel", [](const JobQueue& jobs,
                        const std::string& id) { return Run([&] { return jobs.Cancel(id); }); })
      .def("purge", [](const JobQueue& jobs) { return Run([&] { return jobs.Purge(); }); });
}

}  // namespace eventlog::python
