#include "engine/maintenance/retention_manager.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "engine/maintenance/retention_rules.h"
#include "engine/topics/topic_state.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/change.h"

namespace eventlog::inline v1::internal {
namespace {

RetentionLimits LimitsOf(const Partition& partition) {
  const PartitionConfig config = partition.config();
  return {config.retention_ms, config.retention_bytes};
}

// Returns the log start offset that limits the partition to `max_bytes`, in whole segments.
int64_t StartOfLast(const Partition& partition, int64_t max_bytes) {
  const std::vector<std::shared_ptr<Segment>> segments = partition.segments();
  int64_t bytes = 0;
  for (const auto& segment : segments) bytes += segment->end_position();
  std::size_t first = 0;
  for (; first + 1 < segments.size() && bytes > max_bytes; ++first) {
    bytes -= segments[first]->end_position();
  }
  return segments.empty() ? 0 : segments[first]->base_offset();
}

absl::StatusOr<LogStart> RetainedLogStart(std::shared_ptr<Partition> partition, int64_t now_ms) {
  const RetentionView view = partition->retention_view();
  std::vector<RetainedPartition::Segment> segments;
  for (const auto& segment : view.segments) {
    segments.push_back({segment->base_offset(), segment->end_position()});
  }
  EVENTLOG_ASSIGN_OR_RETURN(
      const int64_t offset,
      RetainedFrom(LimitsOf(*partition), now_ms,
                   {segments, view.log_start, view.high_watermark, view.newest_append_ms},
                   [&](std::size_t i) -> absl::StatusOr<int64_t> {
                     auto created_ms = view.segments[i]->CreatedMs();
                     partition->RecordCorruption(created_ms.status());
                     // If the segment header is corrupt, return 0 for an unknown creation time.
                     // Retention then uses the creation time of a later segment. `eventlog verify`
                     // reports the corruption.
                     if (IsDamage(created_ms.status())) return 0;
                     return created_ms;
                   }));
  return LogStart{std::move(partition), offset};
}

}  // namespace

RetentionManager::RetentionManager(const RetentionEnvironment& environment)
    : environment_(environment), task_(environment_.scheduler->Add([this] { Retain(); })) {}

absl::Status RetentionManager::AdvanceLogStarts(absl::Span<const LogStart> log_starts) {
  std::vector<ChangedLogStart> changed;
  for (const LogStart& start : log_starts) {
    const PartitionName& name = start.partition->name();
    changed.push_back({name.topic_id, name.identity.partition, start.offset});
  }
  return environment_.replicator->Replicate(
      EncodeChange(changed), [&] { return environment_.checkpointer->DeleteBelow(log_starts); });
}

absl::Status RetentionManager::DeleteRecords(const std::shared_ptr<Partition>& partition,
                                             int64_t offset) {
  EVENTLOG_RETURN_IF_ERROR(environment_.role->CheckWritable());
  if (offset > partition->log_start_offset()) {
    const LogStart log_start = {partition, offset};
    EVENTLOG_RETURN_IF_ERROR(AdvanceLogStarts({&log_start, 1}));
  }
  return partition->RemoveBelowLogStart();  // reports files that could not be deleted
}

void RetentionManager::CheckTopicsAndSchedule(absl::Duration delay) {
  const std::vector<std::shared_ptr<Partition>> partitions = environment_.topics->Partitions();
  const bool any = std::any_of(partitions.begin(), partitions.end(), [](const auto& partition) {
    return LimitsOf(*partition).any() || partition->config().is_compacted;
  });
  is_needed_.store(any, std::memory_order_relaxed);
  if (any) environment_.scheduler->Schedule(task_, delay);
}

bool RetentionManager::ScheduleFor(const TopicConfig& config) {
  const bool any = RetentionLimits{config.retention_ms, config.retention_bytes}.any();
  if (!any && config.cleanup_policy == CleanupPolicy::kDelete) return false;
  is_needed_.store(true, std::memory_order_relaxed);
  environment_.scheduler->Schedule(task_, environment_.options->tuning.retention_check_interval);
  return true;
}

void RetentionManager::ScheduleWithin(absl::Duration delay) {
  if (!is_needed()) return;
  environment_.scheduler->Schedule(
      task_, std::min(delay, environment_.options->tuning.retention_check_interval));
}

// Lowers the new log start offset so that retention keeps the records that the groups in
// retain_for_groups have not committed yet. Keeps at most retain_for_groups_bytes for them. Returns
// the name of a group that loses unread records because of that limit, or an empty string.
std::string RetentionManager::WaitForGroups(LogStart* log_start) const {
  const Partition& partition = *log_start->partition;
  const auto topic = environment_.topics->Find(partition.name().topic);
  if (!topic.ok()) return {};
  const TopicConfig config = (*topic)->config();
  const PartitionName& name = partition.name();
  const int32_t number = name.identity.partition;
  std::string slowest;
  int64_t unread = log_start->offset;
  for (const std::string& group : config.retain_for_groups) {
    std::optional<int64_t> done = environment_.shares->StartOf({group, name.topic_id, number});
    if (!done.has_value()) {
      const auto committed =
          environment_.offsets->Committed(OffsetCommitKey{group, name.topic, number});
      if (committed.has_value()) done = committed->offset;
    }
    const int64_t next = done.value_or(partition.log_start_offset());
    if (next >= unread) continue;
    unread = next;
    slowest = group;
  }
  if (slowest.empty()) return {};
  const bool is_bounded = config.retain_for_groups_bytes != kUnlimited;
  const int64_t held =
      is_bounded ? std::max(unread, StartOfLast(partition, config.retain_for_groups_bytes))
                 : unread;
  log_start->offset = std::min(log_start->offset, held);
  return log_start->offset > unread ? slowest : std::string();
}

std::vector<RetentionManager::ExpiredJobs> RetentionManager::FindExpiredJobs(
    const LogStart& log_start) const {
  const Partition& partition = *log_start.partition;
  const PartitionName& name = partition.name();
  std::vector<ExpiredJobs> expired;
  for (const auto& queue : environment_.shares->QueuesOf(name.topic_id, name.identity.partition)) {
    const int64_t count = environment_.shares->CountUnfinished(
        queue->key, partition.log_start_offset(), log_start.offset);
    if (count > 0) expired.push_back({queue, count, log_start.offset});
  }
  return expired;
}

void RetentionManager::Report(const PartitionName& name, const ExpiredJobs& jobs) const {
  environment_.notifier->events()->Push(
      {.kind = LogEvent::Kind::kUnreadDeleted,
       .topic = name.topic,
       .partition = name.identity.partition,
       .message = fmt::format("retention has deleted unfinished jobs of group {}: {} below offset "
                              "{}; to keep such jobs, add the group to retain.for.groups",
                              jobs.queue->key.group, jobs.count, jobs.below)});
}

void RetentionManager::Retain() {
  CheckTopicsAndSchedule(environment_.options->tuning.retention_check_interval);
  if (environment_.health->poisoned()) return;
  environment_.compactor->RollOverdueSegments();
  environment_.compactor->Schedule();  // each replica compacts independently
  if (!environment_.role->CheckWritable().ok()) return;
  std::vector<LogStart> log_starts;
  std::vector<std::string> losers;  // for each of log_starts, the result of WaitForGroups
  std::vector<std::vector<ExpiredJobs>> expired;  // for each of log_starts
  for (const auto& partition : environment_.topics->Partitions()) {
    if (!LimitsOf(*partition).any()) continue;
    // Remove segments that an earlier run could not remove.
    static_cast<void>(partition->RemoveBelowLogStart());
    auto log_start = RetainedLogStart(partition, environment_.time->NowMs());
    if (!log_start.ok()) continue;
    std::string loser = WaitForGroups(&*log_start);
    if (log_start->offset <= partition->log_start_offset()) continue;
    expired.push_back(FindExpiredJobs(*log_start));
    log_starts.push_back(*std::move(log_start));
    losers.push_back(std::move(loser));
  }
  // Ignore errors: either the log is now poisoned, or the next run retries.
  if (log_starts.empty() || !AdvanceLogStarts(log_starts).ok()) return;
  for (std::size_t i = 0; i < losers.size(); ++i) {
    const PartitionName& name = log_starts[i].partition->name();
    // A topic with max.compaction.lag.ms promises that old values are erased within a deadline.
    // That also applies when retention deletes them before compaction does, so schedule an erasure.
    const auto topic = environment_.topics->Find(name.topic);
    if (topic.ok() && (*topic)->config().max_compaction_lag_ms != kUnlimited)
      environment_.eraser->Schedule();
    for (const ExpiredJobs& jobs : expired[i]) {
      jobs.queue->expired.fetch_add(jobs.count);
      if (jobs.queue->key.group != losers[i]) Report(name, jobs);  // a loser is reported below
    }
    if (losers[i].empty()) continue;
    environment_.notifier->events()->Push(
        {.kind = LogEvent::Kind::kUnreadDeleted,
         .topic = name.topic,
         .partition = name.identity.partition,
         .message = fmt::format("deleted records below offset {} that group {} has not "
                                "committed, because retain.for.groups.bytes was reached",
                                log_starts[i].offset, losers[i])});
  }
}

}  // namespace eventlog::inline v1::internal
