// Shows and erases the events of an event store, which each request names with the parameter
// `store`. All functions block.
#pragma once

#include "kafka/console/console_log.h"
#include "net/http_message.h"

namespace eventlog::inline v1::kafka {

// Returns text::JsonOfStore, with "writable" and the newest "erasures" below the position `before`.
net::HttpResponse DescribeStore(ConsoleLog* log, const net::HttpRequest::Fields& parameters);
// Returns one page of "names". `kind` is streams, types or tags; `prefix` and `after` are optional.
net::HttpResponse ListStoreNames(ConsoleLog* log, const net::HttpRequest::Fields& parameters);
// Returns one page of "events", newest first unless `order` is oldest, with the optional parameters
// `stream`, `tag`, `type`, `before` and `after`. Long data is truncated, unless `whole` is set; the
// page then has one event.
net::HttpResponse ReadStoreEvents(ConsoleLog* log, const net::HttpRequest::Fields& parameters);
// Returns the "count" of the events with the optional parameters `stream`, `tag` and `type`.
net::HttpResponse CountStoreEvents(ConsoleLog* log, const net::HttpRequest::Fields& parameters);
// Erases the events with the parameter `stream` or `tag`. Example response: {"count": 12}
net::HttpResponse EraseStoreEvents(ConsoleLog* log, const net::HttpRequest::Fields& parameters);

}  // namespace eventlog::inline v1::kafka
