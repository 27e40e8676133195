// Writes another replica's batches directly to the segments of a follower.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

class ReplicaCopy {
 public:
  explicit ReplicaCopy(Partition* partition) : partition_(*partition) {}

  // If the partition ends below `offset`, restarts it as an empty partition at that offset. The
  // caller must then make a checkpoint and call RemoveBelowLogStart. Returns the errors of
  // Partition::SealAll.
  absl::Status SkipTo(int64_t offset);
  // Appends batches that were read from another replica's segments, skipping the records that this
  // partition already has. The records are visible immediately, and durable after the next
  // checkpoint. Returns DataLoss (kCorruptData) or the errors of Partition::SealAll.
  absl::Status AppendStored(std::string_view batches);
  // Appends a batch from the leader's journal as a bulk write. The batch and all changes that the
  // log has applied before it are durable when this returns. Fails like an append.
  absl::Status AppendBatch(const EncodedBatch& batch, const LogMoment& now);
  // Truncates *batches, a sequence of batches in segment format, before the first batch that begins
  // at or above `offset`. Returns the end offset of the remaining batches, or DataLoss
  // (kCorruptData).
  absl::StatusOr<int64_t> KeepStoredBelow(int64_t offset, std::string* batches) const;

 private:
  absl::Status WriteStored(const std::vector<SealedBatch>& batches, int64_t bytes);

  Partition& partition_;
};

}  // namespace eventlog::inline v1::internal
