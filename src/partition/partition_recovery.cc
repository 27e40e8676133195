#include "partition/partition_recovery.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/error.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "io/durable_file.h"
#include "partition/restore_gap.h"
#include "partition/segment_repair.h"
#include "partition/segment_set.h"
#include "partition/tail.h"
#include "segment/segment.h"
#include "segment/segment_end.h"
#include "segment/segment_scan.h"

namespace eventlog::inline v1::internal {
namespace {

struct FoundSegment {
  SegmentName name = {};
  int64_t bytes = 0;         // size of the file
  int64_t end_position = 0;  // end of the valid bytes
  int64_t next_offset = 0;
  bool scanned = false;      // it is the checkpointed segment or a later one
  bool has_garbage = false;  // the valid bytes are followed by something other than zeros
};

// Whether the file is an index without a segment, or a temporary file.
bool IsStray(std::string_view name, absl::Span<const SegmentName> segments) {
  const std::size_t stem_bytes = std::min(name.find('.'), name.size());
  const std::string_view suffix = name.substr(stem_bytes);
  const auto segment = ParseSegmentName(std::string(name.substr(0, stem_bytes)) + ".log");
  if (!segment.has_value()) return false;
  if (suffix.ends_with(kTemporarySuffix)) return true;
  return (suffix == ".index" || suffix == ".timeindex" || suffix == ".keyindex" ||
          suffix == ".keyindex" + std::string(kPartialIndexSuffix) ||
          suffix == kKeySummarySuffix) &&
         !std::binary_search(segments.begin(), segments.end(), *segment);
}

class Recovery final : public PartitionRecovery {
 public:
  explicit Recovery(PartitionRecoveryInput input)
      : input_(std::move(input)),
        file_system_(input_.files->file_system()),
        start_(input_.checkpoint) {}

  absl::Status Examine() override;
  absl::Status Finish() override;
  PartitionRecoveryResult& result() override { return result_; }

 private:
  absl::Status ListSegments();
  absl::Status RemoveSegment(const SegmentName& segment);
  absl::Status RemoveLeftovers();
  absl::Status CheckCheckpointedFile();
  absl::Status CheckNoneMissing() const;
  std::optional<int64_t> EndOffsetOf(const FoundSegment& found) const;
  absl::Status ScanSegments();
  absl::StatusOr<bool> ScanOne(FoundSegment* found);
  absl::Status FindTransactions();
  void NoteTransaction(const StoredBatch& batch);
  absl::Status CheckNotNewer(const FoundSegment& found);
  absl::Status ReplayFrames();
  absl::Status CheckDurableEnd();
  absl::Status TruncateFiles();
  std::vector<const JournalFrame*> FramesInOrder() const;
  bool MustRenameLast() const;
  absl::Status MakeLastFilePlain();
  absl::Status WriteReplayed();
  void DescribeResult(SegmentSet* segments);
  std::string PathOf(const FoundSegment& found) const {
    return SegmentPath(input_.name.directory, found.name);
  }
  bool IsBeforeCheckpoint(const FoundSegment& found) const {
    return start_.segment_base_offset >= 0 && found.name.base_offset < start_.segment_base_offset;
  }
  // Whether the file must be read from the device rather than the page cache. Data that the
  // checkpoint covers was synced, so the page cache can be trusted for it. For newer data, the page
  // cache may differ from the device after a failed fsync (R20).
  bool MustReadFromDevice(const FoundSegment& found) const {
    const bool covered =
        IsBeforeCheckpoint(found) ||
        (found.name.base_offset == start_.segment_base_offset && found.bytes <= start_.position);
    return !covered || input_.mode != RecoveryMode::kRefuse;
  }

  const PartitionRecoveryInput input_;
  FileSystem* const file_system_;
  PartitionCheckpoint start_;
  PartitionRecoveryResult result_;
  std::vector<FoundSegment> found_;
  std::size_t good_ = 0;     // found_[0, good_) are kept
  int64_t segment_end_ = 0;  // the offset where the segments end
  absl::Status hole_;        // why the segment scan stopped; OK at the normal end of the data
  Tail replayed_;            // records replayed from the journal and the arena
  int64_t merged_end_ = 0;   // the end offset after the replay
  std::vector<SegmentName> leftovers_;  // segments whose removal was interrupted
  std::vector<std::string> strays_;     // other obsolete files
  bool only_placeholder_ = false;       // only a placeholder existed, and no segment
  bool changed_ = false;  // files were truncated or removed, or are newer than the checkpoint
};

absl::Status Recovery::ListSegments() {
  found_.clear();
  auto names = file_system_->List(input_.name.directory);
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(names);
  const ListedSegments listed = FindSegments(*names);
  const auto kept =
      listed.names.begin() + static_cast<std::ptrdiff_t>(CountBelowLogStart(start_, listed.names));
  leftovers_ = listed.replaced;
  leftovers_.insert(leftovers_.end(), listed.names.begin(), kept);
  std::vector<SegmentName> present = leftovers_;
  present.insert(present.end(), kept, listed.names.end());
  std::sort(present.begin(), present.end());
  strays_.clear();
  for (std::string& name : *names) {
    if (IsStray(name, present)) strays_.push_back(std::move(name));
  }
  for (auto segment = kept; segment != listed.names.end(); ++segment) {
    FoundSegment found;
    found.name = *segment;
    EVENTLOG_ASSIGN_OR_RETURN(auto file, input_.files->Open(PathOf(found)));
    EVENTLOG_ASSIGN_OR_RETURN(found.bytes, file->Size());
    if (MustReadFromDevice(found)) EVENTLOG_RETURN_IF_ERROR(file->DropCache());
    found_.push_back(found);
  }
  only_placeholder_ = found_.empty() && leftovers_.empty() && !strays_.empty();
  for (std::size_t i = 0; i < found_.size(); ++i) {
    // Treat a file that is shorter than its header as having no batches. Reading its offsets later
    // returns an error.
    found_[i].end_position = std::max(found_[i].bytes, kSegmentHeaderBytes);
    found_[i].next_offset = i + 1 < found_.size() ? found_[i + 1].name.base_offset : 0;
  }
  return absl::OkStatus();
}

absl::Status Recovery::RemoveSegment(const SegmentName& segment) {
  changed_ = true;
  const SegmentPlace place = {input_.name.directory, input_.name.identity, segment};
  return Segment::Adopt(input_.files, place, kSegmentHeaderBytes, segment.base_offset, false)
      ->Remove();
}

// Removes obsolete files that a crash has left: segments whose records were deleted (R12) or
// compacted into another segment (R21), orphaned indexes and temporary files. A file that cannot be
// removed is harmless, and the next recovery retries.
absl::Status Recovery::RemoveLeftovers() {
  absl::Status removed;
  for (const SegmentName& segment : leftovers_) removed.Update(RemoveSegment(segment));
  leftovers_.clear();
  for (const std::string& name : strays_) {
    EVENTLOG_RETURN_IF_ERROR(file_system_->Remove(input_.name.directory + "/" + name));
    changed_ = true;
  }
  strays_.clear();
  return removed;
}

absl::Status Recovery::CheckCheckpointedFile() {
  if (start_.segment_base_offset < 0) return absl::OkStatus();
  const auto named = std::find_if(found_.begin(), found_.end(), [&](const FoundSegment& found) {
    return found.name.base_offset == start_.segment_base_offset;
  });
  const std::string path = SegmentPath(input_.name.directory, start_.segment_base_offset);
  if (named == found_.end()) {
    return MakeError(ErrorReason::kDurableDataMissing,
                     fmt::format("{}: the segment that the checkpoint references is missing "
                                 "(offsets below {} had been fsynced)",
                                 path, start_.end_offset));
  }
  if (named->bytes < start_.position) {
    return MakeError(ErrorReason::kDurableDataMissing,
                     fmt::format("{}: the file has {} bytes, but the checkpoint records that {} "
                                 "bytes (offsets below {}) had been fsynced",
                                 path, named->bytes, start_.position, start_.end_offset));
  }
  return absl::OkStatus();
}

// Returns the end offset of a rolled segment, or nullopt if the file is corrupt or unreadable. That
// error is reported later, when its records are read.
std::optional<int64_t> Recovery::EndOffsetOf(const FoundSegment& found) const {
  if (found.name.is_replacement()) return found.name.end_offset;
  const auto file = input_.files->Open(PathOf(found));
  if (!file.ok()) return std::nullopt;
  const std::optional<int64_t> indexed =
      LastIndexedPosition(file_system_, input_.name.directory, found.name, found.bytes);
  return ReadEndOffset(file->get(), input_.name.identity.Seed(),
                       indexed.value_or(kSegmentHeaderBytes), found.bytes);
}

// Checks that no segment is missing between the log start offset and the checkpointed segment.
absl::Status Recovery::CheckNoneMissing() const {
  std::optional<int64_t> expected = start_.log_start_offset;
  for (const FoundSegment& found : found_) {
    if (found.name.base_offset > start_.segment_base_offset) break;
    if (expected.has_value() && *expected < found.name.base_offset) {
      return MakeError(ErrorReason::kDurableDataMissing,
                       fmt::format("{}: the segment with offsets {} to {} is missing; copy it from "
                                   "a backup, or run `eventlog recover --mode skip` "
                                   "to continue without these records",
                                   SegmentPath(input_.name.directory, *expected), *expected,
                                   found.name.base_offset - 1));
    }
    if (IsBeforeCheckpoint(found)) expected = EndOffsetOf(found);
  }
  return absl::OkStatus();
}

// Scans the segments in order, starting at the checkpointed position. Stops at the first invalid
// batch, unless the next segment begins at exactly that offset.
absl::Status Recovery::ScanSegments() {
  segment_end_ = start_.end_offset;
  for (FoundSegment& found : found_) {
    if (IsBeforeCheckpoint(found)) {
      ++good_;
      continue;
    }
    EVENTLOG_ASSIGN_OR_RETURN(const bool contiguous, ScanOne(&found));
    if (!contiguous) break;
    ++good_;
  }
  for (std::size_t i = good_; i < found_.size(); ++i) {
    EVENTLOG_RETURN_IF_ERROR(CheckNotNewer(found_[i]));
  }
  return absl::OkStatus();
}

// Checks a segment that does not continue the previous ones. Normally it was left by a crash, and
// is removed. But if it has a higher leader epoch than the checkpoint, files from an older copy
// were copied over a newer log, which is an error.
absl::Status Recovery::CheckNotNewer(const FoundSegment& found) {
  EVENTLOG_ASSIGN_OR_RETURN(auto file, input_.files->Open(PathOf(found)));
  EVENTLOG_ASSIGN_OR_RETURN(
      const ScanResult scan,
      ScanSegment(file.get(), PathOf(found), input_.name.identity.Seed(), kSegmentHeaderBytes,
                  found.name.base_offset, input_.leader_epoch, /*allow_gaps=*/false));
  if (!scan.newer_epoch) return absl::OkStatus();
  return Annotate(scan.stopped, "the checkpoint is older than its log's segments");
}

// Scans one segment. Returns false if it has an invalid header or does not start at the end offset
// of the previous segment.
absl::StatusOr<bool> Recovery::ScanOne(FoundSegment* found) {
  const int64_t base_offset = found->name.base_offset;
  const bool checkpointed = base_offset == start_.segment_base_offset;
  int64_t position = start_.position;
  if (checkpointed && found->bytes == position) {  // nothing was written after the checkpoint
    found->scanned = true;
    found->end_position = position;
    found->next_offset = segment_end_;
    return true;
  }
  EVENTLOG_ASSIGN_OR_RETURN(auto file, input_.files->Open(PathOf(*found)));
  if (!checkpointed) {
    // The checkpoint does not cover this file, so the file and its directory entry must be synced.
    changed_ = true;
    if (base_offset != segment_end_) return false;
    auto header = ReadSegmentHeader(file.get());
    if (!header.ok() && !absl::IsDataLoss(header.status())) return header.status();
    if (!header.ok() || header->identity != input_.name.identity ||
        header->base_offset != base_offset) {
      hole_ = header.ok()
                  ? MakeError(ErrorReason::kCorruptData, "the header belongs to another segment")
                  : header.status();
      return false;
    }
    position = kSegmentHeaderBytes;
  }
  EVENTLOG_ASSIGN_OR_RETURN(const ScanResult scan,
                            ScanSegment(
                                file.get(), PathOf(*found), input_.name.identity.Seed(), position,
                                segment_end_, input_.leader_epoch, /*allow_gaps=*/false,
                                [this](const StoredBatch& batch) {
                                  NoteTransaction(batch);
                                  return absl::OkStatus();
                                },
                                /*needs_records=*/false));
  if (scan.newer_format) return scan.stopped;
  // The writer makes a checkpoint with a new leader epoch before it writes batches with that epoch.
  // A batch with a higher epoch therefore means that the checkpoint is outdated.
  if (scan.newer_epoch) {
    return Annotate(scan.stopped, "the checkpoint is older than its log's segments");
  }
  hole_ = scan.stopped;
  changed_ = changed_ || scan.end_position > position;
  found->scanned = true;
  found->has_garbage = !scan.stopped.ok();
  found->end_position = scan.end_position;
  found->next_offset = scan.next_offset;
  segment_end_ = scan.next_offset;
  return true;
}

// Rebuilds the transaction state from the segments after a repair. The state in the checkpoint no
// longer applies, because the repair may have changed the offset from which recovery continues.
absl::Status Recovery::FindTransactions() {
  start_.transactions = {};
  for (const FoundSegment& found : found_) {
    if (found.name.base_offset >= start_.end_offset) break;
    EVENTLOG_ASSIGN_OR_RETURN(auto file, input_.files->Open(PathOf(found)));
    const auto note = [this](const StoredBatch& batch) {
      if (batch.header.base_offset < start_.end_offset) NoteTransaction(batch);
      return absl::OkStatus();
    };
    EVENTLOG_RETURN_IF_ERROR(ScanSegment(file.get(), PathOf(found), input_.name.identity.Seed(),
                                         kSegmentHeaderBytes, found.name.base_offset,
                                         input_.leader_epoch, /*allow_gaps=*/false, note,
                                         /*needs_records=*/false)
                                 .status());
  }
  return absl::OkStatus();
}

void Recovery::NoteTransaction(const StoredBatch& batch) {
  if ((batch.header.attributes & (kTransactional | kControlBatch)) == 0) return;
  start_.transactions.Note(batch.header, batch.stored.substr(kBatchHeaderBytes));
}

std::vector<const JournalFrame*> Recovery::FramesInOrder() const {
  std::vector<const JournalFrame*> frames = input_.frames;
  frames.insert(frames.end(), input_.chunks.begin(), input_.chunks.end());
  std::stable_sort(frames.begin(), frames.end(),
                   [](const auto* a, const auto* b) { return a->first_offset < b->first_offset; });
  return frames;
}

// Replays the records of the journal and the arena that follow the segments. Journal frames and
// arena chunks may overlap. The overlapping records are identical, because an offset whose record
// was journaled or published in the arena is never reused within a generation.
absl::Status Recovery::ReplayFrames() {
  merged_end_ = segment_end_;
  for (const JournalFrame* frame : FramesInOrder()) {
    if (frame->end_offset() <= merged_end_) continue;
    if (frame->first_offset > merged_end_) {
      if (input_.mode != RecoveryMode::kSkipDamaged) break;
      result_.notes.push_back(fmt::format("{}: offsets {} to {} are lost", input_.name.directory,
                                          merged_end_, frame->first_offset - 1));
      merged_end_ = frame->first_offset;
      // Start a new batch. The lost offsets are later covered by an empty filler batch.
      replayed_.CloseOpenBatch();
    }
    const auto records = ReplayFrame(*frame, merged_end_, frame->end_offset(),
                                     input_.config.batch_bytes, input_.now_ms, &replayed_);
    if (!records.ok()) return Annotate(records.status(), input_.name.directory);
    merged_end_ += *records;
    result_.records_replayed += *records;
  }
  replayed_.CloseOpenBatch();
  for (const ArenaContents::Damaged* damaged : input_.damaged_chunks) {
    if (damaged->header.base_offset < merged_end_) continue;  // its records were found elsewhere
    result_.notes.push_back(fmt::format("{}: {}: records from offset {} on are lost",
                                        input_.name.directory, damaged->what,
                                        damaged->header.base_offset));
  }
  return absl::OkStatus();
}

// Fails if the recovered end offset is below an offset that is known to have been durable. The
// checkpoint records one such offset. The first offset of each `disk` journal frame is another,
// because all earlier records were journaled or durable when the frame was written (R6).
absl::Status Recovery::CheckDurableEnd() {
  int64_t proven = start_.end_offset;
  if (input_.config.acknowledgement == Acknowledgement::kDisk) {
    for (const JournalFrame* frame : input_.frames) proven = std::max(proven, frame->first_offset);
  }
  for (const JournalFrame* lost : input_.lost_frames) proven = std::max(proven, lost->end_offset());
  if (merged_end_ >= proven) return absl::OkStatus();
  std::string where = input_.name.directory;
  if (good_ > 0) {
    where = fmt::format("{} at byte {}", PathOf(found_[good_ - 1]), found_[good_ - 1].end_position);
  }
  const std::string lost = fmt::format(
      "{}: offsets {} to {} are proven durable and missing or damaged{}{}", where, merged_end_,
      proven - 1, hole_.ok() ? "" : ": ", hole_.ok() ? "" : std::string(hole_.message()));
  if (input_.mode == RecoveryMode::kRefuse) {
    return MakeError(ErrorReason::kDurableDataMissing, lost);
  }
  result_.notes.push_back(lost);
  return absl::OkStatus();
}

// Removes all data after the last valid batch. Otherwise, old batches could end up directly after
// newly written ones, and a later recovery would take them as valid.
absl::Status Recovery::TruncateFiles() {
  const absl::Status removed = RemoveLeftovers();
  if (MustRenameLast()) EVENTLOG_RETURN_IF_ERROR(removed);
  for (std::size_t i = good_; i < found_.size(); ++i) {
    result_.bytes_cut += found_[i].bytes;
    EVENTLOG_RETURN_IF_ERROR(RemoveSegment(found_[i].name));
  }
  found_.resize(good_);
  for (FoundSegment& found : found_) {
    if (!found.scanned || found.bytes == found.end_position) continue;
    EVENTLOG_ASSIGN_OR_RETURN(auto file, input_.files->Open(PathOf(found)));
    if (found.has_garbage) result_.bytes_cut += found.bytes - found.end_position;
    EVENTLOG_RETURN_IF_ERROR(file->Truncate(found.end_position));
    changed_ = true;
  }
  return MakeLastFilePlain();
}

// Whether the last remaining segment is a compacted one, which happens only if a repair has removed
// all later segments. It must then be renamed: it will receive new batches, so its name must not
// contain an end offset.
bool Recovery::MustRenameLast() const {
  return good_ > 0 && found_[good_ - 1].name.is_replacement();
}

absl::Status Recovery::MakeLastFilePlain() {
  if (!MustRenameLast()) return absl::OkStatus();
  const SegmentName replacement = found_.back().name;
  const std::string path = PathOf(found_.back());
  found_.back().name = replacement.base_offset;
  input_.files->Forget(path);
  // Recovery ignores the segments that this one replaced only because of its compacted name (R21).
  // So make their removal durable before renaming it.
  EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(input_.name.directory));
  EVENTLOG_RETURN_IF_ERROR(DurableRename(file_system_, path, PathOf(found_.back())));
  return RemoveSegment(replacement);  // remove the index files with the old name
}

absl::Status Recovery::WriteReplayed() {
  const SegmentSet::Place place = {input_.name.directory, input_.name.identity,
                                   input_.name.is_managed};
  SegmentSet segments(input_.files, place);
  std::vector<std::shared_ptr<Segment>> kept;
  for (std::size_t i = 0; i < found_.size(); ++i) {
    const FoundSegment& found = found_[i];
    const bool last = i + 1 == found_.size();
    kept.push_back(Segment::Adopt(input_.files, place.Of(found.name), found.end_position,
                                  last ? segment_end_ : found.next_offset, !last));
    if (changed_ && found.scanned) {
      EVENTLOG_ASSIGN_OR_RETURN(auto file, input_.files->Open(PathOf(found)));
      EVENTLOG_RETURN_IF_ERROR(file->SyncData());
      if (!last) kept.back()->Seal();
    }
  }
  segments.Adopt(std::move(kept));
  // With thousands of new partitions, the fsyncs per partition determine how long recovery takes.
  if (only_placeholder_ && input_.is_parent_synced) segments.NoteDirectoryExists();
  int64_t offset = segment_end_;
  for (const auto& batch : replayed_.ClosedBelow(merged_end_)) {
    EVENTLOG_RETURN_IF_ERROR(AppendFiller(&segments, offset, batch->base_offset(), input_.config,
                                          input_.name.identity.Seed(), input_.now_ms));
    EVENTLOG_RETURN_IF_ERROR(
        AppendBatch(&segments, *batch, input_.config, input_.name.identity.Seed(), input_.now_ms));
    offset = batch->end_offset();
  }
  if (input_.restore_gap > 0) {
    EVENTLOG_RETURN_IF_ERROR(AppendRestoreGap(input_, &segments, &merged_end_));
  }
  // On a full disk, the next partition needs the space that this one has preallocated.
  if (merged_end_ > segment_end_) {
    if (absl::Status trimmed = segments.Trim(); !trimmed.ok() && !IsDiskFull(trimmed))
      return trimmed;
  }
  const bool syncs_directory = segments.is_directory_unsynced();
  EVENTLOG_RETURN_IF_ERROR(segments.SyncAndTrim());
  if (changed_ && !syncs_directory) {
    EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(input_.name.directory));
  }
  DescribeResult(&segments);
  return absl::OkStatus();
}

void Recovery::DescribeResult(SegmentSet* segments) {
  result_.partition.segments = segments->segments();
  result_.partition.log_start_offset = std::min(start_.log_start_offset, merged_end_);
  result_.partition.end_offset = merged_end_;
  result_.checkpoint.topic_id = input_.name.topic_id;
  result_.checkpoint.partition = input_.name.identity.partition;
  result_.checkpoint.log_start_offset = result_.partition.log_start_offset;
  result_.checkpoint.end_offset = merged_end_;
  // The log's clock restarts from the wall clock, which may have been set back. So cap the stored
  // append time at the current time.
  const bool known = start_.newest_append_ms > 0 && merged_end_ <= start_.end_offset;
  result_.partition.newest_append_ms =
      known ? std::min(start_.newest_append_ms, input_.now_ms) : input_.now_ms;
  result_.checkpoint.newest_append_ms = result_.partition.newest_append_ms;
  result_.partition.transactions = start_.transactions;
  result_.checkpoint.transactions = std::move(start_.transactions);
  segments->Describe(&result_.checkpoint);
}

absl::Status Recovery::Examine() {
  EVENTLOG_RETURN_IF_ERROR(ListSegments());
  if (input_.mode != RecoveryMode::kRefuse) {
    EVENTLOG_RETURN_IF_ERROR(RemoveLeftovers());
    RepairFindings findings;
    const RepairInput repair = {input_.files,    input_.name, input_.config,
                                FramesInOrder(), input_.mode, input_.now_ms};
    EVENTLOG_RETURN_IF_ERROR(RepairSegments(repair, &start_, &findings));
    result_.notes = std::move(findings.notes);
    result_.bytes_cut = findings.bytes_cut;
    result_.records_replayed = findings.records_replayed;
    EVENTLOG_RETURN_IF_ERROR(ListSegments());
    EVENTLOG_RETURN_IF_ERROR(FindTransactions());
  }
  EVENTLOG_RETURN_IF_ERROR(CheckCheckpointedFile());
  EVENTLOG_RETURN_IF_ERROR(CheckNoneMissing());
  EVENTLOG_RETURN_IF_ERROR(ScanSegments());
  EVENTLOG_RETURN_IF_ERROR(ReplayFrames());
  return CheckDurableEnd();
}

absl::Status Recovery::Finish() {
  EVENTLOG_RETURN_IF_ERROR(TruncateFiles());
  EVENTLOG_RETURN_IF_ERROR(WriteReplayed());
  // Remove the empty partition directory too, to free its inode.
  if (only_placeholder_ && result_.partition.segments.empty()) {
    file_system_->Remove(input_.name.directory).IgnoreError();
  }
  return absl::OkStatus();
}

}  // namespace

std::unique_ptr<PartitionRecovery> NewPartitionRecovery(PartitionRecoveryInput input) {
  return std::make_unique<Recovery>(std::move(input));
}

absl::StatusOr<PartitionRecoveryResult> RecoverPartition(const PartitionRecoveryInput& input) {
  Recovery recovery(input);
  EVENTLOG_RETURN_IF_ERROR(recovery.Examine());
  EVENTLOG_RETURN_IF_ERROR(recovery.Finish());
  return std::move(recovery.result());
}

}  // namespace eventlog::inline v1::internal
