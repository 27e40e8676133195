#include "inspect/sealed_partition.h"

#include <algorithm>
#include <utility>

#include "absl/types/span.h"
#include "base/error.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "io/directory_lock.h"
#include "io/durable_file.h"
#include "segment/list_segments.h"
#include "segment/segment_index.h"
#include "segment/segment_scan.h"

namespace eventlog::inline v1::inspect {
namespace {

using internal::MakeError;
using internal::PartitionCheckpoint;
using internal::StoredBatch;

constexpr int64_t kReadBytes = int64_t{1} << 20;
// Maximum number of attempts when files are deleted, or the checkpoint is replaced, during a read.
constexpr int kFileAttempts = 1000;

// Whether the file has the header of a segment of this partition.
absl::StatusOr<bool> HasValidHeader(File* file, const internal::PartitionIdentity& identity) {
  const auto header = internal::ReadSegmentHeader(file);
  if (!header.ok() && !internal::IsDamage(header.status())) return header.status();
  return header.ok() && header->identity == identity;
}

// Whether the status reports a missing file, as opposed to a missing topic.
bool IsMissingFile(const absl::Status& status) {
  return absl::IsNotFound(status) && ReasonOf(status) == ErrorReason::kNone;
}

}  // namespace

SealedPartition::SealedPartition(std::shared_ptr<LogMetadata> metadata,
                                 const internal::CatalogTopic& topic, int32_t partition)
    : metadata_(std::move(metadata)),
      directory_(internal::PartitionDirectory(metadata_->directory(), topic.id, partition)),
      topic_(topic.name),
      topic_id_(topic.id),
      identity_{topic.uuid, partition} {}

// Determines the segments, the log start offset and the end offset. The writer may change them
// concurrently, so this retries until they are consistent.
absl::Status SealedPartition::Load() {
  for (int i = 0; i < kFileAttempts; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool consistent, LoadOnce());
    if (consistent) return absl::OkStatus();
  }
  return absl::UnavailableError(
      fmt::format("{}: the partition's files change faster than they can be listed", directory_));
}

absl::StatusOr<bool> SealedPartition::LoadOnce() {
  file_.reset();
  batches_.clear();
  next_batch_ = 0;
  cursor_segment_ = -1;
  indexed_segment_ = -1;
  EVENTLOG_RETURN_IF_ERROR(metadata_->Refresh());
  EVENTLOG_RETURN_IF_ERROR(CheckTopicExists());
  TakeCheckpoint();
  generation_ = metadata_->checkpoint().generation;
  // If a process has the log open, it has already run recovery, so only the last segment can be
  // incomplete.
  const bool is_open = internal::IsPosixLogOpen(metadata_->directory());
  absl::Status found = ListFiles(is_open);
  if (found.ok()) found = is_open ? FindEnd() : FindFirstHole();
  if (found.ok()) {
    transactions_ = proven_.transactions;
    found = NoteTransactions(std::max(log_start_offset_, proven_.end_offset));
  }
  if (found.ok() && !segments_.empty()) return true;
  // Missing or corrupt data may be the effect of a concurrent change by another process.
  EVENTLOG_ASSIGN_OR_RETURN(const bool changed, HasChanged());
  if (changed || IsMissingFile(found)) return false;
  EVENTLOG_RETURN_IF_ERROR(found);
  return true;
}

int64_t SealedPartition::rewritten_end_offset() const {
  const auto last = std::find_if(segments_.rbegin(), segments_.rend(),
                                 [](const SegmentFile& segment) { return segment.name.pass > 0; });
  return last == segments_.rend() ? 0 : last->end_offset;
}

// Whether the checkpoint was replaced since the files were listed.
absl::StatusOr<bool> SealedPartition::HasChanged() {
  EVENTLOG_RETURN_IF_ERROR(metadata_->Refresh());
  EVENTLOG_RETURN_IF_ERROR(CheckTopicExists());
  return checkpoint_version_ != metadata_->checkpoint_version();
}

absl::Status SealedPartition::CheckTopicExists() const {
  if (metadata_->FindTopic(topic_id_) != nullptr) return absl::OkStatus();
  return MakeError(ErrorReason::kUnknownTopic, fmt::format("topic {} was deleted", topic_));
}

void SealedPartition::TakeCheckpoint() {
  checkpoint_version_ = metadata_->checkpoint_version();
  proven_ = metadata_->EntryOf({topic_id_, number()});
}

absl::Status SealedPartition::ListFiles(bool is_open) {
  segments_.clear();
  log_start_offset_ = proven_.log_start_offset;
  end_offset_ = proven_end_offset();
  EVENTLOG_ASSIGN_OR_RETURN(const auto found,
                            internal::ListSegments(metadata_->file_system(), directory_));
  for (std::size_t i = internal::CountBelowLogStart(proven_, found); i < found.size(); ++i) {
    const std::size_t next = std::min(i + 1, found.size() - 1);
    segments_.push_back({found[i], found[next].base_offset});
  }
  // A missing first segment is not always data loss. If no segment of a closed log was synced, a
  // power loss may have removed the first file and kept later ones.
  const bool front_missing = !segments_.empty() &&
                             segments_[0].name.base_offset > log_start_offset_ &&
                             (is_open || proven_.segment_base_offset >= 0);
  const bool proven_missing =
      proven_.segment_base_offset >= 0 &&
      std::none_of(found.begin(), found.end(), [&](const internal::SegmentName& segment) {
        return segment.base_offset == proven_.segment_base_offset;
      });
  if (!front_missing && !proven_missing) return absl::OkStatus();
  return MakeError(
      ErrorReason::kDurableDataMissing,
      fmt::format("{}: a segment is missing; run `eventlog verify` to identify it", directory_));
}

// Finds the end of the partition in a closed log. A power loss may have removed any data written
// after the checkpoint. So, like recovery, scan the segments up to the first missing or invalid
// batch, and ignore all later data (R15).
absl::Status SealedPartition::FindFirstHole() {
  std::vector<SegmentFile> unproven;
  while (!segments_.empty() && segments_.back().name.base_offset > proven_.segment_base_offset) {
    unproven.push_back(segments_.back());
    segments_.pop_back();
  }
  EVENTLOG_RETURN_IF_ERROR(FindEnd());
  for (; !unproven.empty(); unproven.pop_back()) {
    if (unproven.back().name.base_offset != end_offset_) break;
    segments_.push_back(unproven.back());
    EVENTLOG_RETURN_IF_ERROR(FindEnd());
  }
  return absl::OkStatus();
}

// Finds the end of the last complete batch in the last segment.
absl::Status SealedPartition::FindEnd() {
  if (segments_.empty()) return absl::OkStatus();
  SegmentFile& last = segments_.back();
  const bool named = last.name.base_offset == proven_.segment_base_offset;
  last.end_position = internal::kSegmentHeaderBytes;
  last.end_offset = last.name.base_offset;
  if (named && proven_.position > last.end_position) {
    last.end_position = proven_.position;
    last.end_offset = proven_.end_offset;
  }
  EVENTLOG_RETURN_IF_ERROR(OpenSegment(segments_.size() - 1));
  // Like the engine, read the segment that the checkpoint references even if its header is invalid.
  bool begun = named;
  if (!named) {
    EVENTLOG_ASSIGN_OR_RETURN(begun, HasValidHeader(file_.get(), identity_));
  }
  if (begun) return ScanLastSegment();
  end_offset_ = last.end_offset;
  file_.reset();
  return absl::OkStatus();
}

// Continues scanning from the known end of the last segment.
absl::Status SealedPartition::ScanLastSegment() {
  SegmentFile& last = segments_.back();
  EVENTLOG_RETURN_IF_ERROR(OpenSegment(segments_.size() - 1));
  EVENTLOG_ASSIGN_OR_RETURN(
      const internal::ScanResult scan,
      internal::ScanSegment(file_.get(), path_, identity_.Seed(), last.end_position,
                            last.end_offset, metadata_->checkpoint().leader_epoch,
                            /*allow_gaps=*/false));
  if (scan.newer_format) return scan.stopped;
  // The writer makes a checkpoint with a new leader epoch before it writes batches with that epoch.
  // A batch with a higher epoch therefore means that the checkpoint is outdated.
  if (scan.newer_epoch) {
    return internal::Annotate(scan.stopped, "the checkpoint is older than its log's segments");
  }
  last.end_position = scan.end_position;
  last.end_offset = scan.next_offset;
  end_offset_ = scan.next_offset;
  file_.reset();  // the caller may open thousands of partitions before it reads one
  return absl::OkStatus();
}

// Scans the batches appended to the last segment, and returns whether there were any. If there are
// none, this costs only one header read.
absl::StatusOr<bool> SealedPartition::GrowLastSegment() {
  if (segments_.empty()) return false;
  const int64_t known_end = end_offset_;
  EVENTLOG_RETURN_IF_ERROR(OpenSegment(segments_.size() - 1));
  std::string header(internal::kMaxHeaderBytes, '\0');
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t bytes,
                            file_->ReadAt(segments_.back().end_position, absl::MakeSpan(header)));
  header.resize(bytes);
  if (!internal::DecodeBatchHeader(header, identity_.Seed()).ok()) return false;
  EVENTLOG_RETURN_IF_ERROR(ScanLastSegment());
  return end_offset_ > known_end;
}

// Adds the segment whose base offset is the current end offset. Returns false if it does not exist
// or has no valid header yet.
absl::StatusOr<bool> SealedPartition::AddNextSegment() {
  const internal::SegmentName next = end_offset_;
  if (!segments_.empty() && segments_.back().name.base_offset == next.base_offset) return false;
  const auto file = metadata_->file_system()->OpenFile(internal::SegmentPath(directory_, next),
                                                       FileSystem::Open::kReadOnly);
  if (absl::IsNotFound(file.status())) return false;
  EVENTLOG_RETURN_IF_ERROR(file);
  EVENTLOG_ASSIGN_OR_RETURN(const bool begun, HasValidHeader(file->get(), identity_));
  if (!begun) return false;
  segments_.push_back({.name = next,
                       .end_offset = next.base_offset,
                       .end_position = internal::kSegmentHeaderBytes});
  return true;
}

absl::Status SealedPartition::Extend(bool files_changed) {
  EVENTLOG_RETURN_IF_ERROR(CheckTopicExists());
  if (checkpoint_version_ != metadata_->checkpoint_version()) {
    TakeCheckpoint();
    files_changed = true;
  }
  if (!files_changed) return absl::OkStatus();
  const bool was_opened = generation_ != metadata_->checkpoint().generation;
  if (was_opened || proven_.log_start_offset > log_start_offset_) return Load();
  const int64_t known_end = end_offset_;
  for (bool more = true; more;) {
    const auto grown = GrowLastSegment();
    // Reload if the segment was rolled and then compacted, or if another process has reopened the
    // log.
    if (IsMissingFile(grown.status()) || internal::IsDamage(grown.status())) return Load();
    EVENTLOG_RETURN_IF_ERROR(grown);
    EVENTLOG_ASSIGN_OR_RETURN(more, AddNextSegment());
  }
  // The checkpoint has a higher end offset than the segments found, so newer segments were
  // compacted or deleted before this reader saw them.
  if (end_offset_ < proven_end_offset()) return Load();
  file_.reset();  // limit the number of open files
  if (end_offset_ == known_end) return absl::OkStatus();
  const absl::Status taken = NoteTransactions(known_end);
  return IsMissingFile(taken) ? Load() : taken;
}

absl::Status SealedPartition::Sync() {
  if (segments_.empty()) return absl::OkStatus();
  for (SegmentFile& segment : segments_) {
    const bool is_proven = segment.name.base_offset < proven_.segment_base_offset;
    if (is_proven || segment.synced_upto == segment.end_offset) continue;
    const auto file = metadata_->file_system()->OpenFile(
        internal::SegmentPath(directory_, segment.name), FileSystem::Open::kReadOnly);
    // A segment is deleted only after a checkpoint has made its records durable.
    if (absl::IsNotFound(file.status())) continue;
    EVENTLOG_RETURN_IF_ERROR(file);
    EVENTLOG_RETURN_IF_ERROR((*file)->SyncData());
    segment.synced_upto = segment.end_offset;
  }
  EVENTLOG_RETURN_IF_ERROR(metadata_->file_system()->SyncDirectory(directory_));
  // The directory itself may be new, unless a checkpoint references one of its segments.
  if (proven_.segment_base_offset >= 0) return absl::OkStatus();
  return metadata_->file_system()->SyncDirectory(internal::ParentDirectory(directory_));
}

// Calls `once`. If it fails because another process has changed the files, reloads the partition
// and retries.
template <typename Once>
auto SealedPartition::WithFreshFiles(Once once) -> decltype(once()) {
  for (int i = 0; i < kFileAttempts; ++i) {
    auto result = once();
    bool changed = IsMissingFile(result.status());
    if (internal::IsDamage(result.status())) {
      EVENTLOG_ASSIGN_OR_RETURN(changed, HasChanged());
    }
    if (!changed) return result;
    EVENTLOG_RETURN_IF_ERROR(Load());
  }
  return absl::UnavailableError(
      fmt::format("{}: the partition's files change faster than they can be read", directory_));
}

// Opens the segment unless it is already open. Returns a cursor before its first batch.
absl::StatusOr<SealedPartition::BatchStep> SealedPartition::OpenSegment(std::size_t index) {
  const SegmentFile& segment = segments_[index];
  const BatchStep start = {.next_position = internal::kSegmentHeaderBytes,
                           .next_offset = segment.name.base_offset};
  if (file_ != nullptr && open_index_ == index) return start;
  path_ = internal::SegmentPath(directory_, segment.name);
  EVENTLOG_ASSIGN_OR_RETURN(file_,
                            metadata_->file_system()->OpenFile(path_, FileSystem::Open::kReadOnly));
  open_index_ = index;
  if (cursor_segment_ != segment.name) {
    cursor_segment_ = segment.name;
    cursor_offset_ = segment.name.base_offset;
    cursor_position_ = internal::kSegmentHeaderBytes;
  }
  limit_ = segment.end_position;
  if (limit_ < 0) {
    EVENTLOG_ASSIGN_OR_RETURN(limit_, file_->Size());
  }
  return start;
}

// Advances *step to the next batch of the open segment. Returns false at the end.
absl::StatusOr<bool> SealedPartition::NextBatch(BatchStep* step) {
  if (step->next_offset >= segments_[open_index_].end_offset) return false;
  std::string bytes(internal::kMaxHeaderBytes, '\0');
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t read_bytes,
                            file_->ReadAt(step->next_position, absl::MakeSpan(bytes)));
  bytes.resize(read_bytes);
  const auto header = internal::DecodeBatchHeader(bytes, identity_.Seed());
  if (!header.ok()) {
    return internal::Annotate(header.status(),
                              fmt::format("{}: batch at position {}", path_, step->next_position));
  }
  if (header->base_offset != step->next_offset) {
    return MakeError(ErrorReason::kCorruptData,
                     fmt::format("{}: batch at position {}: base offset is {}, expected {}", path_,
                                 step->next_position, header->base_offset, step->next_offset));
  }
  *step = {.header = *header,
           .position = step->next_position,
           .next_position = step->next_position + header->batch_bytes(),
           .next_offset = header->next_offset()};
  return true;
}

// Loads the index of the open segment into index_.
void SealedPartition::LoadIndex() {
  const internal::SegmentName& segment = segments_[open_index_].name;
  if (indexed_segment_ == segment) return;
  auto loaded = internal::SegmentIndex::Load(metadata_->file_system(), directory_, segment, limit_,
                                             identity_.Seed());
  indexed_segment_ = segment;
  indexed_upto_ = loaded.ok() ? limit_ : 0;
  index_ = std::make_shared<internal::SegmentIndex>(loaded.ok() ? *std::move(loaded)
                                                                : internal::SegmentIndex(segment));
}

// Returns a cursor before the batch that contains the offset, or before a slightly earlier batch.
SealedPartition::BatchStep SealedPartition::StepNear(int64_t offset) const {
  const int64_t position = index_->FindOffset(offset, internal::kSegmentHeaderBytes);
  return {.next_position = position, .next_offset = index_->OffsetAt(position)};
}

// Like NextBatch, but also adds the batch to the index, so that a later StepNear can start from it.
// Requires LoadIndex.
absl::StatusOr<bool> SealedPartition::NextIndexed(BatchStep* step) {
  EVENTLOG_ASSIGN_OR_RETURN(const bool more, NextBatch(step));
  if (more && step->position > indexed_upto_) {
    index_->Add(step->header, step->position);
    indexed_upto_ = step->position;
  }
  return more;
}

// Returns the index of the segment that contains the offset, which must be in the partition.
std::size_t SealedPartition::FindSegment(int64_t offset) const {
  const auto after = std::upper_bound(
      segments_.begin(), segments_.end(), offset,
      [](int64_t wanted, const SegmentFile& segment) { return wanted < segment.name.base_offset; });
  return static_cast<std::size_t>(after - segments_.begin() - 1);
}

// Reads about 1 MiB of batches, the first of which contains `offset`. Returns none at the end.
absl::StatusOr<std::vector<StoredBatch>> SealedPartition::ReadBatches(int64_t offset) {
  std::vector<StoredBatch> batches;
  if (offset >= end_offset_) return batches;
  if (offset < log_start_offset_) {
    return internal::WithActualOffset(
        MakeError(ErrorReason::kBelowLogStart,
                  fmt::format("{}-{}: offset {} has been deleted, the log starts at {}", topic_,
                              number(), offset, log_start_offset_)),
        log_start_offset_);
  }
  EVENTLOG_RETURN_IF_ERROR(OpenSegment(FindSegment(offset)));
  if (offset != cursor_offset_) {
    LoadIndex();
    BatchStep step = StepNear(offset);
    // The loop terminates, because `offset` is below the segment's end offset.
    while (step.next_offset <= offset) EVENTLOG_RETURN_IF_ERROR(NextIndexed(&step));
    cursor_position_ = step.position;
  }
  EVENTLOG_RETURN_IF_ERROR(internal::ReadBatches(file_.get(), path_, identity_.Seed(),
                                                 {cursor_position_, limit_, kReadBytes}, &batches));
  if (batches.empty() || batches.front().header.base_offset > offset) {
    return MakeError(ErrorReason::kCorruptData,
                     fmt::format("{}: offset {} is missing", path_, offset));
  }
  cursor_offset_ = batches.back().header.next_offset();
  cursor_position_ = batches.back().position + batches.back().header.batch_bytes();
  return batches;
}

absl::StatusOr<std::vector<StoredRecord>> SealedPartition::RecordsOf(
    const StoredBatch& batch) const {
  const bool is_marker = (batch.header.attributes & internal::kControlBatch) != 0;
  if (is_marker) return std::vector<StoredRecord>();
  return DecodeRecords({.bytes = batch.records,
                        .count = batch.header.record_count,
                        .base_offset = batch.header.base_offset,
                        .base_timestamp_ms = batch.header.base_timestamp_ms});
}

// Updates the transaction state from the batches at and after `from`. For non-transactional
// batches, only the header is read.
absl::Status SealedPartition::NoteTransactions(int64_t from) {
  if (from >= end_offset_ || segments_.empty()) return absl::OkStatus();
  for (std::size_t i = FindSegment(from); i < segments_.size(); ++i) {
    EVENTLOG_RETURN_IF_ERROR(OpenSegment(i));
    LoadIndex();
    BatchStep step = StepNear(std::max(from, segments_[i].name.base_offset));
    for (;;) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool more, NextIndexed(&step));
      if (!more) break;
      const bool counts =
          (step.header.attributes & (internal::kTransactional | internal::kControlBatch)) != 0;
      if (!counts || step.next_offset <= from) continue;
      std::vector<StoredBatch> batches;
      EVENTLOG_RETURN_IF_ERROR(internal::ReadBatches(file_.get(), path_, identity_.Seed(),
                                                     {step.position, limit_, 1}, &batches));
      for (const StoredBatch& batch : batches) transactions_.Note(batch.header, batch.records);
    }
  }
  file_.reset();  // limit the number of open files
  return absl::OkStatus();
}

absl::StatusOr<StoredRecords> SealedPartition::Read(int64_t offset) {
  if (next_batch_ == batches_.size() || batches_[next_batch_].header.base_offset != offset) {
    EVENTLOG_ASSIGN_OR_RETURN(batches_, WithFreshFiles([&] { return ReadBatches(offset); }));
    next_batch_ = 0;
    // Close the file at the end of the partition, because the caller may be reading thousands of
    // partitions.
    if (cursor_offset_ >= end_offset_) file_.reset();
    if (batches_.empty()) return StoredRecords{.next_offset = offset};
  }
  const StoredBatch batch = std::move(batches_[next_batch_++]);
  StoredRecords read = {.next_offset = batch.header.next_offset(),
                        .leader_epoch = batch.header.leader_epoch,
                        .pin = batch.pin};
  EVENTLOG_ASSIGN_OR_RETURN(read.records, RecordsOf(batch));
  std::erase_if(read.records, [&](const StoredRecord& record) { return record.offset < offset; });
  return read;
}

absl::StatusOr<int64_t> SealedPartition::CountInSegment(std::size_t index) {
  int64_t count = 0;
  EVENTLOG_ASSIGN_OR_RETURN(BatchStep step, OpenSegment(index));
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool more, NextBatch(&step));
    if (!more) return count;
    if (step.next_offset <= log_start_offset_) continue;
    if (step.header.base_offset >= log_start_offset_) {
      const bool is_marker = (step.header.attributes & internal::kControlBatch) != 0;
      count += is_marker ? 0 : step.header.record_count;
      continue;
    }
    EVENTLOG_ASSIGN_OR_RETURN(const auto batches, ReadBatches(log_start_offset_));
    EVENTLOG_ASSIGN_OR_RETURN(const auto records, RecordsOf(batches.front()));
    count += std::count_if(records.begin(), records.end(), [&](const StoredRecord& record) {
      return record.offset >= log_start_offset_;
    });
  }
}

absl::StatusOr<int64_t> SealedPartition::RecordCountOnce() {
  int64_t count = 0;
  for (std::size_t i = 0; i < segments_.size(); ++i) {
    const SegmentFile& segment = segments_[i];
    int64_t in_segment = segment.end_offset - std::max(segment.name.base_offset, log_start_offset_);
    if (segment.name.is_replacement()) {
      EVENTLOG_ASSIGN_OR_RETURN(in_segment, CountInSegment(i));
    }
    count += std::max<int64_t>(in_segment, 0);
  }
  return count;
}

absl::StatusOr<int64_t> SealedPartition::RecordCount() {
  return WithFreshFiles([&] { return RecordCountOnce(); });
}

absl::StatusOr<std::optional<int64_t>> SealedPartition::NewestTimestampOnce() {
  std::optional<int64_t> newest_ms;
  if (log_start_offset_ == end_offset_) return newest_ms;
  for (std::size_t i = segments_.size(); i > 0 && !newest_ms.has_value(); --i) {
    EVENTLOG_ASSIGN_OR_RETURN(BatchStep step, OpenSegment(i - 1));
    for (;;) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool more, NextBatch(&step));
      if (!more) break;
      if (step.header.record_count == 0) continue;
      newest_ms = std::max(newest_ms.value_or(INT64_MIN), step.header.max_timestamp_ms);
    }
  }
  return newest_ms;
}

absl::StatusOr<std::optional<int64_t>> SealedPartition::NewestTimestampMs() {
  return WithFreshFiles([&] { return NewestTimestampOnce(); });
}

absl::StatusOr<int64_t> SealedPartition::Bytes() {
  return WithFreshFiles([&]() -> absl::StatusOr<int64_t> {
    int64_t bytes = 0;
    for (std::size_t i = 0; i < segments_.size(); ++i) {
      EVENTLOG_RETURN_IF_ERROR(OpenSegment(i));
      bytes += limit_;
    }
    return bytes;
  });
}

absl::StatusOr<std::vector<SealedPartition::Extent>> SealedPartition::Extents() {
  auto extents = WithFreshFiles([&] { return ExtentsOnce(); });
  file_.reset();  // limit the number of open files
  return extents;
}

absl::StatusOr<std::vector<SealedPartition::Extent>> SealedPartition::ExtentsOnce() {
  std::vector<Extent> extents;
  for (std::size_t i = 0; i < segments_.size(); ++i) {
    SegmentFile& segment = segments_[i];
    if (segment.end_position < 0) {
      EVENTLOG_RETURN_IF_ERROR(OpenSegment(i));
      // The checkpointed segment and later ones may still end in preallocated zeros. Scan for the
      // last batch, because an extent must exclude that space.
      if (segment.name.base_offset >= proven_.segment_base_offset) {
        EVENTLOG_ASSIGN_OR_RETURN(
            const internal::ScanResult scan,
            internal::ScanSegment(file_.get(), path_, identity_.Seed(),
                                  internal::kSegmentHeaderBytes, segment.name.base_offset,
                                  internal::kAnyEpoch, /*allow_gaps=*/false));
        limit_ = scan.end_position;
      }
      segment.end_position = limit_;
    }
    extents.push_back({segment.name, segment.end_offset, segment.end_position});
  }
  return extents;
}

}  // namespace eventlog::inline v1::inspect
