// The part of a topic's configuration that a partition needs.
#pragma once

#include <cstdint>

#include "eventlog/options.h"

namespace eventlog::inline v1::internal {

// When an append is acknowledged. kDisk and kProcess follow the topic's durability. The other two
// values apply to all partitions of a log:
// - kMemory, for memory logs: immediately, without the journal.
// - kReplicas, for replicated logs: when the append's journal group is written, which happens after
//   all replicas have received it.
enum class Acknowledgement { kDisk, kProcess, kMemory, kReplicas };

// Where a log stores its records.
enum class LogKind { kDisk, kMemory, kReplicated };

struct PartitionConfig {
  Acknowledgement acknowledgement = Acknowledgement::kDisk;
  CompressionType compression_type = CompressionType::kNone;
  int64_t segment_bytes = 64 << 20;
  int64_t segment_ms = int64_t{7} * 24 * 60 * 60 * 1000;
  int64_t batch_bytes = 64 << 10;
  int64_t retention_ms = -1;     // -1: unlimited
  int64_t retention_bytes = -1;  // -1: unlimited
  bool has_keys = false;         // keys are indexed, see partition_keys.cc
  bool is_compacted = false;
  int64_t delete_retention_ms = int64_t{24} * 60 * 60 * 1000;
  int64_t min_compaction_lag_ms = 0;
  int64_t max_compaction_lag_ms = -1;  // -1: unlimited
  int64_t min_cleanable_dirty_permille = 500;
};

}  // namespace eventlog::inline v1::internal
