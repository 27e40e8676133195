// The console's summary of a log's topics and groups.
#pragma once

#include "kafka/console/console_log.h"
#include "net/http_message.h"

namespace eventlog::inline v1::kafka {

// Returns totals for the log, and the first topics and groups whose names contain the request
// parameter `find`. If the parameter `topic` or `group` names an existing topic or group, adds its
// details. This call blocks.
net::HttpResponse DescribeLog(ConsoleLog* log, const net::HttpRequest::Fields& parameters);

}  // namespace eventlog::inline v1::kafka
