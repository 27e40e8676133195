// Assertions catch programming errors. Invalid data is reported with a Status, never by an
// assertion.
#pragma once

namespace eventlog::inline v1::internal {
[[noreturn]] void AssertionFailed(const char* expression, const char* file, int line);
}  // namespace eventlog::inline v1::internal

// If `condition` is false, prints it with its file and line, and aborts. Also checked in release
// builds.
#define EVENTLOG_ASSERT(condition) \
  (static_cast<bool>(condition)    \
       ? static_cast<void>(0)      \
       : ::eventlog::internal::AssertionFailed(#condition, __FILE__, __LINE__))
