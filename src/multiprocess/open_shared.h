// Opens a log that several processes share. See docs/architecture.md for how they cooperate.
#pragma once

#include "absl/status/statusor.h"
#include "engine/sharing.h"
#include "eventlog/log.h"
#include "multiprocess/protocol/times.h"

namespace eventlog::inline v1::internal::multiprocess {

// Like Log::Open with LogOptions::shared, but with custom timeouts instead of the defaults above.
absl::StatusOr<Log> OpenShared(LogOptions options, const Times& times);
// Returns the limits of the owner of an open shared log.
WriteLimits OwnerLimits(const Log& log);

}  // namespace eventlog::inline v1::internal::multiprocess
