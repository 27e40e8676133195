// Resets a group's offsets in a topic, in two steps: preview, then apply.
#pragma once

#include <cstddef>
#include <string_view>

#include "kafka/console/console_log.h"
#include "net/http_message.h"

namespace eventlog::inline v1::kafka {

// Maximum size of a request body. It can list up to 10,000 partitions of a topic.
inline constexpr std::size_t kMaxMoveBytes = 1 << 20;

// Previews an offset reset: returns the group's current and proposed offset for each partition.
// This call blocks. Example request and response:
//
//   {"group": "billing", "topic": "orders", "to": "time", "value": 1795277280000}
//   {"partitions": [[0, 120, 80], [1, null, 0]]}
//
// `to` can also be "beginning", "end", "offset" or "newest" (`value` records before the end). A
// null offset means that the group has no commit for that partition.
net::HttpResponse PlanMove(ConsoleLog* log, std::string_view body);
// Applies the offset reset that PlanMove previewed, unless the group's offsets have changed since
// the preview. This call blocks. Example request:
//
//   {"group": "billing", "topic": "orders", "partitions": [[0, 120, 80], [1, null, 0]]}
net::HttpResponse MoveGroup(ConsoleLog* log, std::string_view body);

}  // namespace eventlog::inline v1::kafka
