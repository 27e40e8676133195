// Stores the health reports of runners (see format/runner_notes.h), and judges whether they are
// still true. The caller must hold a Call (see call.h).
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/health.h"

namespace eventlog::inline v1::internal {

class Engine;

// These implement ReportHealth and DescribeHealth, in any role.
absl::Status StoreHealth(Engine* engine, const HealthReport& report);
absl::StatusOr<std::vector<RunnerHealth>> LoadHealth(Engine* engine);

// In the owner, stores kLost for the runners that no process runs any more, so that other processes
// can tell. Call it in a scheduler task after a guest has left.
void MarkLostRunners(Engine* engine);

}  // namespace eventlog::inline v1::internal
