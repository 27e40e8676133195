// The Prometheus metrics endpoint. include/eventlog/metrics.h lists the metrics.
#pragma once

#include <memory>
#include <vector>

#include "engine/engine.h"
#include "kafka/security/acls.h"
#include "net/http_message.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// `loop` and `acls` must outlive the routes.
std::vector<net::HttpRoute> MetricsRoutes(const std::shared_ptr<internal::Engine>& engine,
                                          const Acls* acls, net::Loop* loop);

}  // namespace eventlog::inline v1::kafka
