// Chooses the partitions that a checkpoint does not need to seal. Sealing a partition costs a file,
// a write and an fsync, even if it has few records. So a checkpoint that is made to free journal
// space skips the partitions with the least data. Instead it carries their records over: it writes
// them again to the journal group at which recovery will start. Until the checkpoint is durable,
// the journal contains these records twice, which recovery allows (R5).
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/types/span.h"
#include "format/journal_group.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

class CarryOver {
 public:
  // Chooses the partitions with the least data, up to `max_bytes` in total.
  CarryOver(absl::Span<const std::shared_ptr<Partition>> partitions, int64_t max_bytes);

  // bytes() returns the size of the chosen records. group_bytes() adds the journal group header.
  int64_t bytes() const { return bytes_; }
  int64_t group_bytes() const { return static_cast<int64_t>(kGroupHeaderBytes) + bytes_; }
  // Adds the chosen records to the journal group that is being built, as long as the group stays
  // within `room` bytes.
  void Collect(GroupBuilder* group, int64_t room);
  // Returns the partitions whose records were not carried over. The checkpoint must seal them.
  const std::vector<std::shared_ptr<Partition>>& left() const { return left_; }

 private:
  struct Choice {
    int64_t bytes = 0;
    std::shared_ptr<Partition> partition;
  };
  std::vector<Choice> chosen_;
  int64_t bytes_ = 0;
  std::vector<std::shared_ptr<Partition>> left_;
};

}  // namespace eventlog::inline v1::internal
