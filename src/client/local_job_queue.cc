// Implements a JobQueue for a log in this process.
#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/error.h"
#include "base/text.h"
#include "client/handle_access.h"
#include "client/job_index_topic.h"
#include "client/job_queue_state.h"
#include "client/job_scanner.h"
#include "engine/call.h"
#include "engine/local_mutations.h"
#include "engine/topics/topic_state.h"
#include "eventlog/dead_jobs.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// Immutable. The caller must not hold a Call (see call.h).
class LocalJobQueue final : public JobQueueState {
 public:
  LocalJobQueue(std::shared_ptr<TopicState> topic, std::string_view group)
      : topic_(std::move(topic)), group_(group) {}

  std::string IdOf(const RecordView& job) const override { return JobIdOf(*topic_, group_, job); }
  absl::StatusOr<std::string> IdAt(int32_t partition, int64_t offset) const override;
  absl::StatusOr<Record> RecordAt(int32_t partition, int64_t offset) const override;
  absl::StatusOr<JobDescription> Describe(std::string_view id) const override;
  absl::StatusOr<std::vector<JobDescription>> List(const JobFilter& filter) const override;
  absl::StatusOr<JobCounts> Count() const override;
  absl::StatusOr<bool> Cancel(std::string_view id) const override;
  absl::StatusOr<int64_t> Purge() const override;

 private:
  JobScanner ScannerOf(int32_t partition) const { return {topic_, partition, group_}; }
  JobDescription DescriptionOf(const UnfinishedJob& job) const {
    const RecordView& record = job.record;
    return {IdOf(record), record.partition(), record.offset(), job.state, job.deliveries, job.due};
  }
  absl::Status UnknownJob(std::string_view job, std::string_view why) const {
    return MakeError(ErrorReason::kUnknownJob,
                     fmt::format("topic {} has no job {}: {}", *topic_->name(), job, why));
  }

  absl::StatusOr<StoredJob> JobAt(int32_t partition, int64_t offset) const {
    EVENTLOG_ASSIGN_OR_RETURN(auto job, ScannerOf(partition).Find(offset));
    if (job.has_value()) return *std::move(job);
    return UnknownJob(fmt::format("at offset {} of partition {}", offset, partition),
                      "there is no such record");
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
    if (id.topic_id == JobId::Of(*topic_, 0, {}).topic_id && id.partition >= 0 &&
        id.partition < std::ssize(ends)) {
      return id;
    }
    return UnknownJob(text, "the ID belongs to another topic, or to a deleted one of this name");
  }

  // Returns the position of the job's newest record in its own topic.
  absl::StatusOr<JobId> Locate(const JobId& id, const std::vector<JobMove>& moves) const {
    JobId from = id;
    if (const JobMove* const redrive = LastMoveInto(moves, HandleAccess::Make<Topic>(topic_))) {
      from = redrive->place.from;
    } else {
      EVENTLOG_ASSIGN_OR_RETURN(const Record old, LatestOutcome(RedriveKeyOf(id.ToString())));
      if (!old.value.has_value()) return id;
      EVENTLOG_ASSIGN_OR_RETURN(from, Parse(*old.value));
    }
    EVENTLOG_ASSIGN_OR_RETURN(
        const std::optional<StoredJob> found,
        ScannerOf(from.partition).FindRedriven(from.position.offset, id.ToString()));
    if (!found.has_value()) return id;
    from.position = found->position();
    return from;
  }
  absl::StatusOr<std::vector<JobMove>> MovesOf(const JobId& id) const {
    Log log = BorrowLog();
    return JobIndexTopic(&log, group_).MovesOf(id.ToString());
  }

  absl::StatusOr<JobDescription> Describe(const JobId& id) const {
    EVENTLOG_ASSIGN_OR_RETURN(std::vector<JobMove> moves, MovesOf(id));
    for (;;) {
      EVENTLOG_ASSIGN_OR_RETURN(const JobId newest, Locate(id, moves));
      absl::StatusOr<JobDescription> job = DescribeAt(id.ToString(), newest, moves);
      if (job.ok() && job->state != JobState::kFinished) return job;
      // A job that has moved during the call appears finished or unknown.
      const int64_t last = moves.empty() ? -1 : moves.back().entry;
      EVENTLOG_ASSIGN_OR_RETURN(moves, MovesOf(id));
      if (moves.empty() || moves.back().entry == last) return job;
    }
  }

  absl::StatusOr<JobCounts> Count(bool reads_all) const {
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<int64_t> ends, Ends());
    JobCounts counts;
    int32_t partition = 0;
    for (const int64_t end : ends) {
      EVENTLOG_RETURN_IF_ERROR(ScannerOf(partition++).Count(end, reads_all, &counts));
    }
    return counts;
  }

  // Returns whether another queue of the topic has had dead jobs.
  absl::StatusOr<bool> MayHaveForeignRedrives() const {
    const Log log = BorrowLog();
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> topics, log.ListTopics());
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> groups, log.ListGroups());
    const auto is_here = [this](const auto& start) { return start.topic == *topic_->name(); };
    for (const std::string& group : groups) {
      if (group == group_ || std::ranges::count(topics, JobIndexTopicOf(group)) == 0) continue;
      EVENTLOG_ASSIGN_OR_RETURN(const auto starts, log.CommittedOffsets(group));
      if (std::ranges::any_of(starts, is_here)) return true;
    }
    return false;
  }

  absl::Status CheckWritable() const {
    const Call call(topic_->engine());
    EVENTLOG_RETURN_IF_ERROR(call.status());
    return topic_->engine()->Mutate([](auto& mutations) { return mutations.CheckWritable(); });
  }

  absl::StatusOr<int64_t> Cancel(int32_t partition, absl::Span<const NamedJob> jobs) const {
    const Call call(topic_->engine());
    EVENTLOG_RETURN_IF_ERROR(call.status());
    return topic_->engine()->Mutate(
        [&](auto& mutations) { return mutations.CancelJobs(group_, topic_, partition, jobs); });
  }

  Log BorrowLog() const {
    return HandleAccess::MakeBorrowed<Log>(std::shared_ptr<Engine>(topic_, topic_->engine()));
  }

  absl::StatusOr<JobDescription> DescribeAt(std::string id, const JobId& newest,
                                            const std::vector<JobMove>& moves) const {
    const JobPosition position = newest.position;
    JobScanner scanner = ScannerOf(newest.partition);
    std::optional<JobDescription> unfinished;
    EVENTLOG_RETURN_IF_ERROR(
        scanner.Scan(position.offset, position.offset + 1, [&](const UnfinishedJob& job) {
          if (job.record.leader_epoch() == position.leader_epoch) unfinished = DescriptionOf(job);
          return false;
        }));
    if (unfinished.has_value()) return *std::move(unfinished);
    // An outcome is written with the end of its job, so it exists by now or never.
    JobDescription job = {std::move(id), newest.partition, position.offset, JobState::kFinished};
    EVENTLOG_ASSIGN_OR_RETURN(Record outcome, LatestOutcome(job.id));
    if (outcome.value.has_value()) return WithOutcome(std::move(job), std::move(outcome));
    if (moves.empty() || !moves.back().place.IsIn(*topic_)) {
      Log log = BorrowLog();
      const std::string letters = moves.empty() ? "" : moves.back().place.topic;
      absl::StatusOr<DeadJob> dead = DeadJobs(&log, {group_, letters}).Find(job.id);
      if (dead.ok()) return std::move(dead->job);
      if (ReasonOf(dead.status()) != ErrorReason::kUnknownJob) return dead.status();
    }
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<StoredJob> stored, scanner.Find(position.offset));
    if (stored.has_value() && stored->record.leader_epoch == position.leader_epoch) return job;
    return UnknownJob(job.id, "retention has deleted it, or the log was truncated or restored");
  }

  // The result has no value if the group records no outcomes.
  absl::StatusOr<Record> LatestOutcome(const std::string& key) const {
    Engine* const engine = topic_->engine();
    absl::StatusOr<std::shared_ptr<TopicState>> outcomes;
    {
      const ReadingCall call(engine, [](Tailer* tailer) { return tailer->RefreshTopics(); });
      EVENTLOG_RETURN_IF_ERROR(call.status());
      outcomes = engine->topics().Find(JobQueue::OutcomeTopicOf(group_));
    }
    if (!outcomes.ok()) return Record();
    return HandleAccess::Make<Topic>(*outcomes).Latest(key);
  }

  static JobDescription WithOutcome(JobDescription job, Record outcome) {
    const HeadersView headers = outcome.headers.view();
    for (const JobState state : {JobState::kDone, JobState::kDead, JobState::kCancelled}) {
      if (headers.Last(JobQueue::kStateHeader) == JobStateName(state)) job.state = state;
    }
    const std::string_view count = headers.Last(JobQueue::kDeliveryCountHeader).value_or("");
    if (!absl::SimpleAtoi(ToAbsl(count), &job.delivery_count)) job.delivery_count = 0;
    job.outcome = *std::move(outcome.value);
    return job;
  }

  const std::shared_ptr<TopicState> topic_;
  const std::string group_;
};

bool IsUnfinished(JobState state) {
  return state == JobState::kDelayed || state == JobState::kWaiting || state == JobState::kRunning;
}

absl::StatusOr<std::string> LocalJobQueue::IdAt(int32_t partition, int64_t offset) const {
  EVENTLOG_ASSIGN_OR_RETURN(StoredJob job, JobAt(partition, offset));
  return std::move(job.id);
}

absl::StatusOr<Record> LocalJobQueue::RecordAt(int32_t partition, int64_t offset) const {
  EVENTLOG_ASSIGN_OR_RETURN(StoredJob job, JobAt(partition, offset));
  return std::move(job.record);
}

absl::StatusOr<JobDescription> LocalJobQueue::Describe(std::string_view id) const {
  EVENTLOG_ASSIGN_OR_RETURN(const JobId job, Parse(id));
  return Describe(job);
}

absl::StatusOr<std::vector<JobDescription>> LocalJobQueue::List(const JobFilter& filter) const {
  if (filter.limit == 0 || !IsUnfinished(filter.state.value_or(JobState::kWaiting))) {
    return MakeError(ErrorReason::kInvalidOption,
                     "cannot list jobs: the limit must be at least 1, and the state must "
                     "be delayed, waiting or running");
  }
  JobId after = {.position = {.offset = -1}};
  if (!filter.after.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(const JobId id, Parse(filter.after));
    EVENTLOG_ASSIGN_OR_RETURN(const auto moves, MovesOf(id));
    EVENTLOG_ASSIGN_OR_RETURN(after, Locate(id, moves));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<int64_t> ends, Ends());
  std::vector<JobDescription> jobs;
  int64_t begin = after.position.offset + 1;
  for (int32_t partition = after.partition;
       partition < std::ssize(ends) && jobs.size() < filter.limit; ++partition, begin = 0) {
    const auto add = [&](const UnfinishedJob& job) {
      if (job.state == filter.state.value_or(job.state)) jobs.push_back(DescriptionOf(job));
      return jobs.size() < filter.limit;
    };
    EVENTLOG_RETURN_IF_ERROR(
        ScannerOf(partition).Scan(begin, ends[static_cast<std::size_t>(partition)], add));
  }
  return jobs;
}

absl::StatusOr<JobCounts> LocalJobQueue::Count() const {
  EVENTLOG_ASSIGN_OR_RETURN(const JobCounts counts, Count(/*reads_all=*/false));
  if (counts.waiting <= kExactlyCounted) return counts;
  EVENTLOG_ASSIGN_OR_RETURN(const bool may_be_too_high, MayHaveForeignRedrives());
  return may_be_too_high ? Count(/*reads_all=*/true) : counts;
}

absl::StatusOr<bool> LocalJobQueue::Cancel(std::string_view id) const {
  EVENTLOG_ASSIGN_OR_RETURN(const JobId job, Parse(id));
  // This also verifies the leader epoch, so that a stale ID cancels no other job.
  EVENTLOG_ASSIGN_OR_RETURN(JobDescription described, Describe(job));
  if (IsUnfinished(described.state)) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t cancelled,
                              Cancel(described.partition, {{described.offset, described.id}}));
    if (cancelled > 0) return true;
    EVENTLOG_ASSIGN_OR_RETURN(described, Describe(job));
  }
  return described.state == JobState::kCancelled;
}

absl::StatusOr<int64_t> LocalJobQueue::Purge() const {
  constexpr std::size_t kJobsPerWrite = 2000;
  // A follower or a read-only log may see no jobs although the writer has some.
  EVENTLOG_RETURN_IF_ERROR(CheckWritable());
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<int64_t> ends, Ends());
  int64_t purged = 0;
  for (int32_t partition = 0; partition < std::ssize(ends); ++partition) {
    JobScanner scanner = ScannerOf(partition);
    std::vector<NamedJob> jobs;
    const auto add = [&](const UnfinishedJob& job) {
      // The owner skips the running jobs.
      jobs.push_back({job.record.offset(), IdOf(job.record)});
      return jobs.size() < kJobsPerWrite;
    };
    for (int64_t begin = 0;; jobs.clear()) {
      EVENTLOG_RETURN_IF_ERROR(scanner.Scan(begin, ends[static_cast<std::size_t>(partition)], add));
      if (jobs.empty()) break;
      EVENTLOG_ASSIGN_OR_RETURN(const int64_t cancelled, Cancel(partition, jobs));
      purged += cancelled;
      begin = jobs.back().offset + 1;
    }
  }
  return purged;
}

}  // namespace

absl::StatusOr<std::shared_ptr<const JobQueueState>> OpenLocalJobQueue(
    const std::shared_ptr<TopicState>& topic, std::string_view group) {
  Engine* const engine = topic == nullptr ? nullptr : topic->engine();
  const Call call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(topic->CheckNotDeleted());
  EVENTLOG_RETURN_IF_ERROR(CheckGroupName(group));
  if (engine->shares()->QueuesOf(group).empty() && !engine->offsets()->Committed(group).empty()) {
    return MakeError(ErrorReason::kInconsistentGroupProtocol,
                     fmt::format("group {} commits offsets, so it has no jobs", group));
  }
  return std::make_shared<const LocalJobQueue>(topic, group);
}

}  // namespace eventlog::inline v1::internal
