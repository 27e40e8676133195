// Intercepts the libc file functions that the library calls, to count them and to make one fail.
// Active in executables that link eventlog_system_calls, which wraps them with ld's --wrap.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/types/span.h"

namespace eventlog::test {

enum class CallError {
  kIoError,       // EIO
  kNoSpace,       // ENOSPC
  kTooManyFiles,  // EMFILE
  kInterrupted,   // EINTR, for calls that Linux may interrupt
  kShort,         // a short read or write
  kLateSync,      // an fsync that is performed but returns EIO
};
inline constexpr CallError kCallErrors[] = {CallError::kIoError,      CallError::kNoSpace,
                                            CallError::kTooManyFiles, CallError::kInterrupted,
                                            CallError::kShort,        CallError::kLateSync};

std::string_view NameOf(CallError error);
// Returns whether a function, such as "pwritev", can fail with this error.
bool CanFailWith(std::string_view function, CallError error);
// Every function that is counted.
absl::Span<const std::string_view> CountedFunctions();

// Starts counting the calls of all threads. Call `number` fails with `error` (0: none fails).
// `on_call` runs before each call, on its thread and under a mutex.
void FailCall(int64_t number, CallError error, std::function<void()> on_call = {});
// Stops counting, and returns the functions that were called, in order.
std::vector<std::string_view> StopFailing();
// Returns the file of the failed call, or an empty string if the call had no descriptor.
std::string FailedPath();

}  // namespace eventlog::test
