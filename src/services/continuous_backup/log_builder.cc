#include "continuous_backup/log_builder.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "catalog/topic_config.h"
#include "fmt/format.h"
#include "format/checkpoint_entry.h"
#include "format/record_batch.h"
#include "format/segment_header.h"
#include "io/durable_file.h"
#include "io/zeros.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kOpenSegments = 128;

}  // namespace

LogBuilder::LogBuilder(FileSystem* file_system, std::string directory, TopicFilter includes)
    : file_system_(file_system),
      directory_(std::move(directory)),
      includes_(std::move(includes)),
      files_(file_system, kOpenSegments, kOpenSegments) {}

absl::StatusOr<LogBuilder::Target*> LogBuilder::FindTarget(const PartitionKey& key) {
  const auto found = targets_.find(key);
  if (found != targets_.end()) return &found->second;
  if (includes_ || allows_gaps_) return nullptr;
  return Corrupt("backup", fmt::format("the partition {}-{} is unknown", key.first, key.second));
}

std::string LogBuilder::PathOf(const SegmentId& segment) const {
  return SegmentPath(
      PartitionDirectory(directory_, segment.partition.first, segment.partition.second),
      segment.name);
}

absl::Status LogBuilder::SetCatalog(const CatalogFile& catalog) {
  metadata_.catalog = catalog;
  for (auto each = targets_.begin(); each != targets_.end();) {
    const CatalogTopic* const topic = FindCatalogTopic(catalog, each->first.first);
    if (topic != nullptr && each->first.second < topic->partitions) {
      ++each;
      continue;
    }
    EVENTLOG_RETURN_IF_ERROR(RestartAt(&each->second, 0));
    EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system_, each->second.directory));
    each = targets_.erase(each);
  }
  for (const CatalogTopic& topic : catalog.topics) {
    if (includes_ && !includes_(topic.name)) continue;
    EVENTLOG_ASSIGN_OR_RETURN(const auto config, FromConfigPairs(topic.partitions, topic.configs));
    for (int32_t number = 0; number < topic.partitions; ++number) {
      Target& target = targets_[{topic.id, number}];
      target.directory = PartitionDirectory(directory_, topic.id, number);
      target.identity = {topic.uuid, number};
      target.segment_bytes = config.segment_bytes;
      target.entry.topic_id = topic.id;
      target.entry.partition = number;
    }
  }
  return absl::OkStatus();
}

absl::Status LogBuilder::CreateSegment(Target* target, const SegmentName& name, bool exists) {
  if (!std::exchange(target->has_directory, true)) {
    absl::Status created = file_system_->CreateDirectory(target->directory);
    if (!created.ok() && !absl::IsAlreadyExists(created)) return created;
  }
  target->segments.push_back(name);
  if (exists) return absl::OkStatus();
  const std::string path = SegmentPath(target->directory, name);
  const absl::Status created = files_.Create(path).status();
  return absl::IsAlreadyExists(created) ? Corrupt(path, "the backup has it twice") : created;
}

absl::Status LogBuilder::Write(const std::string& path, int64_t position, std::string_view bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto file, files_.Open(path));
  return file->WriteAt(position, {&bytes, 1});
}

// Removes the files of an interrupted restore that are not among `segments`, and returns the
// others.
absl::StatusOr<std::set<SegmentId>> LogBuilder::KeepLeftovers(const SegmentPieces& segments) {
  std::set<SegmentId> kept;
  const std::string folder = SegmentsDirectory(directory_);
  EVENTLOG_ASSIGN_OR_RETURN(const auto partitions, file_system_->List(folder));
  for (const std::string& partition : partitions) {
    const auto parsed = ParsePartitionDirectoryName(partition);
    if (!parsed.has_value()) continue;
    const PartitionKey key = {parsed->topic_id, parsed->partition};
    const std::string directory = folder + "/" + partition;
    const std::size_t kept_before = kept.size();
    EVENTLOG_ASSIGN_OR_RETURN(const auto files, file_system_->List(directory));
    for (const std::string& name : files) {
      const auto segment = ParseSegmentName(name);
      const auto wanted = segment ? segments.find({key, *segment}) : segments.end();
      if (wanted == segments.end() || !targets_.contains(key)) {
        EVENTLOG_RETURN_IF_ERROR(file_system_->Remove(directory + "/" + name));
        continue;
      }
      const auto& [position, last] = *wanted->second.rbegin();
      EVENTLOG_ASSIGN_OR_RETURN(const auto file, files_.Open(PathOf(wanted->first)));
      EVENTLOG_RETURN_IF_ERROR(file->Truncate(position + last.bytes));
      kept.insert(wanted->first);
    }
    if (kept.size() == kept_before) EVENTLOG_RETURN_IF_ERROR(file_system_->Remove(directory));
  }
  return kept;
}

// Whether the segments already have the chunk's bytes, by its checksum.
absl::StatusOr<bool> LogBuilder::HasChunk(const ChunkRef& chunk) {
  std::string bytes(static_cast<std::size_t>(chunk.bytes), '\0');
  for (const Placement& piece : placements_[chunk]) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto file, files_.Open(PathOf(piece.segment)));
    EVENTLOG_RETURN_IF_ERROR(file->ReadAt(piece.position, {bytes.data() + piece.chunk_position,
                                                           static_cast<std::size_t>(piece.bytes)}));
  }
  return RefOfChunk(chunk.after_point, bytes) == chunk;
}

absl::StatusOr<std::vector<ChunkRef>> LogBuilder::SetBase(const Manifest& manifest) {
  EVENTLOG_RETURN_IF_ERROR(CreateDirectories(file_system_, SegmentsDirectory(directory_)));
  EVENTLOG_RETURN_IF_ERROR(SetCatalog(manifest.changes.catalog.value_or(CatalogFile())));
  metadata_.checkpoint = manifest.changes.checkpoint.value_or(Checkpoint());
  for (const PartitionCheckpoint& entry : metadata_.checkpoint.partitions) {
    EVENTLOG_ASSIGN_OR_RETURN(Target* const target, FindTarget({entry.topic_id, entry.partition}));
    if (target != nullptr) target->entry = entry;
  }
  EVENTLOG_ASSIGN_OR_RETURN(const std::set<SegmentId> kept, KeepLeftovers(manifest.segments));
  for (const auto& [id, pieces] : manifest.segments) {
    EVENTLOG_ASSIGN_OR_RETURN(Target* const target, FindTarget(id.partition));
    if (target == nullptr) continue;
    EVENTLOG_RETURN_IF_ERROR(CreateSegment(target, id.name, kept.contains(id)));
    const auto& [last_position, last] = *pieces.rbegin();
    // The entry does not reference a last segment that has no batch yet.
    target->entry.segment_base_offset = id.name.base_offset;
    target->entry.position = last_position + last.bytes;
    segment_ends_[id] = last.end_offset;
    for (const auto& [position, piece] : pieces) {
      placements_[piece.chunk].push_back({id, position, piece.bytes, piece.chunk_position});
    }
  }
  std::vector<ChunkRef> missing;
  for (const auto& [chunk, pieces] : placements_) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_chunk,
                              kept.contains(pieces.front().segment) ? HasChunk(chunk) : false);
    if (!has_chunk) missing.push_back(chunk);
  }
  return missing;
}

absl::Status LogBuilder::AddChunk(const ChunkRef& chunk, std::string_view bytes) {
  for (const Placement& piece : placements_[chunk]) {
    const auto begin = std::min(static_cast<std::size_t>(piece.chunk_position), bytes.size());
    EVENTLOG_RETURN_IF_ERROR(Write(PathOf(piece.segment), piece.position,
                                   bytes.substr(begin, static_cast<std::size_t>(piece.bytes))));
  }
  return absl::OkStatus();
}

absl::Status LogBuilder::AddDamagedChunk(const ChunkRef& chunk, std::string_view remains) {
  for (const Placement& piece : placements_[chunk]) {
    damaged_.insert(piece.segment);
    // An interrupted restore of another generation may have left valid batches.
    EVENTLOG_ASSIGN_OR_RETURN(const auto file, files_.Open(PathOf(piece.segment)));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t size, file->Size());
    EVENTLOG_RETURN_IF_ERROR(
        WriteZeros(file.get(), piece.position, std::min(size, piece.position + piece.bytes)));
  }
  return AddChunk(chunk, remains);
}

absl::Status LogBuilder::FinishBase(int64_t time_ms) {
  for (const SegmentId& id : damaged_) {
    Target& target = targets_.at(id.partition);
    files_.Forget(PathOf(id));
    const SegmentHeader header = {target.identity, id.name.base_offset, MomentOf(time_ms).log_ms};
    EVENTLOG_ASSIGN_OR_RETURN(
        const int64_t bytes,
        SalvageSegment(file_system_, PathOf(id), header, segment_ends_.at(id), &target.lost));
    if (id.name == target.segments.back()) target.entry.position = bytes;
  }
  placements_.clear();
  return absl::OkStatus();
}

absl::Status LogBuilder::RemoveOldestSegment(Target* target) {
  const std::string path = SegmentPath(target->directory, target->segments.front());
  target->segments.pop_front();
  files_.Forget(path);
  return file_system_->Remove(path);
}

// Removes all segments.
absl::Status LogBuilder::RestartAt(Target* target, int64_t offset) {
  while (!target->segments.empty()) EVENTLOG_RETURN_IF_ERROR(RemoveOldestSegment(target));
  target->entry.segment_base_offset = -1;
  target->entry.position = 0;
  target->entry.end_offset = offset;
  return absl::OkStatus();
}

absl::Status LogBuilder::SetLogStart(Target* target, int64_t log_start) {
  if (log_start <= target->entry.log_start_offset) return absl::OkStatus();
  target->entry.log_start_offset = log_start;
  target->entry.transactions.ForgetBelow(log_start);
  if (log_start >= target->entry.end_offset) return RestartAt(target, log_start);
  while (target->segments.size() > 1 && target->segments[1].base_offset <= log_start) {
    EVENTLOG_RETURN_IF_ERROR(RemoveOldestSegment(target));
  }
  return absl::OkStatus();
}

absl::Status LogBuilder::Append(Target* target, std::string_view batches, int64_t time_ms) {
  PartitionCheckpoint& entry = target->entry;
  while (!batches.empty()) {
    std::size_t run = 0;  // the bytes that go to the current segment
    do {
      EVENTLOG_ASSIGN_OR_RETURN(const BatchHeader header,
                                DecodeBatchHeader(batches.substr(run), target->identity.Seed()));
      // The first batch may begin below the log start offset.
      const bool is_first = target->segments.empty() && header.base_offset < entry.end_offset &&
                            header.next_offset() > entry.end_offset;
      const auto bytes = static_cast<std::size_t>(header.batch_bytes());
      if ((header.base_offset != entry.end_offset && !is_first) || bytes > batches.size() - run) {
        return Corrupt(target->directory,
                       fmt::format("the backup has no batch at offset {}", entry.end_offset));
      }
      if (run == 0 && (target->segments.empty() || entry.position >= target->segment_bytes)) {
        EVENTLOG_RETURN_IF_ERROR(CreateSegment(target, header.base_offset));
        EVENTLOG_RETURN_IF_ERROR(Write(
            SegmentPath(target->directory, header.base_offset), 0,
            EncodeSegmentHeader({target->identity, header.base_offset, MomentOf(time_ms).log_ms})));
        entry.segment_base_offset = header.base_offset;
        entry.position = kSegmentHeaderBytes;
      }
      if ((header.attributes & (kTransactional | kControlBatch)) != 0) {
        entry.transactions.Note(header, batches.substr(run + kBatchHeaderBytes, header.body_bytes));
      }
      entry.end_offset = header.next_offset();
      run += bytes;
    } while (run < batches.size() &&
             entry.position + static_cast<int64_t>(run) < target->segment_bytes);
    EVENTLOG_RETURN_IF_ERROR(Write(SegmentPath(target->directory, target->segments.back()),
                                   entry.position, batches.substr(0, run)));
    entry.position += static_cast<int64_t>(run);
    entry.newest_append_ms = MomentOf(time_ms).log_ms;
    batches.remove_prefix(run);
  }
  return absl::OkStatus();
}

absl::Status LogBuilder::FillTo(Target* target, int64_t offset, int64_t time_ms) {
  const LostRange range = {target->entry.end_offset, offset};
  if (range.end <= range.begin) return absl::OkStatus();
  target->lost.push_back(range);
  EVENTLOG_ASSIGN_OR_RETURN(const std::string filler, EncodeFiller(range, target->identity));
  return Append(target, filler, time_ms);
}

// Skips the batches with offsets that the target has, and fills a gap before the others.
absl::Status LogBuilder::AppendAfterGap(Target* target, std::string_view batches, int64_t time_ms) {
  while (!batches.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(const BatchHeader header,
                              DecodeBatchHeader(batches, target->identity.Seed()));
    const int64_t end_offset = target->entry.end_offset;
    if (header.base_offset >= end_offset ||
        (target->segments.empty() && header.next_offset() > end_offset)) {
      EVENTLOG_RETURN_IF_ERROR(FillTo(target, header.base_offset, time_ms));
      break;
    }
    batches.remove_prefix(std::min(batches.size(), static_cast<std::size_t>(header.batch_bytes())));
  }
  return Append(target, batches, time_ms);
}

absl::Status LogBuilder::Apply(const LogChanges& changes, int64_t time_ms) {
  if (changes.catalog.has_value()) EVENTLOG_RETURN_IF_ERROR(SetCatalog(*changes.catalog));
  if (changes.checkpoint.has_value()) {
    metadata_.checkpoint = *changes.checkpoint;
    for (const PartitionCheckpoint& entry : metadata_.checkpoint.partitions) {
      const auto target = targets_.find({entry.topic_id, entry.partition});
      if (target == targets_.end()) continue;  // its topic was deleted
      EVENTLOG_RETURN_IF_ERROR(SetLogStart(&target->second, entry.log_start_offset));
    }
  }
  for (const auto& [key, batches] : changes.batches) {
    EVENTLOG_ASSIGN_OR_RETURN(Target* const target, FindTarget(key));
    if (target == nullptr) continue;
    EVENTLOG_RETURN_IF_ERROR(allows_gaps_ ? AppendAfterGap(target, batches, time_ms)
                                          : Append(target, batches, time_ms));
  }
  return absl::OkStatus();
}

LogMoment LogBuilder::MomentOf(int64_t time_ms) const {
  const LogMoment& made = metadata_.checkpoint.made;
  if (made.wall_ms <= 0) return {time_ms, time_ms};
  return {time_ms,
          std::min(made.log_ms, kMaxPointTimeMs) + std::max<int64_t>(time_ms - made.wall_ms, 0)};
}

// Also extends each partition to its end offset, so that no lost offset is used again.
absl::Status LogBuilder::CollectLosses(const std::map<PartitionKey, int64_t>& ends,
                                       int64_t time_ms) {
  const CatalogFile& catalog = metadata_.catalog;
  for (const auto& [key, end_offset] : ends) {
    const CatalogTopic* const topic = FindCatalogTopic(catalog, key.first);
    if (const auto target = targets_.find(key); target != targets_.end()) {
      EVENTLOG_RETURN_IF_ERROR(FillTo(&target->second, end_offset, time_ms));
    } else if (topic != nullptr ? !includes_ || includes_(topic->name)
                                : key.first >= catalog.next_topic_id) {
      // The catalog that has added the partition is lost.
      losses_.push_back({topic != nullptr ? topic->name : fmt::format("#{}", key.first), key.second,
                         0, end_offset});
    }
  }
  for (const auto& [key, target] : targets_) {
    const std::size_t first = losses_.size();
    for (const LostRange& range : target.lost) {
      const int64_t begin = std::max(range.begin, target.entry.log_start_offset);
      if (begin >= range.end) continue;
      if (losses_.size() == first || losses_.back().end_offset != begin) {
        losses_.push_back({FindCatalogTopic(catalog, key.first)->name, key.second, begin});
      }
      losses_.back().end_offset = range.end;
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<LogMetadataFiles> LogBuilder::Finish(const PointHeader& point,
                                                    const std::map<PartitionKey, int64_t>& ends) {
  if (allows_gaps_ || !damaged_.empty())
    EVENTLOG_RETURN_IF_ERROR(CollectLosses(ends, point.time_ms));
  LogMetadataFiles metadata = metadata_;
  if (metadata.catalog.log_id == Uuid()) {
    return MakeError(ErrorReason::kDurableDataMissing,
                     "nothing can be salvaged: all objects that have the list of topics are lost");
  }
  if (metadata.checkpoint.log_id == Uuid()) {  // a salvage has found none
    metadata.checkpoint.log_id = point.log_id;
    metadata.checkpoint.generation = 1;
  }
  metadata.checkpoint.made = MomentOf(point.time_ms);
  metadata.checkpoint.partitions.clear();
  std::map<PartitionKey, int64_t> restored_ends;
  for (const auto& [key, target] : targets_) {
    for (const SegmentName& name : target.segments) {
      EVENTLOG_ASSIGN_OR_RETURN(const auto file, files_.Open(SegmentPath(target.directory, name)));
      EVENTLOG_RETURN_IF_ERROR(file->SyncData());
    }
    if (target.has_directory)
      EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(target.directory));
    if (!IsValidEntry(target.entry))
      return Corrupt(target.directory, "its segments and offsets do not fit together");
    metadata.checkpoint.partitions.push_back(target.entry);
    restored_ends[key] = target.entry.end_offset;
  }
  files_.ForgetAll();
  EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(SegmentsDirectory(directory_)));
  const bool is_whole = !includes_ && !allows_gaps_;
  if (metadata.catalog.log_id != point.log_id || metadata.checkpoint.log_id != point.log_id ||
      (is_whole &&
       StateHash(metadata.catalog, metadata.checkpoint, restored_ends) != point.state_hash)) {
    return Corrupt("backup", "the restored log differs from the state that the point describes");
  }
  return metadata;
}

}  // namespace eventlog::inline v1::internal
