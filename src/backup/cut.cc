#include "backup/cut.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "backup/cut_cache.h"
#include "backup/open_segments.h"
#include "backup/replica_state.h"
#include "base/error.h"
#include "catalog/topic_config.h"
#include "fmt/format.h"
#include "format/watermark_note.h"
#include "group/share_groups.h"
#include "inspect/stored_file.h"
#include "journal/arena_reader.h"
#include "segment/list_segments.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int kArenaReads = 3;
constexpr int64_t kNoEndLimit = std::numeric_limits<int64_t>::max();

absl::Status ChangedDuringCut() {
  return absl::UnavailableError("the log changes faster than its journal can be read");
}

int64_t CountDeletedTopics(const CatalogFile& catalog) {
  return catalog.next_topic_id - 1 - std::ssize(catalog.topics);
}

class CutFinder {
 public:
  CutFinder(const CutSource& source, LogCut* cut)
      : source_(source), file_system_(source.file_system), cut_(*cut) {}

  absl::Status Run();

 private:
  using Selection = absl::FunctionRef<bool(int32_t topic_id)>;

  absl::StatusOr<ArenaContents> ReadLiveArena(const Checkpoint& checkpoint) const;
  absl::Status ListAll(const CatalogFile& catalog);
  absl::StatusOr<PartitionContents> ScanPartition(const Checkpoint& checkpoint,
                                                  const PartitionKey& key,
                                                  PartitionCut partition) const;
  absl::Status Scan(LogMetadataFiles metadata, Selection is_selected);
  absl::Status ScanAll(LogMetadataFiles metadata);
  absl::Status ReadJournalAndMetadata(LiveJournal* journal);
  bool IsScanOutdated(const LogMetadataFiles& before_scan) const;
  absl::StatusOr<PartitionCut*> FindPartition(const PartitionKey& key);
  absl::Status AddJournal();
  void AddArena();
  absl::Status ExtendTo(const PartitionKey& key, int64_t end_offset);

  const CutSource& source_;
  FileSystem* const file_system_;
  LogCut& cut_;
  std::map<PartitionKey, std::vector<SegmentName>> listed_;
  std::map<PartitionKey, int64_t> scanned_ends_;
};

// Reads the arena, and retries if a chunk fails its checksum. That happens when the writer reuses
// the chunk during the read, in which case the chunk's records are already in a segment.
absl::StatusOr<ArenaContents> CutFinder::ReadLiveArena(const Checkpoint& checkpoint) const {
  for (int i = 1;; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(ArenaContents arena,
                              ReadArena(file_system_, source_.log_directory, checkpoint));
    if (arena.damaged.empty() || i == kArenaReads) return arena;
  }
}

absl::Status CutFinder::ListAll(const CatalogFile& catalog) {
  for (const CatalogTopic& topic : catalog.topics) {
    for (int32_t number = 0; number < topic.partitions; ++number) {
      const std::string directory = PartitionDirectory(source_.log_directory, topic.id, number);
      EVENTLOG_ASSIGN_OR_RETURN(auto segments, ListSegments(file_system_, directory));
      listed_[{topic.id, number}] = std::move(segments);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<PartitionContents> CutFinder::ScanPartition(const Checkpoint& checkpoint,
                                                           const PartitionKey& key,
                                                           PartitionCut partition) const {
  if (source_.cache == nullptr) return ScanAfterCheckpoint(file_system_, partition, kNoEndLimit);
  auto& scanned = source_.cache->ScannedUnder(checkpoint);
  const auto known = scanned.find(key);
  if (known != scanned.end() && known->second.end_offset > partition.checkpoint.end_offset) {
    partition.checkpoint = known->second;
  }
  EVENTLOG_ASSIGN_OR_RETURN(auto tail, ScanAfterCheckpoint(file_system_, partition, kNoEndLimit));
  scanned[key] = EntryOfCopy(key, partition.checkpoint, tail);
  return tail;
}

// Step 1 of cut.h. Reads the arena before the segments, because records move from the arena to
// segments.
absl::Status CutFinder::Scan(LogMetadataFiles metadata, Selection is_selected) {
  EVENTLOG_ASSIGN_OR_RETURN(const ArenaContents arena, ReadLiveArena(metadata.checkpoint));
  for (const JournalFrame& chunk : arena.frames) {
    if (!is_selected(chunk.topic_id)) continue;
    int64_t& end = scanned_ends_[{chunk.topic_id, chunk.partition}];
    end = std::max(end, chunk.end_offset());
  }
  // If the writer makes a new checkpoint, retention or compaction may delete a segment that the
  // scan has not reached yet. In that case, scan the partition again, starting at the segment that
  // the new checkpoint references.
  std::map<PartitionKey, int64_t> reached_segments;
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto partitions,
                              CheckpointedPartitions(source_.log_directory, metadata));
    for (const auto& [key, partition] : partitions) {
      const int64_t named = partition.checkpoint.segment_base_offset;
      const auto [reached, is_first] = reached_segments.try_emplace(key, named);
      if (!is_selected(key.first) || (!is_first && named <= reached->second)) continue;
      reached->second = named;
      const auto tail = ScanPartition(metadata.checkpoint, key, partition);
      // Either the log has just deleted the segment, or it is lost and LogCopier will report that.
      if (absl::IsNotFound(tail.status())) continue;
      EVENTLOG_RETURN_IF_ERROR(tail);
      if (!tail->segments.empty()) reached->second = tail->segments.back().name.base_offset;
      scanned_ends_[key] = std::max(scanned_ends_[key], tail->end_offset);
    }
    EVENTLOG_ASSIGN_OR_RETURN(Checkpoint now,
                              ReadLiveCheckpoint(file_system_, source_.log_directory));
    const auto was_passed = [&reached_segments](const PartitionCheckpoint& entry) {
      const auto reached = reached_segments.find({entry.topic_id, entry.partition});
      return reached != reached_segments.end() && entry.segment_base_offset > reached->second;
    };
    std::erase_if(now.partitions, [&](const auto& entry) { return !is_selected(entry.topic_id); });
    if (std::none_of(now.partitions.begin(), now.partitions.end(), was_passed)) {
      return absl::OkStatus();
    }
    metadata.checkpoint = std::move(now);
  }
}

// Step 2 of cut.h. The catalog is read last, so that it lists every topic that occurs in the
// journal.
absl::Status CutFinder::ReadJournalAndMetadata(LiveJournal* journal) {
  const std::string& directory = source_.log_directory;
  EVENTLOG_ASSIGN_OR_RETURN(const LogMetadataFiles earlier,
                            ReadMetadataFiles(file_system_, directory));
  const Checkpoint& before = earlier.checkpoint;
  auto tail = journal->ReadAfter(before);
  EVENTLOG_ASSIGN_OR_RETURN(cut_.metadata, ReadMetadataFiles(file_system_, directory));
  // If the checkpoint was replaced, the writer may have reused journal files during the read.
  if (cut_.metadata.checkpoint != before) return ChangedDuringCut();
  // The read may have missed the watermark note that precedes a topic's deletion.
  if (CountDeletedTopics(cut_.metadata.catalog) != CountDeletedTopics(earlier.catalog)) {
    return ChangedDuringCut();
  }
  EVENTLOG_ASSIGN_OR_RETURN(cut_.journal, std::move(tail));
  return absl::OkStatus();
}

// Whether the scan of step 1 must be repeated. That is the case if the log was reopened, because
// recovery may have truncated scanned records. It is also the case if a topic was deleted: the
// application may first have copied its records to a topic that was already scanned.
bool CutFinder::IsScanOutdated(const LogMetadataFiles& before_scan) const {
  const auto is_deleted = [this](const CatalogTopic& topic) {
    return topic.id < source_.first_new_topic_id &&
           FindCatalogTopic(cut_.metadata.catalog, topic.id) == nullptr;
  };
  const std::vector<CatalogTopic>& topics = before_scan.catalog.topics;
  return cut_.metadata.checkpoint.generation != before_scan.checkpoint.generation ||
         std::any_of(topics.begin(), topics.end(), is_deleted);
}

// Returns the partition's entry in the cut, or null if its topic was deleted. Any other unknown
// partition is corruption, because a partition is added to the catalog before any other file refers
// to it (R13).
absl::StatusOr<PartitionCut*> CutFinder::FindPartition(const PartitionKey& key) {
  const auto found = cut_.partitions.find(key);
  if (found != cut_.partitions.end()) return &found->second;
  const CatalogFile& catalog = cut_.metadata.catalog;
  if (key.first < catalog.next_topic_id && FindCatalogTopic(catalog, key.first) == nullptr) {
    return nullptr;
  }
  return MakeError(ErrorReason::kCorruptData,
                   fmt::format("{}: the catalog is older than the log's other files, which refer "
                               "to the unknown partition {}-{}",
                               CatalogPath(source_.log_directory), key.first, key.second));
}

absl::Status CutFinder::ExtendTo(const PartitionKey& key, int64_t end_offset) {
  EVENTLOG_ASSIGN_OR_RETURN(PartitionCut* const partition, FindPartition(key));
  if (partition != nullptr) partition->end_offset = std::max(partition->end_offset, end_offset);
  return absl::OkStatus();
}

// Step 3 of cut.h: extends each partition to its last journal frame and watermark note.
absl::Status CutFinder::AddJournal() {
  for (const JournalFrame& frame : cut_.journal.frames) {
    if (IsWatermarkNote(frame)) {
      EVENTLOG_ASSIGN_OR_RETURN(const auto watermarks, DecodeWatermarkNote(frame));
      for (const NotedWatermark& each : watermarks) {
        EVENTLOG_RETURN_IF_ERROR(ExtendTo({each.topic_id, each.partition}, each.high_watermark));
      }
      continue;
    }
    EVENTLOG_ASSIGN_OR_RETURN(PartitionCut* const partition,
                              FindPartition({frame.topic_id, frame.partition}));
    if (partition == nullptr) continue;
    partition->frames.push_back(frame);
    partition->end_offset = std::max(partition->end_offset, frame.end_offset());
  }
  return absl::OkStatus();
}

// Adds the arena's chunks as a source of records for the copy. They do not raise the end offsets of
// the cut.
void CutFinder::AddArena() {
  for (const JournalFrame& chunk : cut_.arena.frames) {
    const auto partition = cut_.partitions.find({chunk.topic_id, chunk.partition});
    if (partition != cut_.partitions.end()) partition->second.frames.push_back(chunk);
  }
}

// Scans the work queue state first, and all other topics afterwards. A job acknowledgement may be
// stored in the arena, without a preceding watermark note. This order ensures that a cut that
// includes the acknowledgement also includes the job's output records.
absl::Status CutFinder::ScanAll(LogMetadataFiles metadata) {
  const CatalogTopic* const state = FindCatalogTopicNamed(metadata.catalog, kShareStateTopic);
  const int32_t queues = state == nullptr ? -1 : state->id;
  if (queues >= 0) {
    EVENTLOG_RETURN_IF_ERROR(Scan(std::move(metadata), [=](int32_t id) { return id == queues; }));
    EVENTLOG_ASSIGN_OR_RETURN(metadata, ReadMetadataFiles(file_system_, source_.log_directory));
  }
  return Scan(std::move(metadata), [=](int32_t id) { return id != queues; });
}

absl::Status CutFinder::Run() {
  LiveJournal uncached(file_system_, source_.log_directory);
  LiveJournal& journal = source_.cache != nullptr ? source_.cache->journal() : uncached;
  EVENTLOG_RETURN_IF_ERROR(journal.Verify());
  EVENTLOG_ASSIGN_OR_RETURN(const LogMetadataFiles before_scan,
                            ReadMetadataFiles(file_system_, source_.log_directory));
  if (source_.lists_segments) EVENTLOG_RETURN_IF_ERROR(ListAll(before_scan.catalog));
  EVENTLOG_RETURN_IF_ERROR(ScanAll(before_scan));
  SegmentOpener opener(source_);
  if (source_.lists_segments) EVENTLOG_RETURN_IF_ERROR(opener.OpenBeforeCut());
  absl::Status read;
  source_.hold_metadata([&] { read = ReadJournalAndMetadata(&journal); });
  EVENTLOG_RETURN_IF_ERROR(read);
  if (IsScanOutdated(before_scan)) return ChangedDuringCut();
  EVENTLOG_ASSIGN_OR_RETURN(cut_.arena, ReadLiveArena(cut_.metadata.checkpoint));
  EVENTLOG_ASSIGN_OR_RETURN(cut_.partitions,
                            CheckpointedPartitions(source_.log_directory, cut_.metadata));
  for (auto& [key, partition] : cut_.partitions) partition.listed = std::move(listed_[key]);
  if (source_.lists_segments) EVENTLOG_RETURN_IF_ERROR(opener.OpenAfterCut(&cut_));
  for (const PartitionCheckpoint& entry : cut_.metadata.checkpoint.partitions) {
    EVENTLOG_RETURN_IF_ERROR(FindPartition({entry.topic_id, entry.partition}));
  }
  for (const auto& [key, end_offset] : scanned_ends_) {
    EVENTLOG_RETURN_IF_ERROR(ExtendTo(key, end_offset));
  }
  EVENTLOG_RETURN_IF_ERROR(AddJournal());
  AddArena();
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Checkpoint> ReadLiveCheckpoint(FileSystem* file_system,
                                              const std::string& log_directory) {
  return inspect::ReadCheckpoint(file_system, CheckpointPath(log_directory));
}

absl::StatusOr<LogMetadataFiles> ReadMetadataFiles(FileSystem* file_system,
                                                   const std::string& log_directory) {
  LogMetadataFiles files;
  EVENTLOG_ASSIGN_OR_RETURN(files.checkpoint, ReadLiveCheckpoint(file_system, log_directory));
  EVENTLOG_ASSIGN_OR_RETURN(files.catalog,
                            inspect::ReadCatalog(file_system, CatalogPath(log_directory)));
  EVENTLOG_RETURN_IF_ERROR(inspect::CheckSameLog(log_directory, files.catalog, files.checkpoint));
  return files;
}

absl::StatusOr<std::map<PartitionKey, PartitionCut>> CheckpointedPartitions(
    const std::string& log_directory, const LogMetadataFiles& metadata) {
  std::map<PartitionKey, PartitionCut> partitions;
  for (const CatalogTopic& topic : metadata.catalog.topics) {
    EVENTLOG_ASSIGN_OR_RETURN(const TopicConfig config,
                              FromConfigPairs(topic.partitions, topic.configs));
    for (int32_t number = 0; number < topic.partitions; ++number) {
      partitions[{topic.id, number}] = {
          .directory = PartitionDirectory(log_directory, topic.id, number),
          .identity = {topic.uuid, number},
          .is_durable = config.durability != Durability::kProcess};
    }
  }
  for (const PartitionCheckpoint& entry : metadata.checkpoint.partitions) {
    const auto partition = partitions.find({entry.topic_id, entry.partition});
    if (partition == partitions.end()) continue;
    partition->second.checkpoint = entry;
    partition->second.end_offset = entry.end_offset;
  }
  return partitions;
}

absl::StatusOr<LogCut> FindCut(const CutSource& source) {
  LogCut cut;
  if (!source.is_replica) {
    EVENTLOG_RETURN_IF_ERROR(CutFinder(source, &cut).Run());
    return cut;
  }
  FileSystem* const file_system = source.file_system;
  const std::string& directory = source.log_directory;
  EVENTLOG_ASSIGN_OR_RETURN(const std::string mark, ReadSettledMark(file_system, directory));
  EVENTLOG_ASSIGN_OR_RETURN(const Checkpoint before, ReadLiveCheckpoint(file_system, directory));
  // The first check only saves the search.
  EVENTLOG_RETURN_IF_ERROR(CheckSettled(file_system, directory, mark, before.generation));
  EVENTLOG_RETURN_IF_ERROR(CutFinder(source, &cut).Run());
  EVENTLOG_RETURN_IF_ERROR(
      CheckSettled(file_system, directory, mark, cut.metadata.checkpoint.generation));
  return cut;
}

absl::Status CheckComplete(const CutSource& source, const LogCut& cut,
                           const PartitionCut& partition, int64_t end_offset) {
  if (end_offset >= partition.end_offset) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const Checkpoint now,
                            ReadLiveCheckpoint(source.file_system, source.log_directory));
  if (now != cut.metadata.checkpoint) {
    return absl::UnavailableError("the log removes segments faster than they can be copied");
  }
  if (!partition.is_durable) return absl::OkStatus();
  return MakeError(
      ErrorReason::kDurableDataMissing,
      fmt::format("{}: acknowledged records starting at offset {} are missing or corrupt",
                  partition.directory, end_offset));
}

}  // namespace eventlog::inline v1::internal
