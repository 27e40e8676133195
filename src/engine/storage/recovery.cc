#include "engine/storage/recovery.h"

#include <algorithm>
#include <string>

#include "backup/replica_state.h"
#include "base/error.h"
#include "engine/test_overrides.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/leader_epoch.h"
#include "group/offset_store.h"
#include "group/share_groups.h"
#include "journal/journal.h"
#include "journal/journal_reader.h"
#include "partition/partition_recovery.h"
#include "partition/restore_gap.h"

namespace eventlog::inline v1::internal {
namespace {

// Moves the key's value out of the map. Returns a default value if the key is absent, as it usually
// is.
template <typename Value>
Value TakeFrom(std::map<PartitionKey, Value>* map, const PartitionKey& key) {
  const auto found = map->find(key);
  return found == map->end() ? Value() : std::move(found->second);
}

class LogRecovery {
 public:
  explicit LogRecovery(const RecoveryInput& input)
      : input_(input), file_system_(input.files->file_system()) {}

  absl::StatusOr<RecoveredLog> Run();

 private:
  absl::Status SyncDirectories();
  absl::Status Load();
  absl::Status CheckIsNoBackup() const;
  absl::Status CheckCatalog();
  absl::Status FindOrphans();
  bool HasTracesOfDeletedTopic() const;
  absl::Status ExaminePartitions();
  absl::Status RemovePartitionDirectory(const std::string& name);
  absl::Status FinishPartitions();
  absl::Status Commit();
  // Whether this is the first writable open of a backup.
  bool IsRestore() const {
    return IsBackupEpoch(old_.leader_epoch) &&
           (input_.kind != LogKind::kReplicated || !IsReplica(file_system_, input_.directory));
  }
  void Note(const std::string& line) { recovered_.report.text += line + "\n"; }

  const RecoveryInput& input_;
  FileSystem* const file_system_;
  Checkpoint old_;
  JournalContents journal_;
  std::map<int32_t, int32_t> partition_counts_;  // in the catalog, by topic id
  std::map<PartitionKey, PartitionCheckpoint> entries_;
  ArenaContents arena_;
  std::map<PartitionKey, std::vector<const JournalFrame*>> frames_;
  std::map<PartitionKey, std::vector<const JournalFrame*>> lost_frames_;
  std::map<PartitionKey, std::vector<const JournalFrame*>> chunks_;
  std::map<PartitionKey, std::vector<const ArenaContents::Damaged*>> damaged_chunks_;
  std::vector<std::string> orphans_;  // directory names of deleted partitions
  struct Examined {
    std::string topic;
    PartitionKey key;
    std::unique_ptr<PartitionRecovery> recovery;
  };
  std::vector<Examined> examined_;
  RecoveredLog recovered_;
};

// Fsyncs the directories, so that the file names that recovery relies on are durable (R14).
absl::Status LogRecovery::SyncDirectories() {
  EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(input_.directory));
  const std::string segments = SegmentsDirectory(input_.directory);
  const absl::Status synced = file_system_->SyncDirectory(segments);
  if (!absl::IsNotFound(synced)) return synced;
  return MakeError(ErrorReason::kDurableDataMissing, segments + ": the directory is missing");
}

// Retention would delete the backup's records, and later backup runs could not replace it.
absl::Status LogRecovery::CheckIsNoBackup() const {
  if (!IsBackupEpoch(old_.leader_epoch)) return absl::OkStatus();
  const std::string marker = BackupMarkerPath(input_.directory);
  const absl::Status opened = file_system_->OpenFile(marker, FileSystem::Open::kReadOnly).status();
  if (!opened.ok()) return absl::IsNotFound(opened) ? absl::OkStatus() : opened;
  return MakeError(ErrorReason::kReadOnly,
                   fmt::format("cannot open {} for writing: it is a backup. Restore it, or open it "
                               "read-only. To turn it into a log in place, remove {}",
                               input_.directory, marker));
}

absl::Status LogRecovery::Load() {
  EVENTLOG_ASSIGN_OR_RETURN(old_, ReadCheckpoint(file_system_, input_.directory));
  EVENTLOG_RETURN_IF_ERROR(CheckIsNoBackup());
  input_.time->ContinueFrom(old_.made, old_.clock);
  if (old_.log_id != input_.catalog->log_id()) {
    return MakeError(ErrorReason::kCorruptData,
                     fmt::format("{} and {} belong to different logs",
                                 CatalogPath(input_.directory), CheckpointPath(input_.directory)));
  }
  auto journal = ReadJournal(file_system_, input_.directory, old_, input_.mode);
  if (absl::IsNotFound(journal.status())) {
    return MakeError(ErrorReason::kDurableDataMissing,
                     JournalDirectory(input_.directory) + ": the journal is missing");
  }
  if (!journal.ok()) return journal.status();
  journal_ = *std::move(journal);
  EVENTLOG_ASSIGN_OR_RETURN(arena_, ReadArena(file_system_, input_.directory, old_));
  for (const std::string& line : {journal_.damage, journal_.torn}) {
    if (!line.empty()) Note(line);
  }
  for (const PartitionCheckpoint& entry : old_.partitions) {
    entries_[{entry.topic_id, entry.partition}] = entry;
  }
  for (const JournalFrame& frame : journal_.frames) {
    frames_[{frame.topic_id, frame.partition}].push_back(&frame);
  }
  for (const JournalFrame& frame : journal_.lost) {
    lost_frames_[{frame.topic_id, frame.partition}].push_back(&frame);
  }
  for (const JournalFrame& chunk : arena_.frames) {
    chunks_[{chunk.topic_id, chunk.partition}].push_back(&chunk);
  }
  for (const ArenaContents::Damaged& damaged : arena_.damaged) {
    const PartitionKey key = {damaged.header.topic_id, damaged.header.partition};
    if (key == PartitionKey()) Note(damaged.what);
    damaged_chunks_[key].push_back(&damaged);
  }
  return absl::OkStatus();
}

// Checks that the catalog knows every partition that the checkpoint, journal and arena refer to. A
// new partition is written to the catalog before any other file refers to it (R13), so a catalog
// that lacks one is an outdated copy.
absl::Status LogRecovery::CheckCatalog() {
  for (const CatalogTopic& topic : input_.catalog->topics()) {
    partition_counts_[topic.id] = topic.partitions;
  }
  const auto check = [&](const PartitionKey& key, const std::string& path) {
    const auto topic = partition_counts_.find(key.first);
    const bool known = topic != partition_counts_.end()
                           ? key.second < topic->second
                           : key.first < input_.catalog->next_topic_id();
    if (known) return absl::OkStatus();
    return MakeError(
        ErrorReason::kCorruptData,
        fmt::format("{}: the catalog is older than {}, which refers to the unknown partition {}-{}",
                    CatalogPath(input_.directory), path, key.first, key.second));
  };
  for (const auto& [key, entry] : entries_) {
    EVENTLOG_RETURN_IF_ERROR(check(key, CheckpointPath(input_.directory)));
  }
  for (const auto& [key, frames] : frames_) {
    EVENTLOG_RETURN_IF_ERROR(check(key, JournalDirectory(input_.directory)));
  }
  for (const auto& [key, chunks] : chunks_) {
    EVENTLOG_RETURN_IF_ERROR(check(key, ArenaDirectory(input_.directory)));
  }
  return absl::OkStatus();
}

// Finds the files of deleted topics. A topic is removed from the catalog before its files are
// deleted (R13), so a crash may leave them behind.
absl::Status LogRecovery::FindOrphans() {
  EVENTLOG_ASSIGN_OR_RETURN(auto names, file_system_->List(SegmentsDirectory(input_.directory)));
  for (const std::string& name : names) {
    const auto parsed = ParsePartitionDirectoryName(name);
    if (!parsed.has_value()) continue;
    const auto topic = partition_counts_.find(parsed->topic_id);
    if (topic != partition_counts_.end() && parsed->partition < topic->second) continue;
    const bool deleted =
        topic == partition_counts_.end() && parsed->topic_id < input_.catalog->next_topic_id();
    if (!deleted) {
      return MakeError(
          ErrorReason::kCorruptData,
          fmt::format("{}/{}: this directory belongs to a partition that the catalog has never had",
                      SegmentsDirectory(input_.directory), name));
    }
    orphans_.push_back(name);
  }
  return absl::OkStatus();
}

// An erasure would have ended with a checkpoint and a journal that lack the topic.
bool LogRecovery::HasTracesOfDeletedTopic() const {
  const auto has_deleted = [this](const auto& by_partition) {
    return std::any_of(by_partition.begin(), by_partition.end(), [this](const auto& entry) {
      const int32_t topic_id = entry.first.first;
      return topic_id != 0 && !partition_counts_.contains(topic_id);  // 0: a watermark note
    });
  };
  return has_deleted(entries_) || has_deleted(frames_) || has_deleted(chunks_);
}

absl::Status LogRecovery::RemovePartitionDirectory(const std::string& name) {
  const std::string directory = SegmentsDirectory(input_.directory) + "/" + name;
  EVENTLOG_ASSIGN_OR_RETURN(auto files, file_system_->List(directory));
  for (const std::string& file : files) {
    input_.files->Forget(directory + "/" + file);
    EVENTLOG_RETURN_IF_ERROR(file_system_->Remove(directory + "/" + file));
  }
  return file_system_->Remove(directory);
}

absl::Status LogRecovery::ExaminePartitions() {
  for (const CatalogTopic& topic : input_.catalog->topics()) {
    EVENTLOG_ASSIGN_OR_RETURN(const TopicConfig config,
                              FromConfigPairs(topic.partitions, topic.configs));
    for (int32_t number = 0; number < topic.partitions; ++number) {
      const PartitionKey key{topic.id, number};
      PartitionRecoveryInput partition;
      partition.files = input_.files;
      partition.name = NameOfPartition(input_.directory, topic, number);
      partition.config = ConfigOfPartition(config, input_.kind);
      partition.checkpoint = TakeFrom(&entries_, key);
      partition.checkpoint.topic_id = topic.id;
      partition.checkpoint.partition = number;
      partition.frames = TakeFrom(&frames_, key);
      partition.lost_frames = TakeFrom(&lost_frames_, key);
      partition.chunks = TakeFrom(&chunks_, key);
      partition.damaged_chunks = TakeFrom(&damaged_chunks_, key);
      partition.leader_epoch = old_.leader_epoch;
      partition.mode = input_.mode;
      partition.now_ms = input_.time->NowMs();
      partition.is_parent_synced = true;  // by SyncDirectories
      if (config.managed && IsRestore()) partition.restore_gap = ChooseRestoreGap(input_.random);
      examined_.push_back({topic.name, key, NewPartitionRecovery(std::move(partition))});
      EVENTLOG_RETURN_IF_ERROR(examined_.back().recovery->Examine());
    }
  }
  return absl::OkStatus();
}

absl::Status LogRecovery::FinishPartitions() {
  for (const std::string& name : orphans_) {
    RemovePartitionDirectory(name).IgnoreError();  // the next recovery retries
  }
  RecoveryReport& report = recovered_.report;
  const auto finish = [this](std::size_t i) { return examined_[i].recovery->Finish(); };
  EVENTLOG_RETURN_IF_ERROR(RunTasks(input_.overlap, examined_.size(), finish));
  for (const auto& [topic, key, recovery] : examined_) {
    PartitionRecoveryResult& result = recovery->result();
    report.records_replayed += result.records_replayed;
    report.bytes_cut += result.bytes_cut;
    for (const std::string& note : result.notes) Note(note);
    const int64_t end_offset = result.checkpoint.end_offset;
    if (!result.notes.empty()) {
      report.cut.push_back({topic, key.second, end_offset, old_.leader_epoch, ""});
    }
    if (!result.notes.empty() || result.bytes_cut > 0) {
      Note(fmt::format("{}-{}: now ends at offset {}, {} bytes were cut", topic, key.second,
                       end_offset, result.bytes_cut));
    }
    recovered_.checkpoint.partitions.push_back(result.checkpoint);
    if (topic == kConsumerOffsetsTopic) {
      // If recovery truncated __consumer_offsets, new commit records will reuse the truncated
      // offsets. Lower offsets_upto to the new end offset, so that a later recovery replays those
      // new records. The checkpoint keeps the commits of the truncated records.
      recovered_.checkpoint.offsets_upto =
          std::min(old_.offsets_upto, result.checkpoint.end_offset);
    }
    const auto log = static_cast<std::size_t>(key.second);
    if (topic == kShareStateTopic && log < old_.shares_upto.size()) {
      recovered_.checkpoint.shares_upto[log] =
          std::min(old_.shares_upto[log], result.checkpoint.end_offset);
    }
    recovered_.partitions[key] = std::move(result.partition);
  }
  return absl::OkStatus();
}

// The recovery takes effect when this checkpoint is durable, and not before (R16).
absl::Status LogRecovery::Commit() {
  Checkpoint& checkpoint = recovered_.checkpoint;
  checkpoint.log_id = old_.log_id;
  checkpoint.generation = old_.generation + 1;
  // Elections choose a replica's epochs, but a restored log first needs its own range (R17).
  const bool keeps_epoch = input_.kind == LogKind::kReplicated && !IsRestore();
  checkpoint.leader_epoch =
      keeps_epoch ? old_.leader_epoch : NextLeaderEpoch(old_.leader_epoch, input_.random);
  checkpoint.made = input_.time->Now();
  checkpoint.clock = input_.time->history();
  checkpoint.needs_erasure = old_.needs_erasure || HasTracesOfDeletedTopic();
  checkpoint.offsets = std::move(old_.offsets);
  checkpoint.shares = std::move(old_.shares);
  EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(SegmentsDirectory(input_.directory)));
  return WriteCheckpoint(input_.checkpoint_file, checkpoint);
}

absl::StatusOr<RecoveredLog> LogRecovery::Run() {
  EVENTLOG_RETURN_IF_ERROR(SyncDirectories());
  EVENTLOG_RETURN_IF_ERROR(Load());
  EVENTLOG_RETURN_IF_ERROR(CheckCatalog());
  EVENTLOG_RETURN_IF_ERROR(FindOrphans());
  EVENTLOG_RETURN_IF_ERROR(ExaminePartitions());
  EVENTLOG_RETURN_IF_ERROR(FinishPartitions());
  EVENTLOG_RETURN_IF_ERROR(Commit());
  RecoveryReport& report = recovered_.report;
  report.clean = report.text.empty() && report.records_replayed == 0;
  if (report.records_replayed > 0) {
    Note(fmt::format("the log was not closed: {} records were replayed from the journal",
                     report.records_replayed));
  }
  return std::move(recovered_);
}

}  // namespace

absl::StatusOr<RecoveredLog> RecoverLog(const RecoveryInput& input) {
  return LogRecovery(input).Run();
}

void StartFrom(const Journal::Mark& mark, Checkpoint* checkpoint) {
  checkpoint->sequence = mark.sequence;
  checkpoint->journal_file = mark.place.file;
  checkpoint->journal_position = static_cast<uint64_t>(mark.place.position);
  checkpoint->synced_upto = mark.synced_upto;
}

PartitionName NameOfPartition(const std::string& log_directory, const CatalogTopic& topic,
                              int32_t partition) {
  return {topic.id,
          topic.name,
          {topic.uuid, partition},
          PartitionDirectory(log_directory, topic.id, partition),
          IsManaged(topic.configs)};
}

PartitionConfig ConfigOfPartition(const TopicConfig& config, LogKind kind) {
  PartitionConfig partition;
  partition.acknowledgement = kind == LogKind::kMemory       ? Acknowledgement::kMemory
                              : kind == LogKind::kReplicated ? Acknowledgement::kReplicas
                              : config.durability == Durability::kProcess
                                  ? Acknowledgement::kProcess
                                  : Acknowledgement::kDisk;
  partition.compression_type = config.compression_type;
  const bool is_overridden =
      test_overrides.segment_bytes > 0 && config.segment_bytes == TopicConfig().segment_bytes;
  partition.segment_bytes = is_overridden ? test_overrides.segment_bytes : config.segment_bytes;
  partition.segment_ms = config.segment_ms;
  partition.batch_bytes = config.batch_bytes;
  partition.retention_ms = config.retention_ms;
  partition.retention_bytes = config.retention_bytes;
  partition.has_keys = config.HasKeys();
  partition.is_compacted = config.cleanup_policy != CleanupPolicy::kDelete;
  partition.delete_retention_ms = config.delete_retention_ms;
  partition.min_compaction_lag_ms = config.min_compaction_lag_ms;
  partition.max_compaction_lag_ms = config.max_compaction_lag_ms;
  partition.min_cleanable_dirty_permille = config.min_cleanable_dirty_permille;
  return partition;
}

}  // namespace eventlog::inline v1::internal
