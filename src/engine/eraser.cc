#include "engine/eraser.h"

#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "engine/engine.h"
#include "engine/topic_state.h"

namespace eventlog::inline v1::internal {
namespace {

std::pair<int32_t, int32_t> KeyOf(const Partition& partition) {
  return {partition.name().topic_id, partition.name().identity.partition};
}

}  // namespace

Eraser::Eraser(Engine* engine, Scheduler* scheduler, CheckpointAfter checkpoint_after)
    : engine_(engine),
      scheduler_(scheduler),
      checkpoint_after_(std::move(checkpoint_after)),
      task_(scheduler->Add([this] { RunPending(); })) {}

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
  const std::vector<std::shared_ptr<Segment>> segments = partition.segments();
  const int64_t end =
      segments.empty() ? partition.log_start_offset() : segments.front()->base_offset();
  MutexLock lock(&mutex_);
  return IsErasedBelow(partition, end) ? absl::OkStatus() : EraseOrReport();
}

absl::Status Eraser::EraseAfterInterruption() {
  MutexLock lock(&mutex_);
  return is_current_.load() && !is_pending_.load() ? absl::OkStatus() : EraseOrReport();
}

void Eraser::Schedule() {
  if (engine_->options().memory) return;
  is_pending_.store(true);
  scheduler_->Schedule(task_, engine_->options().tuning.checkpoint_interval);
}

void Eraser::RunPending() {
  MutexLock lock(&mutex_);
  if (is_pending_.load()) EraseOrReport().IgnoreError();  // the observer receives the error
}

bool Eraser::IsErasedBelow(const Partition& partition, int64_t offset) const {
  if (offset == 0) return true;
  const auto erased = erased_below_.find(KeyOf(partition));
  return is_current_.load() && erased != erased_below_.end() && offset <= erased->second;
}

absl::Status Eraser::EraseOrReport() {
  const absl::Status erased = EraseLocked();
  if (erased.ok()) return erased;
  engine_->ReportSoon({.kind = LogEvent::Kind::kErasureIncomplete,
                       .message = std::string(ToStd(erased.message()))});
  return engine_->health().Check();
}

absl::Status Eraser::EraseLocked() {
  if (engine_->options().memory) return absl::OkStatus();
  is_pending_.store(false);
  Offsets erased_below;
  if (const absl::Status erased = RunSteps(&erased_below); !erased.ok()) {
    Schedule();
    return Annotate(erased,
                    "cannot erase removed records from the journal and the arena; the log retries "
                    "while it is open");
  }
  erased_below_ = std::move(erased_below);
  is_current_.store(true);
  return absl::OkStatus();
}

absl::Status Eraser::RunSteps(Offsets* erased_below) {
  Journal* const journal = engine_->journal();
  Arena* const arena = engine_->arena();
  absl::Status unmapped;
  const auto mark_stale = [&] {
    EVENTLOG_RETURN_IF_ERROR(engine_->health().Check());
    for (const auto& partition : engine_->topics().Partitions()) {
      (*erased_below)[KeyOf(*partition)] = partition->high_watermark();
    }
    // Wait for the journal group that is being written, because it may contain records of a topic
    // that was just deleted.
    EVENTLOG_RETURN_IF_ERROR(journal->SyncAndMark().status());
    journal->MarkStale();
    unmapped = arena->MarkStale();
    return absl::OkStatus();
  };
  // No other checkpoint may run between the marking and this checkpoint. It could copy old records
  // into a journal file that is not marked as stale (see partition/carry_over.h).
  EVENTLOG_RETURN_IF_ERROR(checkpoint_after_(mark_stale));
  absl::Status erased = journal->EraseStale();
  EVENTLOG_RETURN_IF_ERROR(engine_->health().Check());
  erased.Update(arena->EraseStale());
  erased.Update(unmapped);
  return erased;
}

}  // namespace eventlog::inline v1::internal
