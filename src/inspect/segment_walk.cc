#include "inspect/segment_walk.h"

#include <algorithm>
#include <utility>

#include "absl/types/span.h"
#include "base/error.h"
#include "eventlog/status_macros.h"
#include "segment/segment_scan.h"

namespace eventlog::inline v1::inspect {

absl::StatusOr<SegmentWalk> SegmentWalk::Open(std::unique_ptr<File> file, std::string holder) {
  SegmentWalk walk;
  walk.file_ = std::move(file);
  walk.holder_ = std::move(holder);
  EVENTLOG_ASSIGN_OR_RETURN(walk.size_, walk.file_->Size());
  walk.header_ = internal::ReadSegmentHeader(walk.file_.get());
  if (walk.header_.ok()) {
    walk.seed_ = walk.header_->identity.Seed();
  } else if (!internal::IsDamage(walk.header_.status())) {
    return walk.header_.status();
  }
  return walk;
}

absl::StatusOr<SegmentPart> SegmentWalk::Next() {
  EVENTLOG_ASSIGN_OR_RETURN(SegmentPart part, ReadPart());
  const bool whole = part.kind == SegmentPart::Kind::kBatch && part.damage.ok();
  if (!whole && !holder_.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(
        const int64_t next,
        internal::FindNextBatch(file_.get(), seed_, position_ + 1, size_, /*min_offset=*/0));
    if (next < 0) {
      part = {.kind = SegmentPart::Kind::kUnfinished, .position = position_, .end_position = size_};
    } else {
      // A later batch exists, so the writer is no longer writing this one. Read it again: it is now
      // either complete or really corrupt.
      EVENTLOG_ASSIGN_OR_RETURN(part, ReadPart());
    }
  }
  position_ = part.end_position;
  return part;
}

absl::StatusOr<SegmentPart> SegmentWalk::ReadPart() {
  std::string bytes(internal::kMaxHeaderBytes, '\0');
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t read_bytes,
                            file_->ReadAt(position_, absl::MakeSpan(bytes)));
  bytes.resize(read_bytes);
  const auto header = internal::DecodeBatchHeader(bytes, seed_);
  if (!header.ok()) return ReadHole(bytes, header.status());
  SegmentPart part = {
      .position = position_, .end_position = position_ + header->batch_bytes(), .header = *header};
  EVENTLOG_RETURN_IF_ERROR(ReadBody(&part));
  return part;
}

// Returns the bytes from position_ to the next valid batch as a corrupt or unwritten part.
absl::StatusOr<SegmentPart> SegmentWalk::ReadHole(std::string_view bytes,
                                                  const absl::Status& damage) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const int64_t next,
      internal::FindNextBatch(file_.get(), seed_, position_ + 1, size_, /*min_offset=*/0));
  const int64_t end = next < 0 ? size_ : next;
  if (next < 0 && bytes.find_first_not_of('\0') == std::string_view::npos) {
    return SegmentPart{
        .kind = SegmentPart::Kind::kUnwritten, .position = position_, .end_position = end};
  }
  return SegmentPart{.kind = SegmentPart::Kind::kDamage,
                     .position = position_,
                     .end_position = end,
                     .damage = damage};
}

absl::Status SegmentWalk::ReadBody(SegmentPart* part) {
  const internal::BatchHeader& header = part->header;
  body_.resize(std::min<std::size_t>(header.body_bytes, static_cast<std::size_t>(size_)));
  const int64_t position = part->position + static_cast<int64_t>(internal::kBatchHeaderBytes);
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t read_bytes,
                            file_->ReadAt(position, absl::MakeSpan(body_)));
  body_.resize(read_bytes);
  part->damage = read_bytes < header.body_bytes
                     ? absl::DataLossError("the file ends within the batch")
                     : internal::VerifyBatchBody(header, body_, seed_);
  if (!part->damage.ok()) return absl::OkStatus();
  const auto section = internal::RecordsSection(header, body_, &uncompressed_);
  if (!section.ok()) {
    part->records = section.status();
    return absl::OkStatus();
  }
  part->records = DecodeRecords({.bytes = *section,
                                 .count = header.record_count,
                                 .base_offset = header.base_offset,
                                 .base_timestamp_ms = header.base_timestamp_ms});
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::inspect
