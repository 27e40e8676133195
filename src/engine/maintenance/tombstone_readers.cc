#include "engine/maintenance/tombstone_readers.h"

#include <algorithm>
#include <set>

#include "engine/keys/key_search.h"
#include "engine/offsets/group_offsets.h"
#include "engine/replicas/replicas.h"
#include "engine/topics/topic_state.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "group/holds.h"

namespace eventlog::inline v1::internal {

OffsetCommitKey TombstoneReaders::NoteOf(const std::string& group) const {
  return {group, std::string(kMissedNote) + *topic_->name(), partition_};
}

void TombstoneReaders::FindReaders() {
  const TopicConfig config = topic_->config();
  const int64_t age_ms = config.delete_retention_ms;
  const bool is_missed = environment_.replicas != nullptr && !environment_.replicas->AreAllInSync();
  kept_from_ = is_missed || environment_.time->WithGaps(age_ms) > age_ms ? 0 : end_;
  const HeldTopic held = {*topic_->name(), topic_->id(), &config};
  const OffsetStore* const offsets = environment_.groups->store();
  const int64_t recent_ms = environment_.time->Now().wall_ms - age_ms;
  std::set<std::string> added;
  for (const CommittedOffset& each : offsets->CommittedIn(held.name, partition_)) {
    AddReader(each.key.group, each.value.offset, each.value.commit_ms > recent_ms);
    added.insert(each.key.group);
  }
  const Holds holds(offsets, environment_.shares);
  for (const Holder& holder : holds.Of(held)) {
    const int64_t next = holds.NextOf(holder.group, held, partition_);
    if (HoldsTombstones(config)) {
      kept_from_ = std::min(*kept_from_, next);
    } else if (!added.contains(holder.group)) {
      AddReader(holder.group, next, /*is_recent=*/false);
    }
  }
}

void TombstoneReaders::AddReader(const std::string& group, int64_t next, bool is_recent) {
  if (next == 0) return;  // it has seen no value
  if (is_recent) {
    kept_from_ = std::min(*kept_from_, next);
  } else if (environment_.role->CheckWritable().ok()) {
    ahead_.emplace(next, group);
  } else {
    const auto told = environment_.groups->store()->Committed(NoteOf(group));
    kept_from_ = std::min(*kept_from_, std::max(next, told.has_value() ? told->offset : 0));
  }
}

bool TombstoneReaders::Keeps(std::string_view key, int64_t offset) {
  if (topic_ == nullptr) return false;
  if (!kept_from_.has_value()) FindReaders();
  if (offset >= *kept_from_ || KeySearch(*topic_, key).MayHaveValueOutside(partition_)) return true;
  for (; !ahead_.empty() && ahead_.begin()->first <= offset; ahead_.erase(ahead_.begin())) {
    missed_.push_back({std::move(ahead_.begin()->second), offset});
  }
  dropped_end_ = std::max(dropped_end_, offset + 1);
  return false;
}

absl::StatusOr<bool> TombstoneReaders::MayInstall() {
  EVENTLOG_RETURN_IF_ERROR(failure_);
  is_awaited_ = !missed_.empty() && told_end_ < dropped_end_;
  return !is_awaited_;
}

void TombstoneReaders::TellReaders() {
  if (!std::exchange(is_awaited_, false)) return;
  for (const Missed& missed : missed_) {
    if (failure_.ok()) failure_ = Tell(missed);
  }
  told_end_ = dropped_end_;
}

absl::Status TombstoneReaders::Tell(const Missed& missed) const {
  const OffsetStore* const offsets = environment_.groups->store();
  const auto committed = offsets->Committed({missed.group, *topic_->name(), partition_});
  const bool is_queue =
      environment_.shares->Find({missed.group, topic_->id(), partition_}) != nullptr;
  // The group may have been deleted, or may have caught up, during the rewrite.
  if (!is_queue && (!committed.has_value() || committed->offset >= dropped_end_)) {
    return absl::OkStatus();
  }
  const OffsetCommitKey note = NoteOf(missed.group);
  const auto earlier = offsets->Committed(note);
  const TopicPartitionOffset change = {
      .topic = note.topic,
      .partition = partition_,
      .offset = std::max(dropped_end_, earlier.has_value() ? earlier->offset : 0),
      .metadata = earlier.has_value() ? earlier->metadata : std::to_string(missed.first)};
  EVENTLOG_RETURN_IF_ERROR(environment_.groups->ChangeNotes(missed.group, {&change, 1}));
  if (earlier.has_value()) return absl::OkStatus();
  environment_.notifier->events()->Push(
      {.kind = LogEvent::Kind::kUnreadDeleted,
       .topic = *topic_->name(),
       .partition = partition_,
       .message =
           fmt::format("compaction removes tombstones that group {} has not read, at offsets "
                       "{} to {}",
                       missed.group, missed.first, dropped_end_ - 1)});
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
