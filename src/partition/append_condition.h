// A precondition of a conditional append. The caller has already checked the partition without
// holding its lock. The partition checks this condition under the lock, to detect changes since
// then.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/types/span.h"
#include "base/growing_list.h"

namespace eventlog::inline v1::internal {

class Partition;

struct AppendCondition {
  Partition* partition = nullptr;
  int64_t log_end = -1;  // required log end offset, or -1 for any
  // Requires that no record at or above this offset has a key whose hash is key_hash. -1 disables
  // the check.
  int64_t unchanged_from = -1;
  uint64_t key_hash = 0;
  // Limits that check to the records that have all of these hashes too.
  absl::Span<const uint64_t> other_hashes = {};
  // Requires that the topic still has partition_count partitions, because the key could be in a
  // newly added one. Null disables the check.
  const GrowingList<std::shared_ptr<Partition>>* topic_partitions = nullptr;
  std::size_t partition_count = 0;
};

}  // namespace eventlog::inline v1::internal
