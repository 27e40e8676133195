// Events of partitions, which the engine handles at the end of the call or task that caused them.
#pragma once

#include <atomic>
#include <cstdint>

namespace eventlog::inline v1::internal {

struct PartitionEvents {
  std::atomic<bool> rolled{false};            // a segment was rolled
  std::atomic<int64_t> compactable_bytes{0};  // rolled in compacted topics, for the Compactor
  std::atomic<bool> refused{false};  // records were rolled back; producers must be notified
};

}  // namespace eventlog::inline v1::internal
