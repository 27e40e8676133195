// Overlaps tasks that wait for the disk. A checkpoint, a recovery or a backup needs several fsyncs
// for each partition, and a device completes many of them in the time of one.
#pragma once

#include <cstddef>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace eventlog::inline v1::internal {

enum class Overlap {
  kNever,
  kIfSlow,  // begins on the calling thread, and adds temporary threads if that is slow
};

// Calls `task` with each index below `count`, and blocks until all calls have returned. Starts no
// further task after an error. Of several errors, returns one that forbids a retry, if there is
// one.
absl::Status RunTasks(Overlap overlap, std::size_t count,
                      absl::FunctionRef<absl::Status(std::size_t)> task);

}  // namespace eventlog::inline v1::internal
