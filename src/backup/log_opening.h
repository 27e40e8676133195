// Identifies one period in which a log is open for writing. Within that period, the bytes that a
// segment file already has do not change. Recovery, which begins the next one, may truncate them.
#pragma once

#include <cstdint>

#include "base/uuid.h"
#include "format/checkpoint.h"

namespace eventlog::inline v1::internal {

struct LogOpening {
  static LogOpening Of(const Checkpoint& checkpoint) {
    return {checkpoint.log_id, checkpoint.generation, checkpoint.leader_epoch};
  }

  Uuid log_id;
  uint64_t generation = 0;
  int32_t leader_epoch = 0;

  friend bool operator==(const LogOpening&, const LogOpening&) = default;
};

}  // namespace eventlog::inline v1::internal
