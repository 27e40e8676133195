#include "partition/record_keys.h"

#include <vector>

#include "base/error.h"
#include "format/indexed_headers.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {

void RecordKeys::Add(const ProducerRecord& record, int64_t offset, std::size_t position) const {
  if (!record.key.is_null()) table_->Add(HashKey(record.key.view(), seed_).hash, offset, position);
  if (!indexes_headers_) return;
  ForEachIndexedHeader(record.headers, [&](const Header& header) {
    table_->Add(HashTerm(header, seed_).hash, offset, position);
  });
}

absl::Status RecordKeys::AddBatch(const BatchHeader& header, std::string_view records,
                                  const OffsetRange& range) const {
  if ((header.attributes & kControlBatch) != 0) return absl::OkStatus();
  while (!records.empty()) {
    EncodedRecord record;
    EVENTLOG_RETURN_IF_ERROR(DecodeRecord(&records, &record));
    const int64_t offset = header.base_offset + record.offset_delta;
    if (offset < range.begin || offset >= range.end) continue;
    Add(ToProducerRecord(record), offset, /*position=*/0);
  }
  return absl::OkStatus();
}

absl::Status RecordKeys::AddSegment(Segment* segment, int64_t begin) const {
  constexpr int64_t kBytesPerRead = 1 << 20;
  std::vector<StoredBatch> batches;
  for (OffsetRange left = {begin, segment->next_offset()}; left.begin < left.end; batches.clear()) {
    EVENTLOG_RETURN_IF_ERROR(
        segment->Read(left.begin, /*position_hint=*/-1, kBytesPerRead, &batches));
    const int64_t first = left.begin;
    for (const StoredBatch& batch : batches) {
      if (batch.header.base_offset > left.begin || batch.header.next_offset() <= left.begin) break;
      EVENTLOG_RETURN_IF_ERROR(AddBatch(batch.header, batch.records, left));
      segment->Locator()->Add(batch, seed_);
      left.begin = batch.header.next_offset();
    }
    if (left.begin == first) return Corrupt(segment->path(), "records are missing");
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
