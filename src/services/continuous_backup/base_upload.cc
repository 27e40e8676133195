#include "continuous_backup/base_upload.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "backup/source.h"
#include "base/checksum.h"
#include "base/error.h"
#include "continuous_backup/chunks.h"
#include "continuous_backup/partition_changes.h"
#include "fmt/format.h"
#include "segment/segment_scan.h"

namespace eventlog::inline v1::internal {
namespace {

// Smaller pieces share a chunk. If such a piece ends a segment that grows, it is replaced.
constexpr int64_t kSmallPieceBytes = 256 << 10;
constexpr std::size_t kMaxOpenSegments = 64;

uint64_t HashOfHeader(std::string_view from_header, int64_t position) {
  return Hash64(from_header.substr(0, position == 0 ? kSegmentHeaderBytes : kBatchHeaderBytes));
}

absl::StatusOr<bool> HasPiece(File* file, const SegmentPiece& piece) {
  std::array<char, kBatchHeaderBytes> header = {};
  EVENTLOG_RETURN_IF_ERROR(file->ReadAt(piece.header_position, absl::MakeSpan(header)));
  return HashOfHeader({header.data(), header.size()}, piece.header_position) == piece.header_hash;
}

}  // namespace

absl::StatusOr<BaseUpload> BaseUpload::Plan(const CutSource& source, LogCut* cut,
                                            ChunkInventory* inventory, int64_t after_point,
                                            std::set<PartitionKey>* short_lived) {
  BaseUpload upload(source.file_system, inventory, after_point, short_lived);
  upload.changes_ = {cut->metadata.catalog, cut->metadata.checkpoint};
  auto& entries = upload.changes_.checkpoint->partitions;
  entries.clear();
  std::vector<Gap> segments;
  for (auto each = cut->partitions.rbegin(); each != cut->partitions.rend(); ++each) {
    const absl::Status added = upload.AddPartition(source, cut, each->first, &segments);
    if (!added.ok()) short_lived->insert(each->first);
    EVENTLOG_RETURN_IF_ERROR(added);
  }
  std::reverse(entries.begin(), entries.end());
  EVENTLOG_RETURN_IF_ERROR(
      upload.ForgetOutdatedPieces(source, cut->metadata.checkpoint, &segments));
  for (const Gap& segment : segments) upload.AddGaps(segment);
  EVENTLOG_RETURN_IF_ERROR(upload.OrderGaps(source));
  return upload;
}

absl::Status BaseUpload::Open(const CutSource& source, Gap* gap) {
  if (gap->file != nullptr) return absl::OkStatus();
  auto file = source.file_system->OpenFile(gap->path, FileSystem::Open::kReadOnly);
  if (absl::IsNotFound(file.status()) && !IsTopicDeleted(source, gap->id.partition.first)) {
    return absl::OkStatus();
  }
  EVENTLOG_ASSIGN_OR_RETURN(gap->file, std::move(file));
  return absl::OkStatus();
}

// Adds each segment as one gap.
absl::Status BaseUpload::AddPartition(const CutSource& source, LogCut* cut, const PartitionKey& key,
                                      std::vector<Gap>* segments) {
  PartitionCut& partition = cut->partitions.at(key);
  EVENTLOG_ASSIGN_OR_RETURN(const auto contents, ReadPartitionContents(file_system_, partition));
  EVENTLOG_RETURN_IF_ERROR(CheckComplete(source, *cut, partition, contents.end_offset));
  partition.end_offset = contents.end_offset;
  const CatalogTopic& topic = *FindCatalogTopic(cut->metadata.catalog, key.first);
  for (const SegmentExtent& segment : contents.segments) {
    const bool is_short_lived = IsReservedTopic(topic.name) || segment.name.is_replacement() ||
                                &segment == &contents.segments.back();
    segments->push_back({.id = {key, segment.name},
                         .path = SegmentPath(partition.directory, segment.name),
                         .identity = partition.identity,
                         .offset = segment.name.base_offset,
                         .end_position = segment.bytes,
                         .end_offset = segment.end_offset,
                         .is_short_lived = is_short_lived,
                         .is_managed = IsManaged(topic.configs)});
    const auto open = partition.open.find(segment.name);
    if (open != partition.open.end()) segments->back().file = open->second;
  }
  const PartitionCheckpoint& entry = changes_.checkpoint->partitions.emplace_back(
      EntryOfCopy(key, partition.checkpoint, contents));
  if (contents.frames.empty()) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const auto config, FromConfigPairs(topic.partitions, topic.configs));
  BatchCollector collector(config, partition.identity, entry.end_offset);
  for (const JournalFrame& frame : contents.frames) {
    EVENTLOG_RETURN_IF_ERROR(collector.AddFrame(frame, contents.end_offset));
  }
  changes_.batches[key] = collector.Take();
  return absl::OkStatus();
}

// A chunk is reused only as a whole. Otherwise it would keep deleted records in the store.
absl::Status BaseUpload::ForgetOutdatedPieces(const CutSource& source, const Checkpoint& checkpoint,
                                              std::vector<Gap>* segments) {
  const bool were_compared = inventory_->compared_with() == LogOpening::Of(checkpoint);
  SegmentPieces current;
  std::map<ChunkRef, int64_t> used_bytes;
  for (Gap& segment : *segments) {
    Gap opened = segment;
    EVENTLOG_RETURN_IF_ERROR(Open(source, &opened));
    const std::shared_ptr<File>& file = opened.file;
    const bool is_deleted = file == nullptr;
    if (!is_deleted && segment.end_position == SegmentExtent::kWholeFile) {
      EVENTLOG_ASSIGN_OR_RETURN(segment.end_position, file->Size());
    }
    // The stored pieces replace a deleted file, unless the cut may include their erasure.
    if (is_deleted && (!were_compared || segment.is_managed)) continue;
    const auto stored = inventory_->pieces().find(segment.id);
    if (stored == inventory_->pieces().end()) continue;
    for (const auto& [position, piece] : stored->second) {
      const bool has_grown = !is_deleted && piece.bytes < kSmallPieceBytes &&
                             piece.end_offset < segment.end_offset &&
                             position == stored->second.rbegin()->first;
      if (has_grown || piece.end_offset > segment.end_offset) continue;
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_same,
                                is_deleted ? true : HasPiece(file.get(), piece));
      if (!is_same) continue;
      current[segment.id][position] = piece;
      used_bytes[piece.chunk] += piece.bytes;
    }
  }
  std::set<ChunkRef> partly_used;
  for (const auto& [chunk, bytes] : used_bytes) {
    if (bytes < chunk.bytes) partly_used.insert(chunk);
  }
  inventory_->pieces() = std::move(current);
  inventory_->compared_with() = LogOpening::Of(checkpoint);
  inventory_->Forget(partly_used);
  return absl::OkStatus();
}

void BaseUpload::AddGaps(const Gap& segment) {
  Gap rest = segment;
  for (const auto& [position, piece] : inventory_->pieces()[segment.id]) {
    if (position > rest.position) {
      Gap& before = gaps_.emplace_back(rest);
      before.end_position = position;
      before.end_offset.reset();
    }
    rest.position = position + piece.bytes;
    rest.offset = piece.end_offset;
  }
  if (rest.position == 0 || rest.offset < rest.end_offset) gaps_.push_back(std::move(rest));
}

// Short-lived segments come first, and among them those of the newest topics.
absl::Status BaseUpload::OrderGaps(const CutSource& source) {
  std::stable_partition(gaps_.begin(), gaps_.end(),
                        [](const Gap& gap) { return gap.is_short_lived; });
  for (std::size_t i = 0; i < std::min(gaps_.size(), kMaxOpenSegments); ++i) {
    EVENTLOG_RETURN_IF_ERROR(Open(source, &gaps_[i]));
  }
  std::stable_partition(gaps_.begin(), gaps_.end(), [](const Gap& gap) {
    return gap.end_position - gap.position < kSmallPieceBytes;
  });
  return absl::OkStatus();
}

absl::StatusOr<SegmentPiece> BaseUpload::ReadPiece(Gap* gap, std::string* chunk) const {
  std::shared_ptr<File> file = gap->file;
  if (file == nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(file, file_system_->OpenFile(gap->path, FileSystem::Open::kReadOnly));
  }
  SegmentPiece piece = {.end_offset = gap->offset, .chunk_position = std::ssize(*chunk)};
  const auto add = [&](std::string_view bytes) {
    piece.header_position = gap->position + piece.bytes;
    piece.header_hash = HashOfHeader(bytes, piece.header_position);
    piece.bytes += std::ssize(bytes);
    *chunk += bytes;
  };
  const auto has_ended = [&] {
    return gap->end_offset.has_value() ? piece.end_offset >= *gap->end_offset
                                       : gap->position + piece.bytes >= gap->end_position;
  };
  if (gap->position == 0) {
    const auto header = ReadSegmentHeader(file.get());
    if (!header.ok()) return Annotate(header.status(), gap->path);
    if (header->identity != gap->identity || header->base_offset != gap->offset) {
      return Corrupt(gap->path, "the header belongs to another segment");
    }
    add(EncodeSegmentHeader(*header));
  }
  const auto visit = [&](const StoredBatch& batch) {
    add(batch.stored);
    piece.end_offset = batch.header.next_offset();
    return has_ended() || piece.bytes >= kChunkBytes ? absl::CancelledError() : absl::OkStatus();
  };
  if (!has_ended()) {
    const auto scan = ScanSegment(file.get(), gap->path, gap->identity.Seed(),
                                  gap->position + piece.bytes, gap->offset, kAnyEpoch,
                                  /*allow_gaps=*/false, visit, /*needs_records=*/false);
    if (!absl::IsCancelled(scan.status())) {
      EVENTLOG_RETURN_IF_ERROR(scan.ok() ? scan->stopped : scan.status());
      return MakeError(ErrorReason::kDurableDataMissing,
                       fmt::format("{}: the records from offset {} on are missing", gap->path,
                                   piece.end_offset));
    }
  }
  const bool is_last = has_ended();
  gap->position += piece.bytes;
  gap->offset = piece.end_offset;
  if (gap->end_offset.has_value() ? gap->offset > *gap->end_offset
                                  : gap->position > gap->end_position) {
    inventory_->pieces().erase(gap->id);
    return Corrupt(gap->path, fmt::format("the batch before offset {} is too long", gap->offset));
  }
  if (is_last) gap->end_position = gap->position;
  return piece;
}

absl::Status BaseUpload::StageChunk() {
  const auto is_small = [](const Gap& gap) {
    return gap.end_position - gap.position < kSmallPieceBytes;
  };
  std::string chunk;
  std::vector<std::pair<Gap, SegmentPiece>> read;  // each gap is advanced past its piece
  std::ptrdiff_t visited = 0;
  for (const Gap& gap : gaps_) {
    // One outdated piece invalidates its chunk, so short-lived pieces do not share one with others.
    const bool fits = is_small(gap) && std::ssize(chunk) < kChunkBytes &&
                      gap.is_short_lived == gaps_.front().is_short_lived;
    if (visited > 0 && !fits) break;
    Gap rest = gap;
    const absl::StatusOr<SegmentPiece> piece = ReadPiece(&rest, &chunk);
    if (absl::IsNotFound(piece.status())) {
      short_lived_->insert(gap.id.partition);
      deleted_.Update(
          MakeError(ErrorReason::kDurableDataMissing, std::string(piece.status().message())));
    } else {
      EVENTLOG_RETURN_IF_ERROR(piece);
      read.emplace_back(std::move(rest), *piece);
    }
    ++visited;
    if (!is_small(gap)) break;
  }
  gaps_.erase(gaps_.begin(), gaps_.begin() + visited);
  if (read.empty()) return absl::OkStatus();
  for (auto& [rest, piece] : read) {
    staged_pieces_.push_back({staged_.size(), rest.id, rest.position - piece.bytes, piece});
    if (rest.position != rest.end_position) gaps_.push_front(std::move(rest));
  }
  staged_.emplace_back(after_point_, std::move(chunk));
  return absl::OkStatus();
}

absl::Status BaseUpload::UploadManifest() {
  std::vector<NewChunk> chunks;
  const NewChunk& manifest =
      chunks.emplace_back(after_point_, EncodeManifest({changes_, inventory_->pieces()}));
  EVENTLOG_RETURN_IF_ERROR(inventory_->Upload(&chunks));
  EVENTLOG_RETURN_IF_ERROR(inventory_->CheckStored(manifest.ref, after_point_));
  manifest_ = manifest.ref;
  bytes_ = manifest.ref.bytes;
  for (const ChunkRef& chunk : ChunksOf(inventory_->pieces())) bytes_ += chunk.bytes;
  changes_ = {};
  return absl::OkStatus();
}

absl::Status BaseUpload::Advance() {
  if (gaps_.empty() && staged_.empty()) {
    EVENTLOG_RETURN_IF_ERROR(deleted_);
    return manifest_.has_value() ? absl::OkStatus() : UploadManifest();
  }
  absl::Status read;
  while (read.ok() && !gaps_.empty() && staged_.size() < kChunksPerUpload) {
    read = StageChunk();
  }
  // Even a failed base uploads what it has read, so that the next one has less to do.
  EVENTLOG_RETURN_IF_ERROR(inventory_->Upload(&staged_));
  for (StagedPiece& staged : staged_pieces_) {
    staged.piece.chunk = staged_[staged.chunk].ref;
    inventory_->pieces()[staged.id][staged.position] = staged.piece;
  }
  staged_.clear();
  staged_pieces_.clear();
  return read;
}

}  // namespace eventlog::inline v1::internal
