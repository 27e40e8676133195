// Makes checkpoints, and defines the tasks that run on the background thread or in RunMaintenance.
#include <algorithm>
#include <map>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "engine/engine.h"
#include "partition/carry_over.h"

namespace eventlog::inline v1::internal {
namespace {

// Delay between a segment roll and the retention check that follows it. The delay limits the rate
// of checkpoints, because each retention check that deletes records makes a checkpoint.
constexpr absl::Duration kAfterRoll = absl::Seconds(1);

}  // namespace

void Engine::AddTasks() {
  send_task_ = scheduler_->Add([this] { sender_.Run(); });
  // The tasks ignore errors: either the log is now poisoned, or the next run retries.
  checkpoint_task_ = scheduler_->Add([this] {
    const bool again = !MakeCheckpoint().ok() && !health_.poisoned();  // retry after a full disk
    if (again) scheduler_->Schedule(checkpoint_task_, options_.tuning.checkpoint_interval);
  });
  seal_task_ = scheduler_->Add([this] { static_cast<void>(SealAged()); });
  journal_task_ = scheduler_->Add([this] { MaintainJournal(); });
  retention_task_ = scheduler_->Add([this] { Retain(); });
  keys_task_ = scheduler_->Add([this] { IndexKeys(); });
  groups_.AddTask(scheduler_.get());
  wake_task_ = scheduler_->Add([this] { sleepers_.Notify(); });
  replica_task_ =
      scheduler_->Add([this] { scheduler_->Schedule(replica_task_, replicas_->RunDue()); });
}

// The scheduler calls this without a lock, so callbacks may run here.
void Engine::AfterTask() {
  DispatchEvents();
  sender_.Deliver();
}

void Engine::DispatchEvents() {
  if (health_.poisoned() && !poisoning_reported_.exchange(true)) {
    events_.Push({.kind = LogEvent::Kind::kPoisoned,
                  .message = std::string(ToStd(health_.Check().message()))});
    guests_.Notify();
  }
  events_.Deliver();
  if (news_.refused.load(std::memory_order_relaxed) && news_.refused.exchange(false)) {
    sender_.ScheduleAll();
  }
}

// The journal itself never rejects records for being full. Its size is bounded only because every
// append first calls this function, which makes a checkpoint if the journal is full.
absl::Status Engine::EnsureJournalSpace() {
  EVENTLOG_RETURN_IF_ERROR(CheckWritable());
  return ReclaimJournalSpace();
}

absl::Status Engine::ReclaimJournalSpace() {
  if (options_.memory) {
    // A memory log gains no durability from sealing batches. It seals them only if a topic has a
    // retention limit, because retention deletes whole segments.
    if (has_retention_.load(std::memory_order_relaxed)) ScheduleAging();
    ScheduleAfterRoll();
    return absl::OkStatus();
  }
  if (journal_->IsFull()) EVENTLOG_RETURN_IF_ERROR(FreeJournal(/*only_if_full=*/true));
  if (journal_->WantsCheckpoint() || journal_->WantsSpare()) {
    scheduler_->Schedule(journal_task_, absl::ZeroDuration());
  }
  ScheduleAging();
  return absl::OkStatus();
}

// Schedules the tasks that later seal new records and make a checkpoint. Call it before writing.
void Engine::ScheduleAging() {
  ScheduleAfterRoll();
  if (!written_since_aging_.load(std::memory_order_relaxed)) written_since_aging_.store(true);
  // Both atomics use sequentially consistent ordering, here and in SealAged. So either SealAged
  // sees written_since_aging_ set, or this thread sees aging_scheduled_ cleared. One of the two
  // then schedules the tasks.
  if (aging_scheduled_.load() || aging_scheduled_.exchange(true)) return;
  ScheduleAgingTasks();
}

void Engine::ScheduleAgingTasks() {
  scheduler_->Schedule(seal_task_, options_.tuning.batch_age);
  scheduler_->Schedule(checkpoint_task_, options_.tuning.checkpoint_interval);
}

void Engine::ScheduleAfterRoll() {
  if (!news_.rolled.load(std::memory_order_relaxed) || !news_.rolled.exchange(false)) return;
  // In a memory log, the checkpoint task runs TrimInternalTopicsInMemory.
  if (options_.memory) scheduler_->Schedule(checkpoint_task_, kAfterRoll);
  const std::vector<std::shared_ptr<Partition>> partitions = topics_.Partitions();
  if (std::any_of(partitions.begin(), partitions.end(),
                  [](const auto& partition) { return partition->config().has_keys; })) {
    scheduler_->Schedule(keys_task_, absl::ZeroDuration());
  }
  if (!has_retention_.load(std::memory_order_relaxed)) return;
  scheduler_->Schedule(retention_task_,
                       std::min(kAfterRoll, options_.tuning.retention_check_interval));
}

void Engine::MaintainJournal() {
  if (health_.poisoned()) return;
  static_cast<void>(FreeJournal(/*only_if_full=*/false));
  journal_->PrepareSpare();
}

absl::Status Engine::SealAged() {
  aging_scheduled_.store(false);
  const bool written = written_since_aging_.exchange(false);
  const absl::StatusOr<bool> left = SealOlderThan(options_.tuning.batch_age);
  // Schedule another run for batches that are not yet old enough to seal, because there may be no
  // further append that would schedule it.
  const bool again = written || !left.ok() || *left;
  if (again && !health_.poisoned() && !aging_scheduled_.exchange(true)) ScheduleAgingTasks();
  return left.status();
}

absl::StatusOr<bool> Engine::SealOlderThan(absl::Duration age) {
  absl::Status status = health_.Check();
  bool left = false;
  for (const auto& partition : topics_.Partitions()) {
    if (health_.poisoned()) break;
    const absl::StatusOr<bool> left_there = partition->SealOlderThan(age);
    status.Update(left_there.status());  // a failure must not block the other partitions
    left = left || (left_there.ok() && *left_there);
  }
  EVENTLOG_RETURN_IF_ERROR(status);
  return left;
}

// Builds the key index of one segment and then reschedules itself, so that other tasks can run in
// between.
void Engine::IndexKeys() {
  for (const auto& partition : topics_.Partitions()) {
    if (partition->IndexKeys()) return scheduler_->Schedule(keys_task_, absl::ZeroDuration());
  }
}

absl::Status Engine::MakeCheckpoint(absl::Span<const LogStart> log_starts) {
  if (options_.memory) return TrimInternalTopicsInMemory();
  if (is_read_only()) return ReadOnlyError();
  MutexLock checkpointing(&checkpoint_mutex_);
  return MakeCheckpointLocked(/*max_carried_bytes=*/0, log_starts);
}

absl::Status Engine::FreeJournal(bool only_if_full) {
  MutexLock checkpointing(&checkpoint_mutex_);
  const bool due = only_if_full ? journal_->IsFull() : journal_->WantsCheckpoint();
  if (!due) return absl::OkStatus();  // another thread's checkpoint has freed the space
  return MakeCheckpointLocked(journal_->max_carried_bytes(), {});
}

// Fsyncs the journal and marks the position at which recovery will start. Then seals the records
// before that position into segments, except those that are written to the journal again (see
// partition/carry_over.h).
absl::StatusOr<Journal::Mark> Engine::MarkAndSeal(
    const std::vector<std::shared_ptr<Partition>>& partitions, int64_t max_carried_bytes) {
  CarryOver carried(partitions, max_carried_bytes);
  if (carried.bytes() > 0) journal_->PrepareRoom(carried.group_bytes());
  EVENTLOG_ASSIGN_OR_RETURN(const Journal::Mark mark,
                            journal_->SyncAndMark([&](GroupBuilder* group, int64_t room) {
                              carried.Collect(group, room);
                            }));
  for (const auto& partition : mark.carried ? carried.left() : partitions) {
    EVENTLOG_RETURN_IF_ERROR(partition->SealAll());
  }
  return mark;
}

// The order of the steps matters (R11):
// 1. Snapshot the committed offsets and the state of share groups.
// 2. Fsync the journal, and mark the position at which recovery will start.
// 3. Seal the records before that position, unless they are written to the journal again.
// 4. Fsync the segments and directories.
// 5. Replace the checkpoint file.
// 6. Free the journal files before the marked position.
absl::Status Engine::MakeCheckpointLocked(int64_t max_carried_bytes,
                                          absl::Span<const LogStart> log_starts) {
  EVENTLOG_RETURN_IF_ERROR(health_.Check());
  Checkpoint checkpoint;
  for (CheckpointedTopic* each : checkpointed_) each->Snapshot(&checkpoint);
  const std::vector<std::shared_ptr<Partition>> partitions = topics_.Partitions();
  EVENTLOG_ASSIGN_OR_RETURN(const Journal::Mark mark, MarkAndSeal(partitions, max_carried_bytes));

  checkpoint.log_id = catalog_->log_id();
  checkpoint.generation = generation_;
  checkpoint.leader_epoch = leader_epoch_;
  checkpoint.made = time_.Now();
  StartFrom(mark, &checkpoint);
  std::map<const Partition*, int64_t> log_start_of;
  for (const LogStart& start : log_starts) log_start_of[start.partition.get()] = start.offset;
  const std::vector<LogStart> folded = InternalLogStarts(&checkpoint);
  for (const LogStart& start : folded) log_start_of[start.partition.get()] = start.offset;
  for (const auto& partition : partitions) {
    EVENTLOG_ASSIGN_OR_RETURN(auto entry,
                              partition->SyncForCheckpoint(log_start_of[partition.get()]));
    checkpoint.partitions.push_back(entry);
  }
  EVENTLOG_RETURN_IF_ERROR(journal_->NoteWatermarks());  // R22
  EVENTLOG_RETURN_IF_ERROR(ReplaceCheckpoint(checkpoint));
  journal_->FreeBelow(mark);
  bool may_compact = false;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const bool has_more = partitions[i]->NoteCheckpoint(checkpoint.partitions[i]);
    may_compact = may_compact || (has_more && partitions[i]->config().is_compacted);
  }
  if (may_compact) compactor_->Schedule();
  // Do not delete free journal files if this checkpoint was made because the journal was filling
  // up. The ongoing writes will reuse them.
  if (max_carried_bytes == 0) journal_->Shrink();
  for (const LogStart& start : log_starts) start.partition->SetLogStart(start.offset);
  for (const LogStart& start : folded) {
    start.partition->SetLogStart(start.offset);
    // If a segment cannot be removed now, the next checkpoint or recovery removes it.
    static_cast<void>(start.partition->RemoveBelowLogStart());
  }
  return absl::OkStatus();
}

std::vector<LogStart> Engine::InternalLogStarts(const Checkpoint* checkpoint) const {
  std::vector<LogStart> all;
  for (const CheckpointedTopic* each : checkpointed_) {
    for (LogStart& start : each->Covered(checkpoint)) all.push_back(std::move(start));
  }
  return all;
}

// Deletes the old records of the internal topics in a memory log. Such a log has no checkpoints and
// is never recovered, so a record can be deleted as soon as it is applied to the state in memory.
absl::Status Engine::TrimInternalTopicsInMemory() {
  absl::Status status;
  for (const LogStart& start : InternalLogStarts(nullptr)) {
    status.Update(DeleteRecords(start.partition, start.offset));
  }
  return status;
}

absl::Status Engine::ReplaceCheckpoint(const Checkpoint& checkpoint) {
  absl::Status written = WriteCheckpoint(checkpoint_file_.get(), checkpoint);
  if (written.ok() || IsRefusal(written)) return written;
  return health_.Poison(Health::Failure::kSegment, written);
}

absl::Status Engine::RunMaintenance(absl::Duration budget) {
  if (OwnerClient* const other = owner_client()) {
    // Leave the gate while running the tasks. The send task may wait for the owner, and a thread
    // that waits inside the gate would block a failover.
    {
      const Gate::Outside outside(&gate_);
      scheduler_->RunDue(budget);
    }
    return other->RunMaintenance(budget);
  }
  if (is_read_only()) return read_written_();
  scheduler_->RunDue(budget);
  return health_.Check();
}

}  // namespace eventlog::inline v1::internal
