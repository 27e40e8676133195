// Decoded records of a batch or a journal frame.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::inspect {

// The key, value and headers are views into the encoded bytes.
struct StoredRecord {
  int64_t offset = 0;
  int64_t timestamp_ms = 0;
  BytesView key = {};
  BytesView value = {};
  HeadersView headers = {};
};

// The records of a batch or frame, starting at the requested offset.
struct StoredRecords {
  std::vector<StoredRecord> records = {};
  int64_t next_offset = 0;  // the offset at which to continue reading
  int32_t leader_epoch = 0;
  std::shared_ptr<const void> pin = {};  // owns the records' bytes
};

// Encoded records, and the base values for their offset and timestamp deltas.
struct EncodedRecords {
  std::string_view bytes = {};
  int32_t count = 0;
  int64_t base_offset = 0;
  int64_t base_timestamp_ms = 0;
};

// Decodes the records. Returns DataLoss if `encoded.bytes` does not contain exactly `encoded.count`
// records.
absl::StatusOr<std::vector<StoredRecord>> DecodeRecords(const EncodedRecords& encoded);

}  // namespace eventlog::inline v1::inspect
