// Chooses the partition of a record that does not specify one. See also PartitionForKey in
// record.h.
#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>

#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

// Kafka's variant of MurmurHash2 (org.apache.kafka.common.utils.Utils.murmur2).
int32_t Murmur2(std::string_view bytes);

// Returns the key's non-negative hash. The key's partition is this hash modulo the partition count.
inline int32_t PartitioningHash(std::string_view key) { return Murmur2(key) & 0x7fffffff; }

// Chooses partitions for records without a key. It uses one partition until about `batch_bytes`
// have been written and then moves to the next, so that batches fill up. Thread-safe.
class StickyPartitioner {
 public:
  // Starts at partition `first_turn` modulo the number of partitions.
  explicit StickyPartitioner(uint32_t first_turn = 0);

  // The partition for a record of `record_bytes`. `partitions` and `batch_bytes` are at least 1 and
  // may change from call to call.
  int32_t Next(int32_t partitions, int64_t batch_bytes, int64_t record_bytes);

 private:
  // The high 32 bits count the partition switches, and select the current partition. The low 32
  // bits count the bytes written since the last switch.
  std::atomic<uint64_t> turn_and_bytes_;
};

}  // namespace eventlog::inline v1::internal
