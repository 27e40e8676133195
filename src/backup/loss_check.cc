#include "backup/loss_check.h"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "backup/announced_erasures.h"
#include "backup/fingerprints.h"
#include "base/error.h"
#include "catalog/topic_config.h"
#include "fmt/format.h"
#include "group/offset_store.h"
#include "group/share_groups.h"
#include "journal/journal_reader.h"
#include "segment/list_segments.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kAllOffsets = std::numeric_limits<int64_t>::max();

struct StoredBackup {
  LogMetadataFiles metadata;
  std::map<PartitionKey, PartitionCut> partitions;
  JournalContents journal;  // the frames in `partitions` point into it
};

// Reads the metadata and the journal of a backup. Corrupt or missing parts of the journal are
// skipped.
absl::StatusOr<StoredBackup> ReadBackup(FileSystem* file_system, const std::string& directory) {
  StoredBackup backup;
  auto metadata = ReadMetadataFiles(file_system, directory);
  if (absl::IsNotFound(metadata.status())) {
    return MakeError(ErrorReason::kCorruptData, std::string(metadata.status().message()));
  }
  EVENTLOG_ASSIGN_OR_RETURN(backup.metadata, std::move(metadata));
  EVENTLOG_ASSIGN_OR_RETURN(backup.partitions, CheckpointedPartitions(directory, backup.metadata));
  auto journal = ReadJournal(file_system, directory, backup.metadata.checkpoint,
                             RecoveryMode::kSkipDamaged, /*in_use=*/true);
  if (absl::IsNotFound(journal.status()) || absl::IsDataLoss(journal.status())) return backup;
  EVENTLOG_ASSIGN_OR_RETURN(backup.journal, std::move(journal));
  for (const JournalFrame& frame : backup.journal.frames) {
    const auto partition = backup.partitions.find({frame.topic_id, frame.partition});
    if (partition != backup.partitions.end()) partition->second.frames.push_back(frame);
  }
  return backup;
}

// Compares one partition in the previous backup with the same partition in the new backup.
class PartitionComparison {
 public:
  // `next.directory` is empty if the new backup lacks the partition. `keys_may_vanish` means that a
  // key may be missing legitimately: since the previous backup, the key may have been deleted and
  // compaction may have removed its tombstone.
  PartitionComparison(const BackupPair& backups, PartitionKey key, const PartitionCut& previous,
                      const PartitionCut& next, bool keys_may_vanish, bool is_managed)
      : backups_(backups),
        key_(std::move(key)),
        previous_(previous),
        next_(next),
        keys_may_vanish_(keys_may_vanish && !is_managed),
        is_managed_(is_managed),
        log_start_(
            std::max(previous.checkpoint.log_start_offset, next.checkpoint.log_start_offset)) {}

  // Returns the offset of a record that is in the previous backup but lost from the new one, or
  // nullopt if there is none.
  absl::StatusOr<std::optional<int64_t>> FindLost();
  // Appends the paths of the segments that are corrupt or missing in the previous backup, and that
  // the new one replaces. Call it after FindLost, and only if the log was not restored in between,
  // because a restored log may write different bytes under the same file name.
  void ListRepaired(std::vector<std::string>* paths) const;

 private:
  bool IsCompactedSince(int64_t offset) const;
  bool IsIntactInNext(const SegmentName& segment) const;
  absl::StatusOr<std::optional<int64_t>> FindLostAmong(const Fingerprints& previous);
  absl::StatusOr<bool> NextHasKey(uint64_t key_hash);
  absl::Status NoteCompacted(const RecordFingerprint& record);

  const BackupPair& backups_;
  const PartitionKey key_;
  const PartitionCut& previous_;
  const PartitionCut& next_;
  const bool keys_may_vanish_;
  const bool is_managed_;
  const int64_t log_start_;
  std::vector<SegmentName> previous_segments_;
  std::vector<SegmentName> next_segments_;
  std::vector<SegmentName> intact_segments_;  // those for which IsIntactInNext holds, sorted
  // Sorted hashes of all keys in the new backup. Loaded on first use.
  std::optional<std::vector<uint64_t>> next_keys_;
  // Keys that have a value in the previous backup but no record in the new one. Maps the key hash
  // to the offset of that value.
  std::unordered_map<uint64_t, int64_t> vanished_;
  std::optional<AnnouncedErasures> erasures_;  // of the new backup; created on first use
};

bool PartitionComparison::IsCompactedSince(int64_t offset) const {
  const auto after =
      std::partition_point(next_segments_.begin(), next_segments_.end(),
                           [=](const auto& each) { return each.base_offset <= offset; });
  if (after == next_segments_.begin()) return false;
  const SegmentName& segment = *std::prev(after);
  return offset < segment.end_offset &&
         !std::binary_search(previous_segments_.begin(), previous_segments_.end(), segment);
}

// Whether the previous backup's file has its full length, and is a prefix of the new backup's file.
bool PartitionComparison::IsIntactInNext(const SegmentName& segment) const {
  if (!std::binary_search(next_segments_.begin(), next_segments_.end(), segment)) return false;
  if (backups_.copier->IsReused(key_, segment)) return true;
  const auto open_in = [&](const PartitionCut& partition) {
    return backups_.file_system->OpenFile(SegmentPath(partition.directory, segment),
                                          FileSystem::Open::kReadOnly);
  };
  const auto previous = open_in(previous_);
  const auto next = open_in(next_);
  if (!previous.ok() || !next.ok()) return false;
  const int64_t bytes = (*previous)->Size().value_or(-1);
  const PartitionCheckpoint& entry = previous_.checkpoint;
  int64_t min_bytes = segment.base_offset == entry.segment_base_offset ? entry.position : 0;
  if (segment.base_offset < entry.segment_base_offset) min_bytes = (*next)->Size().value_or(0);
  return bytes >= min_bytes && HaveSameBytes(previous->get(), next->get(), 0, bytes);
}

absl::StatusOr<bool> PartitionComparison::NextHasKey(uint64_t key_hash) {
  if (!next_keys_.has_value()) {
    std::vector<uint64_t>& keys = next_keys_.emplace();
    const auto add = [&keys](const Fingerprints& records) {
      for (const RecordFingerprint& record : records.all()) keys.push_back(record.key_hash);
    };
    for (const SegmentName& segment : next_segments_) {
      Fingerprints records(log_start_, kAllOffsets);
      EVENTLOG_RETURN_IF_ERROR(records.AddSegment(
          backups_.file_system, SegmentPath(next_.directory, segment), next_.identity.Seed()));
      add(records);
    }
    Fingerprints journaled(log_start_, kAllOffsets);
    for (const JournalFrame& frame : next_.frames) journaled.AddFrame(frame);
    add(journaled);
    std::sort(keys.begin(), keys.end());
  }
  return std::binary_search(next_keys_->begin(), next_keys_->end(), key_hash);
}

// Handles a record of the previous backup whose offset has since been compacted. Compaction removes
// a value only if its key has a newer record. So if the new backup lacks the key entirely, and the
// previous backup has no tombstone for it, the record was lost before the compaction.
absl::Status PartitionComparison::NoteCompacted(const RecordFingerprint& record) {
  if (keys_may_vanish_ || record.key_hash == 0) return absl::OkStatus();
  if (record.is_tombstone) vanished_.erase(record.key_hash);
  // Compaction also removes the records of aborted transactions.
  if (record.is_tombstone || record.is_transactional) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_key, NextHasKey(record.key_hash));
  if (!has_key) vanished_[record.key_hash] = record.offset;
  return absl::OkStatus();
}

absl::StatusOr<std::optional<int64_t>> PartitionComparison::FindLostAmong(
    const Fingerprints& previous) {
  if (previous.all().empty()) return std::nullopt;
  const int64_t first = previous.all().front().offset;
  const int64_t end = previous.all().back().offset + 1;
  Fingerprints next(first, end);
  for (std::size_t i = 0; i < next_segments_.size() && next_segments_[i].base_offset < end; ++i) {
    if (i + 1 < next_segments_.size() && next_segments_[i + 1].base_offset <= first) continue;
    EVENTLOG_RETURN_IF_ERROR(next.AddSegment(backups_.file_system,
                                             SegmentPath(next_.directory, next_segments_[i]),
                                             next_.identity.Seed()));
  }
  for (const JournalFrame& frame : next_.frames) next.AddFrame(frame);
  auto kept = next.all().begin();
  for (const RecordFingerprint& record : previous.all()) {
    while (kept != next.all().end() && kept->offset < record.offset) ++kept;
    const bool has_offset = kept != next.all().end() && kept->offset == record.offset;
    if (has_offset ? kept->hash != record.hash : !IsCompactedSince(record.offset)) {
      return record.offset;
    }
    if (!has_offset && is_managed_) {
      if (!erasures_.has_value()) erasures_.emplace(backups_.file_system, next_, next_segments_);
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_erased, erasures_->Includes(previous, record.offset));
      if (is_erased) continue;
      return record.offset;
    }
    if (!has_offset) EVENTLOG_RETURN_IF_ERROR(NoteCompacted(record));
  }
  return std::nullopt;
}

absl::StatusOr<std::optional<int64_t>> PartitionComparison::FindLost() {
  FileSystem* const file_system = backups_.file_system;
  EVENTLOG_ASSIGN_OR_RETURN(previous_segments_, ListSegments(file_system, previous_.directory));
  const bool had_data = previous_.checkpoint.segment_base_offset >= 0 ||
                        !previous_segments_.empty() || !previous_.frames.empty();
  if (!next_.directory.empty() && had_data) {
    EVENTLOG_ASSIGN_OR_RETURN(next_segments_, ListSegments(file_system, next_.directory));
  }
  for (std::size_t i = 0; i < previous_segments_.size(); ++i) {
    const SegmentName& segment = previous_segments_[i];
    if (IsIntactInNext(segment)) {
      intact_segments_.push_back(segment);
      continue;
    }
    const bool is_last = i + 1 == previous_segments_.size();
    // Never skip the last segment: comparing it reveals whether the log's history has diverged from
    // the previous backup.
    const bool is_removed =
        !is_last && (previous_segments_[i + 1].base_offset <= log_start_ ||
                     (keys_may_vanish_ && IsCompactedSince(segment.base_offset)));
    if (is_removed) continue;
    Fingerprints records(log_start_, kAllOffsets, is_managed_);
    EVENTLOG_RETURN_IF_ERROR(records.AddSegment(
        file_system, SegmentPath(previous_.directory, segment), previous_.identity.Seed()));
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<int64_t> lost, FindLostAmong(records));
    if (lost.has_value()) return lost;
  }
  Fingerprints journaled(log_start_, kAllOffsets, is_managed_);
  for (const JournalFrame& frame : previous_.frames) journaled.AddFrame(frame);
  EVENTLOG_ASSIGN_OR_RETURN(std::optional<int64_t> lost, FindLostAmong(journaled));
  for (const auto& [key_hash, offset] : vanished_) lost = std::min(lost.value_or(offset), offset);
  return lost;
}

void PartitionComparison::ListRepaired(std::vector<std::string>* paths) const {
  for (const SegmentName& segment : next_segments_) {
    const auto is_in = [&segment](const std::vector<SegmentName>& segments) {
      return std::binary_search(segments.begin(), segments.end(), segment);
    };
    if (segment.base_offset > previous_.checkpoint.segment_base_offset) break;
    // Compaction may have written the segment after the previous backup.
    const bool may_be_new = segment.is_replacement() && !is_in(previous_segments_);
    if (may_be_new || is_in(intact_segments_)) continue;
    paths->push_back(SegmentPath(previous_.directory, segment));
  }
}

bool WasRestoredBetween(const StoredBackup& previous, const StoredBackup& next) {
  return next.metadata.checkpoint.leader_epoch != previous.metadata.checkpoint.leader_epoch;
}

// Whether the backups are far enough apart that compaction may have removed a deleted key together
// with its tombstone, or retention may have thinned the topic. Returns false if the log was
// restored in between: a deleted key then cannot be distinguished from one that the restored log
// never had, so both count as lost.
bool MayKeysVanish(int32_t topic_id, const StoredBackup& previous, const StoredBackup& next) {
  const Checkpoint& before = previous.metadata.checkpoint;
  const Checkpoint& now = next.metadata.checkpoint;
  if (WasRestoredBetween(previous, next)) return false;
  const int64_t elapsed_ms =
      std::max(now.made.wall_ms - before.made.wall_ms, now.made.log_ms - before.made.log_ms);
  for (const StoredBackup* const backup : {&previous, &next}) {
    const CatalogTopic* const topic = FindCatalogTopic(backup->metadata.catalog, topic_id);
    if (topic == nullptr) continue;
    const auto config = FromConfigPairs(topic->partitions, topic->configs);
    if (!config.ok()) continue;
    const bool may_be_thinned =
        config->cleanup_policy == CleanupPolicy::kDelete && config->retention_ms != kUnlimited;
    if (may_be_thinned || elapsed_ms >= config->delete_retention_ms) return true;
  }
  return false;
}

// Whether a topic of the previous backup was deleted on purpose. A log that was reverted to an
// older state also lacks topics, although they were never deleted. After a restore, the two cases
// cannot be distinguished, so a missing topic counts as lost.
bool WasDeletedFromSource(const CatalogTopic& topic, const StoredBackup& previous,
                          const StoredBackup& next, const LogMetadataFiles& source) {
  const Checkpoint& before = previous.metadata.checkpoint;
  const Checkpoint& now = next.metadata.checkpoint;
  return !WasRestoredBetween(previous, next) && now.generation >= before.generation &&
         topic.id < source.catalog.next_topic_id &&
         FindCatalogTopic(next.metadata.catalog, topic.id) == nullptr;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> CompareBackups(const BackupPair& backups) {
  const auto previous = ReadBackup(backups.file_system, backups.previous);
  if (!previous.ok()) return Annotate(previous.status(), "cannot read the previous backup");
  EVENTLOG_ASSIGN_OR_RETURN(const StoredBackup next, ReadBackup(backups.file_system, backups.next));
  std::vector<std::string> repaired;
  const auto journal =
      ReadJournal(backups.file_system, backups.previous, previous->metadata.checkpoint,
                  RecoveryMode::kRefuse, /*in_use=*/true)
          .status();
  if (!journal.ok()) repaired.push_back(JournalDirectory(backups.previous));
  const PartitionCut missing;
  for (const auto& [key, partition] : previous->partitions) {
    const CatalogTopic& topic = *FindCatalogTopic(previous->metadata.catalog, key.first);
    // Skip these internal topics. They only track progress in other topics, and each checkpoint
    // deletes their old records.
    if (topic.name == kConsumerOffsetsTopic || topic.name == kShareStateTopic) continue;
    if (WasDeletedFromSource(topic, *previous, next, *backups.source)) continue;
    const auto found = next.partitions.find(key);
    const bool exists =
        found != next.partitions.end() && found->second.identity == partition.identity;
    PartitionComparison comparison(backups, key, partition, exists ? found->second : missing,
                                   MayKeysVanish(topic.id, *previous, next),
                                   IsManaged(topic.configs));
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<int64_t> lost, comparison.FindLost());
    if (lost.has_value()) {
      return MakeError(
          ErrorReason::kDurableDataMissing,
          fmt::format("the previous backup has records that the log lacks; the first of them is at "
                      "offset {} of {}-{}",
                      *lost, topic.name, key.second));
    }
    if (!WasRestoredBetween(*previous, next)) comparison.ListRepaired(&repaired);
  }
  return repaired;
}

}  // namespace eventlog::inline v1::internal
