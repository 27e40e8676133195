// Reads batches from a segment file, and verifies their checksums on every read.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "eventlog/file_system.h"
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

struct BatchRange {
  int64_t position = 0;           // start of the first batch
  int64_t limit = 0;              // end of the valid bytes; reads stop at this position
  int64_t max_bytes = 256 << 10;  // approximate limit; at least one batch is read
  // If false, a batch whose compression codec is not in this build is returned with empty `records`
  // instead of causing an error.
  bool needs_records = true;
};

// Whether the error means that the bytes were read but are corrupt or have a newer format, as
// opposed to an I/O error.
inline bool IsDamage(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsUnimplemented(status);
}

// Reads complete batches from [range.position, range.limit) and appends them to *batches in file
// order. One read call fetches many batches. Offsets must increase; gaps are allowed (compaction,
// skipped corruption). Returns OK and appends nothing if `position` is at the limit.
//
// DataLoss (kCorruptData) if the first batch is corrupt; the message names the file, position and
// reason. If valid batches precede the corruption, this call returns them and the next call returns
// the error. Unimplemented (kNewerFormat). Blocks on disk reads. `path` is only for messages.
absl::Status ReadBatches(File* file, const std::string& path, uint64_t identity_seed,
                         const BatchRange& range, std::vector<StoredBatch>* batches);

// Returns the position of the next complete, valid batch of a supported version that lies within
// [from, limit) and has a base offset of at least `min_offset`, or -1 if there is none. Used to
// resume after corruption.
absl::StatusOr<int64_t> FindNextBatch(File* file, uint64_t identity_seed, int64_t from,
                                      int64_t limit, int64_t min_offset);

}  // namespace eventlog::inline v1::internal
