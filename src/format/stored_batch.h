// A batch as readers receive it, from a segment or from memory.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/types/span.h"
#include "eventlog/record.h"
#include "format/record_batch.h"

namespace eventlog::inline v1::internal {

// A verified batch. `pin` keeps its bytes alive.
struct StoredBatch {
  BatchHeader header;
  int64_t position = 0;  // byte position in the segment file
  // Header and body as they are in the file. Empty for a batch that is still in memory.
  std::string_view stored;
  std::string_view records;         // the records section, uncompressed
  std::shared_ptr<const void> pin;  // owns `stored`, `records` and `views`
  // Decoded views of all records in the batch, without their topic and partition. Empty unless
  // BatchCache has already decoded the records.
  absl::Span<const RecordView> views = {};
  // The body of a Kafka client's compressed batch that is still in memory.
  std::string_view compressed = {};
};

}  // namespace eventlog::inline v1::internal
