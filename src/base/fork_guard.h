// Detects whether this process is a forked child. The check is a single memory load, from a page
// that the kernel zeroes in the child on fork (MADV_WIPEONFORK, Linux 4.14).
#pragma once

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

}  // namespace eventlog::inline v1::internal
