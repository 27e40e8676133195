#include "backup/partition_contents.h"

#include <algorithm>
#include <string_view>

#include "base/error.h"
#include "fmt/format.h"
#include "format/record.h"
#include "segment/list_segments.h"
#include "segment/segment_scan.h"

namespace eventlog::inline v1::internal {
namespace {

// Adds `frame` to `contents`, without the records at or above the offset `limit`.
absl::Status AddFrame(JournalFrame frame, int64_t limit, PartitionContents* contents) {
  if (frame.end_offset() > limit) {
    frame.record_count = static_cast<int32_t>(limit - frame.first_offset);
    std::string_view rest = frame.records;
    for (int32_t i = 0; i < frame.record_count; ++i) EVENTLOG_RETURN_IF_ERROR(SkipRecord(&rest));
    frame.records.remove_suffix(rest.size());
  }
  contents->frames.push_back(frame);
  contents->end_offset = frame.end_offset();
  return absl::OkStatus();
}

absl::Status ScanLastSegment(FileSystem* file_system, const PartitionCut& cut, int64_t limit,
                             const BatchVisitor& visit, PartitionContents* contents) {
  SegmentExtent& last = contents->segments.back();
  const std::string path = SegmentPath(cut.directory, last.name);
  EVENTLOG_ASSIGN_OR_RETURN(const auto file, OpenSegment(file_system, cut, last.name));
  if (contents->end_offset >= limit) return absl::OkStatus();
  const auto add = [&](const StoredBatch& batch) -> absl::Status {
    if (visit) EVENTLOG_RETURN_IF_ERROR(visit(last.name.base_offset, batch));
    if (const auto split = batch.header.next_offset() > limit ? AsFrame(batch) : std::nullopt) {
      EVENTLOG_RETURN_IF_ERROR(CheckFrame(*split));
      contents->split_batch = batch.pin;
      EVENTLOG_RETURN_IF_ERROR(AddFrame(*split, limit, contents));
    } else {
      last.bytes = batch.position + batch.header.batch_bytes();
      contents->end_offset = last.end_offset = batch.header.next_offset();
      if ((batch.header.attributes & (kTransactional | kControlBatch)) != 0) {
        contents->transactions.Note(batch.header, batch.stored.substr(kBatchHeaderBytes));
      }
    }
    return contents->end_offset < limit ? absl::OkStatus() : absl::CancelledError();
  };
  const auto scan = ScanSegment(file.get(), path, cut.identity.Seed(), last.bytes, last.end_offset,
                                kAnyEpoch, /*allow_gaps=*/false, add, /*needs_records=*/false);
  if (absl::IsCancelled(scan.status())) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(scan);
  return scan->newer_format ? scan->stopped : absl::OkStatus();
}

// Adds the segment whose base offset is the current end offset of `contents`. Returns false if
// there is no such segment.
absl::StatusOr<bool> AddNextSegment(FileSystem* file_system, const PartitionCut& cut,
                                    PartitionContents* contents) {
  const int64_t base_offset = contents->end_offset;
  if (!contents->segments.empty() && contents->segments.back().name.base_offset == base_offset) {
    return false;
  }
  const auto file = OpenSegment(file_system, cut, base_offset);
  if (absl::IsNotFound(file.status())) return false;
  EVENTLOG_RETURN_IF_ERROR(file);
  const auto header = ReadSegmentHeader(file->get());
  if (!header.ok() && !absl::IsDataLoss(header.status())) return header.status();
  // The writer is still creating the segment if its header is not valid yet.
  if (!header.ok() || header->identity != cut.identity) return false;
  contents->segments.push_back({base_offset, kSegmentHeaderBytes, base_offset});
  return true;
}

// Lists the rolled segments that precede the checkpointed segment. Each is assumed to end at the
// base offset of the next one; CopySegment verifies that.
absl::StatusOr<std::vector<SegmentExtent>> ListFinished(FileSystem* file_system,
                                                        const PartitionCut& cut) {
  const PartitionCheckpoint& entry = cut.checkpoint;
  std::vector<SegmentExtent> finished;
  if (entry.segment_base_offset <= entry.log_start_offset) return finished;
  std::vector<SegmentName> listed = cut.listed;
  if (listed.empty() || listed.back().base_offset < entry.segment_base_offset) {
    // The checkpoint references a segment that was created after the directory was listed, so list
    // it again.
    EVENTLOG_RETURN_IF_ERROR(AddNewSegments(file_system, cut.directory, &listed));
  }
  for (std::size_t i = CountBelowLogStart(entry, listed); i < listed.size(); ++i) {
    if (listed[i].base_offset >= entry.segment_base_offset) break;
    if (!finished.empty()) finished.back().end_offset = listed[i].base_offset;
    finished.push_back({listed[i], SegmentExtent::kWholeFile, entry.segment_base_offset});
  }
  const int64_t first = finished.empty() ? entry.segment_base_offset : finished[0].name.base_offset;
  if (first <= entry.log_start_offset) return finished;
  return MakeError(ErrorReason::kDurableDataMissing,
                   fmt::format("{}: the segment with offsets {} to {} is missing", cut.directory,
                               entry.log_start_offset, first - 1));
}

}  // namespace

absl::StatusOr<std::shared_ptr<File>> OpenSegment(FileSystem* file_system, const PartitionCut& cut,
                                                  const SegmentName& name) {
  if (const auto open = cut.open.find(name); open != cut.open.end()) return open->second;
  return file_system->OpenFile(SegmentPath(cut.directory, name), FileSystem::Open::kReadOnly);
}

absl::Status AddNewSegments(FileSystem* file_system, const std::string& directory,
                            std::vector<SegmentName>* listed) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto now, ListSegments(file_system, directory));
  for (const SegmentName& segment : now) {
    const bool is_new = listed->empty() || segment.base_offset > listed->back().base_offset;
    if (is_new && !segment.is_replacement()) listed->push_back(segment);
  }
  return absl::OkStatus();
}

std::optional<JournalFrame> AsFrame(const StoredBatch& batch) {
  const BatchHeader& header = batch.header;
  if (header.kafka_crc != 0 || header.writer.producer_id >= 0 || batch.records.empty() ||
      header.record_count != header.last_offset_delta + 1) {
    return std::nullopt;
  }
  return JournalFrame{.batch_base_offset = header.base_offset,
                      .base_timestamp_ms = header.base_timestamp_ms,
                      .first_offset = header.base_offset,
                      .record_count = header.record_count,
                      .leader_epoch = header.leader_epoch,
                      .records = batch.records};
}

std::vector<const JournalFrame*> FramesFrom(const PartitionCut& cut, int64_t offset) {
  std::vector<const JournalFrame*> sorted;
  for (const JournalFrame& frame : cut.frames) {
    if (frame.end_offset() > offset) sorted.push_back(&frame);
  }
  std::stable_sort(sorted.begin(), sorted.end(),
                   [](const auto* a, const auto* b) { return a->first_offset < b->first_offset; });
  std::vector<const JournalFrame*> frames;
  for (const JournalFrame* const frame : sorted) {
    if (offset >= cut.end_offset || frame->first_offset > offset) break;
    if (frame->end_offset() <= offset) continue;
    frames.push_back(frame);
    offset = frame->end_offset();
  }
  return frames;
}

absl::StatusOr<PartitionContents> ScanAfterCheckpoint(FileSystem* file_system,
                                                      const PartitionCut& cut, int64_t limit,
                                                      const BatchVisitor& visit) {
  const PartitionCheckpoint& entry = cut.checkpoint;
  PartitionContents contents = {.end_offset = entry.end_offset, .transactions = entry.transactions};
  if (entry.segment_base_offset >= 0) {
    contents.segments.push_back({entry.segment_base_offset, entry.position, entry.end_offset});
  }
  for (bool has_more = true; has_more;) {
    if (!contents.segments.empty()) {
      EVENTLOG_RETURN_IF_ERROR(ScanLastSegment(file_system, cut, limit, visit, &contents));
    }
    if (contents.end_offset >= limit) break;
    EVENTLOG_ASSIGN_OR_RETURN(has_more, AddNextSegment(file_system, cut, &contents));
  }
  return contents;
}

// The journal and arena frames in `cut` were read before this function reads the segments. Any
// record that is not in a frame has therefore reached a segment by now, and so have all records
// with lower offsets.
absl::StatusOr<PartitionContents> ReadPartitionContents(FileSystem* file_system,
                                                        const PartitionCut& cut) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto finished, ListFinished(file_system, cut));
  EVENTLOG_ASSIGN_OR_RETURN(PartitionContents contents,
                            ScanAfterCheckpoint(file_system, cut, cut.end_offset));
  contents.segments.insert(contents.segments.begin(), finished.begin(), finished.end());
  for (const JournalFrame* const frame : FramesFrom(cut, contents.end_offset)) {
    EVENTLOG_RETURN_IF_ERROR(AddFrame(*frame, cut.end_offset, &contents));
  }
  return contents;
}

PartitionCheckpoint EntryOfCopy(const PartitionKey& key, PartitionCheckpoint entry,
                                const PartitionContents& contents) {
  entry.topic_id = key.first;
  entry.partition = key.second;
  if (contents.segments.empty() || contents.segments.back().end_offset <= entry.end_offset) {
    return entry;
  }
  const SegmentExtent& last = contents.segments.back();
  entry.segment_base_offset = last.name.base_offset;
  entry.position = last.bytes;
  entry.end_offset = last.end_offset;
  entry.newest_append_ms = 0;  // unknown
  entry.transactions = contents.transactions;
  return entry;
}

}  // namespace eventlog::inline v1::internal
