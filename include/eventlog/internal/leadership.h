// Lets a component on a replica check that what it has read was current. Not part of the public
// API.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

// Whether the log belongs to a running Replica. Does not block.
bool IsReplicated(const Log& log);
// Returns the epoch in which this replica leads, or 0 if the log is not replicated.
// FailedPrecondition (kNotLeader).
absl::StatusOr<int64_t> LeaderTerm(const Log& log);
// Checks that no other replica has led since LeaderTerm returned `term`. Blocks like a write,
// unless `term` is 0. FailedPrecondition (kNotLeader).
absl::Status ConfirmLeadership(const Log& log, int64_t term);

}  // namespace eventlog::inline v1::internal
