// Deletes the oldest records, for a topic's retention limits or for Topic::DeleteRecords.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "catalog/topic_config.h"
#include "engine/maintenance/compactor.h"
#include "engine/maintenance/eraser.h"
#include "engine/maintenance/scheduler.h"
#include "engine/notifier.h"
#include "engine/replicas/replicator.h"
#include "engine/role.h"
#include "engine/topics/checkpointed_topic.h"
#include "engine/topics/open_topics.h"
#include "group/holds.h"
#include "group/offset_store.h"
#include "group/share_groups.h"

namespace eventlog::inline v1::internal {

class Checkpointer;
class ProducerSnapshots;

// The parts of the log that the RetentionManager uses. They must outlive it.
struct RetentionEnvironment {
  const LogOptions* options = nullptr;
  const LogTime* time = nullptr;
  const Health* health = nullptr;
  Scheduler* scheduler = nullptr;
  Notifier* notifier = nullptr;
  const LogRole* role = nullptr;
  const Replicator* replicator = nullptr;
  const OpenTopics* topics = nullptr;
  const OffsetStore* offsets = nullptr;
  const ShareGroups* shares = nullptr;
  Checkpointer* checkpointer = nullptr;
  Eraser* eraser = nullptr;
  Compactor* compactor = nullptr;
  ProducerSnapshots* producers = nullptr;
};

// Thread-safe.
class RetentionManager {
 public:
  explicit RetentionManager(const RetentionEnvironment& environment);

  // Deletes the records before `offset`, which is at most the high watermark. Does not erase them
  // from the journal (see Eraser). Blocks and fails like Topic::DeleteRecords.
  absl::Status DeleteRecords(const std::shared_ptr<Partition>& partition, int64_t offset);

  // Whether any topic has a retention limit or is compacted, and so needs the retention task.
  bool is_needed() const { return is_needed_.load(std::memory_order_relaxed); }
  // Recomputes is_needed from all topics, and if it is true, schedules the task.
  void CheckTopicsAndSchedule(absl::Duration delay);
  // Schedules the task if a new or altered topic needs it, and returns whether it does.
  bool ScheduleFor(const TopicConfig& config);
  // Schedules the task if is_needed. It runs within `delay` or retention_check_interval.
  void ScheduleWithin(absl::Duration delay);
  // Runs the task on this thread, even if it is not due.
  void RunNow() { environment_.scheduler->RunNow(task_); }

  // Return the groups for which cleanup waits, as numbers or as a phrase for an error message. The
  // phrase names those that hold the most, or the largest topic if no record is held. The caller
  // must hold no lock.
  std::vector<HeldRecords> CountHeld() const;
  std::string DescribeHolders() const;

 private:
  struct Deletion;

  std::string DescribeLargestTopic() const;
  absl::Status AdvanceLogStarts(absl::Span<const LogStart> log_starts);
  absl::StatusOr<Deletion> Plan(std::shared_ptr<Partition> partition, const Holds& holds,
                                const HeldTopic& topic, absl::Span<const Holder> holders) const;
  void ReportLosses(const Deletion& deletion) const;
  void ReportDelays(absl::Span<const Deletion> deletions);
  void Retain();

  const RetentionEnvironment environment_;
  const Scheduler::TaskId task_;
  std::atomic<bool> is_needed_{false};
  // The groups and topics for which the last run kept expired records. Used by the task only.
  std::set<std::pair<std::string, std::string>> delaying_;
};

}  // namespace eventlog::inline v1::internal
