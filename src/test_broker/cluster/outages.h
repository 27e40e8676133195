// Stops and starts the brokers of a test cluster.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "kafka/service.h"
#include "test_broker/clients/live_members.h"
#include "test_broker/cluster/simulated_cluster.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread, except for AddressOf. The pointers must outlive this object.
class Outages {
 public:
  Outages(Service* service, SimulatedCluster* cluster, LiveMembers* members)
      : service_(service), cluster_(cluster), members_(members) {}

  // Fails with InvalidArgument if there is no such broker, and with FailedPrecondition if another
  // program has taken its port.
  absl::Status SetRunning(int32_t broker, bool runs);
  absl::Status StartAll();
  // Returns the address at which the first listener's clients reach the broker.
  std::string AddressOf(int32_t broker) const;

 private:
  Service* const service_;
  SimulatedCluster* const cluster_;
  LiveMembers* const members_;
};

}  // namespace eventlog::inline v1::kafka
