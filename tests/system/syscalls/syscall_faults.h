// Runs scenarios in a real directory, and fails each system call in turn with each possible error.
// EINTR and short counts must have no effect. Any other fault must cause a documented error,
// nothing unsafe may be acknowledged after it, and the reopened log must have all acknowledged
// records. A failed write or fsync must be reported, unless the file can be rebuilt.
#pragma once

#include <cstdint>
#include <string>

#include "support/lab/scenarios.h"

namespace eventlog::test {

struct SyscallFigures {
  int64_t calls = 0;     // system calls in a fault-free run
  int64_t points = 0;    // pairs of a call and an injected error
  int64_t absorbed = 0;  // the application saw no error
  int64_t stopped = 0;   // the log was poisoned until Reopen
  int64_t closed = 0;    // Open or Close failed, and the next Open succeeded
};

struct SyscallFaultOptions {
  uint64_t seed = 1;
  int64_t every = 1;  // run one in this many fault points, selected by the seed
};

// Returns the first failure, with the details to reproduce it, or an empty string. Runs in a forked
// child, so that fatal signals are detected too; call it from a single-threaded process. Logs are
// created in $TMPDIR, which may be a tmpfs, because no power loss is simulated.
std::string FailEverySystemCall(const Scenario& scenario, const SyscallFaultOptions& options,
                                SyscallFigures* stats);

}  // namespace eventlog::test
