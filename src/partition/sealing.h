// Seals a partition's current records in two steps, so that a caller can wait for the records of
// several partitions with one group commit.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "partition/append_wait.h"
#include "partition/open_batch.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

class Sealing {
 public:
  // Closes the partition's open batch. Does not block.
  explicit Sealing(std::shared_ptr<Partition> partition);

  // The records that must be acknowledged before they can be written.
  const PendingAppend& pending() const { return pending_; }
  // Waits for those records, and writes them to the segment. Fails like
  // Partition::WriteClosedBatches.
  absl::Status Finish() const;

 private:
  PendingAppend pending_;
  std::vector<std::shared_ptr<OpenBatch>> batches_;
};

}  // namespace eventlog::inline v1::internal
