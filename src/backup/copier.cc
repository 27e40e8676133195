#include "backup/copier.h"

#include <algorithm>

#include "backup/backup_metadata.h"
#include "backup/source.h"
#include "base/error.h"
#include "base/mutex.h"
#include "format/file_names.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status MakeDirectory(FileSystem* file_system, const std::string& directory) {
  absl::Status made = file_system->CreateDirectory(directory);
  return absl::IsAlreadyExists(made) ? absl::OkStatus() : made;
}

}  // namespace

bool LogCopier::IsReused(const PartitionKey& partition, const SegmentName& segment) const {
  const auto segments = copied_.find(partition);
  if (segments == copied_.end()) return false;
  const auto copied = segments->second.find(segment);
  return copied != segments->second.end() && copied->second.is_reused;
}

absl::Status LogCopier::CopySegments(const LogCut& cut, const PartitionKey& key,
                                     const std::vector<SegmentExtent>& segments) {
  CopiedSegments& copied = copied_.at(key);
  if (segments.empty() && copied.empty()) return absl::OkStatus();
  const PartitionCut& partition = cut.partitions.at(key);
  SegmentCopy copy = {
      .source = partition.directory,
      .previous = previous_.empty() ? "" : PartitionDirectory(previous_, key.first, key.second),
      .target = PartitionDirectory(target_, key.first, key.second),
      .identity = partition.identity,
      .max_epoch = cut.metadata.checkpoint.leader_epoch};
  EVENTLOG_RETURN_IF_ERROR(MakeDirectory(file_system_, copy.target));
  CopiedSegments outdated = std::exchange(copied, {});
  for (const SegmentExtent& segment : segments) {
    const auto known = outdated.find(segment.name);
    if (known != outdated.end() && known->second.is_complete &&
        known->second.bytes == segment.bytes && known->second.end_offset == segment.end_offset) {
      copied.insert(outdated.extract(known));
    }
  }
  for (const auto& [name, unused] : outdated) {
    EVENTLOG_RETURN_IF_ERROR(RemoveCopiedSegment(file_system_, copy.target, name));
  }
  for (const SegmentExtent& segment : segments) {
    CopiedSegment& entry = copied[segment.name];
    if (entry.is_complete) continue;
    copy.segment = segment;
    EVENTLOG_ASSIGN_OR_RETURN(copy.file, OpenSegment(file_system_, partition, segment.name));
    EVENTLOG_ASSIGN_OR_RETURN(const bool is_reused, CopySegment(file_system_, copy, policy_));
    entry = {true, is_reused, segment.bytes, segment.end_offset};
  }
  return file_system_->SyncDirectory(copy.target);
}

absl::StatusOr<PartitionContents> LogCopier::CopyPartition(const LogCut& cut,
                                                           const PartitionKey& key) {
  const PartitionCut& partition = cut.partitions.at(key);
  EVENTLOG_ASSIGN_OR_RETURN(PartitionContents contents,
                            ReadPartitionContents(file_system_, partition));
  EVENTLOG_RETURN_IF_ERROR(CheckComplete(source_, cut, partition, contents.end_offset));
  EVENTLOG_RETURN_IF_ERROR(CopySegments(cut, key, contents.segments));
  return contents;
}

void LogCopier::AddToMetadata(const LogCut& cut, const PartitionKey& key,
                              const PartitionContents& contents) {
  entries_[key] = EntryOfCopy(key, cut.partitions.at(key).checkpoint, contents);
  for (JournalFrame frame : contents.frames) {
    frame.topic_id = key.first;
    frame.partition = key.second;
    if (journal_.back().bytes() >= kFullGroupBytes) journal_.emplace_back();
    journal_.back().Add(frame);
  }
}

// Returns the order in which to copy the partitions. The later a partition is copied, the more
// likely it is that the log has deleted one of its files. Topics that were created during the run
// are therefore copied first, because they are often short-lived. Partitions where a deletion has
// already happened are next.
std::vector<PartitionKey> LogCopier::CopyOrder(const LogCut& cut) const {
  std::vector<PartitionKey> keys;
  keys.reserve(cut.partitions.size());
  for (const auto& [key, partition] : cut.partitions) keys.push_back(key);
  std::reverse(keys.begin(), keys.end());
  std::stable_partition(keys.begin(), keys.end(),
                        [this](const PartitionKey& key) { return short_lived_.contains(key); });
  std::stable_partition(keys.begin(), keys.end(), [this](const PartitionKey& key) {
    return key.first >= source_.first_new_topic_id;
  });
  return keys;
}

// Copies all partitions. If the log has deleted a file of one partition, the others are still
// copied, so that the retry has less to do. A deleted topic cannot be omitted, because the
// application may have moved its records to another topic after the cut.
absl::Status LogCopier::CopyPartitions(const LogCut& cut) {
  const std::vector<PartitionKey> keys = CopyOrder(cut);
  for (const PartitionKey& key : keys) copied_.try_emplace(key);
  Mutex mutex;  // for the next two, short_lived_ and the metadata
  absl::Status outdated;
  std::set<int32_t> deleted;
  const auto copy = [&](std::size_t i) -> absl::Status {
    const int32_t topic_id = keys[i].first;
    if (MutexLock lock(&mutex); deleted.contains(topic_id)) return absl::OkStatus();
    const auto copied = CopyPartition(cut, keys[i]);
    MutexLock lock(&mutex);
    if (copied.ok()) {
      AddToMetadata(cut, keys[i], *copied);
      return absl::OkStatus();
    }
    if (IsTopicDeleted(source_, topic_id)) {
      deleted.insert(topic_id);
      outdated.Update(absl::UnavailableError("the log deletes topics faster than they are copied"));
      return absl::OkStatus();
    }
    short_lived_.insert(keys[i]);
    const absl::Status& failed = copied.status();
    if (!absl::IsNotFound(failed) && !absl::IsUnavailable(failed)) return failed;
    outdated.Update(failed);
    return absl::OkStatus();
  };
  EVENTLOG_RETURN_IF_ERROR(RunTasks(policy_.overlap, keys.size(), copy));
  return outdated;
}

// Removes the partitions that an earlier attempt copied if their topic is no longer in `catalog`.
absl::Status LogCopier::RemoveOtherPartitions(const CatalogFile& catalog) {
  for (auto each = copied_.begin(); each != copied_.end();) {
    const auto [topic_id, number] = each->first;
    if (FindCatalogTopic(catalog, topic_id) != nullptr) {
      ++each;
      continue;
    }
    EVENTLOG_RETURN_IF_ERROR(
        RemoveTree(file_system_, PartitionDirectory(target_, topic_id, number), /*depth=*/0));
    each = copied_.erase(each);
  }
  return absl::OkStatus();
}

absl::Status LogCopier::Copy(const LogCut& cut, const LogMoment& started,
                             const ClockHistory& clock) {
  LogMetadataFiles metadata = cut.metadata;
  auto& [checkpoint, catalog] = metadata;
  const std::string segments = SegmentsDirectory(target_);
  if (std::exchange(generation_, checkpoint.generation) != checkpoint.generation) {
    // The source log was reopened, and its recovery may have truncated or repaired segments that
    // are already copied. Discard them.
    EVENTLOG_RETURN_IF_ERROR(RemoveTree(file_system_, segments, /*depth=*/1));
    copied_.clear();
  }
  EVENTLOG_RETURN_IF_ERROR(MakeDirectory(file_system_, segments));
  journal_.assign(1, GroupBuilder());
  entries_.clear();
  EVENTLOG_RETURN_IF_ERROR(CopyPartitions(cut));
  EVENTLOG_RETURN_IF_ERROR(RemoveOtherPartitions(catalog));
  EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(segments));
  checkpoint.partitions.clear();
  for (const auto& [key, entry] : entries_) checkpoint.partitions.push_back(entry);
  MarkAsBackup(started, clock, &metadata);
  return WriteBackupMetadata(file_system_, target_, std::move(metadata), absl::MakeSpan(journal_));
}

}  // namespace eventlog::inline v1::internal
