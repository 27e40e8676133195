// Resets a test broker to a baseline, in a way that a running application survives.
#pragma once

#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/engine.h"
#include "kafka/groups/groups.h"
#include "test_broker/clients/interceptor.h"
#include "test_broker/cluster/outages.h"
#include "test_broker/control/baseline.h"
#include "test_broker/registry/schema_registry.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread, or before that thread starts.
class Resetter {
 public:
  // The parts of the broker. They must outlive the Resetter.
  struct Parts {
    Groups* groups = nullptr;
    Interceptor* interceptor = nullptr;
    SimulatedCluster* cluster = nullptr;
    Outages* outages = nullptr;
    SchemaRegistry* schemas = nullptr;
  };

  Resetter(std::shared_ptr<internal::Engine> engine, Parts parts)
      : engine_(std::move(engine)), parts_(parts) {}

  // Saves the current state as the newest baseline. The first call must save the state at startup.
  absl::Status SaveBaseline();
  // Drops the newest baseline. Fails with InvalidArgument if only the state at startup is left.
  absl::Status DropBaseline();
  // Returns the number of baselines that DropBaseline can drop.
  std::size_t baseline_count() const { return baselines_.size() - 1; }

  // Restores the newest baseline. With `keeps_subscribed`, also recreates the topics of running
  // groups as placeholders. Returns false while consumers are draining; call it again until it
  // returns true.
  absl::StatusOr<bool> TryReset(bool keeps_subscribed);

 private:
  // Records the topics of the running groups, and begins a drain if one of them needs it.
  absl::Status BeginReset();

  const std::shared_ptr<internal::Engine> engine_;
  const Parts parts_;
  std::vector<Baseline> baselines_;   // oldest first
  std::set<std::string> subscribed_;  // by running groups, when the reset began
};

}  // namespace eventlog::inline v1::kafka
