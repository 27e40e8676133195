// The campaign "modes": processes run a set of workloads on one log while faults are injected.
// After each fault, every workload must make progress again in every process, or fail with the
// error that the table names.
#pragma once

#include <string>

#include "system/modes/coverage.h"
#include "system/modes/plan.h"

namespace eventlog::test::modes {

// Returns the first violation, or an empty string. The plan's directory must not exist, and is kept
// only after a violation. The calling process must have only one thread.
std::string RunCampaign(const Plan& plan, Coverage* coverage);

}  // namespace eventlog::test::modes
