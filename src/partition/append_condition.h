// What must still be so at the moment when records are appended. Whoever decides to append has
// looked at the partition before, without its lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/growing_list.h"

namespace eventlog::inline v1::internal {

class Partition;

struct AppendCondition {
  Partition* partition = nullptr;
  int64_t log_end = -1;  // the log ends here; -1: anywhere
  // No record at or after this offset has a key with this hash. -1: there may be some.
  int64_t unchanged_from = -1;
  uint64_t key_hash = 0;
  // The topic still has this many partitions, so the key cannot be in a new one. Null: any count.
  const GrowingList<std::shared_ptr<Partition>>* topic_partitions = nullptr;
  std::size_t partition_count = 0;
};

}  // namespace eventlog::inline v1::internal
