// GET /ready, for load balancers and orchestrators. It needs no login, and so reveals no names.
#pragma once

#include <memory>

#include "engine/engine.h"
#include "net/http_message.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// `loop` must outlive the route.
net::HttpRoute ReadinessRoute(const std::shared_ptr<internal::Engine>& engine, net::Loop* loop);

}  // namespace eventlog::inline v1::kafka
