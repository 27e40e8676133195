// The records of one call that go to one partition.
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
  absl::Span<const ProducerRecord> records;  // checked; valid during the call, with their bytes
  int64_t first_offset = -1;                 // set when the records are appended
  std::shared_ptr<const TakenBack> taken_back = {};  // set by Partition::AppendTogether
  int32_t leader_epoch = -1;   // of another replica, which has sent them; -1: none
  Receipt* receipt = nullptr;  // of the guest that has sent them, for AppendTogether; null: none

  // What to wait for after Partition::AppendTogether.
  Appended appended() const {
    return {first_offset, first_offset + static_cast<int64_t>(records.size()), taken_back};
  }

  RecordMetadata MetadataOfRecord(std::size_t index, const LogMoment& now) const {
    return MetadataOf(records[index], partition->name().identity.partition,
                      first_offset + static_cast<int64_t>(index), now.wall_ms);
  }
};

}  // namespace eventlog::inline v1::internal
