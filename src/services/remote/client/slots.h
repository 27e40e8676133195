// Admits the calls of a remote log to its current session.
#pragma once

#include <bitset>
#include <memory>
#include <string>

#include "remote/client/client_session.h"

namespace eventlog::inline v1::remote {

// Thread-safe. Times are monotonic.
class Slots {
 public:
  struct Ticket {
    std::shared_ptr<ClientSession> session;
    std::size_t slot = 0;
  };

  // Waits for a free slot of a session other than `unless`. Fails with DeadlineExceeded (kTimedOut)
  // after `patience` without a session, or at an Interruptible, and with the error of Refuse.
  absl::StatusOr<Ticket> Acquire(absl::Duration patience, const ClientSession* unless);
  void Release(const Ticket& ticket);
  // Waits and fails like Acquire, but takes no slot.
  absl::Status AwaitSession(absl::Duration patience);

  void Open(std::shared_ptr<ClientSession> session);
  // Makes calls wait. Their errors name `why`.
  void Suspend(std::string_view why);
  // Makes calls fail until Open, or for good if the error is kClosed.
  void Refuse(const absl::Status& error);
  // Returns whether all slots are free within `timeout`.
  bool AwaitIdle(absl::Duration timeout);

 private:
  absl::Status Await(absl::Duration patience, const ClientSession* unless, bool needs_slot)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  internal::Mutex mutex_;
  internal::CondVar changed_;
  internal::CondVar idle_;
  std::shared_ptr<ClientSession> session_ ABSL_GUARDED_BY(mutex_);  // null: calls wait
  std::bitset<kSlots> busy_ ABSL_GUARDED_BY(mutex_);
  std::string why_ ABSL_GUARDED_BY(mutex_) = "no response";
  absl::Status refusal_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::remote
