// Implements net::Loop and EventFd on the host's single thread.
#pragma once

#include "absl/time/time.h"

namespace eventlog::inline v1::wasm {

// Runs the loop's tasks until none is due. Returns the time until the next task is due.
absl::Duration RunLoop();

}  // namespace eventlog::inline v1::wasm
