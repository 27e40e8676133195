// Waits for something that another thread or process does.
#pragma once

#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace eventlog::test {

// Polls until the condition holds. Returns false if it does not within a minute.
template <typename Condition>
bool Eventually(Condition holds) {
  const absl::Time end = absl::Now() + absl::Minutes(1);
  while (!holds()) {
    if (absl::Now() > end) return false;
    absl::SleepFor(absl::Milliseconds(1));
  }
  return true;
}

}  // namespace eventlog::test
