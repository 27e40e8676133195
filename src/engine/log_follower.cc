#include "engine/log_follower.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/error.h"
#include "engine/open_topics.h"
#include "engine/topic_state.h"
#include "format/file_names.h"
#include "inspect/reader_sync.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {
namespace {

// How long no file may change before this looks again. An event may be lost.
constexpr absl::Duration kPatience = absl::Milliseconds(200);

}  // namespace

LogFollower::LogFollower(std::shared_ptr<inspect::LogMetadata> metadata, FileCache* files,
                         Clock* clock, inspect::SyncedByWriter synced)
    : metadata_(std::move(metadata)),
      tail_(std::make_shared<inspect::LogTail>(metadata_, clock, std::move(synced))),
      files_(files) {
  if (!tail_->is_patient()) return;
  const std::string& directory = metadata_->directory();
  watch_.emplace().Add(directory);
  watch_->Add(JournalDirectory(directory));
  segments_ = watch_->Add(SegmentsDirectory(directory));
}

absl::StatusOr<std::unique_ptr<LogFollower>> LogFollower::Open(FileCache* files,
                                                               const std::string& directory,
                                                               Clock* clock,
                                                               inspect::SyncedByWriter synced) {
  EVENTLOG_ASSIGN_OR_RETURN(auto metadata,
                            inspect::LogMetadata::Open(files->file_system(), directory));
  return std::unique_ptr<LogFollower>(
      new LogFollower(std::move(metadata), files, clock, std::move(synced)));
}

absl::Status LogFollower::Refresh() {
  MutexLock lock(&mutex_);
  for (int looks = 1;; ++looks) {
    missed_ = absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(RefreshOnce());
    // A guest shows all that was acknowledged, or an error.
    if (missed_.ok() || tail_->is_patient()) return absl::OkStatus();
    if (looks == kMostReadings || !absl::IsUnavailable(missed_)) return OwnCopy(missed_);
  }
}

absl::Status LogFollower::RefreshOnce() {
  EVENTLOG_RETURN_IF_ERROR(tail_->Refresh());
  // A copy may have taken the place of the directory before it was opened.
  if (generation_ != tail_->generation()) files_->ForgetAll();
  generation_ = tail_->generation();
  for (auto next = followed_.begin(); next != followed_.end();) {
    const auto entry = next++;
    if (!Refresh(&entry->second).ok()) followed_.erase(entry);
  }
  return absl::OkStatus();
}

absl::Status LogFollower::RefreshMetadata() {
  MutexLock lock(&mutex_);
  const int64_t before = metadata_->checkpoint_version();
  EVENTLOG_RETURN_IF_ERROR(metadata_->Refresh());
  // Segments go after a checkpoint, and their space is not free while this process has them open.
  if (metadata_->checkpoint_version() != before) files_->ForgetAll();
  return absl::OkStatus();
}

void LogFollower::SetPaused(bool paused) {
  MutexLock lock(&mutex_);
  is_paused_ = paused;
  // What it has read would stay in memory as long as this process is the owner.
  if (paused) tail_->Forget();
}

absl::Status LogFollower::Refresh(Followed* followed) {
  if (!followed->stored.has_value()) {
    // A repair ends with a new checkpoint.
    const bool is_as_before = followed->damaged_at == metadata_->checkpoint_version();
    return is_as_before ? absl::OkStatus() : Open(followed);
  }
  const absl::Status refreshed = std::exchange(followed->has_failed, false)
                                     ? followed->stored->LookAgain()
                                     : followed->stored->Refresh(followed->files_changed);
  followed->files_changed = !is_watching_;
  return Settle(Show(refreshed, followed), followed);
}

absl::Status LogFollower::Open(Followed* followed) {
  const PartitionName& name = followed->shown->name();
  const CatalogTopic* const topic = metadata_->FindTopic(name.topic_id);
  if (topic == nullptr) return Settle(UnknownTopic(name.topic), followed);
  auto opened = inspect::StoredPartition::Open(tail_, *topic, name.identity.partition,
                                               /*tail_is_new=*/true);
  if (!opened.ok()) return Settle(opened.status(), followed);
  followed->stored = *std::move(opened);
  return Settle(Show(absl::OkStatus(), followed), followed);
}

absl::Status LogFollower::Settle(const absl::Status& looked, Followed* followed) {
  if (looked.ok()) return looked;
  if (ReasonOf(looked) == ErrorReason::kUnknownTopic) {
    followed->shown->Delete().IgnoreError();  // its readers may miss the files already
    return looked;
  }
  const bool may_pass = absl::IsUnavailable(looked) || absl::IsResourceExhausted(looked);
  if (may_pass) missed_ = looked;
  if (may_pass && followed->generation > 0) {  // readers keep what was found before
    followed->has_failed = true;
    return absl::OkStatus();
  }
  followed->stored.reset();
  followed->generation = 0;
  followed->damaged_at = IsDamage(looked) ? metadata_->checkpoint_version() : 0;
  const PartitionName& name = followed->shown->name();
  const PartitionCheckpoint proven = metadata_->EntryOf({name.topic_id, name.identity.partition});
  // With the records that must be there, so that whoever waits for them learns why they are not.
  followed->shown->ShowWritten({.leader_epoch = metadata_->checkpoint().leader_epoch,
                                .log_start_offset = proven.log_start_offset,
                                .end_offset = std::max(proven.log_start_offset, proven.end_offset),
                                .unreadable = looked});
  return absl::OkStatus();
}

// `refreshed`: kLogTruncated is no error here, because the partition's readers are told.
absl::Status LogFollower::Show(const absl::Status& refreshed, Followed* followed) {
  const bool is_cut = ReasonOf(refreshed) == ErrorReason::kLogTruncated;
  if (!is_cut) EVENTLOG_RETURN_IF_ERROR(refreshed);
  inspect::StoredPartition& stored = *followed->stored;
  Partition& shown = *followed->shown;
  const uint64_t generation = stored.sealed().generation();
  if (generation == followed->generation && stored.sealed().end_offset() == followed->sealed_end &&
      stored.end_offset() <= shown.high_watermark() &&
      stored.log_start_offset() <= shown.log_start_offset()) {
    return absl::OkStatus();
  }
  // This lists the files anew when one has gone. The log start then is another one too.
  EVENTLOG_ASSIGN_OR_RETURN(const auto extents, stored.sealed().Extents());
  if (stored.sealed().generation() != generation) {
    return absl::UnavailableError("another process has opened the log while it was read");
  }
  const int64_t sealed_end = stored.sealed().end_offset();
  WrittenPartition written = {.leader_epoch = metadata_->checkpoint().leader_epoch,
                              .log_start_offset = stored.log_start_offset(),
                              .end_offset = stored.end_offset()};
  for (const auto& extent : extents) {
    written.segments.push_back({extent.name, extent.end_offset, extent.end_position});
  }
  written.transactions = stored.sealed().transactions();
  if (generation != followed->generation) {
    written.recovered_upto =
        is_cut ? *ActualOffset(refreshed) : std::numeric_limits<int64_t>::max();
    // It could not be read before, and a repair has cut it.
    const bool is_shorter = written.end_offset < shown.high_watermark();
    if (followed->generation == 0 && is_shorter) written.recovered_upto = written.end_offset;
  }
  const int64_t shown_end =
      std::min(shown.high_watermark(), written.recovered_upto.value_or(shown.high_watermark()));
  for (const inspect::TailFrame* const frame : stored.FramesFrom(shown_end)) {
    written.frames.push_back(frame->frame);
  }
  shown.ShowWritten(written);
  followed->generation = generation;
  followed->sealed_end = sealed_end;
  stored.MarkRead(shown.high_watermark(), written.leader_epoch);
  return absl::OkStatus();
}

std::optional<CatalogFile> LogFollower::TakeNewCatalog() {
  MutexLock lock(&mutex_);
  if (std::exchange(catalog_version_, metadata_->catalog_version()) == catalog_version_) {
    return std::nullopt;
  }
  return metadata_->catalog();
}

std::optional<Checkpoint> LogFollower::TakeNewCheckpoint() {
  MutexLock lock(&mutex_);
  if (std::exchange(checkpoint_version_, metadata_->checkpoint_version()) == checkpoint_version_) {
    return std::nullopt;
  }
  return metadata_->checkpoint();
}

void LogFollower::Follow(const TopicState& topic) {
  MutexLock lock(&mutex_);
  if (!is_paused_) tail_->Refresh().IgnoreError();  // the next Refresh meets the error again
  FollowAll(topic);
}

void LogFollower::FollowNew(const TopicState& topic) {
  MutexLock lock(&mutex_);
  const auto first = followed_.lower_bound({topic.id(), 0});
  if (first != followed_.end() && first->first.first == topic.id()) FollowAll(topic);
}

void LogFollower::FollowAll(const TopicState& topic) {
  for (const auto& partition : topic.partitions()) {
    const auto [entry, is_new] = followed_.try_emplace(
        {topic.id(), partition->name().identity.partition}, Followed{partition});
    if (is_new && !is_paused_ && !Open(&entry->second).ok()) followed_.erase(entry);
  }
}

void LogFollower::LookAgain(const PartitionIdentity& partition) {
  MutexLock lock(&mutex_);
  const auto entry = std::find_if(followed_.begin(), followed_.end(), [&](const auto& followed) {
    return followed.second.shown->name().identity == partition;
  });
  if (is_paused_ || entry == followed_.end() || !entry->second.stored.has_value()) return;
  Followed* const followed = &entry->second;
  followed->sealed_end = -1;  // the segments are others, wherever they end
  // The next Refresh learns of a deleted topic too.
  Settle(Show(followed->stored->LookAgain(), followed), followed).IgnoreError();
}

// A sync changes no file, and neither does a store into the arena. Only what groups have committed
// can wait.
bool LogFollower::LooksSoon() const {
  return tail_->HasUnproven() ||
         std::any_of(followed_.begin(), followed_.end(), [](const auto& entry) {
           const auto& stored = entry.second.stored;
           if (entry.second.is_new || !stored.has_value()) return entry.second.is_new;
           return stored->HasUnproven() ||
                  (stored->MayBeInArena() && !IsReservedTopic(stored->topic()));
         });
}

void LogFollower::Wait() {
  bool soon = false;
  {
    MutexLock lock(&mutex_);
    is_watching_ = true;
    soon = LooksSoon();
  }
  watch_->Wait(soon ? inspect::ReaderSync::kPatience : kPatience);
  MutexLock lock(&mutex_);
  for (auto& [key, followed] : followed_) NoteChanges(&followed);
}

// Notes whether the partition may have got something that the journal never had.
void LogFollower::NoteChanges(Followed* followed) {
  if (followed->watch != FileWatch::kMissing) {
    followed->files_changed = followed->files_changed || watch_->HasChanged(followed->watch);
    return;
  }
  // Its directory is made with its first segment.
  if (!std::exchange(followed->is_new, false) && !watch_->HasChanged(segments_)) return;
  followed->watch = watch_->Add(followed->shown->name().directory);
  followed->files_changed = true;
}

}  // namespace eventlog::inline v1::internal
