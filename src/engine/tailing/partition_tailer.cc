#include "engine/tailing/partition_tailer.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/error.h"
#include "engine/topics/open_topics.h"
#include "engine/topics/topic_state.h"
#include "format/file_names.h"
#include "inspect/reader_sync.h"
#include "io/durable_file.h"
#include "partition/external_writes.h"

namespace eventlog::inline v1::internal {
namespace {

// Refresh at least this often, because a file change notification may be lost.
constexpr absl::Duration kMaxRefreshInterval = absl::Milliseconds(200);

// Whether an erasure or a compaction may replace segments of the partition.
bool IsRewritable(const PartitionName& name, const inspect::LogMetadata& metadata) {
  const CatalogTopic* const topic = metadata.FindTopic(name.topic_id);
  if (name.is_managed || topic == nullptr) return name.is_managed;
  return std::any_of(topic->configs.begin(), topic->configs.end(), [](const auto& config) {
    return config.first == "cleanup.policy" && config.second != "delete";
  });
}

}  // namespace

PartitionTailer::PartitionTailer(std::shared_ptr<inspect::LogMetadata> metadata, FileCache* files,
                                 Clock* clock, inspect::SyncedByWriter synced)
    : metadata_(std::move(metadata)),
      tail_(std::make_shared<inspect::LogTail>(metadata_, clock, std::move(synced))),
      files_(files) {
  tail_->SelectNone();
  if (!tail_->waits_for_writer()) return;
  const std::string& directory = metadata_->directory();
  watch_.emplace().Add(directory);
  watch_->Add(JournalDirectory(directory));
  segments_ = watch_->Add(SegmentsDirectory(directory));
}

absl::StatusOr<std::unique_ptr<PartitionTailer>> PartitionTailer::Open(
    FileCache* files, const std::string& directory, Clock* clock, inspect::SyncedByWriter synced) {
  EVENTLOG_ASSIGN_OR_RETURN(auto metadata,
                            inspect::LogMetadata::Open(files->file_system(), directory));
  return std::unique_ptr<PartitionTailer>(
      new PartitionTailer(std::move(metadata), files, clock, std::move(synced)));
}

absl::Status PartitionTailer::Refresh() {
  constexpr int32_t kMax = std::numeric_limits<int32_t>::max();
  return RefreshRange({0, 0}, {kMax, kMax}, /*may_skip=*/tail_->waits_for_writer());
}

absl::Status PartitionTailer::Refresh(int32_t topic_id, int32_t first, int32_t last) {
  return RefreshRange({topic_id, first}, {topic_id, last}, /*may_skip=*/false);
}

void PartitionTailer::UseChangeTable(std::shared_ptr<const ChangeTable> changes) {
  MutexLock lock(&mutex_);
  metadata_->UseChangeTable(std::move(changes));
}

absl::Status PartitionTailer::RefreshRange(const Key& first, const Key& last, bool may_skip) {
  MutexLock lock(&mutex_);
  for (int attempts = 1;; ++attempts) {
    missed_ = absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(RefreshOnce(first, last));
    // A guest must see every acknowledged record, so it retries a skipped partition now or returns
    // the error. The periodic refresh of a read-only log leaves the partition to the next one.
    if (missed_.ok() || may_skip) return absl::OkStatus();
    if (attempts == kMaxReadAttempts || !absl::IsUnavailable(missed_)) return OwnCopy(missed_);
  }
}

std::optional<int64_t> PartitionTailer::AnnouncedEnd(const Key& key,
                                                     const Followed& followed) const {
  if (metadata_->changes() == nullptr || !followed.stored.has_value() || followed.has_failed ||
      followed.checkpoint != metadata_->checkpoint_version()) {
    return std::nullopt;
  }
  return metadata_->changes()->EndOf(key.first, key.second);
}

bool PartitionTailer::IsCurrent(const Key& key, const Followed& followed) const {
  const std::optional<int64_t> end = AnnouncedEnd(key, followed);
  return end.has_value() && *end <= followed.shown->high_watermark();
}

bool PartitionTailer::RefreshFromArena(const Key& first, const Key& last) {
  bool is_arena_read = false;
  for (auto entry = followed_.lower_bound(first); entry != followed_.end() && entry->first <= last;
       ++entry) {
    Followed& followed = entry->second;
    const std::optional<int64_t> end = AnnouncedEnd(entry->first, followed);
    if (!end.has_value()) return false;
    if (*end <= followed.shown->high_watermark()) continue;
    if (!followed.stored->MayBeInArena()) return false;
    if (!std::exchange(is_arena_read, true) && !tail_->RefreshArena()) return false;
    followed.stored->ExtendFromTail();
    if (followed.stored->end_offset() < *end || !Publish(absl::OkStatus(), &followed).ok()) {
      return false;
    }
  }
  return true;
}

absl::Status PartitionTailer::RefreshOnce(const Key& first, const Key& last) {
  if (metadata_->changes() != nullptr) {
    EVENTLOG_RETURN_IF_ERROR(metadata_->Refresh());
    if (RefreshFromArena(first, last)) return absl::OkStatus();
  }
  EVENTLOG_RETURN_IF_ERROR(tail_->Refresh());
  CloseFilesAfterCheckpoint();
  for (auto next = followed_.lower_bound(first); next != followed_.end() && next->first <= last;) {
    const auto entry = next++;
    if (IsCurrent(entry->first, entry->second)) continue;
    // A caller that names a topic needs its current end, even if a notification is still pending.
    if (first.first == last.first) entry->second.files_changed = true;
    if (!Refresh(&entry->second).ok()) followed_.erase(entry);
  }
  return absl::OkStatus();
}

absl::Status PartitionTailer::RefreshMetadata() {
  MutexLock lock(&mutex_);
  EVENTLOG_RETURN_IF_ERROR(metadata_->Refresh());
  CloseFilesAfterCheckpoint();
  return absl::OkStatus();
}

// The writer deletes segments after a checkpoint. Their disk space is freed only when this process
// has closed them too. A writer that opens the log also makes a checkpoint, and the directory may
// have been replaced by a copy of the log before that.
void PartitionTailer::CloseFilesAfterCheckpoint() {
  const int64_t version = metadata_->checkpoint_version();
  if (std::exchange(files_version_, version) != version) files_->ForgetAll();
}

void PartitionTailer::SetPaused(bool paused) {
  ForgetCatalog();  // a recovery loads the catalog itself
  MutexLock lock(&mutex_);
  is_paused_ = paused;
  // Free the buffered records, which would otherwise stay in memory while this process is the
  // owner.
  if (paused) tail_->Forget();
}

void PartitionTailer::Close() {
  SetPaused(true);
  MutexLock lock(&mutex_);
  followed_.clear();
  watch_.reset();
}

absl::Status PartitionTailer::Refresh(Followed* followed) {
  if (!followed->stored.has_value()) {
    // Retry a corrupt partition only when the checkpoint has changed, because every repair writes a
    // new checkpoint.
    const bool is_as_before = followed->damaged_at == metadata_->checkpoint_version();
    return is_as_before ? absl::OkStatus() : Open(followed);
  }
  // Erase and Compact replace segments and then make a checkpoint. Open descriptors, the tail and
  // cached batches would still return the removed records, so list the segments again.
  const bool may_be_erased = followed->checkpoint != metadata_->checkpoint_version() &&
                             IsRewritable(followed->shown->name(), *metadata_);
  if (may_be_erased) followed->sealed_end = -1;
  followed->checkpoint = metadata_->checkpoint_version();
  const absl::Status refreshed = std::exchange(followed->has_failed, false) || may_be_erased
                                     ? followed->stored->Reload()
                                     : followed->stored->Refresh(followed->files_changed);
  followed->files_changed = !is_watching_;
  return Settle(Publish(refreshed, followed), followed);
}

absl::Status PartitionTailer::Open(Followed* followed) {
  const PartitionName& name = followed->shown->name();
  const CatalogTopic* const topic = metadata_->FindTopic(name.topic_id);
  if (topic == nullptr) return Settle(UnknownTopic(name.topic), followed);
  followed->checkpoint = metadata_->checkpoint_version();
  auto opened = inspect::StoredPartition::Open(tail_, *topic, name.identity.partition,
                                               /*tail_is_new=*/true);
  if (!opened.ok()) return Settle(opened.status(), followed);
  followed->stored = *std::move(opened);
  return Settle(Publish(absl::OkStatus(), followed), followed);
}

absl::Status PartitionTailer::Settle(const absl::Status& refresh_status, Followed* followed) {
  if (refresh_status.ok()) return refresh_status;
  if (ReasonOf(refresh_status) == ErrorReason::kUnknownTopic) {
    followed->shown->Delete().IgnoreError();  // its files may already be deleted
    return refresh_status;
  }
  const bool is_transient =
      absl::IsUnavailable(refresh_status) || absl::IsResourceExhausted(refresh_status);
  if (is_transient) missed_ = refresh_status;
  if (is_transient && followed->generation > 0) {  // keep serving the records found earlier
    followed->has_failed = true;
    return absl::OkStatus();
  }
  followed->stored.reset();
  followed->generation = 0;
  followed->damaged_at = IsDamage(refresh_status) ? metadata_->checkpoint_version() : 0;
  const PartitionName& name = followed->shown->name();
  const PartitionCheckpoint proven = metadata_->EntryOf({name.topic_id, name.identity.partition});
  // Publish the error together with the offsets from the checkpoint, so that a waiting reader wakes
  // up and sees the error.
  followed->shown->external().PublishWritten(
      {.leader_epoch = metadata_->checkpoint().leader_epoch,
       .log_start_offset = proven.log_start_offset,
       .end_offset = std::max(proven.log_start_offset, proven.end_offset),
       .unreadable = refresh_status});
  return absl::OkStatus();
}

// Makes the partition's new records visible in this process. `refreshed` is the result of reading
// the files. If it is kLogTruncated, the truncation is reported to the partition's readers instead
// of being returned.
absl::Status PartitionTailer::Publish(const absl::Status& refreshed, Followed* followed) {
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
  // Extents() lists the directory again if a segment file is missing, which may also change the log
  // start offset.
  EVENTLOG_ASSIGN_OR_RETURN(const auto extents, stored.sealed().Extents());
  if (stored.sealed().generation() != generation) {
    return absl::UnavailableError("another process opened the log during the read; retry");
  }
  const int64_t sealed_end = stored.sealed().end_offset();
  // Reads return whole batches, so the end must not lie inside a rewritten segment, or inside a
  // batch from the arena that Extents() has found sealed.
  if (stored.MayBeInArena()) stored.ExtendFromTail();
  WrittenPartition written = {
      .leader_epoch = metadata_->checkpoint().leader_epoch,
      .log_start_offset = stored.log_start_offset(),
      .end_offset = std::max(stored.end_offset(), stored.sealed().rewritten_end_offset())};
  for (const auto& extent : extents) {
    written.segments.push_back({extent.name, extent.end_offset, extent.end_position,
                                extent.name.base_offset < stored.sealed().checkpointed_segment()});
  }
  written.transactions = stored.sealed().transactions();
  if (generation != followed->generation) {
    written.recovered_upto =
        is_cut ? *ActualOffset(refreshed) : std::numeric_limits<int64_t>::max();
    // If the partition was unreadable until now and has become shorter, a repair has truncated it.
    const bool is_shorter = written.end_offset < shown.high_watermark();
    if (followed->generation == 0 && is_shorter) written.recovered_upto = written.end_offset;
  }
  int64_t shown_end = shown.high_watermark();
  if (written.recovered_upto.has_value()) {
    // The tail is rebuilt. If the partition was unreadable, visible offsets may not be sealed yet.
    shown_end = std::min({shown_end, *written.recovered_upto, sealed_end});
  }
  for (const inspect::TailFrame* const frame : stored.FramesFrom(shown_end)) {
    written.frames.push_back(frame->frame);
  }
  shown.external().PublishWritten(written);
  published_records_ += std::max<int64_t>(shown.high_watermark() - shown_end, 0);
  followed->generation = generation;
  followed->sealed_end = sealed_end;
  stored.MarkRead(shown.high_watermark(), written.leader_epoch);
  return absl::OkStatus();
}

PartitionTailer::NewCatalog PartitionTailer::TakeNewCatalog() {
  MutexLock lock(&mutex_);
  const int64_t before = std::exchange(catalog_version_, metadata_->catalog_version());
  if (before == catalog_version_) return {};
  auto changes = metadata_->TakeCatalogChanges();
  if (before == 0 || !changes.has_value()) return {.whole = metadata_->catalog()};
  return {.changes = *std::move(changes)};
}

void PartitionTailer::ForgetCatalog() {
  MutexLock lock(&mutex_);
  catalog_version_ = 0;
}

std::optional<Checkpoint> PartitionTailer::TakeNewCheckpoint() {
  MutexLock lock(&mutex_);
  if (std::exchange(checkpoint_version_, metadata_->checkpoint_version()) == checkpoint_version_) {
    return std::nullopt;
  }
  return metadata_->checkpoint();
}

void PartitionTailer::Follow(const TopicState& topic) {
  MutexLock lock(&mutex_);
  tail_->Select(topic.id());
  if (!is_paused_) tail_->Refresh().IgnoreError();  // the next Refresh reports the error
  FollowAll(topic);
}

void PartitionTailer::FollowNew(const TopicState& topic) {
  MutexLock lock(&mutex_);
  const auto first = followed_.lower_bound({topic.id(), 0});
  if (first != followed_.end() && first->first.first == topic.id()) FollowAll(topic);
}

void PartitionTailer::FollowAll(const TopicState& topic) {
  for (const auto& partition : topic.partitions()) {
    const auto [entry, is_new] = followed_.try_emplace(
        {topic.id(), partition->name().identity.partition}, Followed{partition});
    if (is_new && !is_paused_ && !Open(&entry->second).ok()) followed_.erase(entry);
  }
}

void PartitionTailer::Reload(const PartitionIdentity& partition) {
  MutexLock lock(&mutex_);
  const auto entry = std::find_if(followed_.begin(), followed_.end(), [&](const auto& followed) {
    return followed.second.shown->name().identity == partition;
  });
  if (is_paused_ || entry == followed_.end() || !entry->second.stored.has_value()) return;
  Followed* const followed = &entry->second;
  followed->sealed_end = -1;  // force an update even if the end offset is the same
  // Ignore kUnknownTopic: the next Refresh also detects a deleted topic.
  Settle(Publish(followed->stored->Reload(), followed), followed).IgnoreError();
}

// Returns whether Wait must use a short timeout. Neither an fsync nor a store into the arena causes
// a file change notification, so records that depend on either are found only by polling. Arena
// records of internal topics are not urgent, and wait for the next periodic refresh.
bool PartitionTailer::NeedsPolling() const {
  return tail_->HasUnproven() ||
         std::any_of(followed_.begin(), followed_.end(), [](const auto& entry) {
           const auto& stored = entry.second.stored;
           if (entry.second.is_new || !stored.has_value()) return entry.second.is_new;
           return stored->HasUnproven() ||
                  (stored->MayBeInArena() && !IsReservedTopic(stored->topic()));
         });
}

void PartitionTailer::Wait() {
  bool soon = false;
  {
    MutexLock lock(&mutex_);
    is_watching_ = true;
    soon = NeedsPolling();
  }
  watch_->Wait(soon ? inspect::ReaderSync::kWriterSyncTimeout : kMaxRefreshInterval);
  MutexLock lock(&mutex_);
  for (auto& [key, followed] : followed_) NoteChanges(&followed);
}

// Records whether the partition's files may contain new records that bypassed the journal.
void PartitionTailer::NoteChanges(Followed* followed) {
  if (followed->watch != FileWatch::kMissing) {
    followed->files_changed = followed->files_changed || watch_->HasChanged(followed->watch);
    return;
  }
  // A partition's directory is created with its first segment.
  if (!std::exchange(followed->is_new, false) && !watch_->HasChanged(segments_)) return;
  followed->watch = watch_->Add(followed->shown->name().directory);
  followed->files_changed = true;
}

}  // namespace eventlog::inline v1::internal
