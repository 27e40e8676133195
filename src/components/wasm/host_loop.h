// net::Loop and EventFd where there is one thread, which belongs to the host.
#pragma once

#include "absl/time/time.h"

namespace eventlog::inline v1::wasm {

// Runs the tasks of the loop that was started, until none is due. Returns how long until one is.
absl::Duration RunLoop();

}  // namespace eventlog::inline v1::wasm
