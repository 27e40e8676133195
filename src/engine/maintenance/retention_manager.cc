#include "engine/maintenance/retention_manager.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "base/error.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/maintenance/expired_records.h"
#include "engine/topics/topic_state.h"
#include "engine/transactions/producer_snapshots.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "fmt/ranges.h"
#include "format/catalog_file.h"
#include "format/change.h"
#include "partition/segment_maintenance.h"
#include "segment/segment.h"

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

// Whether the record at `offset` has a timestamp in the future, as a delayed job does.
bool IsInFuture(Partition* partition, int64_t offset, const LogTime& time) {
  return partition->OffsetForTimestamp(time.Now().wall_ms + 1, offset).value_or(-1) == offset;
}

}  // namespace

// What one run of retention does in a partition.
struct RetentionManager::Deletion {
  // The unfinished records of a queue or of a holder that are deleted.
  struct Loss {
    std::string group;
    int64_t count = 0;
    std::shared_ptr<ShareQueue> queue = {};  // null for a consumer group
  };
  LogStart log_start;
  std::vector<Loss> losses = {};
  std::vector<Holder> delaying = {};  // the groups for which expired records are kept
  bool erases = false;                // the topic has an erasure deadline
};

RetentionManager::RetentionManager(const RetentionEnvironment& environment)
    : environment_(environment), task_(environment_.scheduler->Add([this] { Retain(); })) {}

absl::Status RetentionManager::AdvanceLogStarts(absl::Span<const LogStart> log_starts) {
  std::vector<ChangedLogStart> changed;
  for (const LogStart& start : log_starts) {
    const absl::Status saved = environment_.producers->Extend(start.partition.get(), start.offset);
    if (!IsDiskFull(saved)) EVENTLOG_RETURN_IF_ERROR(saved);  // only the deletion can free space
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
  return partition->maintenance().RemoveBelowLogStart();  // reports files that could not be deleted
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

std::vector<HeldRecords> RetentionManager::CountHeld() const {
  const Holds holds(environment_.offsets, environment_.shares);
  std::vector<HeldRecords> held;
  for (const auto& [name, topic] : environment_.topics->all()) {
    const TopicConfig config = topic->config();
    std::vector<Watermarks> partitions;
    for (const auto& partition : topic->partitions()) {
      partitions.push_back({.log_start_offset = partition->log_start_offset(),
                            .high_watermark = partition->high_watermark()});
    }
    for (HeldRecords& each : holds.Count({name, topic->id(), &config}, partitions)) {
      held.push_back(std::move(each));
    }
  }
  return held;
}

std::string RetentionManager::DescribeHolders() const {
  constexpr std::size_t kMostNamed = 3;
  std::multimap<int64_t, std::string, std::greater<>> by_count;
  for (const HeldRecords& held : CountHeld()) {
    if (held.count == 0) continue;
    by_count.emplace(held.count, fmt::format("group {} holds {} unfinished records of topic {}",
                                             held.group, held.count, held.topic));
  }
  std::vector<std::string> phrases;
  for (auto& [count, phrase] : by_count) {
    if (phrases.size() < kMostNamed) phrases.push_back(std::move(phrase));
  }
  if (phrases.empty()) return DescribeLargestTopic();
  return fmt::format("{}", fmt::join(phrases, ", "));
}

std::string RetentionManager::DescribeLargestTopic() const {
  std::pair<int64_t, std::string> largest;
  for (const auto& [name, topic] : environment_.topics->all()) {
    int64_t bytes = 0;
    for (const auto& partition : topic->partitions()) bytes += partition->bytes();
    if (bytes > largest.first && !IsReservedTopic(name)) largest = {bytes, name};
  }
  if (largest.first == 0) return "";
  return fmt::format(
      "no group holds records back, and the largest topic, {}, keeps {} bytes: to delete its "
      "records sooner, lower its retention and segment size, or its Python queue's `keep`",
      largest.second, largest.first);
}

// Every holder delays retention by time, and the groups in retain.for.groups also retention by
// size. None delays it beyond retain.for.groups.bytes.
absl::StatusOr<RetentionManager::Deletion> RetentionManager::Plan(
    std::shared_ptr<Partition> partition, const Holds& holds, const HeldTopic& topic,
    absl::Span<const Holder> holders) const {
  const TopicConfig& config = *topic.config;
  const LogTime& time = *environment_.time;
  EVENTLOG_ASSIGN_OR_RETURN(
      int64_t by_time, ExpiredBelow(partition.get(), {.retention_ms = config.retention_ms}, time));
  EVENTLOG_ASSIGN_OR_RETURN(
      int64_t by_size,
      ExpiredBelow(partition.get(), {.retention_bytes = config.retention_bytes}, time));
  const int64_t expired_by_time = by_time;
  const int64_t expired = std::max(by_time, by_size);
  const int64_t start = partition->log_start_offset();
  const int32_t number = partition->name().identity.partition;
  const int64_t bound = config.retain_for_groups_bytes == kUnlimited
                            ? 0
                            : StartOfLast(*partition, config.retain_for_groups_bytes);
  std::vector<int64_t> nexts;
  for (const Holder& holder : holders) {
    nexts.push_back(std::max(holds.NextOf(holder.group, topic, number), start));
    by_time = std::min(by_time, std::max(nexts.back(), bound));
    if (holder.is_named) by_size = std::min(by_size, std::max(nexts.back(), bound));
  }
  const int64_t below = std::max(by_time, by_size);
  Deletion deletion = {.log_start = {std::move(partition), below},
                       .erases = config.max_compaction_lag_ms != kUnlimited};
  for (std::size_t i = 0; i < holders.size(); ++i) {
    const std::string& group = holders[i].group;
    const bool is_queue = environment_.shares->Find({group, topic.id, number}) != nullptr;
    const bool has_worker = is_queue && environment_.offsets->IsActive(group);  // a delay is normal
    const int64_t needed = std::max(nexts[i], below);
    if (!has_worker && needed < (holders[i].is_named ? expired : expired_by_time)) {
      // No worker could finish a job that is not due. A work queue has no committed offsets.
      const bool is_early = environment_.offsets->Committed(group).empty() &&
                            IsInFuture(deletion.log_start.partition.get(), needed, time);
      if (!is_early) deletion.delaying.push_back(holders[i]);
    }
    if (nexts[i] < below && !is_queue) deletion.losses.push_back({group, below - nexts[i]});
  }
  if (below <= start) return deletion;
  for (const auto& queue : environment_.shares->QueuesOf(topic.id, number)) {
    const int64_t count = environment_.shares->CountUnfinished(queue->key, start, below);
    if (count > 0) deletion.losses.push_back({queue->key.group, count, queue});
  }
  return deletion;
}

void RetentionManager::ReportLosses(const Deletion& deletion) const {
  const PartitionName& name = deletion.log_start.partition->name();
  for (const Deletion::Loss& loss : deletion.losses) {
    if (loss.queue != nullptr) loss.queue->expired.fetch_add(loss.count);
    environment_.notifier->events()->Push(
        {.kind = LogEvent::Kind::kUnreadDeleted,
         .topic = name.topic,
         .partition = name.identity.partition,
         .message =
             fmt::format("retention has deleted unfinished {} of group {}: {} below offset {}",
                         loss.queue != nullptr ? "jobs" : "records", loss.group, loss.count,
                         deletion.log_start.offset)});
  }
}

void RetentionManager::ReportDelays(absl::Span<const Deletion> deletions) {
  const auto reported = std::exchange(delaying_, {});
  for (const Deletion& deletion : deletions) {
    const std::string& topic = deletion.log_start.partition->name().topic;
    for (const auto& [group, is_named] : deletion.delaying) {
      const auto [delay, is_first] = delaying_.emplace(group, topic);
      if (!is_first || reported.contains(*delay)) continue;
      environment_.notifier->events()->Push(
          {.kind = LogEvent::Kind::kRetentionHeld,
           .topic = topic,
           .message =
               fmt::format("retention keeps expired records of topic {}, because group {} "
                           "has not finished them; if the group is unused, {}",
                           topic, group,
                           is_named ? "delete it and remove it from the topic's retain.for.groups"
                                    : "delete it")});
    }
  }
}

void RetentionManager::Retain() {
  CheckTopicsAndSchedule(environment_.options->tuning.retention_check_interval);
  if (environment_.health->poisoned()) return;
  environment_.compactor->RollOverdueSegments();
  environment_.compactor->Schedule();  // each replica compacts independently
  if (!environment_.role->CheckWritable().ok()) return;
  const Holds holds(environment_.offsets, environment_.shares);
  std::vector<Deletion> deletions;
  for (const auto& [name, topic] : environment_.topics->all()) {
    const TopicConfig config = topic->config();
    if (!RetentionLimits{config.retention_ms, config.retention_bytes}.any()) continue;
    const HeldTopic held = {name, topic->id(), &config};
    const std::vector<Holder> holders = holds.Of(held);
    for (const auto& partition : topic->partitions()) {
      // Remove segments that an earlier run could not remove.
      static_cast<void>(partition->maintenance().RemoveBelowLogStart());
      auto deletion = Plan(partition, holds, held, holders);
      if (deletion.ok()) deletions.push_back(*std::move(deletion));
    }
  }
  ReportDelays(deletions);
  std::erase_if(deletions, [](const Deletion& deletion) {
    return deletion.log_start.offset <= deletion.log_start.partition->log_start_offset();
  });
  std::vector<LogStart> log_starts;
  log_starts.reserve(deletions.size());
  for (const Deletion& deletion : deletions) log_starts.push_back(deletion.log_start);
  // Ignore errors: either the log is now poisoned, or the next run retries.
  if (log_starts.empty() || !AdvanceLogStarts(log_starts).ok()) return;
  for (const Deletion& deletion : deletions) {
    // A topic with max.compaction.lag.ms promises that old values are erased within a deadline.
    // That also applies when retention deletes them before compaction does, so schedule an erasure.
    if (deletion.erases) environment_.eraser->Schedule();
    ReportLosses(deletion);
  }
}

}  // namespace eventlog::inline v1::internal
