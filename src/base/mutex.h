// The library's mutex, with clang's thread-safety annotations. Without contention, Lock and Unlock
// are one inline atomic operation each. For comparison, std::mutex needs ninety instructions, and
// Debian's absl::Mutex needs more. Under contention, a thread spins briefly and then sleeps.
#pragma once

#include <atomic>
#include <cstdint>

#include "absl/base/thread_annotations.h"
#include "absl/time/time.h"
#include "base/futex.h"

// Marks a method that acquires a mutex of its class, directly or through other methods. Clang then
// rejects a call while the mutex is held, and requires the same mark on the methods of the class
// that call it. Every private method that acquires a mutex has it.
#define EVENTLOG_LOCKS(mutex) ABSL_EXCLUSIVE_LOCKS_REQUIRED(!(mutex))

namespace eventlog::inline v1::internal {

class ABSL_LOCKABLE Mutex {
 public:
  Mutex() = default;
  Mutex(const Mutex&) = delete;
  Mutex& operator=(const Mutex&) = delete;

  const Mutex& operator!() const { return *this; }  // for EVENTLOG_LOCKS

  void Lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() {
    if (!TryLock()) [[unlikely]]
      LockContended();
  }
  void Unlock() ABSL_UNLOCK_FUNCTION() {
    if (state_.exchange(kFree, std::memory_order_release) == kContended) [[unlikely]]
      FutexWakeOne(&state_);
  }
  bool TryLock() ABSL_EXCLUSIVE_TRYLOCK_FUNCTION(true) {
    uint32_t free = kFree;
    return state_.compare_exchange_strong(free, kHeld, std::memory_order_acquire,
                                          std::memory_order_relaxed);
  }

 private:
  static constexpr uint32_t kFree = 0;
  static constexpr uint32_t kHeld = 1;
  static constexpr uint32_t kContended = 2;  // held, and a thread may be sleeping

  void LockContended();

  Futex state_{kFree};
};

class ABSL_SCOPED_LOCKABLE MutexLock {
 public:
  explicit MutexLock(Mutex* mutex) ABSL_EXCLUSIVE_LOCK_FUNCTION(mutex) : mutex_(mutex) {
    mutex_->Lock();
  }
  ~MutexLock() ABSL_UNLOCK_FUNCTION() { mutex_->Unlock(); }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

 private:
  Mutex* const mutex_;
};

// Waits may wake up spuriously. Always wait in a loop that checks the condition, and change the
// condition only under the mutex.
class CondVar {
 public:
  void Wait(Mutex* mutex) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    WaitFor(mutex, absl::InfiniteDuration());
  }
  // Waits for at most `timeout` of real time. An infinite timeout never ends.
  void WaitFor(Mutex* mutex, absl::Duration timeout) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);

  void NotifyOne() {
    if (AdvanceSequence()) FutexWakeOne(&sequence_);
  }
  void NotifyAll() {
    if (AdvanceSequence()) FutexWakeAll(&sequence_);
  }

 private:
  // Increments sequence_, and returns whether a thread may be waiting. No waiter is missed: a
  // waiter increments waiters_ while it holds the mutex, so it does so before the notifying thread
  // can change the condition.
  bool AdvanceSequence() {
    sequence_.fetch_add(1);
    return waiters_.load() > 0;
  }

  Futex sequence_{0};
  std::atomic<int32_t> waiters_{0};
};

}  // namespace eventlog::inline v1::internal
