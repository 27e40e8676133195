#include "inspect/segment_verifier.h"

#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/index_file.h"
#include "format/key_index_file.h"
#include "inspect/stored_file.h"
#include "inspect/stored_record.h"
#include "io/durable_file.h"
#include "segment/key_index_builder.h"

namespace eventlog::inline v1::inspect {
namespace {

using internal::PartitionIdentity;
using internal::ScanResult;
using internal::StoredBatch;

}  // namespace

SegmentVerifier::SegmentVerifier(FileSystem* file_system, SegmentTask task, const OnBytes& on_bytes,
                                 VerifyReport* report)
    : file_system_(file_system),
      task_(std::move(task)),
      path_(internal::SegmentPath(task_.partition_directory, task_.segment)),
      on_bytes_(on_bytes),
      report_(report) {}

absl::StatusOr<std::optional<PartitionIdentity>> SegmentVerifier::CheckHeader(
    std::optional<PartitionIdentity> identity) {
  const auto header = internal::ReadSegmentHeader(file_.get());
  if (!header.ok() && !internal::IsDamage(header.status())) return header.status();
  Finding finding = {.file = path_,
                     .position = 0,
                     .end_position = internal::kSegmentHeaderBytes,
                     .first_offset = task_.segment.base_offset,
                     .end_offset = task_.segment.base_offset};
  if (!header.ok()) {
    finding.what = MessageWithout(path_, header.status());
  } else if (identity.has_value() && header->identity != *identity) {
    finding.what = "the header belongs to another partition";
  } else if (header->base_offset != task_.segment.base_offset) {
    finding.what = fmt::format("the header says base offset {}", header->base_offset);
  } else {
    return header->identity;
  }
  const bool proven = task_.proven_bytes > 0;
  (proven ? report_->damage : report_->unproven_tails).push_back(std::move(finding));
  return proven ? identity : std::nullopt;
}

// Reports a batch whose leader epoch is lower than that of the previous batch. That can happen only
// if segments from diverged copies of a log were mixed.
void SegmentVerifier::CheckEpoch(const StoredBatch& batch) {
  const int32_t epoch = batch.header.leader_epoch;
  if (batch.header.record_count == 0 || std::exchange(last_epoch_, epoch) <= epoch) return;
  report_->damage.push_back(
      {.file = path_,
       .position = batch.position,
       .end_position = batch.position + batch.header.batch_bytes(),
       .first_offset = batch.header.base_offset,
       .end_offset = batch.header.next_offset(),
       .what = "the leader epoch decreases; this segment or the previous one was copied from a "
               "backup whose history has diverged from this log"});
}

void SegmentVerifier::CountBatch(const StoredBatch& batch) {
  ++report_->batches;
  report_->records += batch.header.record_count;
  if (on_bytes_) on_bytes_(batch.header.batch_bytes());
  const auto records = DecodeRecords({.bytes = batch.records, .count = batch.header.record_count});
  if (records.ok()) return;
  report_->damage.push_back({.file = path_,
                             .position = batch.position,
                             .end_position = batch.position + batch.header.batch_bytes(),
                             .first_offset = batch.header.base_offset,
                             .end_offset = batch.header.next_offset(),
                             .what = "the checksums match, but the records cannot be decoded: " +
                                     MessageWithout(path_, records.status())});
}

// Reports the corrupt or missing data at which the scan stopped, and advances the scan to the next
// valid batch. Returns false if there is no such batch, or if the scan has already passed the data
// that is known to be durable.
absl::StatusOr<bool> SegmentVerifier::StepOver(uint64_t seed, const absl::Status& stopped,
                                               int64_t size, ScanResult* scan) {
  if (scan->newer_format) return stopped;
  Finding finding = {.file = path_,
                     .position = scan->end_position,
                     .end_position = size,
                     .first_offset = scan->next_offset,
                     .what = stopped.ok() ? "data is missing" : MessageWithout(path_, stopped)};
  if (scan->newer_epoch) {  // this prevents the log from opening
    finding.what += "; the checkpoint is older than this file";
    report_->damage.push_back(std::move(finding));
    return false;
  }
  if (scan->end_position >= task_.proven_bytes && scan->next_offset >= task_.proven_end_offset) {
    if (!stopped.ok()) report_->unproven_tails.push_back(std::move(finding));
    return false;
  }
  finding.end_offset = task_.proven_end_offset;
  int64_t from = scan->end_position;
  std::vector<StoredBatch> next;
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(
        from, internal::FindNextBatch(file_.get(), seed, from, size, scan->next_offset));
    if (from < 0) break;
    EVENTLOG_RETURN_IF_ERROR(
        internal::ReadBatches(file_.get(), path_, seed, {from, size, 1}, &next));
    // If the search returned the batch that the scan has just rejected, search again from the next
    // byte.
    if (from > scan->end_position || next.front().header.base_offset > scan->next_offset) break;
    next.clear();
    ++from;
  }
  if (!next.empty()) {
    finding.end_position = next.front().position;
    finding.end_offset = next.front().header.base_offset;
    scan->end_position = finding.end_position;
    scan->next_offset = finding.end_offset;
  }
  report_->damage.push_back(std::move(finding));
  return !next.empty();
}

// Checks that only zeros follow the last batch of a rolled segment.
absl::Status SegmentVerifier::CheckRest(int64_t position, int64_t size) {
  std::string chunk(1 << 16, '\0');
  for (int64_t at = position; at < size;) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::size_t read_bytes,
                              file_->ReadAt(at, absl::MakeSpan(chunk)));
    const std::size_t odd = std::string_view(chunk).substr(0, read_bytes).find_first_not_of('\0');
    if (odd != std::string_view::npos) {
      report_->damage.push_back({.file = path_,
                                 .position = at + static_cast<int64_t>(odd),
                                 .end_position = size,
                                 .first_offset = task_.proven_end_offset,
                                 .end_offset = task_.proven_end_offset,
                                 .what = "unexpected bytes after the last batch"});
      return absl::OkStatus();
    }
    if (read_bytes == 0) break;
    at += static_cast<int64_t>(read_bytes);
  }
  return absl::OkStatus();
}

absl::StatusOr<ScanResult> SegmentVerifier::CheckBatches(uint64_t seed, int64_t size) {
  const auto visit = [&](const StoredBatch& batch) {
    CountBatch(batch);
    CheckEpoch(batch);
    return absl::OkStatus();
  };
  ScanResult scan;
  scan.end_position = internal::kSegmentHeaderBytes;
  scan.next_offset = task_.segment.base_offset;
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(
        scan, internal::ScanSegment(file_.get(), path_, seed, scan.end_position, scan.next_offset,
                                    task_.max_epoch, /*allow_gaps=*/false, visit));
    if (task_.sealed && scan.next_offset >= task_.proven_end_offset) return scan;
    EVENTLOG_ASSIGN_OR_RETURN(const bool more, StepOver(seed, scan.stopped, size, &scan));
    if (!more) return scan;
  }
}

absl::Status SegmentVerifier::CheckIndex(const std::string& path, int64_t segment_bytes,
                                         DecodeIndex decode) {
  const auto bytes = internal::ReadWholeFile(file_system_, path, kMaxListBytes);
  if (absl::IsNotFound(bytes.status())) return absl::OkStatus();
  if (!bytes.ok() && !internal::IsDamage(bytes.status())) return bytes.status();
  const auto data = bytes.ok() ? decode(*bytes) : absl::StatusOr<IndexedData>(bytes.status());
  if (!data.ok() && !internal::IsDamage(data.status())) return data.status();
  Finding finding{.file = path};
  if (!data.ok()) {
    finding.what = MessageWithout(path_, data.status());
  } else if (data->base_offset != task_.segment.base_offset) {
    finding.what = fmt::format("it belongs to the segment at offset {}", data->base_offset);
  } else if (data->segment_bytes != segment_bytes) {
    finding.what = fmt::format("it belongs to a segment of {} bytes, this one has {}",
                               data->segment_bytes, segment_bytes);
  } else if (data->changed) {
    finding.what = "it is older than its segment";
  } else {
    ++report_->indexes;
    return absl::OkStatus();
  }
  report_->useless_indexes.push_back(std::move(finding));
  return absl::OkStatus();
}

absl::Status SegmentVerifier::CheckIndexes(uint64_t seed, int64_t segment_bytes) {
  const std::string& directory = task_.partition_directory;
  const auto check_sparse = [&](const std::string& path, const internal::HeaderFormat& format) {
    return CheckIndex(path, segment_bytes,
                      [&](std::string_view bytes) -> absl::StatusOr<IndexedData> {
                        EVENTLOG_ASSIGN_OR_RETURN(const auto index,
                                                  internal::DecodeIndexFile(bytes, format, seed));
                        return IndexedData{index.base_offset, index.segment_bytes};
                      });
  };
  EVENTLOG_RETURN_IF_ERROR(check_sparse(internal::OffsetIndexPath(directory, task_.segment),
                                        internal::kOffsetIndexFormat));
  EVENTLOG_RETURN_IF_ERROR(
      check_sparse(internal::TimeIndexPath(directory, task_.segment), internal::kTimeIndexFormat));
  return CheckIndex(
      internal::KeyIndexPath(directory, task_.segment), segment_bytes,
      [&](std::string_view bytes) -> absl::StatusOr<IndexedData> {
        EVENTLOG_ASSIGN_OR_RETURN(const auto index, internal::DecodeKeyIndexFile(bytes, seed));
        const internal::KeyIndexHeader& header = index.header;
        EVENTLOG_ASSIGN_OR_RETURN(const uint64_t mark,
                                  internal::ReadMark(file_.get(), header.mark_position));
        return IndexedData{header.base_offset, header.segment_bytes, mark != header.mark};
      });
}

absl::StatusOr<int64_t> SegmentVerifier::Run(std::optional<PartitionIdentity> identity) {
  EVENTLOG_ASSIGN_OR_RETURN(file_, file_system_->OpenFile(path_, FileSystem::Open::kReadOnly));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t size, file_->Size());
  ++report_->segments;
  report_->bytes += size;
  EVENTLOG_ASSIGN_OR_RETURN(identity, CheckHeader(identity));
  if (!identity.has_value()) return task_.segment.base_offset;
  const uint64_t seed = identity->Seed();
  EVENTLOG_ASSIGN_OR_RETURN(const ScanResult scan, CheckBatches(seed, size));
  if (!task_.sealed) return scan.next_offset;
  if (scan.next_offset >= task_.proven_end_offset) {
    EVENTLOG_RETURN_IF_ERROR(CheckRest(scan.end_position, size));
  }
  EVENTLOG_RETURN_IF_ERROR(CheckIndexes(seed, size));
  return scan.next_offset;
}

}  // namespace eventlog::inline v1::inspect
