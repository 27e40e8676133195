// Seals many partitions with few group commits.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "engine/storage/log_storage.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

// Has the effect of Partition::SealAll on each partition, and starts the writeback of the segments.
// A full disk in one partition does not stop the others. Returns the errors of SealAll.
absl::Status SealPartitions(absl::Span<const std::shared_ptr<Partition>> partitions,
                            const LogStorage& storage);

}  // namespace eventlog::inline v1::internal
