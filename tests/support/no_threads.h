// Prevents a process from starting more threads, as TasksMax= and pids.max do.
#pragma once

#include <sys/resource.h>
#include <unistd.h>

#include "base/assert.h"

namespace eventlog::test {

// Both functions are irreversible, so call them in a child process.

// Switches from root to another user, because thread limits do not apply to root. Directories must
// be writable for that user.
inline void StopBeingRoot() {
  constexpr uid_t kOther = 54321;
  EVENTLOG_ASSERT(geteuid() != 0 || setresuid(kOther, kOther, kOther) == 0);
}

inline void AllowNoFurtherThread() {
  StopBeingRoot();
  const rlimit none = {0, 0};
  EVENTLOG_ASSERT(setrlimit(RLIMIT_NPROC, &none) == 0);
}

}  // namespace eventlog::test
