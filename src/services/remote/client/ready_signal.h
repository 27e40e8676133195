// Tells the threads of a remote consumer, and its event loop, when to poll.
#pragma once

#include <optional>
#include <utility>

#include "base/mutex.h"
#include "eventlog/status_macros.h"
#include "io/event_fd.h"

namespace eventlog::inline v1::remote {

// Thread-safe. Clear it before each poll, and set it if the result has updates.
class ReadySignal {
 public:
  // Wakes one thread.
  void Set() {
    internal::MutexLock lock(&mutex_);
    Change(true);
    changed_.NotifyOne();
  }
  // Wakes all threads, and ignores Clear from now on.
  void SetForGood() {
    internal::MutexLock lock(&mutex_);
    Change(true);
    is_final_ = true;
    changed_.NotifyAll();
  }
  void Clear() {
    internal::MutexLock lock(&mutex_);
    Change(is_final_);
  }
  // Clears the signal and returns true, if it is set within `timeout`. May return early.
  bool Take(absl::Duration timeout) {
    internal::MutexLock lock(&mutex_);
    if (!is_set_) changed_.WaitFor(&mutex_, timeout);
    const bool was_set = is_set_;
    Change(is_final_);
    return was_set;
  }
  // Fails like EventFd::Create.
  absl::StatusOr<int> Descriptor() {
    internal::MutexLock lock(&mutex_);
    if (fd_.has_value()) return fd_->fd();
    EVENTLOG_ASSIGN_OR_RETURN(internal::EventFd fd, internal::EventFd::Create());
    if (is_set_) fd.Raise();
    return fd_.emplace(std::move(fd)).fd();
  }
  void CloseDescriptor() {
    internal::MutexLock lock(&mutex_);
    fd_.reset();
  }

 private:
  void Change(bool is_set) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (std::exchange(is_set_, is_set) == is_set || !fd_.has_value()) return;
    is_set ? fd_->Raise() : fd_->Lower();
  }

  internal::Mutex mutex_;
  internal::CondVar changed_;
  bool is_set_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_final_ ABSL_GUARDED_BY(mutex_) = false;
  std::optional<internal::EventFd> fd_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::remote
