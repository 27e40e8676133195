// Formats a log's metrics in the Prometheus text format. include/eventlog/metrics.h lists them.
#pragma once

#include <string>

namespace eventlog::inline v1::internal {

class Engine;

// Implements eventlog::PrometheusText. `engine` is null for a handle without a log. Thread-safe.
std::string PrometheusText(Engine* engine);

}  // namespace eventlog::inline v1::internal
