// Treats each topic or partition of a request on its own, so that a test's result does not depend
// on how its client batches them.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/time/time.h"
#include "eventlog/record.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// A part of a request is a partition, or a topic with this partition number. A request whose
// response has no result for each topic is a single part without a topic name.
inline constexpr int32_t kWholeTopic = -1;
using PartErrors = std::map<TopicPartition, ErrorCode>;

// Returns nothing for a malformed request.
std::vector<TopicPartition> PartsOf(const Exchange& exchange, TopicFinder* topics);

// Removes these parts from the request, and adds them to its response with their codes. A fetch
// then waits for at most `max_wait`.
void RefuseParts(const PartErrors& errors, absl::Duration max_wait, TopicFinder* topics,
                 Exchange* exchange);

}  // namespace eventlog::inline v1::kafka
