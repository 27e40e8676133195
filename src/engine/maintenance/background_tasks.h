// The tasks that follow appends: writeback, sealing old batches, making checkpoints, preparing
// journal files and indexing keys. They run on the background thread or in RunMaintenance.
#pragma once

#include <atomic>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/topic_config.h"
#include "engine/maintenance/retention_manager.h"
#include "engine/maintenance/scheduler.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/open_topics.h"

namespace eventlog::inline v1::internal {

class Checkpointer;

// The parts of the log that the BackgroundTasks use. They must outlive them.
struct TasksEnvironment {
  const LogOptions* options = nullptr;
  const Health* health = nullptr;
  Scheduler* scheduler = nullptr;
  PartitionEvents* partition_events = nullptr;
  const LogStorage* storage = nullptr;
  const OpenTopics* topics = nullptr;
  Checkpointer* checkpointer = nullptr;
  RetentionManager* retention = nullptr;
};

// Thread-safe.
class BackgroundTasks {
 public:
  explicit BackgroundTasks(const TasksEnvironment& environment);

  // Waits for space in the journal, and schedules the tasks that new records will need. Call it
  // before appending records. For `queued_bytes`, see WriteThrottle::Admit. Can fail with
  // ResourceExhausted (kDiskFull).
  absl::Status BeforeAppend(int64_t queued_bytes = 0);
  // Schedules the tasks that a new or altered topic needs.
  void ScheduleFor(const TopicConfig& config);
  // Makes a checkpoint within `checkpoint_interval`.
  void ScheduleCheckpoint() {
    needs_checkpoint_.store(true);
    SchedulePeriodicCheckpoint();
  }
  void ScheduleKeyIndexing() { environment_.scheduler->Schedule(keys_task_, absl::ZeroDuration()); }
  void ScheduleWriteback() {
    environment_.scheduler->Schedule(writeback_task_, absl::ZeroDuration());
  }
  // Indexes the newest keys of at most `max_partitions`. Returns whether more may remain.
  bool IndexNewKeys(int max_partitions) const;

 private:
  Journal* journal() const { return environment_.storage->journal(); }
  absl::Status AwaitJournalSpace(int64_t queued_bytes);
  void SchedulePeriodicCheckpoint() const;
  void ScheduleAging();
  void ScheduleAgingTasks();
  void ScheduleAfterRoll();
  void MakeCheckpoint();
  void MaintainJournal();
  void SealAged();
  absl::StatusOr<bool> SealOlderThan(absl::Duration age);
  void IndexKeys();

  const TasksEnvironment environment_;
  const Scheduler::TaskId checkpoint_task_;
  const Scheduler::TaskId seal_task_;
  const Scheduler::TaskId journal_task_;
  const Scheduler::TaskId keys_task_;
  const Scheduler::TaskId new_keys_task_;
  const Scheduler::TaskId writeback_task_;
  std::atomic<bool> needs_checkpoint_{false};  // Checkpointer::MakePeriodic is not enough
  std::atomic<bool> journal_scheduled_{false};
  std::atomic<bool> aging_scheduled_{false};
  std::atomic<bool> written_since_aging_{false};
};

}  // namespace eventlog::inline v1::internal
