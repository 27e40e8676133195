#include "base/process.h"

#include <limits.h>
#include <sys/resource.h>
#include <unistd.h>

namespace eventlog::inline v1::internal {

int64_t CurrentProcess() { return getpid(); }

UserId CurrentUser() { return geteuid(); }

std::size_t DescriptorLimit() {
  rlimit limit;
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return _POSIX_OPEN_MAX;
  return limit.rlim_cur;
}

int64_t FileSizeLimit() {
  rlimit limit;
  if (getrlimit(RLIMIT_FSIZE, &limit) != 0 || limit.rlim_cur >= static_cast<rlim_t>(INT64_MAX)) {
    return INT64_MAX;
  }
  return static_cast<int64_t>(limit.rlim_cur);
}

}  // namespace eventlog::inline v1::internal
