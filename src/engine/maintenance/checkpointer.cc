#include "engine/maintenance/checkpointer.h"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <map>

#include "base/error.h"
#include "base/no_cancellation.h"
#include "catalog/checkpoint_file.h"
#include "engine/maintenance/seal_partitions.h"
#include "engine/storage/recovery.h"
#include "format/file_names.h"
#include "journal/journal.h"
#include "partition/carry_over.h"
#include "partition/segment_maintenance.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kClosedJournalBytes = 1 << 20;

int64_t WallClockLeadMs(const Checkpoint& checkpoint) {
  return checkpoint.made.wall_ms - checkpoint.made.log_ms;
}

}  // namespace

Checkpointer::Checkpointer(CheckpointerEnvironment environment)
    : environment_(std::move(environment)),
      throttle_(environment_.storage, environment_.topics),
      target_(environment_.options->tuning.journal_bytes, Now()) {}

void Checkpointer::OpenFile() {
  file_ = std::make_unique<ReplacedFile>(environment_.storage->monitored_files(),
                                         CheckpointPath(environment_.options->directory));
}

void Checkpointer::Adopt(const Checkpoint& checkpoint) {
  generation_ = checkpoint.generation;
  leader_epoch_ = checkpoint.leader_epoch;
  wall_clock_lead_ms_ = WallClockLeadMs(checkpoint);
  throttle_.Reset();
}

absl::Status Checkpointer::Make() {
  return environment_.options->memory ? TrimInternalTopicsInMemory()
                                      : MakeWith(Purpose::kOrdinary, {});
}

absl::Status Checkpointer::MakePeriodic() {
  return environment_.options->memory ? TrimInternalTopicsInMemory()
                                      : MakeWith(Purpose::kPeriodic, {});
}

absl::Status Checkpointer::MakeWith(Purpose purpose, absl::Span<const LogStart> log_starts) {
  if (!environment_.role->writes_files()) return ReadOnlyError();
  FairMutexLock lock(&mutex_);
  return MakeLocked(purpose, log_starts);
}

absl::Status Checkpointer::MakeLast() {
  FairMutexLock lock(&mutex_);
  return MakeLocked(Purpose::kClose, {});
}

absl::Status Checkpointer::FreeJournal() {
  FairMutexLock lock(&mutex_);
  if (journal()->IsFull()) return MakeLocked(Purpose::kFreeJournal, {});
  if (!journal()->IsHalfFull() && !journal()->files().MustReuse()) {
    return absl::OkStatus();  // another thread has freed it
  }
  absl::Status freed = MakeLocked(Purpose::kFreeJournal, {});
  if (!IsRefusal(freed)) return freed;
  journal()->NoteReuseAttempt();  // the current file may still have room for records
  return absl::OkStatus();
}

// A closed batch of a checkpointed topic is a reason too, because every write would try to seal it.
bool Checkpointer::IsDueOnFullDisk() const {
  constexpr int64_t kLeastBytes = 32 << 10;
  const int64_t bytes = journal()->files().written_bytes() - attempted_at_bytes_.load();
  if (bytes < kLeastBytes) return false;
  if (4 * bytes >= environment_.storage->reserve()->held_bytes()) return true;
  const std::vector<LogStart> internal = InternalLogStarts(nullptr);
  return std::any_of(internal.begin(), internal.end(),
                     [](const LogStart& each) { return each.partition->has_closed_batches(); });
}

void Checkpointer::FreeJournalOnFullDisk() {
  if (!IsDueOnFullDisk()) return;
  FairMutexLock lock(&mutex_);
  // After an error, the journal may still have room for the write.
  if (IsDueOnFullDisk()) MakeLocked(Purpose::kOrdinary, {}).IgnoreError();
}

absl::Status Checkpointer::FreeJournalAtTarget() {
  FairMutexLock lock(&mutex_);
  const JournalFiles& files = journal()->files();
  const bool is_due = IsJournalAtTarget() &&
                      target_.NeedsCheckpoint(files.live_bytes(), files.limit_bytes(), Now());
  return is_due ? MakeLocked(Purpose::kFreeJournal, {}) : absl::OkStatus();
}

int64_t Checkpointer::JournalBytesAfter(Purpose purpose) {
  if (purpose == Purpose::kClose) return kClosedJournalBytes;
  const bool is_idle = purpose != Purpose::kFreeJournal && target_.LowerIfIdle(Now());
  return is_idle ? kSmallJournalBytes : INT64_MAX;
}

// Fsyncs the journal and marks the position at which recovery will start. Then seals the records
// before that position into segments, except those that are written to the journal again (see
// partition/carry_over.h).
absl::StatusOr<Journal::Mark> Checkpointer::MarkAndSeal(
    const std::vector<std::shared_ptr<Partition>>& partitions, int64_t max_carried_bytes) {
  CarryOver carried(partitions, max_carried_bytes);
  if (carried.bytes() > 0) journal()->PrepareRoom(carried.group_bytes());
  EVENTLOG_ASSIGN_OR_RETURN(const Journal::Mark mark,
                            journal()->SyncAndMark([&](GroupBuilder* group, int64_t room) {
                              carried.Collect(group, room);
                            }));
  EVENTLOG_RETURN_IF_ERROR(
      SealPartitions(mark.carried ? carried.left() : partitions, *environment_.storage));
  return mark;
}

absl::Status Checkpointer::MakeLocked(Purpose purpose, absl::Span<const LogStart> log_starts) {
  attempted_at_bytes_.store(journal()->files().written_bytes());
  const bool is_disk_full = environment_.storage->reserve()->is_disk_full();
  absl::Status made = is_disk_full ? absl::OkStatus() : RunSteps(purpose, log_starts, {});
  if (is_disk_full || IsDiskFull(made)) made = MakeOnFullDisk(purpose, log_starts);
  if (made.ok()) ResizeReserve();
  return made;
}

// Seals only the records of ordinary topics, which no longer grow. Consumers can therefore continue
// indefinitely, even if another program takes every block that the log frees. A replica pauses
// nothing, because it must not reject a change that the others have stored.
absl::Status Checkpointer::MakeOnFullDisk(Purpose purpose, absl::Span<const LogStart> log_starts) {
  Pauses pauses;
  if (environment_.storage->kind() == LogKind::kDisk) {
    for (const LogStart& internal : InternalLogStarts(nullptr)) {
      EVENTLOG_RETURN_IF_ERROR(pauses.emplace_back(internal.partition).AwaitEarlierAppends());
    }
  }
  return environment_.storage->WithReserve([&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return RunSteps(purpose, log_starts, pauses);
  });
}

// A thread applies its records to the state after it has written them, so wait briefly for that. If
// it takes longer, the partition is sealed like any other.
Checkpoint Checkpointer::Snapshot(const Pauses& pauses, std::vector<LogStart>* emptied) const {
  constexpr absl::Duration kLongestWait = absl::Milliseconds(64);
  for (absl::Duration wait = absl::Microseconds(250);; wait *= 2) {
    Checkpoint checkpoint;
    emptied->clear();
    for (CheckpointedTopic* each : environment_.checkpointed) {
      each->Snapshot(&checkpoint);
      if (pauses.empty()) continue;
      for (LogStart& covered : each->Covered(&checkpoint)) {
        const bool is_paused = std::any_of(pauses.begin(), pauses.end(), [&](const auto& pause) {
          return pause.partition() == covered.partition;
        });
        if (is_paused && covered.offset == covered.partition->high_watermark()) {
          emptied->push_back(std::move(covered));
        }
      }
    }
    if (emptied->size() == pauses.size() || wait > kLongestWait) return checkpoint;
    UncancellableSleep(wait);
  }
}

// Shrinking the journal, and compacting a segment that has rolled, also need a new checkpoint. So
// does a step of the wall clock, which a recovery would take for time that has passed.
bool Checkpointer::IsWorthWriting(const Checkpoint& checkpoint,
                                  absl::Span<const std::shared_ptr<Partition>> partitions) const {
  constexpr int64_t kSmallCheckpointBytes = 32 << 10;
  constexpr int64_t kLeastStepMs = 1000;
  const JournalFiles& files = journal()->files();
  if (file_->bytes() <= kSmallCheckpointBytes || files.bytes() > kSmallJournalBytes) return true;
  if (std::abs(WallClockLeadMs(checkpoint) - wall_clock_lead_ms_) > kLeastStepMs) return true;
  int64_t replayed_bytes = files.live_bytes();
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const auto bytes = partitions[i]->maintenance().BytesSinceCheckpoint(checkpoint.partitions[i]);
    if (!bytes.has_value()) return true;
    replayed_bytes += *bytes;
  }
  return replayed_bytes >= file_->bytes();
}

void Checkpointer::ResizeReserve() const {
  if (environment_.options->memory) return;
  int64_t stored_bytes = 0;
  for (const auto& partition : environment_.topics->Partitions())
    stored_bytes += partition->bytes();
  environment_.storage->reserve()->Resize(file_->bytes(), stored_bytes);
}

// The order of the steps matters (R11):
// 1. Snapshot the committed offsets and the state of share groups.
// 2. Fsync the journal, and mark the position at which recovery will start.
// 3. Seal the records before that position, unless they are written to the journal again.
// 4. Fsync the segments and directories.
// 5. Replace the checkpoint file.
// 6. Free the journal files before the marked position.
absl::Status Checkpointer::RunSteps(Purpose purpose, absl::Span<const LogStart> log_starts,
                                    const Pauses& pauses) {
  EVENTLOG_RETURN_IF_ERROR(environment_.health->Check());
  WriteThrottle::Checkpointing checkpointing(&throttle_);
  const absl::Duration begun = Now();
  const int64_t max_carried_bytes =
      purpose == Purpose::kFreeJournal ? journal()->max_carried_bytes() : 0;
  const int64_t journal_bytes = JournalBytesAfter(purpose);
  journal()->PrepareShrink(journal_bytes);
  std::vector<LogStart> emptied;
  Checkpoint checkpoint = Snapshot(pauses, &emptied);
  const std::vector<std::shared_ptr<Partition>> partitions = environment_.topics->Partitions();
  std::vector<std::shared_ptr<Partition>> to_seal = partitions;
  for (const LogStart& start : emptied) std::erase(to_seal, start.partition);
  EVENTLOG_ASSIGN_OR_RETURN(const Journal::Mark mark, MarkAndSeal(to_seal, max_carried_bytes));

  checkpoint.log_id = environment_.storage->catalog()->log_id();
  checkpoint.generation = generation_;
  checkpoint.leader_epoch = leader_epoch_;
  checkpoint.made = environment_.time->Now();
  checkpoint.clock = environment_.time->history();
  checkpoint.needs_erasure = environment_.needs_erasure();
  StartFrom(mark, &checkpoint);
  std::map<const Partition*, int64_t> log_start_of;
  for (const LogStart& start : log_starts) log_start_of[start.partition.get()] = start.offset;
  std::vector<LogStart> internal_starts = InternalLogStarts(&checkpoint);
  internal_starts.insert(internal_starts.end(), emptied.begin(), emptied.end());
  for (const LogStart& start : internal_starts) log_start_of[start.partition.get()] = start.offset;
  checkpoint.partitions.resize(partitions.size());
  const auto sync = [&](std::size_t i) {
    const auto start = log_start_of.find(partitions[i].get());
    EVENTLOG_ASSIGN_OR_RETURN(checkpoint.partitions[i],
                              partitions[i]->maintenance().SyncForCheckpoint(
                                  start == log_start_of.end() ? 0 : start->second));
    return absl::OkStatus();
  };
  EVENTLOG_RETURN_IF_ERROR(RunTasks(environment_.storage->overlap(), partitions.size(), sync));
  EVENTLOG_RETURN_IF_ERROR(journal()->NoteWatermarks());  // R22
  const bool is_optional = purpose == Purpose::kPeriodic && pauses.empty();
  if (is_optional && !IsWorthWriting(checkpoint, partitions)) {
    checkpointing.NoteFreed();  // it has not failed
    return absl::OkStatus();
  }
  EVENTLOG_RETURN_IF_ERROR(Replace(checkpoint));
  journal()->FreeBelow(mark);
  wall_clock_lead_ms_ = WallClockLeadMs(checkpoint);
  checkpointing.NoteFreed();
  target_.NoteCheckpoint(begun, Now());
  bool may_compact = false;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const bool has_more = partitions[i]->maintenance().NoteCheckpoint(checkpoint.partitions[i]);
    may_compact = may_compact || (has_more && partitions[i]->config().is_compacted);
  }
  if (may_compact) environment_.schedule_compaction();
  // Do not delete free journal files if this checkpoint was made because the journal was filling
  // up. The ongoing writes will reuse them.
  if (purpose != Purpose::kFreeJournal) journal()->Shrink(journal_bytes);
  for (const LogStart& start : log_starts) start.partition->SetLogStart(start.offset);
  for (const LogStart& start : internal_starts) start.partition->SetLogStart(start.offset);
  for (const AppendPause& pause : pauses) pause.DropDeletedBatches();
  for (const LogStart& start : internal_starts) {
    // If a segment cannot be removed now, the next checkpoint or recovery removes it.
    static_cast<void>(start.partition->maintenance().RemoveBelowLogStart());
  }
  return absl::OkStatus();
}

std::vector<LogStart> Checkpointer::InternalLogStarts(const Checkpoint* checkpoint) const {
  std::vector<LogStart> all;
  for (const CheckpointedTopic* each : environment_.checkpointed) {
    for (LogStart& covered : each->Covered(checkpoint)) {
      all.push_back(CoveredUpTo(std::move(covered.partition), covered.offset));
    }
  }
  return all;
}

// Deletes the old records of the internal topics in a memory log. Such a log has no checkpoints and
// is never recovered, so a record can be deleted as soon as it is applied to the state in memory.
absl::Status Checkpointer::TrimInternalTopicsInMemory() {
  absl::Status status;
  for (const LogStart& start : InternalLogStarts(nullptr)) {
    if (start.offset > start.partition->log_start_offset()) status.Update(DeleteBelow({&start, 1}));
    status.Update(start.partition->maintenance().RemoveBelowLogStart());
  }
  return status;
}

absl::Status Checkpointer::Replace(const Checkpoint& checkpoint) {
  const ChangeTable::MetadataChange announced(environment_.storage->changes());
  absl::Status written = WriteCheckpoint(file_.get(), checkpoint);
  if (written.ok() || IsRefusal(written)) return written;
  return environment_.health->Poison(Health::Failure::kSegment, written);
}

// The new checkpoint no longer references the deleted segments. Failing to remove a file is not an
// error, because its records are already inaccessible.
absl::Status Checkpointer::DeleteBelow(absl::Span<const LogStart> log_starts) {
  if (environment_.options->memory) {
    for (const LogStart& start : log_starts) {
      EVENTLOG_RETURN_IF_ERROR(start.partition->SealAll());
      start.partition->SetLogStart(start.offset);
    }
  } else {
    EVENTLOG_RETURN_IF_ERROR(CheckpointLogStarts(log_starts));
  }
  for (const LogStart& start : log_starts)
    start.partition->maintenance().RemoveBelowLogStart().IgnoreError();
  environment_.storage->reserve()
      ->Refill()
      .IgnoreError();  // before another program takes the space
  return absl::OkStatus();
}

absl::Status Checkpointer::CheckpointLogStarts(absl::Span<const LogStart> log_starts) {
  absl::Status advanced = MakeWith(Purpose::kOrdinary, log_starts);
  if (!IsDiskFull(advanced)) return advanced;
  // The disk is too full for a new checkpoint. Delete the segments that can be deleted without one,
  // which may free enough space, and retry.
  EVENTLOG_RETURN_IF_ERROR(
      environment_.storage->WithReserve([&] { return AdvanceBelowCheckpoint(log_starts); }));
  return MakeWith(Purpose::kOrdinary, log_starts);
}

// Rewrites the current checkpoint with higher log start offsets and no other change. The checkpoint
// remains valid, because the segments and journal files that it relies on still exist.
absl::Status Checkpointer::AdvanceBelowCheckpoint(absl::Span<const LogStart> log_starts) {
  std::vector<LogStart> advanced;
  {
    FairMutexLock lock(&mutex_);
    EVENTLOG_RETURN_IF_ERROR(environment_.health->Check());
    EVENTLOG_ASSIGN_OR_RETURN(
        Checkpoint checkpoint,
        ReadCheckpoint(environment_.storage->monitored_files(), environment_.options->directory));
    for (PartitionCheckpoint& entry : checkpoint.partitions) {
      for (const LogStart& start : log_starts) {
        const PartitionName& name = start.partition->name();
        const int64_t offset = std::min(start.offset, entry.segment_base_offset);
        if (name.topic_id != entry.topic_id || name.identity.partition != entry.partition ||
            offset <= entry.log_start_offset) {
          continue;
        }
        entry.log_start_offset = offset;
        advanced.push_back({start.partition, offset});
      }
    }
    if (advanced.empty()) return absl::OkStatus();
    checkpoint.needs_erasure = checkpoint.needs_erasure || environment_.needs_erasure();
    EVENTLOG_RETURN_IF_ERROR(Replace(checkpoint));
    for (const LogStart& start : advanced) start.partition->SetLogStart(start.offset);
  }
  absl::Status status;
  for (const LogStart& start : advanced)
    status.Update(start.partition->maintenance().RemoveBelowLogStart());
  return status;
}

absl::Status Checkpointer::RaiseLeaderEpoch(int32_t leader_epoch) {
  FairMutexLock lock(&mutex_);
  if (leader_epoch <= leader_epoch_) return absl::OkStatus();
  const int32_t before = std::exchange(leader_epoch_, leader_epoch);
  absl::Status stored = MakeGuarded();
  if (IsDiskFull(stored)) {  // rewrite the current checkpoint, which needs no extra space
    auto current =
        ReadCheckpoint(environment_.storage->file_system(), environment_.options->directory);
    if (current.ok()) current->leader_epoch = leader_epoch;
    stored = current.ok() ? Replace(*current) : current.status();
  }
  if (!stored.ok()) leader_epoch_ = before;  // so that a retry makes the checkpoint
  return stored;
}

}  // namespace eventlog::inline v1::internal
