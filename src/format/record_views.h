// Makes views of a batch's records without copying them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

// The data that is common to all RecordViews of one batch.
struct ViewedBatch {
  const BatchSource* source = nullptr;
  int64_t base_offset = 0;
  int64_t base_timestamp_ms = 0;
};

struct OffsetRange {
  int64_t begin = 0;
  int64_t end = 0;
};

// Returns the first of the sorted, disjoint ranges that contains or follows the offset.
inline auto FirstEndingAfter(const std::vector<OffsetRange>& ranges, int64_t offset) {
  return std::partition_point(ranges.begin(), ranges.end(),
                              [offset](const OffsetRange& range) { return range.end <= offset; });
}

// Decodes records from *left, and stores a view of each record whose offset is in `range` in the
// array [to, *to_end). Sets *to_end to the end of the stored views. Advances *left past the records
// that were read, or empties it if the end of `range` was reached. Fails with DataLoss
// (kCorruptData) if a record is malformed.
absl::Status ViewRecords(const ViewedBatch& batch, const OffsetRange& range, std::string_view* left,
                         RecordView* to, RecordView** to_end);

// Returns views of all records in a batch's records section, so that they can be appended
// individually. The section must already be validated.
std::vector<ProducerRecord> ToProducerRecords(std::string_view records, int64_t base_timestamp_ms);

}  // namespace eventlog::inline v1::internal
