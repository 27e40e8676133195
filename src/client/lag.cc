#include "eventlog/internal/lag.h"

#include <algorithm>

#include "client/handle_access.h"
#include "engine/call.h"
#include "engine/offsets/partition_lag.h"
#include "engine/topics/open_topics.h"
#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::internal {

int64_t LagBetween(const Log& log, const TopicPartition& partition, int64_t begin, int64_t end) {
  Engine* const engine = HandleAccess::State(log).get();  // null for a Kafka cluster
  if (const Call call(engine); call.status().ok()) {
    const auto topic = engine->topics().Find(partition.topic);
    if (topic.ok() && (*topic)->FindPartition(partition.partition).ok()) {
      return LagInPartition((*topic)->partition(partition.partition).get(), begin, end);
    }
  }
  return std::max<int64_t>(end - begin, 0);
}

}  // namespace eventlog::inline v1::internal
