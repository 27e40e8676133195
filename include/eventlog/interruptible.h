// Ends calls that wait for another process, at a Ctrl-C or at the deadline of a request.
#pragma once

#include "absl/functional/any_invocable.h"

namespace eventlog::inline v1 {
namespace internal {
bool IsInterrupted();  // for the waits of the library, without a lock
}  // namespace internal

// While this object exists, a call of its thread that waits for another process asks `gives_up` at
// least every 100 ms. These are Log::Open with a lock_timeout, and the calls of a guest, see
// LogOptions::shared. After true they end as if their time were over: Open with kLocked, the others
// with DeadlineExceeded (kTimedOut), whose message says whether the change may have been made.
// Later waits then end without asking.
//
//     static bool is_late = false;  // whatever tells that the caller gives up
//     const eventlog::Interruptible interruptible([] { return is_late; });
//     EVENTLOG_RETURN_IF_ERROR(orders.Append({.value = "placed"}).status());
//
// `gives_up` runs inside the call that waits, and must not throw or use the consumer whose call
// this is. As for an Observer, Log::Close and others return FailedPrecondition (kInCallback) there.
// Make this object a local variable. Of several the newest counts. Does not block.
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
