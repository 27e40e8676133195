#include "partition/encoded_batch.h"

#include <algorithm>
#include <string>

#include "format/record.h"
#include "format/transactions.h"

namespace eventlog::inline v1::internal {

std::optional<EncodedBatch> BatchOfFrame(const JournalFrame& frame) {
  BatchHeader header = {.base_offset = frame.first_offset,
                        .base_timestamp_ms = frame.base_timestamp_ms,
                        .max_timestamp_ms = frame.base_timestamp_ms,
                        .writer = frame.writer,
                        .base_sequence = frame.base_sequence,
                        .attributes = static_cast<uint16_t>(frame.attributes & kAppendTime),
                        .leader_epoch = frame.leader_epoch,
                        .record_count = frame.record_count,
                        .last_offset_delta = frame.record_count - 1};
  if (!HasClientFields(header) || frame.first_offset != frame.batch_base_offset)
    return std::nullopt;
  std::string_view left = frame.records;
  for (EncodedRecord record; !left.empty() && DecodeRecord(&left, &record).ok();) {
    header.max_timestamp_ms = std::max(
        header.max_timestamp_ms, TimestampAt(frame.base_timestamp_ms, record.timestamp_delta_ms));
  }
  return EncodedBatch{.header = header, .records = frame.records};
}

EncodedBatch MarkerBatch(const WriterIdentity& writer, bool commits, int32_t coordinator_epoch,
                         int64_t timestamp_ms) {
  const auto records =
      std::make_shared<const std::string>(EncodeMarker(commits, coordinator_epoch));
  BatchHeader header;
  header.attributes = kTransactional | kControlBatch;
  header.writer = writer;
  header.base_timestamp_ms = header.max_timestamp_ms = timestamp_ms;
  header.record_count = 1;
  header.uncompressed_bytes = static_cast<uint32_t>(records->size());
  return {header, *records, *records, records};
}

}  // namespace eventlog::inline v1::internal
