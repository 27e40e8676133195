// The offsets that a managed topic skips after a restore (R17).
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "eventlog/random.h"
#include "partition/partition_recovery.h"
#include "partition/segment_set.h"

namespace eventlog::inline v1::internal {

class Partition;

// Returns how many offsets to skip. It is random, so that two restores of a backup do not use the
// same offsets either.
int32_t ChooseRestoreGap(Random* random);

// Skips input.restore_gap offsets from `*end` on, appends the record with kRestoredHeader, and
// advances `*end`. A single batch does both, so a crash cannot separate them. Does not sync.
absl::Status AppendRestoreGap(const PartitionRecoveryInput& input, SegmentSet* segments,
                              int64_t* end);

// CountSkippedOffsets for a partition; 0 unless its topic is managed. May block on disk reads.
int64_t CountRestoreGaps(Partition* partition, int64_t begin, int64_t end);

}  // namespace eventlog::inline v1::internal
