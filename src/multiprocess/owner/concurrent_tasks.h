// Overlaps tasks that wait for the disk. No process of a shared log can write while its owner
// recovers or closes it, and these steps need several fsyncs for each recently written partition.
#pragma once

#include <cstddef>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace eventlog::inline v1::internal::multiprocess {

// Calls `task` with each index below `count`, and blocks until all calls have returned. Begins on
// the calling thread, and adds temporary threads only if that is slow. Starts no further task after
// an error. Of several errors, returns one that forbids a retry, if there is one.
absl::Status RunConcurrently(std::size_t count, absl::FunctionRef<absl::Status(std::size_t)> task);

}  // namespace eventlog::inline v1::internal::multiprocess
