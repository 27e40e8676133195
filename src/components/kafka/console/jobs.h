// Shows and cancels the jobs of a work queue. Each request names the queue with the parameters
// `group` and `topic`. All functions block.
#pragma once

#include "kafka/console/console_log.h"
#include "net/http_message.h"

namespace eventlog::inline v1::kafka {

// Returns the counts by state and one page of unfinished jobs. The optional parameters `state`,
// `limit` and `after` are those of JobFilter. Example response:
//
//   {"counts": {"delayed": 1, "waiting": 0, "running": 0}, "more": false, "writable": true,
//    "jobs": [{"id": "...", "partition": 0, "offset": 7, "state": "delayed", "tries": 1,
//              "due_ms": 1795277280000, "outcome": ""}]}
net::HttpResponse ListJobs(ConsoleLog* log, const net::HttpRequest::Fields& parameters);
// Returns the job with the parameter `id`, which may be finished.
net::HttpResponse DescribeJob(ConsoleLog* log, const net::HttpRequest::Fields& parameters);
// Cancels the job with the parameter `id`. Responds with 409 if it is running or has finished.
net::HttpResponse CancelJob(ConsoleLog* log, const net::HttpRequest::Fields& parameters);
// Cancels all delayed and waiting jobs. Example response: {"cancelled": 12}
net::HttpResponse PurgeJobs(ConsoleLog* log, const net::HttpRequest::Fields& parameters);

}  // namespace eventlog::inline v1::kafka
