#include "format/record_views.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "format/record.h"
#include "format/records_access.h"
#include "format/short_record.h"

namespace eventlog::inline v1::internal {
namespace {

// Like ViewRecords, as long as the records have headers and are in `range`. Returns the end of the
// stored views. It is a separate loop, so that the loop for plain records keeps its registers.
[[gnu::flatten, gnu::noinline]] RecordView* ViewRecordsWithHeaders(const ViewedBatch& batch,
                                                                   const OffsetRange& range,
                                                                   std::string_view* left,
                                                                   RecordView* to,
                                                                   RecordView* to_end) {
  constexpr std::size_t kPrefetchBytes = 448;  // each load depends on the previous one
  EncodedRecord record;
  for (std::string_view rest = *left; to != to_end && DecodeShortRecord(&rest, &record);
       *left = rest) {
    __builtin_prefetch(rest.data() + std::min(rest.size(), kPrefetchBytes));
    const int64_t offset = batch.base_offset + record.offset_delta;
    if (record.headers_with_count == nullptr || offset >= range.end) break;
    if (offset < range.begin) continue;
    *to++ =
        RecordsAccess::MakeView(batch.source, record, offset,
                                TimestampAt(batch.base_timestamp_ms, record.timestamp_delta_ms));
  }
  return to;
}

}  // namespace

absl::Status ViewRecords(const ViewedBatch& batch, const OffsetRange& range, std::string_view* left,
                         RecordView* to, RecordView** to_end) {
  const char* at = left->data();
  const char* const end = at + left->size();
  RecordView* const full = *to_end;
  absl::Status status;
  while (to != full) {
    EncodedRecord record;
    if (!DecodePlainRecord(&at, end, &record)) {
      if (at == end) break;
      // Pass copies of `at` and `record` to the slow path. Taking their addresses would prevent the
      // compiler from keeping them in registers in the fast path.
      std::string_view rest(at, static_cast<std::size_t>(end - at));
      to = ViewRecordsWithHeaders(batch, range, &rest, to, full);
      if (std::exchange(at, rest.data()) != rest.data()) continue;
      EncodedRecord any;
      status = DecodeAnyRecord(&rest, &any);
      if (!status.ok()) break;
      at = rest.data();
      record = any;
    }
    const int64_t offset = batch.base_offset + record.offset_delta;
    if (offset < range.begin) continue;  // before the start of the fetch
    if (offset >= range.end) {
      at = end;
      break;
    }
    *to++ =
        RecordsAccess::MakeView(batch.source, record, offset,
                                TimestampAt(batch.base_timestamp_ms, record.timestamp_delta_ms));
  }
  *to_end = to;
  left->remove_prefix(static_cast<std::size_t>(at - left->data()));
  return status;
}

std::vector<ProducerRecord> ToProducerRecords(std::string_view records, int64_t base_timestamp_ms) {
  std::vector<ProducerRecord> views;
  while (!records.empty()) {
    EncodedRecord encoded;
    EVENTLOG_ASSERT(DecodeRecord(&records, &encoded).ok());
    views.push_back(ToProducerRecord(encoded));
    views.back().timestamp =
        absl::FromUnixMillis(TimestampAt(base_timestamp_ms, encoded.timestamp_delta_ms));
  }
  return views;
}

}  // namespace eventlog::inline v1::internal
