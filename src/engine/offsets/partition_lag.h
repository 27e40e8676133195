// The lag of a reader in one partition.
#pragma once

#include <algorithm>
#include <cstdint>

#include "partition/partition.h"
#include "partition/restore_gap.h"

namespace eventlog::inline v1::internal {

// Returns the number of offsets in [position, end), except those that are deleted or that a restore
// has skipped. May block on disk reads if the range can contain such a gap.
inline int64_t LagInPartition(Partition* partition, int64_t position, int64_t end) {
  const int64_t begin = std::max(position, partition->log_start_offset());
  return std::max<int64_t>(end - begin, 0) - CountRestoreGaps(partition, begin, end);
}

}  // namespace eventlog::inline v1::internal
