// Exponential backoff between the retries of a failing operation.
#pragma once

#include <algorithm>

#include "absl/time/time.h"

namespace eventlog::inline v1::internal {

// Not thread-safe.
class RetryBackoff {
 public:
  RetryBackoff(absl::Duration first, absl::Duration longest) : first_(first), longest_(longest) {}

  // Returns the delay after another failure, which is at most `limit`.
  absl::Duration Next(absl::Duration limit = absl::InfiniteDuration()) {
    return last_ = std::min({std::max(2 * last_, first_), longest_, limit});
  }
  void Reset() { last_ = absl::ZeroDuration(); }

 private:
  const absl::Duration first_;
  const absl::Duration longest_;
  absl::Duration last_;
};

}  // namespace eventlog::inline v1::internal
