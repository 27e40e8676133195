// Implements Poller with WaitForAny. Each wait passes all descriptors to the kernel, and a change
// interrupts the waits that are in progress.
#include "io/poller.h"

#include <map>
#include <vector>

#include "base/error.h"
#include "base/mutex.h"
#include "eventlog/clock.h"
#include "io/event_fd.h"

namespace eventlog::inline v1::internal {

struct Poller::State {
  struct Request {
    int events;
    uint64_t id;
  };
  struct Waiter {
    EventFd interruption;
    bool is_waiting = false;
  };

  State(EventFd first, EventFd second) : main{std::move(first)}, standby{std::move(second)} {}

  void Interrupt(Waiter* waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    if (std::exchange(waiter->is_waiting, false)) waiter->interruption.Raise();
  }
  void NoteChange() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    Interrupt(&main);
    if (has_standby) Interrupt(&standby);
  }
  absl::Duration UntilTimer() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    return timer - Clock::System()->Monotonic();
  }
  std::vector<Awaited> Descriptors() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    std::vector<Awaited> all;
    all.reserve(requests.size() + 1);
    for (const auto& [fd, request] : requests) all.push_back({fd, request.events});
    return all;
  }
  // Releases the mutex while it waits. Returns false if it was interrupted.
  bool Block(Waiter* waiter, bool for_events) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    std::vector<Awaited> all = for_events ? Descriptors() : std::vector<Awaited>();
    const absl::Duration timeout = for_events ? UntilTimer() : absl::InfiniteDuration();
    all.push_back({waiter->interruption.fd()});
    waiter->is_waiting = true;
    mutex.Unlock();
    WaitForAny(absl::MakeSpan(all), timeout);
    mutex.Lock();
    if (std::exchange(waiter->is_waiting, false)) return true;
    waiter->interruption.Lower();
    return false;
  }

  Mutex mutex;
  Waiter main ABSL_GUARDED_BY(mutex);
  Waiter standby ABSL_GUARDED_BY(mutex);
  bool has_standby ABSL_GUARDED_BY(mutex) = false;
  std::map<int, Request> requests ABSL_GUARDED_BY(mutex);  // by descriptor
  absl::Duration timer ABSL_GUARDED_BY(mutex) = absl::InfiniteDuration();
};

absl::StatusOr<Poller> Poller::Create() {
  EVENTLOG_ASSIGN_OR_RETURN(EventFd first, EventFd::Create());
  EVENTLOG_ASSIGN_OR_RETURN(EventFd second, EventFd::Create());
  return Poller(std::make_shared<State>(std::move(first), std::move(second)));
}

bool Poller::Arm(const Awaited& descriptor, uint64_t id) {
  constexpr std::size_t kMaxDescriptors = 10'000;  // poll(2) of macOS accepts 10,240
  MutexLock lock(&state_->mutex);
  if (state_->requests.size() >= kMaxDescriptors) return false;
  state_->requests[descriptor.fd] = {descriptor.events, id};
  state_->NoteChange();
  return true;
}

void Poller::SetTimer(absl::Duration delay) {
  MutexLock lock(&state_->mutex);
  state_->timer = Clock::System()->Monotonic() + delay;
  state_->NoteChange();
}

Poller::Ids Poller::Wait(bool blocks) {
  MutexLock lock(&state_->mutex);
  while (blocks && !state_->Block(&state_->main, /*for_events=*/true)) continue;
  // Check under the mutex, so that only one thread receives each ID.
  std::vector<Awaited> all = state_->Descriptors();
  WaitForAny(absl::MakeSpan(all), absl::ZeroDuration());
  Ids ids;
  for (const Awaited& each : all) {
    if (each.is_ready) ids.push_back(state_->requests.extract(each.fd).mapped().id);
  }
  if (state_->UntilTimer() <= absl::ZeroDuration()) {
    state_->timer = absl::InfiniteDuration();
    ids.push_back(kTimerId);
  }
  return ids;
}

void Poller::SetStandby(bool is_enabled) {
  MutexLock lock(&state_->mutex);
  if (std::exchange(state_->has_standby, is_enabled) != is_enabled)
    state_->Interrupt(&state_->standby);
}

void Poller::AwaitStandby() {
  MutexLock lock(&state_->mutex);
  while (!state_->Block(&state_->standby, state_->has_standby)) continue;
  state_->has_standby = false;
}

}  // namespace eventlog::inline v1::internal
