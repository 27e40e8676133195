// The main functions of the processes that the supervisor starts.
#pragma once

#include <cstddef>
#include <cstdint>

#include "system/modes/facts.h"
#include "system/modes/plan.h"

namespace eventlog::test::modes {

// Opens the log and runs the workloads. Exits with 0 when it is asked to close the log, and with 1
// after it has reported a violation.
[[noreturn]] void RunMember(const Plan& plan, Facts* facts, std::size_t member, uint64_t seed);

// Serves the Kafka cluster to which the log is mirrored.
[[noreturn]] void RunCluster(const Plan& plan, Facts* facts);

}  // namespace eventlog::test::modes
