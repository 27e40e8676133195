#include "engine/topics/checkpointed_topic.h"

#include <algorithm>
#include <utility>

#include "eventlog/status_macros.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {

absl::Status CatchUp(CheckpointedTopics topics) {
  for (CheckpointedTopic* each : topics) EVENTLOG_RETURN_IF_ERROR(each->CatchUp());
  return absl::OkStatus();
}

LogStart CoveredUpTo(std::shared_ptr<Partition> partition, int64_t upto) {
  int64_t log_start = partition->log_start_offset();
  for (const auto& segment : partition->segments()) {
    if (segment->base_offset() <= upto) log_start = std::max(log_start, segment->base_offset());
  }
  return {std::move(partition), log_start};
}

}  // namespace eventlog::inline v1::internal
