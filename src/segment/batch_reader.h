// Reads batches from a segment file, and verifies their checksums on every read.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/stored_batch.h"

namespace eventlog::inline v1::internal {

struct BatchRange {
  int64_t position = 0;           // start of the first batch
  int64_t limit = 0;              // end of the valid bytes; reads stop at this position
  int64_t max_bytes = 256 << 10;  // approximate limit; at least one batch is read
  // If false, a batch whose compression codec is not in this build is returned with empty `records`
  // instead of causing an error.
  bool needs_records = true;
};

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
