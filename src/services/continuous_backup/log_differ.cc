#include "continuous_backup/log_differ.h"

#include <utility>

#include "base/error.h"
#include "continuous_backup/chunks.h"
#include "eventlog/dead_jobs.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

EndOffsets EndsOfCut(const LogCut& cut) {
  EndOffsets ends;
  for (const auto& [key, partition] : cut.partitions) ends[key] = partition.end_offset;
  return ends;
}

LogDiffer::LogDiffer(LogMetadataFiles metadata, const EndOffsets& ends)
    : state_hash_(StateHash(metadata.catalog, metadata.checkpoint, ends)) {
  SetMetadata(std::move(metadata));
  for (const auto& [key, end_offset] : ends) progress_[key] = {end_offset, entries_[key]};
}

void LogDiffer::SetMetadata(LogMetadataFiles metadata) {
  metadata_ = std::move(metadata);
  entries_.clear();
  for (const PartitionCheckpoint& entry : metadata_.checkpoint.partitions) {
    (entries_[{entry.topic_id, entry.partition}] = entry).transactions = {};
  }
}

// Recovery may have truncated what followed the checkpoint, so that is compared again.
PartitionProgress LogDiffer::StoredProgress(const PartitionKey& key, bool was_reopened) const {
  const auto stored = progress_.find(key);
  if (stored == progress_.end()) return {};
  if (!was_reopened) return stored->second;
  const auto entry = entries_.find(key);
  return {stored->second.end_offset,
          entry == entries_.end() ? PartitionCheckpoint() : entry->second};
}

// The remainders of several partitions share a part.
absl::Status LogDiffer::Pass::Add(const PartitionKey& key, PartitionChanges changes) {
  difference.parts.insert(difference.parts.end(), changes.parts.begin(), changes.parts.end());
  if (changes.batches.empty()) return absl::OkStatus();
  auto& batches = difference.changes.batches;
  if (batch_bytes > 0 && batch_bytes + std::ssize(changes.batches) > kChunkBytes) {
    EVENTLOG_ASSIGN_OR_RETURN(difference.parts.emplace_back(),
                              parts.Add(std::exchange(batches, {})));
    batch_bytes = 0;
  }
  batch_bytes += std::ssize(changes.batches);
  batches[key] = std::move(changes.batches);
  return absl::OkStatus();
}

void LogDiffer::NoteDeletions(const CatalogTopic& topic, int32_t number, Pass* pass) const {
  const PartitionKey key = {topic.id, number};
  const int64_t log_start = pass->cut.partitions.at(key).checkpoint.log_start_offset;
  if (IsReservedTopic(topic.name) || log_start == 0) return;
  const auto before = entries_.find(key);
  pass->difference.has_deletions |=
      before == entries_.end() || log_start > before->second.log_start_offset;
  const int64_t stored_end = pass->progress.at(key).end_offset;
  // These topics of a queue delete their own records as soon as those have no effect.
  const bool trims_itself = topic.name.ends_with(DeadJobs::RemovalsTopicOf(".dead-letters")) ||
                            topic.name.ends_with(".job-index");
  if (log_start <= stored_end || trims_itself) return;
  pass->difference.gap = fmt::format(
      "offsets {} to {} of {}-{} were deleted before they were uploaded, so no restore point has "
      "them",
      stored_end, log_start - 1, topic.name, number);
}

absl::StatusOr<bool> LogDiffer::ReadTopic(const CatalogTopic& topic, Pass* pass) const {
  EVENTLOG_ASSIGN_OR_RETURN(const auto config, FromConfigPairs(topic.partitions, topic.configs));
  for (int32_t number = 0; number < topic.partitions; ++number) {
    const PartitionKey key = {topic.id, number};
    PartitionCut& partition = pass->cut.partitions.at(key);
    PartitionProgress& stored = pass->progress[key] = StoredProgress(key, pass->was_reopened);
    NoteDeletions(topic, number, pass);
    const auto request = [&] {
      return ChangesRequest{pass->source.file_system,          &partition, &config,     stored,
                            metadata_.checkpoint.leader_epoch, key,        &pass->parts};
    };
    if (pass->may_be_repaired) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool may_be_replaced, MayBeReplaced(request()));
      if (may_be_replaced) return false;
    }
    const bool may_differ = pass->was_reopened && stored.cursor.end_offset < stored.end_offset;
    if (partition.end_offset == stored.end_offset && !may_differ) continue;
    EVENTLOG_ASSIGN_OR_RETURN(auto changes, ReadPartitionChanges(request()));
    if (!changes.has_value()) return false;
    EVENTLOG_RETURN_IF_ERROR(
        CheckComplete(pass->source, pass->cut, partition, changes->progress.end_offset));
    stored = changes->progress;
    partition.end_offset = stored.end_offset;
    EVENTLOG_RETURN_IF_ERROR(pass->Add(key, *std::move(changes)));
  }
  return true;
}

absl::StatusOr<std::optional<LogDifference>> LogDiffer::Advance(const CutSource& source,
                                                                LogCut* cut, PartUploader* parts,
                                                                bool was_unobserved) {
  const auto& [checkpoint, catalog] = cut->metadata;
  const bool was_reopened = checkpoint.generation != metadata_.checkpoint.generation;
  Pass pass = {source, *cut, *parts, was_reopened, was_reopened && was_unobserved};
  // Newer topics are more likely to be deleted before they are read.
  for (auto topic = catalog.topics.rbegin(); topic != catalog.topics.rend(); ++topic) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool continues, ReadTopic(*topic, &pass));
    if (!continues) return std::nullopt;
  }
  EVENTLOG_RETURN_IF_ERROR(parts->Finish());
  LogDifference& difference = pass.difference;
  for (const CatalogTopic& topic : metadata_.catalog.topics) {
    difference.has_deletions |= FindCatalogTopic(catalog, topic.id) == nullptr;
  }
  is_checkpoint_stored_ = is_checkpoint_stored_ && checkpoint == metadata_.checkpoint;
  const uint64_t hash = StateHash(catalog, checkpoint, EndsOfCut(*cut));
  if (std::exchange(state_hash_, hash) != hash) {
    if (catalog != metadata_.catalog) difference.changes.catalog = catalog;
    if (!std::exchange(is_checkpoint_stored_, true)) difference.changes.checkpoint = checkpoint;
  }
  SetMetadata(cut->metadata);
  progress_ = std::move(pass.progress);
  return std::move(difference);
}

}  // namespace eventlog::inline v1::internal
