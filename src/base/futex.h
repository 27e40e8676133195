// Wrappers of futex(2) for the threads of one process.
#pragma once

#include <atomic>
#include <cstdint>

#include "absl/time/time.h"

namespace eventlog::inline v1::internal {

using Futex = std::atomic<uint32_t>;

// If *word equals `value`, sleeps until another thread wakes this one or `timeout` of real time has
// passed. May wake up spuriously. All three functions in this file may change errno.
void FutexWait(Futex* word, uint32_t value, absl::Duration timeout);

// Wake one or all threads that sleep on `word`. They use only its address and never dereference it,
// so it may already have been destroyed.
void FutexWakeOne(Futex* word);
void FutexWakeAll(Futex* word);

}  // namespace eventlog::inline v1::internal
