// The lag of a reader, for components that track their own position. Not part of the public API.
#pragma once

#include <cstdint>

#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

// Returns the number of offsets in [begin, end), except those that a restore has skipped. May block
// on disk reads if the range can contain such a gap.
int64_t LagBetween(const Log& log, const TopicPartition& partition, int64_t begin, int64_t end);

}  // namespace eventlog::inline v1::internal
