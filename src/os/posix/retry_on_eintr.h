// Retries system calls that are interrupted by a signal.
#pragma once

#include <errno.h>

namespace eventlog::inline v1::internal {

// Repeats `call` while it fails with EINTR.
template <typename Call>
auto RetryOnEintr(Call call) {
  auto result = call();
  while (result < 0 && errno == EINTR) result = call();
  return result;
}

}  // namespace eventlog::inline v1::internal
