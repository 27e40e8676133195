// Workloads of consumer groups and work queues.
#include <optional>
#include <set>
#include <string>

#include "eventlog/job_queue.h"
#include "fmt/format.h"
#include "system/modes/workload.h"

namespace eventlog::test::modes {
namespace {

// The exactly-once loop of the documentation. It holds polled records until its next step, so that
// most faults occur between a poll and its write.
class ConsumerGroups final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    EVENTLOG_RETURN_IF_ERROR(OpenTopic("copier.in", &input_));
    return OpenTopic("copier.out", &output_);
  }
  absl::Status Change() override {
    EVENTLOG_RETURN_IF_ERROR(Feed(&writer_, input_));
    if (!consumer_.has_value()) {
      EVENTLOG_RETURN_IF_ERROR(YieldToGuests());
      EVENTLOG_ASSIGN_OR_RETURN(consumer_, log_.NewConsumer({.group = "copier",
                                                             .topics = {"copier.in"},
                                                             .max_poll_records = 16,
                                                             .assignor = member_.plan().assignor}));
    }
    if (fenced_.has_value() && log_.Write(*fenced_).ok()) {
      return Violation("a write was accepted after it had been fenced");
    }
    const absl::Status written = Write();
    // A rejected consumer has lost its group and rejoins, or has skipped the polled records.
    if (!written.ok() && ReasonOf(written) != ErrorReason::kGroupActive) {
      records_.Clear();
      consumer_.reset();
      return written;
    }
    const absl::Status polled = consumer_->Poll(absl::ZeroDuration(), &records_);
    if (!polled.ok()) consumer_.reset();
    return polled;
  }
  absl::StatusOr<int64_t> Check() override { return reader_.Read(log_, /*is_immediate=*/false); }

 private:
  absl::Status Write() {
    if (records_.empty()) return absl::OkStatus();
    WriteBatch batch;
    for (const RecordView& record : records_) batch.Append(output_, record);
    batch.CommitOffsets(consumer_->GroupMetadata(), records_.NextOffsets());
    absl::Status written = log_.Write(batch);
    if (ReasonOf(written) == ErrorReason::kGroupActive) fenced_ = std::move(batch);
    return written;
  }

  Topic input_;
  Topic output_;
  SeriesWriter writer_{&facts_.series[0]};
  SeriesReader reader_{&facts_.series[0], "copier.out"};
  std::optional<Consumer> consumer_;
  ConsumerRecords records_;
  std::optional<WriteBatch> fenced_;
};

// Creates the worker on the first call, and polls it.
absl::Status PollJobs(Log& log, const std::string& group, std::optional<ShareConsumer>* worker,
                      ConsumerRecords* jobs) {
  if (!worker->has_value()) {
    EVENTLOG_ASSIGN_OR_RETURN(*worker, log.NewShareConsumer({.group = group,
                                                             .topics = {group + ".in"},
                                                             .max_poll_records = 8,
                                                             .retry_backoff = absl::Milliseconds(1),
                                                             .delivery_count_limit = 1000}));
  }
  return (*worker)->Poll(absl::ZeroDuration(), jobs);
}

// Stores each job's result in the write that accepts it.
class WorkQueues final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    EVENTLOG_RETURN_IF_ERROR(OpenTopic("workers.in", &input_));
    return OpenTopic("workers.out", &output_);
  }
  absl::Status Change() override {
    WriteBatch batch;
    absl::Status status;
    for (const RecordView& job : jobs_) {
      if (rng_.Chance(16)) status.Update(worker_->ExemptFromIsolation(job));
      if (rng_.Chance(232)) {
        batch.Append(output_, job).Accept(job);
      } else if (rng_.Chance(128)) {  // the others are released
        status.Update(worker_->GiveBack(job, absl::Milliseconds(rng_.Below(3))));
      }
    }
    status.Update(log_.Write(batch));
    jobs_.Clear();
    status.Update(Feed(&writer_, input_));
    status.Update(PollJobs(log_, "workers", &worker_, &jobs_));
    return status;
  }
  absl::StatusOr<int64_t> Check() override { return reader_.Read(log_, /*is_immediate=*/false); }

 private:
  Topic input_;
  Topic output_;
  SeriesWriter writer_{&facts_.series[0]};
  SeriesReader reader_{&facts_.series[0], "workers.out", {.is_ordered = false}};
  std::optional<ShareConsumer> worker_;
  ConsumerRecords jobs_;
};

// Workers reject jobs while their producers cancel them. Each job must have one outcome.
class JobOutcomes final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    Topic outcomes;
    EVENTLOG_RETURN_IF_ERROR(OpenTopic(JobQueue::OutcomeTopicOf("jobs"), &outcomes,
                                       {.cleanup_policy = CleanupPolicy::kCompact}));
    EVENTLOG_RETURN_IF_ERROR(OpenTopic("jobs.in", &input_));
    EVENTLOG_ASSIGN_OR_RETURN(queue_, JobQueue::Open(input_, "jobs"));
    EVENTLOG_ASSIGN_OR_RETURN(outcomes_,
                              log_.NewConsumer({.topics = {std::string(outcomes.name())}}));
    return absl::OkStatus();
  }
  absl::Status Change() override {
    if (!log_.CheckWritable().ok()) return queue_.Purge().status();
    EVENTLOG_ASSIGN_OR_RETURN(const RecordMetadata job, input_.Append({.value = "job"}));
    if (rng_.Chance(128)) {
      EVENTLOG_ASSIGN_OR_RETURN(const std::string id, queue_.IdAt(job.partition, job.offset));
      return queue_.Cancel(id).status();
    }
    ConsumerRecords jobs;
    EVENTLOG_RETURN_IF_ERROR(PollJobs(log_, "jobs", &worker_, &jobs));
    for (const RecordView& held : jobs) EVENTLOG_RETURN_IF_ERROR(worker_->Reject(held, "no"));
    return absl::OkStatus();
  }
  absl::StatusOr<int64_t> Check() override {
    EVENTLOG_RETURN_IF_ERROR(ReadToEnd(&outcomes_, [this](const RecordView& outcome) {
      if (!sample_.has_value()) sample_ = outcome.ToOwned();
      if (finished_.emplace(outcome.key()).second) return absl::OkStatus();
      return Violation(fmt::format("job {} has two outcomes", outcome.key()));
    }));
    if (!sample_.has_value()) return checked_;
    // An outcome is readable before the call that writes it has updated the job's state.
    const absl::StatusOr<JobDescription> job = queue_.Describe(*sample_->key);
    if (!job.ok() && is_current()) return job.status();
    if (job.ok() &&
        JobStateName(job->state) == sample_->headers.view().Last(JobQueue::kStateHeader)) {
      sample_.reset();
      ++checked_;
    }
    return checked_;
  }

 private:
  Topic input_;
  JobQueue queue_;
  std::optional<ShareConsumer> worker_;
  Consumer outcomes_;
  std::set<std::string> finished_;
  std::optional<Record> sample_;  // an outcome that Describe has yet to confirm
  int64_t checked_ = 0;
};

// Every job dies once, is retried by whichever process lists it, and then stores its result.
class DeadJobRetries final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    Topic outcomes;
    EVENTLOG_RETURN_IF_ERROR(OpenTopic(JobQueue::OutcomeTopicOf("dying"), &outcomes,
                                       {.cleanup_policy = CleanupPolicy::kCompact}));
    EVENTLOG_RETURN_IF_ERROR(OpenTopic("dying.in", &input_));
    return OpenTopic("dying.out", &output_);
  }
  absl::Status Change() override {
    // Not in a follower, which may become the leader during the call and then discard the jobs.
    if (member_.mode() == Mode::kReadOnly) return dead_.Purge().status();
    if (log_.CheckWritable().ok()) EVENTLOG_RETURN_IF_ERROR(ProcessJobs());
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<DeadJob> listed, dead_.List());
    std::vector<std::string> ids;
    for (const DeadJob& dead : listed) {
      if (rng_.Chance(192)) ids.push_back(dead.job.id);
    }
    const absl::Status retried = dead_.Retry(ids);
    return ReasonOf(retried) == ErrorReason::kUnknownJob ? absl::OkStatus() : retried;
  }
  absl::StatusOr<int64_t> Check() override {
    EVENTLOG_RETURN_IF_ERROR(dead_.Count());
    EVENTLOG_RETURN_IF_ERROR(other_reader_.Read(log_, /*is_immediate=*/false));
    return reader_.Read(log_, /*is_immediate=*/false);
  }

 private:
  absl::Status ProcessJobs() {
    EVENTLOG_RETURN_IF_ERROR(Feed(&writer_, input_));
    ConsumerRecords jobs;
    EVENTLOG_RETURN_IF_ERROR(PollJobs(log_, "dying", &worker_, &jobs));
    for (const RecordView& job : jobs) {
      const bool was_retried = job.headers().Last("__job.id.dying").has_value();
      EVENTLOG_RETURN_IF_ERROR(was_retried
                                   ? log_.Write(WriteBatch().Append(output_, job).Accept(job))
                                   : worker_->Reject(job, "no", "details"));
    }
    return absl::OkStatus();
  }

  const DeadJobs dead_{&log_, {.group = "dying"}};
  Topic input_;
  Topic output_;
  SeriesWriter writer_{&facts_.series[0]};
  SeriesReader reader_{&facts_.series[0], "dying.out", {.is_ordered = false}};
  SeriesReader other_reader_{&facts_.series[0], "dying.in"};  // must not receive the retries
  std::optional<ShareConsumer> worker_;
};

}  // namespace

std::unique_ptr<Workload> NewGroupWorkload(const WorkloadRequest& request) {
  if (request.feature == "Consumer groups") return request.New<ConsumerGroups>();
  if (request.feature == "Work queues") return request.New<WorkQueues>();
  if (request.feature == "Job outcomes") return request.New<JobOutcomes>();
  if (request.feature == "Dead jobs") return request.New<DeadJobRetries>();
  return nullptr;
}

}  // namespace eventlog::test::modes
