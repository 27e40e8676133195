// A mutex that threads acquire in the order of their requests. Use it for a lock that a background
// task holds for a long time and requests again immediately: a Mutex would go back to that task
// before a sleeping thread has woken up, and so could starve that thread.
#pragma once

#include <cstdint>

#include "base/mutex.h"

namespace eventlog::inline v1::internal {

class ABSL_LOCKABLE FairMutex {
 public:
  const FairMutex& operator!() const { return *this; }  // for EVENTLOG_LOCKS

  void Lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() {
    MutexLock lock(&mutex_);
    const uint64_t ticket = next_ticket_++;
    while (ticket != holder_) released_.Wait(&mutex_);
  }
  void Unlock() ABSL_UNLOCK_FUNCTION() {
    MutexLock lock(&mutex_);
    ++holder_;
    released_.NotifyAll();
  }

 private:
  Mutex mutex_;
  CondVar released_;
  uint64_t next_ticket_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t holder_ ABSL_GUARDED_BY(mutex_) = 0;  // the ticket that holds the lock, or may take it
};

class ABSL_SCOPED_LOCKABLE FairMutexLock {
 public:
  explicit FairMutexLock(FairMutex* mutex) ABSL_EXCLUSIVE_LOCK_FUNCTION(mutex) : mutex_(mutex) {
    mutex_->Lock();
  }
  ~FairMutexLock() ABSL_UNLOCK_FUNCTION() { mutex_->Unlock(); }
  FairMutexLock(const FairMutexLock&) = delete;
  FairMutexLock& operator=(const FairMutexLock&) = delete;

 private:
  FairMutex* const mutex_;
};

}  // namespace eventlog::inline v1::internal
