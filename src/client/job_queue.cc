// Implements JobQueue.
#include "eventlog/job_queue.h"

#include <utility>

#include "base/error.h"
#include "client/handle_access.h"
#include "client/job_scanner.h"
#include "engine/call.h"
#include "engine/topic_state.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace internal {

// Immutable. The caller must not hold a Call (see call.h).
class JobQueueState {
 public:
  JobQueueState(std::shared_ptr<TopicState> topic, std::string_view group)
      : topic_(std::move(topic)), group_(group) {}

  JobId IdOf(int32_t partition, JobPosition position) const {
    return JobId::Of(*topic_, partition, position);
  }
  JobScanner ScannerOf(int32_t partition) const { return {topic_, partition, group_}; }
  JobDescription DescriptionOf(int32_t partition, const UnfinishedJob& job) const {
    return {IdOf(partition, job.position).ToString(),
            partition,
            job.position.offset,
            job.state,
            job.deliveries,
            job.due};
  }
  absl::Status UnknownJob(std::string_view job, std::string_view why) const {
    return MakeError(ErrorReason::kUnknownJob,
                     fmt::format("topic {} has no job {}: {}", *topic_->name(), job, why));
  }

  // Returns the current high watermark of each partition.
  absl::StatusOr<std::vector<int64_t>> Ends() const {
    const ReadingCall call(topic_->engine(), [this](Tailer* tailer) {
      return tailer->RefreshPartition(*topic_, kAnyPartition);
    });
    EVENTLOG_RETURN_IF_ERROR(call.status());
    EVENTLOG_RETURN_IF_ERROR(topic_->CheckNotDeleted());
    std::vector<int64_t> ends;
    for (const auto& partition : topic_->partitions()) ends.push_back(partition->high_watermark());
    return ends;
  }

  absl::StatusOr<JobId> Parse(std::string_view text) const {
    EVENTLOG_ASSIGN_OR_RETURN(JobId id, JobId::Parse(text));
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<int64_t> ends, Ends());
    if (id.topic_id == IdOf(0, {}).topic_id && id.partition >= 0 &&
        id.partition < std::ssize(ends)) {
      return id;
    }
    return UnknownJob(text, "the ID belongs to another topic, or to a deleted one of this name");
  }

  absl::StatusOr<JobDescription> Describe(const JobId& id) const {
    const auto [offset, leader_epoch] = id.position;
    JobScanner scanner = ScannerOf(id.partition);
    std::optional<UnfinishedJob> unfinished;
    EVENTLOG_RETURN_IF_ERROR(scanner.Scan(offset, offset + 1, [&](const UnfinishedJob& job) {
      unfinished = job;
      return false;
    }));
    if (unfinished.has_value() && unfinished->position.leader_epoch == leader_epoch) {
      return DescriptionOf(id.partition, *unfinished);
    }
    // An outcome is written with the end of its job, so it exists by now or never.
    JobDescription job = {id.ToString(), id.partition, offset, JobState::kFinished};
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_outcome, ReadOutcome(&job));
    if (has_outcome) return job;
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<JobPosition> record, scanner.Find(offset));
    if (record.has_value() && record->leader_epoch == leader_epoch) return job;
    return UnknownJob(job.id, "retention has deleted it, or the log was truncated or restored");
  }

  absl::StatusOr<int64_t> Cancel(int32_t partition, absl::Span<const JobPosition> jobs) const {
    const Call call(topic_->engine());
    EVENTLOG_RETURN_IF_ERROR(call.status());
    return topic_->engine()->Mutate(
        [&](auto& mutations) { return mutations.CancelJobs(group_, topic_, partition, jobs); });
  }

 private:
  // Sets the job's state and outcome if the group has recorded one, and returns whether it has.
  absl::StatusOr<bool> ReadOutcome(JobDescription* job) const {
    Engine* const engine = topic_->engine();
    absl::StatusOr<std::shared_ptr<TopicState>> outcomes;
    {
      const ReadingCall call(engine, [](Tailer* tailer) { return tailer->RefreshTopics(); });
      EVENTLOG_RETURN_IF_ERROR(call.status());
      outcomes = engine->topics().Find(JobQueue::OutcomeTopicOf(group_));
    }
    if (!outcomes.ok()) return false;
    EVENTLOG_ASSIGN_OR_RETURN(Record outcome, HandleAccess::Make<Topic>(*outcomes).Latest(job->id));
    if (!outcome.value.has_value()) return false;
    job->outcome = *std::move(outcome.value);
    const std::optional<std::string_view> name =
        outcome.headers.view().Last(JobQueue::kStateHeader);
    for (const JobState state : {JobState::kDone, JobState::kDead, JobState::kCancelled}) {
      if (name == JobStateName(state)) job->state = state;
    }
    return true;
  }

  const std::shared_ptr<TopicState> topic_;
  const std::string group_;
};

}  // namespace internal

namespace {

absl::Status ClosedJobQueue() { return internal::ClosedError("the job queue"); }

bool IsUnfinished(JobState state) {
  return state == JobState::kDelayed || state == JobState::kWaiting || state == JobState::kRunning;
}

}  // namespace

JobQueue::JobQueue() = default;

absl::StatusOr<JobQueue> JobQueue::Open(const Topic& topic, std::string_view group) {
  const std::shared_ptr<internal::TopicState>& state = internal::HandleAccess::State(topic);
  if (internal::ClusterOf(state) != nullptr) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               "a JobQueue cannot use a topic of a Kafka cluster");
  }
  internal::Engine* const engine = state == nullptr ? nullptr : state->engine();
  const internal::Call call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(state->CheckNotDeleted());
  EVENTLOG_RETURN_IF_ERROR(internal::CheckGroupName(group));
  if (engine->shares()->QueuesOf(group).empty() && !engine->offsets()->Committed(group).empty()) {
    return internal::MakeError(ErrorReason::kInconsistentGroupProtocol,
                               fmt::format("group {} commits offsets, so it has no jobs", group));
  }
  JobQueue queue;
  queue.state_ = std::make_shared<const internal::JobQueueState>(state, group);
  return queue;
}

std::string JobQueue::IdOf(const RecordView& job) const {
  if (state_ == nullptr) return {};
  return state_->IdOf(job.partition(), {job.offset(), job.leader_epoch()}).ToString();
}

absl::StatusOr<std::string> JobQueue::IdAt(int32_t partition, int64_t offset) const {
  if (state_ == nullptr) return ClosedJobQueue();
  EVENTLOG_ASSIGN_OR_RETURN(const auto position, state_->ScannerOf(partition).Find(offset));
  if (position.has_value()) return state_->IdOf(partition, *position).ToString();
  return state_->UnknownJob(fmt::format("at offset {} of partition {}", offset, partition),
                            "there is no such record");
}

absl::StatusOr<JobDescription> JobQueue::Describe(std::string_view id) const {
  if (state_ == nullptr) return ClosedJobQueue();
  EVENTLOG_ASSIGN_OR_RETURN(const internal::JobId job, state_->Parse(id));
  return state_->Describe(job);
}

absl::StatusOr<std::vector<JobDescription>> JobQueue::List(const JobFilter& filter) const {
  if (state_ == nullptr) return ClosedJobQueue();
  if (filter.limit == 0 || !IsUnfinished(filter.state.value_or(JobState::kWaiting))) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               "cannot list jobs: the limit must be at least 1, and the state must "
                               "be delayed, waiting or running");
  }
  internal::JobId after = {.position = {.offset = -1}};
  if (!filter.after.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(after, state_->Parse(filter.after));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<int64_t> ends, state_->Ends());
  std::vector<JobDescription> jobs;
  int64_t begin = after.position.offset + 1;
  for (int32_t partition = after.partition;
       partition < std::ssize(ends) && jobs.size() < filter.limit; ++partition, begin = 0) {
    const auto add = [&](const internal::UnfinishedJob& job) {
      if (job.state == filter.state.value_or(job.state)) {
        jobs.push_back(state_->DescriptionOf(partition, job));
      }
      return jobs.size() < filter.limit;
    };
    EVENTLOG_RETURN_IF_ERROR(
        state_->ScannerOf(partition).Scan(begin, ends[static_cast<std::size_t>(partition)], add));
  }
  return jobs;
}

absl::StatusOr<JobCounts> JobQueue::Count() const {
  if (state_ == nullptr) return ClosedJobQueue();
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<int64_t> ends, state_->Ends());
  JobCounts counts;
  const auto count = [&counts](const internal::UnfinishedJob& job) {
    ++(job.state == JobState::kDelayed   ? counts.delayed
       : job.state == JobState::kRunning ? counts.running
                                         : counts.waiting);
    return true;
  };
  int32_t partition = 0;
  for (const int64_t end : ends) {
    EVENTLOG_RETURN_IF_ERROR(state_->ScannerOf(partition++).Scan(0, end, count));
  }
  return counts;
}

absl::StatusOr<bool> JobQueue::Cancel(std::string_view id) const {
  if (state_ == nullptr) return ClosedJobQueue();
  EVENTLOG_ASSIGN_OR_RETURN(const internal::JobId job, state_->Parse(id));
  // This also verifies the leader epoch, so that a stale ID cancels no other job.
  EVENTLOG_ASSIGN_OR_RETURN(JobDescription described, state_->Describe(job));
  if (IsUnfinished(described.state)) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t cancelled,
                              state_->Cancel(job.partition, {&job.position, 1}));
    if (cancelled > 0) return true;
    EVENTLOG_ASSIGN_OR_RETURN(described, state_->Describe(job));
  }
  return described.state == JobState::kCancelled;
}

absl::StatusOr<int64_t> JobQueue::Purge() const {
  constexpr std::size_t kJobsPerWrite = 2000;
  if (state_ == nullptr) return ClosedJobQueue();
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<int64_t> ends, state_->Ends());
  int64_t purged = 0;
  for (int32_t partition = 0; partition < std::ssize(ends); ++partition) {
    internal::JobScanner scanner = state_->ScannerOf(partition);
    std::vector<internal::JobPosition> jobs;
    const auto add = [&jobs](const internal::UnfinishedJob& job) {
      jobs.push_back(job.position);  // the owner skips the running ones
      return jobs.size() < kJobsPerWrite;
    };
    for (int64_t begin = 0;; jobs.clear()) {
      EVENTLOG_RETURN_IF_ERROR(scanner.Scan(begin, ends[static_cast<std::size_t>(partition)], add));
      if (jobs.empty()) break;
      EVENTLOG_ASSIGN_OR_RETURN(const int64_t cancelled, state_->Cancel(partition, jobs));
      purged += cancelled;
      begin = jobs.back().offset + 1;
    }
  }
  return purged;
}

}  // namespace eventlog::inline v1
