#include "inspect/log_tail.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/status/statusor.h"
#include "base/error.h"
#include "base/no_cancellation.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/watermark_note.h"
#include "inspect/journal_verifier.h"
#include "inspect/verify_report.h"
#include "io/directory_lock.h"

namespace eventlog::inline v1::inspect {

bool IsDurable(const internal::CatalogTopic& topic) {
  return std::none_of(topic.configs.begin(), topic.configs.end(), [](const auto& config) {
    return config.first == "durability" && config.second == "process";
  });
}

LogTail::LogTail(std::shared_ptr<LogMetadata> metadata, Clock* clock, SyncedByWriter synced)
    : metadata_(std::move(metadata)),
      clock_(clock),
      synced_by_writer_(std::move(synced)),
      arena_(metadata_->file_system(), metadata_->directory()),
      journal_(metadata_->file_system(), metadata_->directory()) {}

// Restarts reading the journal at the current checkpoint. Earlier journal groups are not needed:
// their records are in segments, or are repeated in the group that the checkpoint references.
void LogTail::StartAgain() {
  Forget();
  const internal::Checkpoint& checkpoint = metadata_->checkpoint();
  checkpoint_version_ = metadata_->checkpoint_version();
  // Keep synced_upto_ across checkpoints, but reset it in a new generation, where sequence numbers
  // restart.
  if (generation_ != checkpoint.generation) synced_upto_ = 0;
  generation_ = checkpoint.generation;
  synced_upto_ = std::max(synced_upto_, checkpoint.synced_upto);
  sync_ = ReaderSync();
  journal_.Start(checkpoint);
}

void LogTail::Forget() {
  checkpoint_version_ = 0;
  journaled_.clear();
  skipped_.clear();
  newly_selected_.clear();
  unproven_.clear();
  arena_.CloseFile();
  journal_.CloseFile();
}

void LogTail::Select(int32_t topic_id) {
  if (selected_->insert(topic_id).second && skipped_.contains(topic_id)) {
    newly_selected_.push_back(topic_id);
  }
}

absl::Status LogTail::Refresh() {
  EVENTLOG_RETURN_IF_ERROR(metadata_->Refresh());
  int losses = 0;
  for (int i = 0; i < kMaxReadAttempts; ++i) {
    if (checkpoint_version_ != metadata_->checkpoint_version()) StartAgain();
    absl::Status read = ReadOnce();
    if (read.ok()) read = CheckJournal();
    // A failure may mean that the directory was moved or deleted, which no writer announces.
    EVENTLOG_RETURN_IF_ERROR(read.ok() ? metadata_->Refresh() : metadata_->RefreshFromFiles());
    // If the checkpoint was replaced, the writer may have reused journal files during the read.
    if (checkpoint_version_ != metadata_->checkpoint_version()) continue;
    if (!read.ok() && ++losses < kDataLossAttempts) continue;
    EVENTLOG_RETURN_IF_ERROR(read);
    if (clock_ != nullptr) PublishProven();
    is_read_ = true;
    return absl::OkStatus();
  }
  return absl::UnavailableError("the checkpoint changes faster than the journal can be read");
}

bool LogTail::RefreshArena() {
  if (checkpoint_version_ != metadata_->checkpoint_version()) return false;
  const bool is_read = arena_.RefreshKnownFiles().ok();
  PublishChunks();
  return is_read;
}

absl::Status LogTail::ReadOnce() {
  const absl::Status arena = arena_.Refresh(metadata_->checkpoint());
  PublishChunks();
  EVENTLOG_RETURN_IF_ERROR(arena);
  EVENTLOG_RETURN_IF_ERROR(ReadSkipped());
  const uint64_t synced = waits_for_writer() ? 0 : synced_by_writer_(generation_).value_or(0);
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(const Group group, journal_.ReadNext());
    if (group == nullptr) {
      return journal_.next_sequence() > synced ? absl::OkStatus() : MissingGroup();
    }
    synced_upto_ = std::max(synced_upto_, group->group.synced_upto);
    PublishSynced();
    if (clock_ != nullptr && HasFrame(*group, /*is_durable=*/true)) {
      // A group found by the first Refresh may have been written long ago, so do not wait for the
      // writer to fsync it.
      unproven_.push_back({group, is_read_ ? clock_->Monotonic() : -absl::InfiniteDuration()});
    } else {
      Publish(group);
    }
  }
}

absl::Status LogTail::ReadSkipped() {
  for (; !newly_selected_.empty(); newly_selected_.pop_back()) {
    const int32_t topic_id = newly_selected_.back();
    for (const GroupLocation& location : skipped_[topic_id]) {
      EVENTLOG_ASSIGN_OR_RETURN(const Group group, journal_.ReadAgain(location));
      if (group == nullptr) return absl::UnavailableError("the journal changed during the read");
      for (const internal::JournalFrame& frame : group->group.frames) {
        if (frame.topic_id != topic_id || internal::IsWatermarkNote(frame)) continue;
        PublishFrame(CopyOfFrame(frame));
      }
    }
    skipped_.erase(topic_id);
  }
  return absl::OkStatus();
}

// JournalFollower stops at a corrupt group as if it were the end of the journal. Such a group can
// be detected from the `synced_upto` of the other groups. One check is enough: later groups are
// read right after they are written, and a writer that opens the log verifies the journal itself.
absl::Status LogTail::CheckJournal() {
  if (is_checked_) return absl::OkStatus();
  if (internal::IsPosixLogOpen(metadata_->directory())) {
    // A guest needs no scan, because the owner tells it which groups exist.
    if (waits_for_writer()) EVENTLOG_RETURN_IF_ERROR(CheckJournalOfWriter());
    is_checked_ = true;
    return absl::OkStatus();
  }
  VerifyReport report;
  EVENTLOG_RETURN_IF_ERROR(VerifyJournal(metadata_->file_system(), metadata_->directory(),
                                         metadata_->checkpoint(), &report));
  is_checked_ = report.damage.empty();
  if (is_checked_) return absl::OkStatus();
  const Finding& first = report.damage.front();
  return internal::MakeError(ErrorReason::kCorruptData, first.file + ": " + first.what);
}

// A scan that races with the writer can miss a group and then find a later one. The group is
// corrupt only if it still cannot be read afterwards.
absl::Status LogTail::CheckJournalOfWriter() {
  VerifyReport report;
  // Ignore errors and other findings: the writer adds and removes files during the scan.
  VerifyJournal(metadata_->file_system(), metadata_->directory(), metadata_->checkpoint(), &report)
      .IgnoreError();
  if (report.missing_journal_group == 0) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(ReadOnce());
  return journal_.next_sequence() > report.missing_journal_group ? absl::OkStatus()
                                                                 : MissingGroup();
}

absl::Status LogTail::MissingGroup() const {
  return internal::MakeError(
      ErrorReason::kCorruptData,
      fmt::format("{}: group {} is missing or corrupt, although the writer has fsynced it",
                  internal::JournalDirectory(metadata_->directory()), journal_.next_sequence()));
}

void LogTail::PublishChunks() {
  chunks_.clear();
  for (const TailFrame* const chunk : arena_.Frames()) {
    chunks_.emplace(PartitionKey(chunk->frame.topic_id, chunk->frame.partition), chunk);
  }
}

bool LogTail::HasFrame(const StoredGroup& group, bool is_durable) const {
  const auto& frames = group.group.frames;
  return std::any_of(frames.begin(), frames.end(), [&](const internal::JournalFrame& frame) {
    if (internal::IsWatermarkNote(frame)) return false;
    const internal::CatalogTopic* const topic = metadata_->FindTopic(frame.topic_id);
    return (topic == nullptr || IsDurable(*topic)) == is_durable;
  });
}

// The owner acknowledges `process` records before it fsyncs their journal group, so a guest must
// expose them now. But a guest exposes only whole groups, and the group's other records must be
// durable first. So wait for the last group that has `process` records.
bool LogTail::AwaitOwnersSync() {
  constexpr absl::Duration kPause = absl::Microseconds(50);
  uint64_t needed = 0;
  for (const auto& [group, since] : unproven_) {
    if (HasFrame(*group, /*is_durable=*/false)) needed = group->group.sequence;
  }
  for (int64_t pauses = ReaderSync::kWriterSyncTimeout / kPause; pauses > 0; --pauses) {
    const std::optional<uint64_t> told = synced_by_writer_(generation_);
    if (!told.has_value()) break;
    synced_upto_ = std::max(synced_upto_, *told);
    if (synced_upto_ >= needed) return true;
    internal::UncancellableSleep(kPause);
  }
  return false;
}

void LogTail::PublishSynced() {
  while (!unproven_.empty() && unproven_.front().group->group.sequence <= synced_upto_) {
    Publish(unproven_.front().group);
    unproven_.pop_front();
  }
}

// A guest does not expose records earlier than the owner does, unless it must. Otherwise a later
// read in another process could miss a record that this one has returned.
void LogTail::PublishProven() {
  const bool leaves_to_owner = !waits_for_writer() && AwaitOwnersSync();
  PublishSynced();
  if (unproven_.empty() || leaves_to_owner) return;
  const absl::Duration waited =
      waits_for_writer() ? clock_->Monotonic() - unproven_.front().since : absl::InfiniteDuration();
  if (!sync_.Try(waited, [this] { return journal_.Sync(); })) return;
  synced_upto_ = unproven_.back().group->group.sequence;
  PublishSynced();
}

void LogTail::Publish(const Group& group) {
  const auto is_skipped = [this](const internal::JournalFrame& frame) {
    return selected_.has_value() && !internal::IsWatermarkNote(frame) &&
           !selected_->contains(frame.topic_id);
  };
  const auto& frames = group->group.frames;
  const bool keeps_group = std::none_of(frames.begin(), frames.end(), is_skipped);
  for (const internal::JournalFrame& frame : frames) {
    if (internal::IsWatermarkNote(frame)) continue;
    if (!is_skipped(frame)) {
      PublishFrame(keeps_group ? TailFrame{frame, group} : CopyOfFrame(frame));
      continue;
    }
    std::vector<GroupLocation>& locations = skipped_[frame.topic_id];
    if (locations.empty() || locations.back().sequence != group->location.sequence) {
      locations.push_back(group->location);
    }
  }
}

// The writer may journal records a second time, in a larger frame (R11). A frame that is contained
// in another is discarded, so that FindAfter needs to check only one frame.
void LogTail::PublishFrame(TailFrame published) {
  const internal::JournalFrame& frame = published.frame;
  auto& frames = journaled_[{frame.topic_id, frame.partition}];
  const auto end = frame.end_offset();
  if (frames.empty() || frames.rbegin()->first <= frame.first_offset) {  // the usual case
    frames.emplace_hint(frames.end(), end, std::move(published));
    return;
  }
  const auto holder = frames.lower_bound(end);
  if (holder != frames.end() && holder->second.frame.first_offset <= frame.first_offset) return;
  const auto last = frames.upper_bound(end);
  auto first = last;
  while (first != frames.begin() &&
         std::prev(first)->second.frame.first_offset >= frame.first_offset) {
    --first;
  }
  frames.erase(first, last);
  frames.emplace(end, std::move(published));
}

const TailFrame* LogTail::Find(const PartitionKey& partition, int64_t offset) const {
  const auto holds = [offset](const TailFrame* frame) {
    return frame->frame.first_offset <= offset && offset < frame->frame.end_offset();
  };
  const auto [chunk, chunks_end] = chunks_.equal_range(partition);
  const auto in_arena =
      std::find_if(chunk, chunks_end, [&](const auto& entry) { return holds(entry.second); });
  if (in_arena != chunks_end) return in_arena->second;
  const TailFrame* const journaled = FindAfter(partition, offset);
  return journaled != nullptr && holds(journaled) ? journaled : nullptr;
}

const TailFrame* LogTail::FindAfter(const PartitionKey& partition, int64_t offset) const {
  const auto journaled = journaled_.find(partition);
  if (journaled == journaled_.end()) return nullptr;
  const auto frame = journaled->second.upper_bound(offset);
  return frame == journaled->second.end() ? nullptr : &frame->second;
}

int64_t LogTail::EndFrom(const PartitionKey& partition, int64_t offset) const {
  while (const TailFrame* const frame = Find(partition, offset)) offset = frame->frame.end_offset();
  return offset;
}

}  // namespace eventlog::inline v1::inspect
