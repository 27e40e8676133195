#include "partition/segment_repair.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/error.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/record.h"
#include "format/segment_header.h"
#include "io/durable_file.h"
#include "segment/segment_draft.h"
#include "segment/segment_scan.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status WriteFiller(int64_t from, int64_t to, uint64_t identity_seed, SegmentDraft* draft) {
  for (int64_t at = from; at < to;) {
    const SealedBatch filler = SealFiller(at, to, identity_seed);
    EVENTLOG_RETURN_IF_ERROR(draft->Write(filler));
    at = filler.header.next_offset();
  }
  return absl::OkStatus();
}

absl::Status PutInPlace(FileSystem* file_system, SegmentDraft* draft) {
  EVENTLOG_RETURN_IF_ERROR(draft->Finish());
  return DurableRename(file_system, draft->temporary_path(), draft->path());
}

class SegmentRepair {
 public:
  SegmentRepair(const RepairInput& input, PartitionCheckpoint* proven, RepairFindings* findings)
      : input_(input),
        files_(input.files),
        file_system_(input.files->file_system()),
        name_(input.name),
        seed_(name_.identity.Seed()),
        mode_(input.mode),
        proven_(proven),
        proven_end_(proven->end_offset),
        active_base_(proven->segment_base_offset),
        findings_(findings) {}

  absl::Status Run();

 private:
  struct Inspection {
    int64_t end_position = 0;
    int64_t next_offset = 0;
    int64_t created_ms = 0;  // 0 if the header is corrupt
    bool header_good = false;
    bool whole = false;
  };
  absl::StatusOr<std::vector<SegmentName>> ListSegments();
  // Returns the offset at which the batches of segments[at] must end.
  int64_t EndOf(const std::vector<SegmentName>& segments, std::size_t at) const;
  absl::StatusOr<Inspection> Inspect(const SegmentName& segment, bool last);
  absl::Status Cut(const SegmentName& segment, int64_t bytes);
  absl::Status TruncateAfterLastBatch(const SegmentName& segment, const Inspection& inspection);
  absl::Status Truncate(const std::vector<SegmentName>& segments, std::size_t at,
                        const Inspection& inspection);
  absl::Status Rewrite(const SegmentName& segment, int64_t end_offset, Inspection* inspection);
  absl::Status CopyGoodBatches(File* file, SegmentDraft* draft, int64_t* next_offset);
  absl::Status FillBefore(int64_t base_offset, int64_t from);
  absl::Status WriteGap(SegmentDraft* draft, int64_t from, int64_t to);
  void SetProven(const SegmentName& segment, const Inspection& inspection) {
    proven_->segment_base_offset = segment.base_offset;
    proven_->position = inspection.end_position;
    proven_->end_offset = inspection.next_offset;
  }

  // Makes the checkpoint entry reference no segment. The partition resumes at the log start offset,
  // because the offsets of deleted records are never reused.
  void SetNothingProven() {
    proven_->segment_base_offset = -1;
    proven_->position = 0;
    proven_->end_offset = proven_->log_start_offset;
  }

  const RepairInput& input_;
  FileCache* const files_;
  FileSystem* const file_system_;
  const PartitionName& name_;
  const uint64_t seed_;
  const RecoveryMode mode_;
  PartitionCheckpoint* const proven_;  // the checkpoint entry, updated after each file
  const int64_t proven_end_;           // its end offset before the repair
  const int64_t active_base_;          // base offset of the checkpointed segment
  RepairFindings* const findings_;
};

absl::StatusOr<std::vector<SegmentName>> SegmentRepair::ListSegments() {
  const auto names = file_system_->List(name_.directory);
  if (absl::IsNotFound(names.status())) return std::vector<SegmentName>();
  EVENTLOG_RETURN_IF_ERROR(names);
  return FindSegments(*names).names;
}

int64_t SegmentRepair::EndOf(const std::vector<SegmentName>& segments, std::size_t at) const {
  if (at + 1 == segments.size()) return proven_end_;
  const int64_t next = segments[at + 1].base_offset;
  return segments[at].is_replacement() ? std::min(segments[at].end_offset, next) : next;
}

// Verifies a segment. It is intact if all its batches are valid, up to the end of the file or to
// trailing zeros. The last segment needs to be valid only up to the checkpointed end offset.
absl::StatusOr<SegmentRepair::Inspection> SegmentRepair::Inspect(const SegmentName& segment,
                                                                 bool last) {
  const std::string path = SegmentPath(name_.directory, segment);
  const int64_t base_offset = segment.base_offset;
  EVENTLOG_ASSIGN_OR_RETURN(auto file, files_->Open(path));
  Inspection inspection;
  auto header = ReadSegmentHeader(file.get());
  if (!header.ok() && !absl::IsDataLoss(header.status())) return header.status();
  inspection.header_good =
      header.ok() && header->identity == name_.identity && header->base_offset == base_offset;
  inspection.next_offset = base_offset;
  if (!inspection.header_good) return inspection;
  inspection.created_ms = header->created_ms;
  EVENTLOG_ASSIGN_OR_RETURN(const ScanResult scan,
                            ScanSegment(file.get(), path, seed_, kSegmentHeaderBytes, base_offset,
                                        kAnyEpoch, /*allow_gaps=*/false));
  if (scan.newer_format) return scan.stopped;
  inspection.end_position = scan.end_position;
  inspection.next_offset = scan.next_offset;
  const bool unproven = last && scan.next_offset >= proven_end_;
  inspection.whole = unproven || (scan.stopped.ok() && !last);
  return inspection;
}

// Truncates the file to `bytes`. A backup may share a rolled segment through a hard link, so such a
// file is replaced with a copy rather than truncated or appended to in place.
absl::Status SegmentRepair::Cut(const SegmentName& segment, int64_t bytes) {
  const std::string path = SegmentPath(name_.directory, segment);
  if (segment.base_offset < active_base_) {
    files_->Forget(path);
    EVENTLOG_ASSIGN_OR_RETURN(auto file, file_system_->OpenFile(path, FileSystem::Open::kReadOnly));
    return ReplaceFile(file_system_, path, [&](File* copy) {
      // Closes the source before the rename, because not every system can replace an open file.
      return CopyBytes(std::exchange(file, nullptr).get(), path, copy, bytes);
    });
  }
  EVENTLOG_ASSIGN_OR_RETURN(const auto file, files_->Open(path));
  EVENTLOG_RETURN_IF_ERROR(file->Truncate(bytes));
  return file->SyncData();
}

// Truncates the extra bytes after the last batch of a segment that has all its records.
absl::Status SegmentRepair::TruncateAfterLastBatch(const SegmentName& segment,
                                                   const Inspection& inspection) {
  const std::string path = SegmentPath(name_.directory, segment);
  EVENTLOG_ASSIGN_OR_RETURN(auto file, files_->Open(path));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t bytes, file->Size());
  findings_->bytes_cut += bytes - inspection.end_position;
  findings_->notes.push_back(fmt::format("{}: {} bytes behind the last batch, at byte {}, were cut",
                                         path, bytes - inspection.end_position,
                                         inspection.end_position));
  file.reset();
  return Cut(segment, inspection.end_position);
}

absl::Status SegmentRepair::Truncate(const std::vector<SegmentName>& segments, std::size_t at,
                                     const Inspection& inspection) {
  findings_->notes.push_back(fmt::format("{}: cut at byte {}, offset {}",
                                         SegmentPath(name_.directory, segments[at]),
                                         inspection.end_position, inspection.next_offset));
  for (std::size_t i = segments.size(); i > at; --i) {
    const std::string path = SegmentPath(name_.directory, segments[i - 1]);
    EVENTLOG_ASSIGN_OR_RETURN(auto file, files_->Open(path));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t bytes, file->Size());
    file.reset();
    findings_->bytes_cut += bytes;
    if (i - 1 == at && inspection.header_good) {
      findings_->bytes_cut -= inspection.end_position;
      EVENTLOG_RETURN_IF_ERROR(Cut(segments[at], inspection.end_position));
      break;
    }
    files_->Forget(path);
    EVENTLOG_RETURN_IF_ERROR(file_system_->Remove(path));
  }
  EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(name_.directory));
  if (inspection.header_good) {
    // If all records that survive the truncation are below the log start offset, the file is
    // obsolete.
    const bool all_deleted = segments[at].base_offset < proven_->log_start_offset &&
                             inspection.next_offset <= proven_->log_start_offset;
    if (all_deleted) {
      SetNothingProven();
    } else {
      SetProven(segments[at], inspection);
    }
    return absl::OkStatus();
  }
  if (at == 0) {
    SetNothingProven();
    return absl::OkStatus();
  }
  EVENTLOG_ASSIGN_OR_RETURN(const Inspection before, Inspect(segments[at - 1], false));
  EVENTLOG_RETURN_IF_ERROR(Cut(segments[at - 1], before.end_position));
  SetProven(segments[at - 1], before);
  return absl::OkStatus();
}

absl::Status SegmentRepair::CopyGoodBatches(File* file, SegmentDraft* draft, int64_t* next_offset) {
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t limit, file->Size());
  findings_->bytes_cut += std::max<int64_t>(limit - kSegmentHeaderBytes, 0);
  for (int64_t position = kSegmentHeaderBytes;;) {
    EVENTLOG_ASSIGN_OR_RETURN(position, FindNextBatch(file, seed_, position, limit, *next_offset));
    if (position < 0) return absl::OkStatus();
    std::vector<StoredBatch> batches;
    EVENTLOG_RETURN_IF_ERROR(
        ReadBatches(file, name_.directory, seed_, {position, limit, 1, false}, &batches));
    const StoredBatch& batch = batches.front();
    EVENTLOG_RETURN_IF_ERROR(WriteGap(draft, *next_offset, batch.header.base_offset));
    EVENTLOG_RETURN_IF_ERROR(draft->Write(batch.stored));
    *next_offset = batch.header.next_offset();
    position += batch.header.batch_bytes();
    findings_->bytes_cut -= batch.header.batch_bytes();
  }
}

absl::Status SegmentRepair::Rewrite(const SegmentName& segment, int64_t end_offset,
                                    Inspection* inspection) {
  const std::string path = SegmentPath(name_.directory, segment);
  EVENTLOG_ASSIGN_OR_RETURN(auto file, files_->Open(path));
  SegmentDraft draft(file_system_, path);
  EVENTLOG_RETURN_IF_ERROR(
      draft.Start({name_.identity, segment.base_offset, inspection->created_ms}));
  int64_t next_offset = segment.base_offset;
  EVENTLOG_RETURN_IF_ERROR(CopyGoodBatches(file.get(), &draft, &next_offset));
  EVENTLOG_RETURN_IF_ERROR(WriteGap(&draft, next_offset, end_offset));
  next_offset = std::max(next_offset, end_offset);
  file.reset();
  files_->Forget(path);
  EVENTLOG_RETURN_IF_ERROR(PutInPlace(file_system_, &draft));
  findings_->notes.push_back(
      fmt::format("{}: damaged ranges were left out (first one at byte {}, offset {})", path,
                  inspection->end_position, inspection->next_offset));
  inspection->end_position = draft.position();
  inspection->next_offset = next_offset;
  return absl::OkStatus();
}

// Writes batches for the offsets [from, to). Uses the journal's records where available, and empty
// filler batches for the rest.
absl::Status SegmentRepair::WriteGap(SegmentDraft* draft, int64_t from, int64_t to) {
  Tail replayed;
  int64_t at = from;
  for (const JournalFrame* frame : input_.frames) {
    if (frame->end_offset() <= at) continue;
    if (frame->first_offset > at) {
      replayed.CloseOpenBatch();
      at = frame->first_offset;
    }
    EVENTLOG_ASSIGN_OR_RETURN(
        const int64_t records,
        ReplayFrame(*frame, at, to, input_.config.batch_bytes, input_.now_ms, &replayed));
    at += records;
    findings_->records_replayed += records;
  }
  replayed.CloseOpenBatch();
  for (const auto& batch : replayed.ClosedBelow(to)) {
    EVENTLOG_RETURN_IF_ERROR(WriteFiller(from, batch->base_offset(), seed_, draft));
    EVENTLOG_RETURN_IF_ERROR(draft->Write(batch->Seal(input_.config.compression_type, seed_)));
    from = batch->end_offset();
  }
  return WriteFiller(from, to, seed_, draft);
}

// Recreates the missing segment for the offsets [from, base_offset), with empty filler batches for
// the lost records.
absl::Status SegmentRepair::FillBefore(int64_t base_offset, int64_t from) {
  const std::string path = SegmentPath(name_.directory, from);
  SegmentDraft draft(file_system_, path);
  EVENTLOG_RETURN_IF_ERROR(draft.Start({name_.identity, from, 0}));
  EVENTLOG_RETURN_IF_ERROR(WriteGap(&draft, from, base_offset));
  findings_->notes.push_back(fmt::format("{}: a segment is missing, offsets {} to {} are lost",
                                         path, from, base_offset - 1));
  return PutInPlace(file_system_, &draft);
}

absl::Status SegmentRepair::Run() {
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<SegmentName> segments, ListSegments());
  int64_t expected = proven_->log_start_offset;
  if (!segments.empty()) expected = std::min(expected, segments.front().base_offset);
  for (std::size_t i = 0; i < segments.size(); ++i) {
    const SegmentName& segment = segments[i];
    const bool last = i + 1 == segments.size();
    const int64_t end_offset = EndOf(segments, i);
    EVENTLOG_ASSIGN_OR_RETURN(Inspection inspection, Inspect(segment, last));
    const bool unproven = segment.base_offset >= proven_end_ && i > 0;
    if (unproven) break;  // normal recovery handles segments after the checkpoint
    const bool in_place = segment.base_offset <= expected;
    const bool complete = inspection.header_good && !last && inspection.next_offset == end_offset;
    if (complete && !inspection.whole)
      EVENTLOG_RETURN_IF_ERROR(TruncateAfterLastBatch(segment, inspection));
    const bool whole = complete || (last && inspection.whole);
    if (mode_ == RecoveryMode::kTruncate && !(in_place && whole)) {
      if (!in_place) inspection = {kSegmentHeaderBytes, segment.base_offset, 0, false, false};
      return Truncate(segments, i, inspection);
    }
    if (!in_place) EVENTLOG_RETURN_IF_ERROR(FillBefore(segment.base_offset, expected));
    if (!whole) EVENTLOG_RETURN_IF_ERROR(Rewrite(segment, end_offset, &inspection));
    if (whole && last && segment.base_offset < active_base_) {
      EVENTLOG_RETURN_IF_ERROR(Cut(segment, inspection.end_position));
    }
    expected = inspection.next_offset;
    SetProven(segment, inspection);
  }
  if (segments.empty() && proven_end_ > proven_->log_start_offset) {
    if (mode_ == RecoveryMode::kTruncate) {
      findings_->notes.push_back(name_.directory + ": every segment is missing");
      SetNothingProven();
      return absl::OkStatus();
    }
    EVENTLOG_RETURN_IF_ERROR(CreateDirectories(file_system_, name_.directory));
    EVENTLOG_RETURN_IF_ERROR(FillBefore(proven_end_, expected));
    EVENTLOG_ASSIGN_OR_RETURN(const Inspection filled, Inspect(expected, true));
    SetProven(expected, filled);
  }
  return absl::OkStatus();
}

}  // namespace

SealedBatch SealFiller(int64_t from, int64_t to, uint64_t identity_seed) {
  constexpr int64_t kMaxFillerOffsets = std::numeric_limits<int32_t>::max();
  BatchHeader header;
  header.base_offset = from;
  header.last_offset_delta = static_cast<int32_t>(std::min(to - from, kMaxFillerOffsets) - 1);
  return SealBatch(header, {}, CompressionType::kNone, identity_seed);
}

absl::Status AppendBatch(SegmentSet* segments, const OpenBatch& batch,
                         const PartitionConfig& config, uint64_t identity_seed, int64_t now_ms) {
  const SealedBatch sealed = batch.Seal(config.compression_type, identity_seed);
  int64_t rolled_bytes = 0;
  EVENTLOG_RETURN_IF_ERROR(segments->Reserve(sealed.header.batch_bytes(), sealed.header.base_offset,
                                             now_ms, config, &rolled_bytes));
  return segments->Append({&sealed, 1});
}

absl::Status AppendFiller(SegmentSet* segments, int64_t from, int64_t to,
                          const PartitionConfig& config, uint64_t identity_seed, int64_t now_ms) {
  for (int64_t at = from; at < to;) {
    const SealedBatch filler = SealFiller(at, to, identity_seed);
    int64_t rolled_bytes = 0;
    EVENTLOG_RETURN_IF_ERROR(
        segments->Reserve(filler.header.batch_bytes(), at, now_ms, config, &rolled_bytes));
    EVENTLOG_RETURN_IF_ERROR(segments->Append({&filler, 1}));
    at = filler.header.next_offset();
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> ReplayFrame(const JournalFrame& frame, int64_t from, int64_t to,
                                    int64_t batch_bytes, int64_t now_ms, Tail* tail) {
  const auto batch = BatchOfFrame(frame);
  if (batch.has_value() && from <= frame.first_offset && frame.end_offset() <= to) {
    tail->AppendEncoded(*batch, OpenBatch::Route::kJournal, now_ms);
    return frame.record_count;
  }
  int64_t replayed = 0;
  std::string_view left = frame.records;
  for (int64_t offset = frame.first_offset; offset < std::min(to, frame.end_offset()); ++offset) {
    EncodedRecord encoded;
    EVENTLOG_RETURN_IF_ERROR(DecodeRecord(&left, &encoded));
    if (offset < from) continue;
    if (frame.batch_base_offset + encoded.offset_delta != offset) {
      return MakeError(ErrorReason::kCorruptData,
                       fmt::format("a journal frame contains offset {}, expected {}",
                                   frame.batch_base_offset + encoded.offset_delta, offset));
    }
    tail->Append(ToProducerRecord(encoded),
                 TimestampAt(frame.base_timestamp_ms, encoded.timestamp_delta_ms), offset,
                 frame.leader_epoch, {static_cast<std::size_t>(batch_bytes)}, now_ms);
    ++replayed;
  }
  return replayed;
}

absl::Status RepairSegments(const RepairInput& input, PartitionCheckpoint* proven,
                            RepairFindings* findings) {
  return SegmentRepair(input, proven, findings).Run();
}

}  // namespace eventlog::inline v1::internal
