// Reports the records and tombstones that were deleted before a consumer read them.
#include <utility>

#include "client/consumer_state.h"
#include "client/losses.h"
#include "engine/local_mutations.h"
#include "group/holds.h"

namespace eventlog::inline v1::internal {

// If the moved positions or the deleted notes cannot be stored, the loss is reported again after a
// restart.
absl::Status ConsumerState::ReportLosses() {
  checked_note_changes_ = engine_->offsets()->note_changes();
  if (SkipsLosses(options_.auto_offset_reset)) return absl::OkStatus();
  Losses losses;
  std::vector<TopicPartitionOffset> moved;
  std::vector<TopicPartitionOffset> reported_notes;
  for (const auto& fetcher : fetchers_) {
    if (fetcher->paused() || !fetcher->position().has_value()) continue;
    if (!fetcher->topic()->CheckNotDeleted().ok()) continue;
    const TopicPartition partition = {*fetcher->topic()->name(), fetcher->number()};
    const int64_t start = fetcher->partition()->log_start_offset();
    if (ReportsLosses(options_.auto_offset_reset) && *fetcher->position() < start &&
        !fetcher->caught_up()) {
      losses.AddRecords(partition, *fetcher->position(), start);
      fetcher->SetPosition(start);
      moved.push_back({partition.topic, partition.partition, start, fetcher->position_epoch()});
    }
    if (options_.group.empty()) continue;
    std::string name = std::string(kMissedNote) + partition.topic;
    const auto note = engine_->offsets()->Committed({options_.group, name, partition.partition});
    if (!note.has_value() || note->offset <= fetcher->origin().reported_end) continue;
    fetcher->origin().reported_end = note->offset;
    losses.AddTombstones(partition, note->metadata, note->offset, *fetcher->position());
    reported_notes.push_back({std::move(name), partition.partition, kDeletesNote});
  }
  if (!moved.empty() && !options_.group.empty() && !committer_.Commit(std::move(moved)).ok()) {
    committer_.NotePosition(true);
  }
  if (!reported_notes.empty()) {
    engine_
        ->Mutate(
            [&](auto& mutations) { return mutations.ChangeNotes(options_.group, reported_notes); })
        .IgnoreError();
  }
  return losses.Report(options_.group);
}

}  // namespace eventlog::inline v1::internal
