// Short workloads that each exercise one part of the storage protocol. Campaigns run them with a
// crash or a fault at every call.
#pragma once

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "support/lab/application.h"

namespace eventlog::test {

struct Scenario {
  const char* name;
  // Runs on a new, open log. Stops at the first error.
  absl::Status (*run)(Application* application);
};

// Returns all scenarios. They have static lifetime.
absl::Span<const Scenario> Scenarios();

}  // namespace eventlog::test
