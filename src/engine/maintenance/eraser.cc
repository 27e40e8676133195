#include "engine/maintenance/eraser.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/replicas/replicas.h"
#include "engine/topics/topic_state.h"
#include "journal/arena.h"
#include "journal/journal.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {
namespace {

std::pair<int32_t, int32_t> KeyOf(const Partition& partition) {
  return {partition.name().topic_id, partition.name().identity.partition};
}

}  // namespace

int64_t FirstStoredOffset(const Partition& partition) {
  const std::vector<std::shared_ptr<Segment>> segments = partition.segments();
  return segments.empty() ? partition.log_start_offset() : segments.front()->base_offset();
}

Eraser::Eraser(const EraserEnvironment& environment)
    : environment_(environment),
      task_(environment_.scheduler->Add([this] { EraseAfterInterruption().IgnoreError(); })) {}

absl::Status Eraser::Erase() {
  MutexLock lock(&mutex_);
  return EraseLocked();
}

absl::Status Eraser::EraseTopic(const TopicState& topic) {
  MutexLock lock(&mutex_);
  for (const auto& partition : topic.partitions()) {
    if (!IsErasedBelow(*partition, partition->AppendedSoFar().end_offset)) return EraseOrReport();
  }
  return absl::OkStatus();
}

absl::Status Eraser::EraseDeletedSegments(const Partition& partition) {
  const int64_t end = FirstStoredOffset(partition);
  MutexLock lock(&mutex_);
  return IsErasedBelow(partition, end) ? absl::OkStatus() : EraseOrReport();
}

absl::Status Eraser::EraseAfterInterruption() {
  MutexLock lock(&mutex_);
  return is_current_.load() && !is_pending_.load() ? absl::OkStatus() : EraseOrReport();
}

void Eraser::Schedule() {
  if (environment_.options->memory) return;
  is_pending_.store(true);
  environment_.scheduler->Schedule(task_, environment_.options->tuning.checkpoint_interval);
}

void Eraser::RunPending() {
  MutexLock lock(&mutex_);
  if (is_pending_.load()) EraseOrReport().IgnoreError();  // the observer receives the error
}

void Eraser::Resume(const Checkpoint& recovered) {
  if (recovered.needs_erasure) return Schedule();
  // A crash between a background compaction and the next checkpoint leaves no trace. The deadline
  // holds only while the log stays open, so this erasure does not delay Close.
  const std::vector<std::shared_ptr<Partition>> partitions = environment_.topics->Partitions();
  const auto has_deadline = [](const std::shared_ptr<Partition>& partition) {
    return partition->config().max_compaction_lag_ms != kUnlimited;
  };
  if (std::any_of(partitions.begin(), partitions.end(), has_deadline)) {
    environment_.scheduler->Schedule(task_, environment_.options->tuning.checkpoint_interval);
  }
}

// Reads intents_ first, because a failed erasure sets is_pending_ before its Intent ends.
bool Eraser::is_needed() const { return intents_.load() > 0 || is_pending_.load(); }

bool Eraser::IsErasedBelow(const Partition& partition, int64_t offset) const {
  if (offset == 0) return true;
  const auto erased = erased_below_.find(KeyOf(partition));
  return is_current_.load() && erased != erased_below_.end() && offset <= erased->second;
}

absl::Status Eraser::EraseOrReport() {
  const absl::Status erased = EraseLocked();
  if (erased.ok()) return erased;
  environment_.notifier->ReportSoon({.kind = LogEvent::Kind::kErasureIncomplete,
                                     .message = std::string(ToStd(erased.message()))});
  return environment_.health->Check();
}

absl::Status Eraser::EraseLocked() {
  if (environment_.options->memory) return absl::OkStatus();
  const Intent intent(this);
  if (environment_.replicas != nullptr) environment_.replicas->OnErasure();
  is_pending_.store(false);
  Offsets erased_below;
  const absl::Status erased =
      environment_.storage->WithReserve([&] { return RunSteps(&erased_below); });
  if (!erased.ok()) {
    Schedule();
    return Annotate(erased,
                    "cannot erase removed records from the journal and the arena; the log will "
                    "retry");
  }
  erased_below_ = std::move(erased_below);
  is_current_.store(true);
  return absl::OkStatus();
}

absl::Status Eraser::RunSteps(Offsets* erased_below) {
  Journal* const journal = environment_.storage->journal();
  Arena* const arena = environment_.storage->arena();
  absl::Status unmapped;
  {
    // No other checkpoint may run between the marking and this checkpoint. It could copy old
    // records into a journal file that is not marked as stale (see partition/carry_over.h).
    const Checkpointer::Guard no_checkpoint(environment_.checkpointer);
    EVENTLOG_RETURN_IF_ERROR(environment_.health->Check());
    for (const auto& partition : environment_.topics->Partitions()) {
      (*erased_below)[KeyOf(*partition)] = partition->high_watermark();
    }
    // Wait for the journal group that is being written, because it may contain records of a topic
    // that was just deleted.
    EVENTLOG_RETURN_IF_ERROR(journal->SyncAndMark().status());
    journal->MarkStale();
    unmapped = arena->MarkStale();
    EVENTLOG_RETURN_IF_ERROR(environment_.checkpointer->MakeGuarded());
  }
  absl::Status erased = journal->EraseStale();
  EVENTLOG_RETURN_IF_ERROR(environment_.health->Check());
  erased.Update(arena->EraseStale());
  erased.Update(unmapped);
  return erased;
}

}  // namespace eventlog::inline v1::internal
