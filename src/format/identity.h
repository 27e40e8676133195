// Identifies the partition, or the generation of a log, that stored bytes belong to. The identity
// is used as the seed of their checksums. So a checksum also detects data that was written to the
// wrong place, or that is left over from an earlier generation.
#pragma once

#include <cstdint>

#include "base/uuid.h"

namespace eventlog::inline v1::internal {

struct PartitionIdentity {
  Uuid topic;  // generated at creation; a recreated topic has a different one
  int32_t partition = 0;

  uint64_t Seed() const;
  friend bool operator==(const PartitionIdentity&, const PartitionIdentity&) = default;
};

// Returns the checksum seed for journal groups and arena chunks of this log and generation.
uint64_t GenerationSeed(uint64_t generation, const Uuid& log_id);

}  // namespace eventlog::inline v1::internal
