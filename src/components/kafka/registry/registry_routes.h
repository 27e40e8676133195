// The requests of Confluent's Schema Registry that serializers and test suites send.
#pragma once

#include <vector>

#include "kafka/registry/schema_registry.h"
#include "net/http_message.h"

namespace eventlog::inline v1::kafka {

// `registry` must outlive them, and is used on the loop's thread.
std::vector<net::HttpRoute> RegistryRoutes(SchemaRegistry* registry);

}  // namespace eventlog::inline v1::kafka
