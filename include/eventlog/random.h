// The source of randomness of a log. A test can replace it to make a run repeatable.
#pragma once

#include "absl/types/span.h"

namespace eventlog::inline v1 {

// Supplies the random bytes for the IDs of a log and its topics. They need not be secret.
// Implementations must be thread-safe. A Random must outlive every Log that uses it.
class Random {
 public:
  virtual ~Random() = default;

  // Fills `bytes` with random bytes. Cannot fail, and may block only while the system is booting.
  virtual void Fill(absl::Span<char> bytes) = 0;

  // Uses getrandom(2). Never null, never destroyed.
  static Random* System();
};

}  // namespace eventlog::inline v1
