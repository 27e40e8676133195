// The routes of the control API that stop and start brokers, and move leaders and coordinators.
#pragma once

#include <vector>

#include "net/http_message.h"
#include "test_broker/cluster/outages.h"
#include "test_broker/cluster/simulated_cluster.h"

namespace eventlog::inline v1::kafka {

// The pointers must outlive the routes.
std::vector<net::HttpRoute> ClusterRoutes(SimulatedCluster* cluster, Outages* outages);

}  // namespace eventlog::inline v1::kafka
