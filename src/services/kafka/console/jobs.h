// Shows, cancels and retries the jobs of a work queue. Each request names the queue with the
// parameters `group` and `topic`. All functions block.
//
// The routes are POST /console/jobs, job, cancel, purge, dead, retry and discard, in the order of
// the functions below, and have no request body. `limit` is 100 by default, and at most 1,000. In a
// page, `more` tells whether another page exists, and `last` is the `after` of that page. An
// unknown job, or for retry and discard one that is not dead, is a 404. A change is a 403 if the
// log is read-only, which includes a follower.
#pragma once

#include "kafka/console/console_log.h"
#include "net/http_message.h"

namespace eventlog::inline v1::kafka {

// Returns the counts by state and one page of unfinished jobs. The optional parameters `state`,
// `limit` and `after` are those of JobFilter, and `contains` is text to find in a job's record.
// Example response:
//
//   {"counts": {"delayed": 1, "waiting": 0, "running": 0}, "more": false, "writable": true,
//    "jobs": [{"id": "...", "partition": 0, "offset": 7, "state": "delayed", "tries": 1,
//              "due_ms": 1795277280000, "outcome": "", "record": {...}}], "last": "..."}
net::HttpResponse ListJobs(ConsoleLog* log, const net::HttpRequest::Fields& parameters);
// Returns the job with the parameter `id`, which may also be "PARTITION:OFFSET". It may be
// finished.
net::HttpResponse DescribeJob(ConsoleLog* log, const net::HttpRequest::Fields& parameters);
// Cancels the job with the parameter `id`. Responds with 409 if it is running or has finished.
net::HttpResponse CancelJob(ConsoleLog* log, const net::HttpRequest::Fields& parameters);
// Cancels all delayed and waiting jobs. Example response: {"cancelled": 12}
net::HttpResponse PurgeJobs(ConsoleLog* log, const net::HttpRequest::Fields& parameters);

// Returns the number of dead jobs and one page of them, with the optional parameters `limit`,
// `after` and `contains`. Example response, whose jobs are those of text::JsonOfDeadJob:
//
//   {"count": 1, "more": false, "writable": true, "jobs": [{"id": "...", "reason": "..."}]}
net::HttpResponse ListDeadJobs(ConsoleLog* log, const net::HttpRequest::Fields& parameters);
// These two change the dead job with the parameter `id`, or all of them with `all=true`. Example
// response: {"count": 12}
net::HttpResponse RetryDeadJobs(ConsoleLog* log, const net::HttpRequest::Fields& parameters);
net::HttpResponse DiscardDeadJobs(ConsoleLog* log, const net::HttpRequest::Fields& parameters);

}  // namespace eventlog::inline v1::kafka
