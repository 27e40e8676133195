#include "inspect/stored_record.h"

#include "base/error.h"
#include "fmt/format.h"
#include "format/record.h"

namespace eventlog::inline v1::inspect {
absl::StatusOr<std::vector<StoredRecord>> DecodeRecords(const EncodedRecords& encoded) {
  std::string_view left = encoded.bytes;
  const std::size_t most = left.size() / internal::kMinRecordBytes;
  if (encoded.count < 0 || static_cast<std::size_t>(encoded.count) > most) {
    return absl::DataLossError(fmt::format(
        "invalid record count: {} records cannot fit in {} bytes", encoded.count, left.size()));
  }
  std::vector<StoredRecord> records(static_cast<std::size_t>(encoded.count));
  for (StoredRecord& record : records) {
    internal::EncodedRecord stored;
    EVENTLOG_RETURN_IF_ERROR(internal::DecodeRecord(&left, &stored));
    record = {
        .offset = encoded.base_offset + stored.offset_delta,
        .timestamp_ms = internal::TimestampAt(encoded.base_timestamp_ms, stored.timestamp_delta_ms),
        .headers = internal::DecodeHeaders(stored.headers_with_count)};
    if (stored.key != nullptr) record.key = std::string_view(stored.key, stored.key_size);
    if (stored.value != nullptr) record.value = std::string_view(stored.value, stored.value_size);
  }
  if (!left.empty()) return absl::DataLossError("unexpected bytes after the last record");
  return records;
}

}  // namespace eventlog::inline v1::inspect
