// Stops the appends to a partition, so that a checkpoint can delete all its records without sealing
// them first. A log on a full disk does this with its checkpointed topics, whose state the
// checkpoint contains. They then need no disk space outside the journal.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

// While it exists, appends to the partition fail with ResourceExhausted (kDiskFull).
class AppendPause {
 public:
  explicit AppendPause(std::shared_ptr<Partition> partition);
  ~AppendPause();
  AppendPause(const AppendPause&) = delete;
  AppendPause& operator=(const AppendPause&) = delete;

  const std::shared_ptr<Partition>& partition() const { return partition_; }
  // Waits until all earlier appends are acknowledged or rolled back. The high watermark is constant
  // afterwards. FailedPrecondition (kPoisoned).
  absl::Status AwaitEarlierAppends() const;
  // Drops the unsealed batches below the log start offset.
  void DropDeletedBatches() const;

 private:
  const std::shared_ptr<Partition> partition_;
};

}  // namespace eventlog::inline v1::internal
