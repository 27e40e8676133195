// The body of a spin-wait loop.
#pragma once

namespace eventlog::inline v1::internal {

// Hints to the CPU that this thread is in a spin-wait loop.
inline void SpinPause() {
#if defined(__x86_64__)
  __builtin_ia32_pause();
#elif defined(__aarch64__)
  asm volatile("isb" ::: "memory");  // `yield` is a no-op on most ARM64 CPUs
#endif
}

}  // namespace eventlog::inline v1::internal
