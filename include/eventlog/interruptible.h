// Cancels calls that wait for another process, for example on Ctrl-C or at a request's deadline.
#pragma once

#include "absl/functional/any_invocable.h"

namespace eventlog::inline v1 {
namespace internal {
bool IsInterrupted();  // called by the library's waits, with no lock held
}  // namespace internal

// While this object exists, a call on its thread that waits for another process invokes `gives_up`
// at least every 100 ms. This applies to Log::Open with a lock_timeout, and to the calls of a guest
// (see LogOptions::shared). If `gives_up` returns true, the call fails as if it had timed out: Open
// with kLocked, the others with DeadlineExceeded (kTimedOut), whose message states whether the
// change may have been applied. Later waits then end without invoking it again.
//
//     static bool is_late = false;  // set when the caller cancels
//     const eventlog::Interruptible interruptible([] { return is_late; });
//     EVENTLOG_RETURN_IF_ERROR(orders.Append({.value = "placed"}).status());
//
// `gives_up` runs inside the blocked call, and must not throw or use the consumer that is making
// the call. As in an Observer, Log::Close and others return FailedPrecondition (kInCallback) if it
// calls them. Make this object a local variable. If several exist, the newest applies. Does not
// block.
class Interruptible {
 public:
  // `gives_up` must not be empty.
  explicit Interruptible(absl::AnyInvocable<bool()> gives_up);
  ~Interruptible();
  Interruptible(const Interruptible&) = delete;
  Interruptible& operator=(const Interruptible&) = delete;

 private:
  friend bool internal::IsInterrupted();
  mutable absl::AnyInvocable<bool()> gives_up_;
  mutable bool has_given_up_ = false;
  const Interruptible* const outer_;
};

}  // namespace eventlog::inline v1
