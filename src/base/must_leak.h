// Decides whether a component may shut down its threads and files when its handle is destroyed.
#pragma once

#include <new>
#include <utility>

#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

// Whether a destructor must leak everything that uses `log`, because cleaning up could hang or
// affect another process. That is so in a forked child, and if exit has interrupted a call of the
// log on this thread. The files are then left as after a crash.
bool MustLeak(const Log& log);

// Never destroys `value`. Does not allocate, because a signal may have interrupted malloc.
template <typename T>
void Leak(T value) {
  alignas(T) char storage[sizeof(T)];
  new (storage) T(std::move(value));
}

}  // namespace eventlog::inline v1::internal
