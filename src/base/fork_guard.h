// Detects whether this process is a forked child. The check is a single memory load, from a page
// that the kernel zeroes in the child on fork (MADV_WIPEONFORK, Linux 4.14).
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "base/error.h"

namespace eventlog::inline v1::internal {

class ForkGuard {
 public:
  ForkGuard();  // records the current process
  // Returns true in a child of the process that created this guard. Thread-safe.
  bool Forked() const { return __atomic_load_n(word_, __ATOMIC_RELAXED) != expected_; }

 private:
  const unsigned* word_;
  unsigned expected_;
};

// Returns FailedPrecondition (kForked) for `what`, such as "the log".
inline absl::Status ForkedError(std::string_view what) {
  return MakeError(ErrorReason::kForked, "cannot use " + std::string(what) +
                                             " after fork: it was opened by the parent process");
}

}  // namespace eventlog::inline v1::internal
