// The subset of the Confluent Schema Registry API that serializers and test suites use.
#pragma once

#include <vector>

#include "net/http_message.h"
#include "test_broker/registry/schema_registry.h"

namespace eventlog::inline v1::kafka {

// `registry` must outlive the routes, and is used on the loop thread.
std::vector<net::HttpRoute> RegistryRoutes(SchemaRegistry* registry);

}  // namespace eventlog::inline v1::kafka
