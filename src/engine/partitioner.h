// Chooses the partition of a record that does not name one: see also PartitionForKey in record.h.
#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>

#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

// Kafka's variant of MurmurHash2 (org.apache.kafka.common.utils.Utils.murmur2).
int32_t Murmur2(std::string_view bytes);

// The non-negative hash whose remainder by the partition count is the partition of the key.
inline int32_t PartitioningHash(std::string_view key) { return Murmur2(key) & 0x7fffffff; }

// For records without a key. Chooses one partition until it has got about a batch of bytes, then
// the next, so that batches become full. Thread-safe.
class StickyPartitioner {
 public:
  // Starts at partition `first_turn` modulo the number of partitions.
  explicit StickyPartitioner(uint32_t first_turn = 0);

  // The partition for a record of `record_bytes`. `partitions` and `batch_bytes` are at least 1 and
  // may change from call to call.
  int32_t Next(int32_t partitions, int64_t batch_bytes, int64_t record_bytes);

 private:
  std::atomic<uint64_t> turn_and_bytes_;  // high half: the turn; low half: its bytes so far
};

}  // namespace eventlog::inline v1::internal
