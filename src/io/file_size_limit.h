// The process's file size limit, RLIMIT_FSIZE. A write beyond it raises SIGXFSZ, which by default
// kills the process. Callers therefore check the limit first, and do not make a system call that
// would exceed it.
#pragma once

#include <sys/resource.h>

#include <cstdint>
#include <limits>

namespace eventlog::inline v1::internal {

// Returns the limit in bytes, or the largest int64_t if there is none.
inline int64_t FileSizeLimit() {
  constexpr int64_t kNone = std::numeric_limits<int64_t>::max();
  rlimit limit;
  if (getrlimit(RLIMIT_FSIZE, &limit) != 0 || limit.rlim_cur >= static_cast<rlim_t>(kNone)) {
    return kNone;
  }
  return static_cast<int64_t>(limit.rlim_cur);
}

}  // namespace eventlog::inline v1::internal
