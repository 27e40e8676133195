#include "continuous_backup/partition_changes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/error.h"
#include "continuous_backup/chunks.h"
#include "format/segment_header.h"
#include "partition/segment_repair.h"
#include "segment/list_segments.h"
#include "segment/segment_scan.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status NeedsBase() { return absl::AbortedError(""); }

// Reads from one cursor to the end of the cut.
class ChangeReader {
 public:
  ChangeReader(const ChangesRequest& request, const PartitionCheckpoint& cursor)
      : request_(request),
        cut_(*request.cut),
        first_offset_(std::max(request.stored.end_offset, cut_.checkpoint.log_start_offset)),
        cursor_(cursor),
        reached_(cursor.end_offset),
        collector_(*request.config, cut_.identity, first_offset_) {}

  absl::StatusOr<PartitionChanges> Run() {
    const PartitionCut from = {
        .directory = cut_.directory, .identity = cut_.identity, .checkpoint = cursor_};
    const auto visit = [this](int64_t segment, const StoredBatch& batch) {
      return AddBatch(segment, batch);
    };
    EVENTLOG_RETURN_IF_ERROR(
        ScanAfterCheckpoint(request_.file_system, from, cut_.end_offset, visit));
    EVENTLOG_RETURN_IF_ERROR(AddFrames());
    return PartitionChanges{std::move(parts_), collector_.Take(), {reached_, cursor_}};
  }

 private:
  // Records that replace stored ones, after power loss or a repair, have a later leader epoch.
  absl::Status Check(int64_t first_offset, int32_t leader_epoch) const {
    const bool replaces =
        first_offset < request_.stored.end_offset && leader_epoch > request_.stored_epoch;
    return replaces ? NeedsBase() : absl::OkStatus();
  }

  absl::Status UploadIfFull() {
    if (collector_.bytes() < kChunkBytes) return absl::OkStatus();
    std::map<PartitionKey, std::string> batches;
    batches[request_.key] = collector_.Take();
    EVENTLOG_ASSIGN_OR_RETURN(parts_.emplace_back(), request_.parts->Add(std::move(batches)));
    return absl::OkStatus();
  }

  absl::Status AddBatch(int64_t segment, const StoredBatch& batch) {
    const BatchHeader& header = batch.header;
    EVENTLOG_RETURN_IF_ERROR(Check(header.base_offset, header.leader_epoch));
    EVENTLOG_RETURN_IF_ERROR(UploadIfFull());
    const std::optional<JournalFrame> frame = AsFrame(batch);
    const int64_t next = collector_.end_offset();
    reached_ =
        frame.has_value() ? std::min(header.next_offset(), cut_.end_offset) : header.next_offset();
    if (reached_ == header.next_offset()) {
      cursor_.segment_base_offset = segment;
      cursor_.position = batch.position + header.batch_bytes();
      cursor_.end_offset = reached_;
    }
    if (reached_ <= next) return absl::OkStatus();
    const bool is_whole = header.base_offset == next && reached_ == header.next_offset();
    if (!is_whole && frame.has_value()) return collector_.AddFrame(*frame, cut_.end_offset);
    if (header.base_offset < request_.stored.end_offset) return NeedsBase();
    collector_.AddBatch(batch);
    return absl::OkStatus();
  }

  absl::Status AddFrames() {
    for (const JournalFrame* const frame : FramesFrom(cut_, reached_)) {
      EVENTLOG_RETURN_IF_ERROR(UploadIfFull());
      EVENTLOG_RETURN_IF_ERROR(Check(frame->first_offset, frame->leader_epoch));
      EVENTLOG_RETURN_IF_ERROR(collector_.AddFrame(*frame, cut_.end_offset));
      reached_ = std::max(reached_, std::min(frame->end_offset(), cut_.end_offset));
    }
    return absl::OkStatus();
  }

  const ChangesRequest& request_;
  const PartitionCut& cut_;
  const int64_t first_offset_;
  PartitionCheckpoint cursor_;
  int64_t reached_;  // the log has all records from the first cursor up to this offset
  BatchCollector collector_;
  std::vector<ChunkRef> parts_;
};

// Returns a cursor at the beginning of the segment that has the first record to read.
absl::StatusOr<PartitionCheckpoint> FindCursor(const ChangesRequest& request) {
  const PartitionCheckpoint& entry = request.cut->checkpoint;
  const int64_t offset = std::max(request.stored.end_offset, entry.log_start_offset);
  if (offset >= entry.end_offset) return entry;
  EVENTLOG_ASSIGN_OR_RETURN(auto names, ListSegments(request.file_system, request.cut->directory));
  std::erase_if(names, [offset](const SegmentName& name) { return name.base_offset > offset; });
  if (names.empty()) {
    // The offset distinguishes two concurrent deletions from one loss (see RetryWhileChanging).
    return absl::NotFoundError(request.cut->directory + ": no segment has offset " +
                               std::to_string(offset));
  }
  if (names.back().is_replacement()) return NeedsBase();
  const int64_t base_offset = names.back().base_offset;
  return PartitionCheckpoint{.segment_base_offset = base_offset,
                             .position = kSegmentHeaderBytes,
                             .end_offset = base_offset};
}

absl::StatusOr<PartitionChanges> ReadFromAnyCursor(const ChangesRequest& request) {
  const PartitionCut& cut = *request.cut;
  const bool has_gap = request.stored.end_offset < cut.checkpoint.log_start_offset;
  // The state of transactions is derived from all batches, including the deleted ones.
  if (has_gap && cut.checkpoint.transactions.any) return NeedsBase();
  if (!has_gap) {
    auto changes = ChangeReader(request, request.stored.cursor).Run();
    if (changes.ok() ? changes->progress.end_offset >= cut.end_offset
                     : !absl::IsNotFound(changes.status())) {
      return changes;
    }
  }
  EVENTLOG_ASSIGN_OR_RETURN(const PartitionCheckpoint cursor, FindCursor(request));
  EVENTLOG_ASSIGN_OR_RETURN(PartitionChanges changes, ChangeReader(request, cursor).Run());
  const int64_t needed = std::max(request.stored.end_offset, cut.checkpoint.end_offset);
  if (changes.progress.end_offset < needed) return NeedsBase();
  return changes;
}

}  // namespace

absl::Status BatchCollector::AddFrame(const JournalFrame& frame, int64_t limit) {
  if (frame.end_offset() <= end_offset_) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t added,
                            ReplayFrame(frame, end_offset_, limit, batch_bytes_,
                                        /*now_ms=*/0, &records_));
  end_offset_ += added;
  return absl::OkStatus();
}

void BatchCollector::AddBatch(const StoredBatch& batch) {
  SealRecords();
  batches_ += batch.stored;
  end_offset_ = batch.header.next_offset();
}

void BatchCollector::SealRecords() {
  if (records_.empty()) return;
  records_.CloseOpenBatch();
  for (const auto& batch : records_.ClosedBelow(end_offset_)) {
    const SealedBatch sealed = batch->Seal(compression_, seed_);
    batches_ += sealed.head();
    batches_ += sealed.body();
  }
  records_.Clear();
}

std::string BatchCollector::Take() {
  SealRecords();
  return std::exchange(batches_, std::string());
}

absl::StatusOr<std::optional<PartitionChanges>> ReadPartitionChanges(
    const ChangesRequest& request) {
  if (request.cut->end_offset < request.stored.end_offset) return std::nullopt;
  auto changes = ReadFromAnyCursor(request);
  if (absl::IsAborted(changes.status())) return std::nullopt;
  EVENTLOG_RETURN_IF_ERROR(changes);
  return *std::move(changes);
}

absl::StatusOr<bool> MayBeReplaced(const ChangesRequest& request) {
  const PartitionCut& cut = *request.cut;
  const PartitionCheckpoint& cursor = request.stored.cursor;
  // Reading the changes compares the stored records that follow the cursor.
  if (cursor.end_offset < request.stored.end_offset || cursor.segment_base_offset < 0 ||
      cursor.end_offset <= cut.checkpoint.log_start_offset) {
    return false;
  }
  const std::string path = SegmentPath(cut.directory, cursor.segment_base_offset);
  const auto file = request.file_system->OpenFile(path, FileSystem::Open::kReadOnly);
  if (absl::IsNotFound(file.status())) return true;
  EVENTLOG_RETURN_IF_ERROR(file);
  const uint64_t seed = cut.identity.Seed();
  int64_t position = -1;
  for (int64_t window = 8 << 10, from = cursor.position; position < 0; window *= 8) {
    if (from <= kSegmentHeaderBytes) return true;
    from = std::max(cursor.position - window, kSegmentHeaderBytes);
    EVENTLOG_ASSIGN_OR_RETURN(position, FindNextBatch(file->get(), seed, from, cursor.position, 0));
  }
  std::vector<StoredBatch> batches;
  while (position < cursor.position) {
    batches.clear();
    const absl::Status read = ReadBatches(
        file->get(), path, seed,
        {.position = position, .limit = cursor.position, .needs_records = false}, &batches);
    if (!IsDamage(read)) EVENTLOG_RETURN_IF_ERROR(read);
    if (batches.empty()) return true;
    position = batches.back().position + batches.back().header.batch_bytes();
  }
  const BatchHeader& last = batches.back().header;
  return last.next_offset() != cursor.end_offset || last.leader_epoch > request.stored_epoch;
}

}  // namespace eventlog::inline v1::internal
