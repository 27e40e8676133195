// Queries of a partition's segments, for code that must not depend on their layout.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"
#include "format/record_batch.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

// Returns the offset of a batch that starts at least `bytes` before the end of the segments, or
// that of the first batch.
int64_t OffsetBeforeEnd(const Partition& partition, int64_t bytes);

// Visits the batches in segments between two offsets, reading `read_bytes` at a time. After a
// corrupt batch, it skips the rest of that segment. Returns the offset up to which it has read, or
// nullopt if the last segment is corrupt.
std::optional<int64_t> VisitSealed(const Partition& partition, int64_t begin, int64_t end,
                                   int64_t read_bytes,
                                   absl::FunctionRef<void(const BatchHeader&)> visit);

// Whether records at or after `offset` may have been removed by rewriting their segment.
bool IsRewrittenFrom(const Partition& partition, int64_t offset);

}  // namespace eventlog::inline v1::internal
