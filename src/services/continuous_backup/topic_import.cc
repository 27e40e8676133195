#include "continuous_backup/topic_import.h"

#include <algorithm>
#include <utility>

#include "backup/backup_directory.h"
#include "backup/closed_topic.h"
#include "backup/replica_state.h"
#include "base/error.h"
#include "catalog/checkpoint_file.h"
#include "catalog/pending_catalog.h"
#include "catalog/topic_config.h"
#include "eventlog/log.h"
#include "fmt/format.h"
#include "format/restore_staging.h"
#include "inspect/stored_log.h"
#include "io/durable_file.h"
#include "partition/restore_gap.h"

namespace eventlog::inline v1::internal {

TopicImport::TopicImport(const StoreRestoreOptions& options)
    : options_(options),
      file_system_(options.file_system),
      directory_(options.directory),
      staging_(fmt::format("{}/{}", directory_, kRestoreStagingName)) {}

TopicImport::~TopicImport() {
  if (staging_lock_ != nullptr)
    RemoveBackupDirectory(file_system_, staging_, std::move(staging_lock_));
}

absl::StatusOr<std::unique_ptr<TopicImport>> TopicImport::Open(const StoreRestoreOptions& options) {
  std::unique_ptr<TopicImport> import(new TopicImport(options));
  EVENTLOG_RETURN_IF_ERROR(import->Prepare());
  return import;
}

// After a clean close, the checkpoint alone describes the log.
absl::Status TopicImport::Prepare() {
  if (IsReplica(file_system_, directory_)) {
    return MakeError(
        ErrorReason::kNotLeader,
        fmt::format("cannot restore a topic into the replica {}, because the other "
                    "replicas would not receive it; convert it to a standalone log first",
                    directory_));
  }
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open({.directory = directory_,
                                                .open_mode = OpenMode::kExisting,
                                                .background_thread = false,
                                                .clock = options_.clock,
                                                .file_system = file_system_}));
  const bool has_topic = log.DescribeTopic(options_.topic).ok();
  EVENTLOG_ASSIGN_OR_RETURN(const Checkpoint opened, ReadLiveCheckpoint(file_system_, directory_));
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  if (has_topic) {
    return absl::AlreadyExistsError(
        fmt::format("{} has the topic {}; delete it first, or restore into another directory",
                    directory_, options_.topic));
  }
  EVENTLOG_ASSIGN_OR_RETURN(lock_, file_system_->LockDirectory(directory_));
  EVENTLOG_ASSIGN_OR_RETURN(log_, ReadMetadataFiles(file_system_, directory_));
  if (log_.checkpoint.generation != opened.generation) {
    return MakeError(ErrorReason::kLocked,
                     "another process has just opened " + directory_ + "; stop it, and try again");
  }
  EVENTLOG_ASSIGN_OR_RETURN(
      staging_lock_,
      PrepareStagingDirectory(file_system_, staging_, /*source=*/"", LeftoverSegments::kKeep));
  return absl::OkStatus();
}

absl::Status TopicImport::AddGroups(const CatalogTopic& topic, int32_t new_id,
                                    bool precedes_deletion) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto copy, inspect::StoredLog::Read(file_system_, staging_));
  const auto is_of_topic = [&topic](const CommittedOffset& each) {
    return each.key.topic == topic.name;
  };
  EVENTLOG_ASSIGN_OR_RETURN(auto offsets, copy.ReadOffsets(/*applies_deletions=*/true));
  // DeleteTopic first deletes the committed offsets, and the copy may be from that moment.
  if (precedes_deletion && std::none_of(offsets.begin(), offsets.end(), is_of_topic)) {
    EVENTLOG_ASSIGN_OR_RETURN(offsets, copy.ReadOffsets(/*applies_deletions=*/false));
  }
  Checkpoint& checkpoint = log_.checkpoint;
  std::erase_if(checkpoint.offsets, is_of_topic);
  for (CommittedOffset& offset : offsets) {
    offset.idle_since_ms = 0;  // the group could not read the topic while it was missing
    if (is_of_topic(offset)) checkpoint.offsets.push_back(std::move(offset));
  }
  EVENTLOG_ASSIGN_OR_RETURN(auto shares, copy.ReadShares());
  for (ShareSnapshot& share : shares) {
    if (std::exchange(share.key.topic_id, new_id) == topic.id)
      checkpoint.shares.push_back(std::move(share));
  }
  const auto by_key = [](const auto& a, const auto& b) { return a.key < b.key; };
  std::sort(checkpoint.offsets.begin(), checkpoint.offsets.end(), by_key);
  std::sort(checkpoint.shares.begin(), checkpoint.shares.end(), by_key);
  return absl::OkStatus();
}

absl::Status TopicImport::MoveSegments(const Checkpoint& copy, int32_t old_id, int32_t new_id) {
  for (PartitionCheckpoint entry : copy.partitions) {
    if (std::exchange(entry.topic_id, new_id) != old_id) continue;
    const std::string from = PartitionDirectory(staging_, old_id, entry.partition);
    if (!absl::IsNotFound(file_system_->List(from).status())) {
      EVENTLOG_RETURN_IF_ERROR(
          file_system_->Rename(from, PartitionDirectory(directory_, new_id, entry.partition)));
    }
    log_.checkpoint.partitions.push_back(std::move(entry));
  }
  EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(SegmentsDirectory(directory_)));
  return file_system_->SyncDirectory(SegmentsDirectory(staging_));
}

absl::Status TopicImport::Commit(int32_t leader_epoch, bool precedes_deletion) {
  EVENTLOG_ASSIGN_OR_RETURN(LogMetadataFiles copy, ReadMetadataFiles(file_system_, staging_));
  const CatalogTopic* const topic = FindCatalogTopicNamed(copy.catalog, options_.topic);
  if (topic == nullptr) {
    return MakeError(ErrorReason::kUnknownTopic,
                     fmt::format("the restore point has no topic {}; pass a time at which it "
                                 "existed with --at (StoreRestoreOptions::at)",
                                 options_.topic));
  }
  auto& [checkpoint, catalog] = log_;
  const int32_t id = catalog.next_topic_id++;
  EVENTLOG_RETURN_IF_ERROR(AddGroups(*topic, id, precedes_deletion));
  checkpoint.leader_epoch = std::max(checkpoint.leader_epoch, leader_epoch);
  if (IsManaged(topic->configs)) {
    copy.checkpoint.leader_epoch = checkpoint.leader_epoch;
    EVENTLOG_RETURN_IF_ERROR(
        AddRestoreGap(file_system_, staging_, *topic, ChooseRestoreGap(Random::System()),
                      absl::ToUnixMillis(options_.clock->Now()), &copy.checkpoint));
  }
  // Until the commit, the files are those of a deleted topic, which recovery removes.
  EVENTLOG_RETURN_IF_ERROR(
      ReplacedFile(file_system_, CatalogPath(directory_)).Replace(EncodeCatalog(catalog)));
  EVENTLOG_RETURN_IF_ERROR(MoveSegments(copy.checkpoint, topic->id, id));
  catalog.topics.emplace_back(*topic).id = id;
  EVENTLOG_RETURN_IF_ERROR(
      ReplaceFile(file_system_, PendingCatalogPath(directory_), EncodeCatalog(catalog)));
  ReplacedFile file(file_system_, CheckpointPath(directory_));
  EVENTLOG_RETURN_IF_ERROR(WriteCheckpoint(&file, checkpoint));
  return ResolvePendingCatalog(file_system_, directory_);
}

}  // namespace eventlog::inline v1::internal
