// Retries system calls that are interrupted by a signal.
#pragma once

#include <errno.h>

#include "base/no_cancellation.h"

namespace eventlog::inline v1::internal {

// Repeats `call` while it fails with EINTR. It is not a cancellation point.
template <typename Call>
auto RetryOnEintr(Call call) {
  const NoCancellation no_cancellation;
  auto result = call();
  while (result < 0 && errno == EINTR) result = call();
  return result;
}

}  // namespace eventlog::inline v1::internal
