// Lists and cancels the jobs of a queue. These methods of Queues have a file of their own, so that
// only applications that call them link them.
#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "base/error.h"
#include "engine/queues/job_outcomes.h"
#include "engine/queues/queues.h"
#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::internal {
namespace {

// Marks the jobs that are neither held nor finished as held, and returns their previous states.
std::vector<ShareRange> WithdrawJobs(ShareQueue* queue, absl::Span<const NamedJob> jobs,
                                     ShareHolder holder, std::vector<NamedJob>* withdrawn) {
  std::vector<ShareRange> previous;
  MutexLock reading(&queue->reading);  // a poll may be reading these records
  MutexLock lock(&queue->mutex);
  for (const NamedJob& job : jobs) {
    const std::optional<ShareRange> state = queue->records.Withdraw(job.offset, holder);
    if (!state.has_value()) continue;
    previous.push_back(*state);
    withdrawn->push_back(job);
  }
  return previous;
}

}  // namespace

absl::StatusOr<std::vector<JobRange>> Queues::ListJobs(const JobQuery& query,
                                                       const TopicState& topic,
                                                       bool knows_holders) const {
  constexpr int64_t kMaxRanges = 10'000;  // bounds the time for which the queue is locked
  EVENTLOG_RETURN_IF_ERROR(environment_.topics->CheckContains(&topic));
  EVENTLOG_ASSIGN_OR_RETURN(const Partition* const partition, topic.FindPartition(query.partition));
  const int64_t begin = std::max(query.begin, partition->log_start_offset());
  // Not limited by the high watermark: a guest can read a record just before it is visible here,
  // and would conclude that it is finished.
  const int64_t end = query.end;
  const auto most = static_cast<std::size_t>(std::clamp<int64_t>(query.most, 1, kMaxRanges));
  const int64_t now_ms = environment_.time->NowMs();
  const auto queue = shares_.Find({query.group, topic.id(), query.partition});
  if (queue == nullptr) return SharePartition().List(begin, end, most, now_ms);
  // After a failover, a job appears lost until its worker has reconnected.
  const bool may_be_held = !knows_holders || shares_.is_held();
  MutexLock lock(&queue->mutex);
  std::vector<JobRange> ranges = queue->records.List(begin, end, most, now_ms);
  for (JobRange& range : ranges) range.is_held |= may_be_held && range.wait_ms < 0;
  return ranges;
}

absl::StatusOr<int64_t> Queues::CancelJobs(std::string_view group,
                                           const std::shared_ptr<TopicState>& topic,
                                           int32_t partition, absl::Span<const NamedJob> jobs) {
  EVENTLOG_RETURN_IF_ERROR(environment_.topics->CheckContains(topic.get()));
  EVENTLOG_ASSIGN_OR_RETURN(const Partition* const records, topic->FindPartition(partition));
  const int64_t end = records->high_watermark();
  while (!jobs.empty() && jobs.back().offset >= end) jobs.remove_suffix(1);  // not acknowledged yet
  if (std::any_of(jobs.begin(), jobs.end(),
                  [end](const NamedJob& job) { return job.offset < 0 || job.offset >= end; })) {
    return MakeError(ErrorReason::kUnknownJob, "cannot cancel a job outside of the partition");
  }
  // Join the group, so that it is not reset or deleted concurrently.
  EVENTLOG_RETURN_IF_ERROR(shares_.JoinWhenFree(group));
  const absl::Cleanup leave = [&] { shares_.Leave(group); };
  const auto queue = shares_.Open({std::string(group), topic->id(), partition});
  const ShareHolder holder = shares_.NewHolder();
  std::vector<NamedJob> withdrawn;
  const std::vector<ShareRange> previous = WithdrawJobs(queue.get(), jobs, holder, &withdrawn);
  if (withdrawn.empty()) return 0;
  const absl::Status written = WriteCancelled({topic, queue, 0, holder}, withdrawn);
  if (written.ok()) return std::ssize(withdrawn);
  Wakeups wakeups;
  MutexLock lock(&queue->mutex);
  for (const ShareRange& state : previous) {
    if (queue->records.Held(state.begin, holder).has_value()) queue->records.PutBack(state);
  }
  queue->waiters.NotifyLocked(&wakeups);
  return written;
}

absl::Status Queues::WriteCancelled(HeldRecord held, absl::Span<const NamedJob> jobs) {
  Acknowledgements cancelled;
  JobOutcomes outcomes(*environment_.topics, held.queue->key.group);
  for (const NamedJob& job : jobs) {
    held.offset = job.offset;
    EVENTLOG_RETURN_IF_ERROR(cancelled.Add(held).status());
    EVENTLOG_RETURN_IF_ERROR(outcomes.Add(job.id, JobState::kCancelled, 0, ""));
  }
  std::vector<WritePart> parts;
  outcomes.AddParts(&parts);
  return WriteAccepted(std::move(parts), &cancelled);
}

}  // namespace eventlog::inline v1::internal
