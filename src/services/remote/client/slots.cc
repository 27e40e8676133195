#include "remote/client/slots.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "eventlog/interruptible.h"

namespace eventlog::inline v1::remote {

using internal::MutexLock;

absl::Status Slots::Await(absl::Duration patience, const ClientSession* unless, bool needs_slot) {
  const auto has_session = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return session_ != nullptr && session_.get() != unless;
  };
  absl::Duration deadline = absl::InfiniteDuration();
  for (bool is_interrupted = false; !has_session() || (needs_slot && busy_.all());) {
    if (!refusal_.ok()) return internal::OwnCopy(refusal_);
    const absl::Duration now = MonotonicNow();
    deadline = has_session() ? absl::InfiniteDuration() : std::min(deadline, now + patience);
    if (deadline <= now || is_interrupted) {
      return internal::MakeError(ErrorReason::kTimedOut, "cannot reach the log's server (" + why_ +
                                                             "); nothing was changed");
    }
    changed_.WaitFor(&mutex_, std::min(deadline - now, Caller::Patience().check_interval));
    mutex_.Unlock();
    is_interrupted = internal::IsInterrupted();
    mutex_.Lock();
  }
  return absl::OkStatus();
}

absl::StatusOr<Slots::Ticket> Slots::Acquire(absl::Duration patience, const ClientSession* unless) {
  MutexLock lock(&mutex_);
  EVENTLOG_RETURN_IF_ERROR(Await(patience, unless, /*needs_slot=*/true));
  std::size_t slot = 0;
  while (busy_[slot]) ++slot;
  busy_.set(slot);
  return Ticket{session_, slot};
}

absl::Status Slots::AwaitSession(absl::Duration patience) {
  MutexLock lock(&mutex_);
  return Await(patience, nullptr, /*needs_slot=*/false);
}

void Slots::Release(const Ticket& ticket) {
  MutexLock lock(&mutex_);
  busy_.reset(ticket.slot);
  changed_.NotifyOne();
  if (busy_.none()) idle_.NotifyAll();
}

void Slots::Open(std::shared_ptr<ClientSession> session) {
  MutexLock lock(&mutex_);
  if (ReasonOf(refusal_) != ErrorReason::kClosed) refusal_ = absl::OkStatus();
  if (std::exchange(session_, std::move(session)) == nullptr) changed_.NotifyAll();
}

void Slots::Suspend(std::string_view why) {
  MutexLock lock(&mutex_);
  session_.reset();
  why_ = why;
  if (ReasonOf(refusal_) != ErrorReason::kClosed) refusal_ = absl::OkStatus();
}

void Slots::Refuse(const absl::Status& error) {
  MutexLock lock(&mutex_);
  if (ReasonOf(refusal_) != ErrorReason::kClosed) refusal_ = internal::OwnCopy(error);
  changed_.NotifyAll();
}

bool Slots::AwaitIdle(absl::Duration timeout) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  MutexLock lock(&mutex_);
  while (busy_.any() && MonotonicNow() < deadline)
    idle_.WaitFor(&mutex_, deadline - MonotonicNow());
  return busy_.none();
}

}  // namespace eventlog::inline v1::remote
