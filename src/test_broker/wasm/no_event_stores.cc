// The test broker has no event stores, because only the library can create one.
#include "kafka/console/event_stores.h"
#include "kafka/http/json.h"

namespace eventlog::inline v1::kafka {

net::HttpResponse DescribeStore(ConsoleLog* /*log*/, const net::HttpRequest::Fields& /*fields*/) {
  return Refuse(404, "the test broker has no event stores");
}

net::HttpResponse ListStoreNames(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  return DescribeStore(log, parameters);
}

net::HttpResponse ReadStoreEvents(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  return DescribeStore(log, parameters);
}

net::HttpResponse CountStoreEvents(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  return DescribeStore(log, parameters);
}

net::HttpResponse EraseStoreEvents(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  return DescribeStore(log, parameters);
}

}  // namespace eventlog::inline v1::kafka
