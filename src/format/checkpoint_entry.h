// Validates a checkpoint entry that was assembled from untrusted data.
#pragma once

#include "format/checkpoint.h"

namespace eventlog::inline v1::internal {

// Whether EncodeCheckpoint and DecodeCheckpoint accept the entry.
bool IsValidEntry(const PartitionCheckpoint& entry);

}  // namespace eventlog::inline v1::internal
