// Checks LogOptions and fills in the defaults.
#pragma once

#include "absl/status/status.h"
#include "eventlog/options.h"

namespace eventlog::inline v1::internal {

// Fails with InvalidArgument (kInvalidOption), listing all invalid options, and leaves `options`
// unchanged.
absl::Status ResolveOptions(LogOptions* options);

}  // namespace eventlog::inline v1::internal
