#include "engine/maintenance/background_tasks.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "engine/maintenance/checkpointer.h"
#include "engine/maintenance/seal_partitions.h"
#include "eventlog/status_macros.h"
#include "journal/journal.h"
#include "partition/segment_maintenance.h"

namespace eventlog::inline v1::internal {
namespace {

// Delay between a segment roll and the retention check that follows it. The delay limits the rate
// of checkpoints, because each retention check that deletes records makes a checkpoint.
constexpr absl::Duration kAfterRoll = absl::Seconds(1);
// For smaller amounts, rewriting the file's last page would be a large part of the I/O.
constexpr int64_t kMinWritebackBytes = 64 << 10;

}  // namespace

// The tasks ignore errors: either the log is now poisoned, or the next run retries.
BackgroundTasks::BackgroundTasks(const TasksEnvironment& environment)
    : environment_(environment),
      checkpoint_task_(environment_.scheduler->Add([this] { MakeCheckpoint(); })),
      seal_task_(environment_.scheduler->Add([this] { SealAged(); })),
      journal_task_(environment_.scheduler->Add([this] { MaintainJournal(); })),
      keys_task_(environment_.scheduler->Add([this] { IndexKeys(); })),
      new_keys_task_(environment_.scheduler->Add([this] {
        if (IndexNewKeys(1)) environment_.scheduler->Schedule(new_keys_task_, absl::ZeroDuration());
      })),
      writeback_task_(environment_.scheduler->Add(
          [this] { environment_.storage->files()->StartWriteback(kMinWritebackBytes); })) {}

// The journal itself never rejects records for being full. Its size is bounded only because every
// append first calls this function.
absl::Status BackgroundTasks::BeforeAppend(int64_t queued_bytes) {
  if (environment_.options->memory) {
    // A memory log gains no durability from sealing batches. It seals them only if a topic has a
    // retention limit, because retention deletes whole segments.
    if (environment_.retention->is_needed()) ScheduleAging();
    ScheduleAfterRoll();
    return absl::OkStatus();
  }
  const JournalFiles& files = journal()->files();
  if (environment_.checkpointer->IsJournalAtTarget() || files.WantsSpare() || files.MustReuse()) {
    EVENTLOG_RETURN_IF_ERROR(AwaitJournalSpace(queued_bytes));
  }
  ScheduleAging();
  return absl::OkStatus();
}

absl::Status BackgroundTasks::AwaitJournalSpace(int64_t queued_bytes) {
  Checkpointer* const checkpointer = environment_.checkpointer;
  if (!journal_scheduled_.load() && !journal_scheduled_.exchange(true)) {
    environment_.scheduler->Schedule(journal_task_, absl::ZeroDuration());
  }
  if (journal()->files().MustReuse()) return checkpointer->FreeJournal();
  if (!journal()->IsHalfFull()) return absl::OkStatus();
  // Throttling helps only if another thread makes the checkpoint.
  const bool has_space = environment_.scheduler->callers_run_tasks()
                             ? !journal()->IsFull()
                             : checkpointer->throttle()->Admit(queued_bytes);
  return has_space ? absl::OkStatus() : checkpointer->FreeJournal();
}

void BackgroundTasks::ScheduleFor(const TopicConfig& config) {
  // A memory log seals batches only for retention.
  if (environment_.retention->ScheduleFor(config) && environment_.options->memory) ScheduleAging();
}

// Schedules the tasks that later seal new records and make a checkpoint. Call it before writing.
void BackgroundTasks::ScheduleAging() {
  ScheduleAfterRoll();
  if (!written_since_aging_.load(std::memory_order_relaxed)) written_since_aging_.store(true);
  // Both atomics use sequentially consistent ordering, here and in SealAged. So either SealAged
  // sees written_since_aging_ set, or this thread sees aging_scheduled_ cleared. One of the two
  // then schedules the tasks.
  if (aging_scheduled_.load() || aging_scheduled_.exchange(true)) return;
  ScheduleAgingTasks();
}

void BackgroundTasks::ScheduleAgingTasks() {
  environment_.scheduler->Schedule(seal_task_, environment_.options->tuning.batch_age);
  SchedulePeriodicCheckpoint();
}

void BackgroundTasks::SchedulePeriodicCheckpoint() const {
  environment_.scheduler->Schedule(checkpoint_task_,
                                   environment_.options->tuning.checkpoint_interval);
}

void BackgroundTasks::ScheduleAfterRoll() {
  std::atomic<bool>& rolled = environment_.partition_events->rolled;
  if (!rolled.load(std::memory_order_relaxed) || !rolled.exchange(false)) return;
  // In a memory log, the checkpoint task deletes old records of the internal topics.
  if (environment_.options->memory) environment_.scheduler->Schedule(checkpoint_task_, kAfterRoll);
  const std::vector<std::shared_ptr<Partition>> partitions = environment_.topics->Partitions();
  if (std::any_of(partitions.begin(), partitions.end(),
                  [](const auto& partition) { return partition->config().has_keys; })) {
    ScheduleKeyIndexing();
  }
  environment_.retention->ScheduleWithin(kAfterRoll);
}

void BackgroundTasks::MakeCheckpoint() {
  // Make the next append schedule the next checkpoint, even if the seal task is still pending.
  aging_scheduled_.store(false);
  Checkpointer* const checkpointer = environment_.checkpointer;
  const absl::Status made =
      needs_checkpoint_.exchange(false) ? checkpointer->Make() : checkpointer->MakePeriodic();
  if (made.ok() && !environment_.options->memory && IndexNewKeys(1)) {
    environment_.scheduler->Schedule(new_keys_task_, absl::ZeroDuration());
  }
  // Retry after a full disk. A large journal shrinks at a checkpoint once the log is idle.
  const bool again = !made.ok() || journal()->files().bytes() > kSmallJournalBytes;
  if (again && !environment_.health->poisoned()) ScheduleCheckpoint();
}

void BackgroundTasks::MaintainJournal() {
  journal_scheduled_.store(false);
  if (environment_.health->poisoned()) return;
  static_cast<void>(environment_.checkpointer->FreeJournalAtTarget());
  journal()->PrepareSpare();
}

void BackgroundTasks::SealAged() {
  aging_scheduled_.store(false);
  const bool written = written_since_aging_.exchange(false);
  const absl::StatusOr<bool> left = SealOlderThan(environment_.options->tuning.batch_age);
  // Schedule another run for batches that are not yet old enough to seal, because there may be no
  // further append that would schedule it.
  const bool again = written || !left.ok() || *left;
  if (again && !environment_.health->poisoned() && !aging_scheduled_.exchange(true))
    ScheduleAgingTasks();
}

absl::StatusOr<bool> BackgroundTasks::SealOlderThan(absl::Duration age) {
  EVENTLOG_RETURN_IF_ERROR(environment_.health->Check());
  const std::vector<std::shared_ptr<Partition>> partitions = environment_.topics->Partitions();
  std::vector<std::shared_ptr<Partition>> aged;
  bool has_younger = false;
  for (const auto& partition : partitions) {
    const std::optional<absl::Duration> unsealed = partition->UnsealedAge();
    if (!unsealed.has_value()) continue;
    if (*unsealed >= age) aged.push_back(partition);
    has_younger = has_younger || *unsealed < age;
  }
  const absl::Status sealed = SealPartitions(aged, *environment_.storage);
  EVENTLOG_RETURN_IF_ERROR(environment_.health->Check());
  for (const auto& partition : partitions) {
    partition->maintenance().RollIfAged();
    partition->maintenance().TrimIfIdle();
  }
  EVENTLOG_RETURN_IF_ERROR(sealed);
  return has_younger;
}

bool BackgroundTasks::IndexNewKeys(int max_partitions) const {
  for (const auto& partition : environment_.topics->Partitions()) {
    if (partition->maintenance().IndexNewKeys() && --max_partitions == 0) return true;
  }
  return false;
}

// Builds the key index of one segment and then reschedules itself, so that other tasks can run in
// between.
void BackgroundTasks::IndexKeys() {
  for (const auto& partition : environment_.topics->Partitions()) {
    if (partition->keys()->BuildNextIndex()) return ScheduleKeyIndexing();
  }
}

}  // namespace eventlog::inline v1::internal
