// Waits for the descriptors of LocalSocket and EventFd objects.
#pragma once

#include "absl/time/time.h"
#include "absl/types/span.h"

namespace eventlog::inline v1::internal {

struct Awaited {
  // A closed connection or an error always counts as ready.
  enum Events { kHangup = 0, kRead = 1, kWrite = 2 };

  int fd = -1;  // ignored if negative
  int events = kRead;
  bool is_ready = false;
};

// Waits until a descriptor is ready, a signal arrives or `timeout` expires. Sets each `is_ready`.
void WaitForAny(absl::Span<Awaited> descriptors, absl::Duration timeout);

}  // namespace eventlog::inline v1::internal
