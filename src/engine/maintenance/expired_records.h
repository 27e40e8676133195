// Applies the retention rules to the segments of a partition.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "base/log_time.h"
#include "engine/maintenance/retention_rules.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

// Returns the log start offset that the limits allow if no group holds the records.
absl::StatusOr<int64_t> ExpiredBelow(Partition* partition, RetentionLimits limits,
                                     const LogTime& time);

}  // namespace eventlog::inline v1::internal
