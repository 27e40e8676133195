// Where a consumer is in one partition. A remote client keeps these, so that another server can
// continue its consumer.
#pragma once

#include <cstdint>
#include <optional>

#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

// The fields are those of PartitionFetcher.
struct ConsumerPlace {
  TopicPartition partition = {};
  int32_t topic_id = 0;
  std::optional<int64_t> position = {};
  int32_t position_epoch = -1;
  std::optional<int64_t> until = {};
  bool is_paused = false;
  std::optional<int64_t> start = {};
  bool is_sought = false;
  int64_t reported_end = 0;
  friend bool operator==(const ConsumerPlace&, const ConsumerPlace&) = default;
};

}  // namespace eventlog::inline v1::internal
