#include "format/watermark_note.h"

#include <string>

#include "base/bytes.h"
#include "base/error.h"
#include "format/record.h"

namespace eventlog::inline v1::internal {

void AddWatermarkNote(absl::Span<const NotedWatermark> watermarks, GroupBuilder* group) {
  std::string entries;
  for (const NotedWatermark& each : watermarks) {
    AppendLe(&entries, each.topic_id);
    AppendLe(&entries, each.partition);
    AppendLe(&entries, each.high_watermark);
  }
  const ProducerRecord record = {.value = entries};
  std::string encoded(EncodedRecordBytes(record, 0, 0), '\0');
  EncodeRecord(encoded.data(), record, 0, 0);
  group->Add({.record_count = 1, .records = encoded});
}

absl::StatusOr<std::vector<NotedWatermark>> DecodeWatermarkNote(const JournalFrame& frame) {
  std::string_view bytes = frame.records;
  EncodedRecord record;
  EVENTLOG_RETURN_IF_ERROR(DecodeRecord(&bytes, &record));
  std::vector<NotedWatermark> watermarks;
  for (ByteReader reader({record.value, record.value_size}); reader.remaining() > 0;) {
    const NotedWatermark& entry = watermarks.emplace_back(
        NotedWatermark{reader.Read<int32_t>(), reader.Read<int32_t>(), reader.Read<int64_t>()});
    if (!reader.ok()) return Corrupt("watermark note", "the last entry is truncated");
    if (entry.topic_id < 1 || entry.partition < 0 || entry.high_watermark < 0) {
      return Corrupt("watermark note",
                     "an entry has an invalid topic id, partition or high watermark");
    }
  }
  return watermarks;
}

}  // namespace eventlog::inline v1::internal
