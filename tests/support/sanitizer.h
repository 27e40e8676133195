// Tells tests which sanitizer they were compiled with.
#pragma once

namespace eventlog::test {

#ifdef __SANITIZE_THREAD__
inline constexpr bool kHasThreadSanitizer = true;
#else
inline constexpr bool kHasThreadSanitizer = false;
#endif

}  // namespace eventlog::test
