// Creates every file descriptor of the library, and ensures that it is 3 or higher. If the
// application has closed stdin, stdout or stderr, the kernel could assign that number to one of the
// log's files. Any later print statement would then overwrite data in that file.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"

namespace eventlog::inline v1::internal {

// The functions that create a descriptor return -1 and set errno on failure. Descriptors are
// close-on-exec. All functions are thread-safe.

// Returns the descriptor that `make` creates, retrying on EINTR.
int NewDescriptor(absl::FunctionRef<int()> make);

// Takes a new descriptor or -1. Unless the process has few descriptors, returns one of 1,024 or
// higher if the limit allows that. The numbers that select(2) can handle thus remain for the
// application.
int MoveAboveSelect(int fd);

// Calls openat(2), retrying on EINTR, and then MoveAboveSelect. A new file gets the mode 0600.
int OpenDescriptor(int directory_fd, const std::string& path, int flags);

// Calls close(2), but is not a cancellation point. Async-signal-safe.
void CloseDescriptor(int fd);

}  // namespace eventlog::inline v1::internal
