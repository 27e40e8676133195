// The records of one append or atomic write that go to the same partition.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/types/span.h"
#include "base/log_time.h"
#include "eventlog/record.h"
#include "format/record.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

struct WritePart {
  std::shared_ptr<Partition> partition;
  absl::Span<const ProducerRecord> records;             // already validated; not owned
  int64_t first_offset = -1;                            // set when the records are appended
  std::shared_ptr<const AppendRollback> rollback = {};  // set by Partition::AppendTogether
  int32_t leader_epoch = -1;   // the leader replica's epoch on a follower; otherwise -1
  Receipt* receipt = nullptr;  // set if a guest sent the records; for AppendTogether
  // On a follower: the batch of a Kafka client that has the records. Not owned.
  const EncodedBatch* encoded = nullptr;

  // Returns the handle to wait on after Partition::AppendTogether.
  Appended appended() const {
    return {first_offset, first_offset + static_cast<int64_t>(records.size()), rollback};
  }

  RecordMetadata MetadataOfRecord(std::size_t index, const LogMoment& now) const {
    return MetadataOf(records[index], partition->name().identity.partition,
                      first_offset + static_cast<int64_t>(index), now.wall_ms);
  }
};

}  // namespace eventlog::inline v1::internal
