#include "io/poller.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>

#include <algorithm>

#include "base/error.h"
#include "base/no_cancellation.h"
#include "io/owned_descriptor.h"
#include "os/posix/descriptor.h"
#include "os/posix/timespec.h"

namespace eventlog::inline v1::internal {
namespace {

bool ControlEpoll(int epoll, int operation, int fd, uint32_t events, uint64_t id = 0) {
  epoll_event event = {.events = events, .data = {.u64 = id}};
  return epoll_ctl(epoll, operation, fd, &event) == 0;
}

int NewEpollDescriptor() {
  return NewDescriptor([] { return epoll_create1(EPOLL_CLOEXEC); });
}

int NewTimerDescriptor() {
  return NewDescriptor([] { return timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK); });
}

}  // namespace

struct Poller::State {
  OwnedDescriptor epoll;
  OwnedDescriptor standby;  // watches epoll
  OwnedDescriptor timer;
};

absl::StatusOr<Poller> Poller::Create() {
  OwnedDescriptor epoll(NewEpollDescriptor());
  OwnedDescriptor standby(epoll.get() < 0 ? -1 : NewEpollDescriptor());
  OwnedDescriptor timer(standby.get() < 0 ? -1 : NewTimerDescriptor());
  if (timer.get() < 0 ||
      !ControlEpoll(epoll.get(), EPOLL_CTL_ADD, timer.get(), EPOLLIN | EPOLLET, kTimerId) ||
      !ControlEpoll(standby.get(), EPOLL_CTL_ADD, epoll.get(), EPOLLONESHOT)) {
    // ENOSPC means that the user has reached fs.epoll.max_user_watches, not that the disk is full.
    return ErrnoError(errno == ENOSPC ? ENOMEM : errno, "create", "an epoll instance");
  }
  return Poller(
      std::make_shared<State>(State{std::move(epoll), std::move(standby), std::move(timer)}));
}

bool Poller::Arm(const Awaited& descriptor, uint64_t id) {
  uint32_t events = EPOLLONESHOT;
  if ((descriptor.events & Awaited::kRead) != 0) events |= EPOLLIN;
  if ((descriptor.events & Awaited::kWrite) != 0) events |= EPOLLOUT;
  return ControlEpoll(state_->epoll.get(), EPOLL_CTL_MOD, descriptor.fd, events, id) ||
         ControlEpoll(state_->epoll.get(), EPOLL_CTL_ADD, descriptor.fd, events, id);
}

void Poller::SetStandby(bool is_enabled) {
  ControlEpoll(state_->standby.get(), EPOLL_CTL_MOD, state_->epoll.get(),
               is_enabled ? EPOLLIN | EPOLLONESHOT : EPOLLONESHOT);
}

void Poller::AwaitStandby() {
  epoll_event event;
  const NoCancellation no_cancellation;
  epoll_wait(state_->standby.get(), &event, 1, -1);
}

void Poller::SetTimer(absl::Duration delay) {
  itimerspec time = {};  // zero disarms the timer
  if (delay != absl::InfiniteDuration()) {
    time.it_value = TimespecOf(std::max(delay, absl::Nanoseconds(1)));
  }
  timerfd_settime(state_->timer.get(), 0, &time, nullptr);
}

Poller::Ids Poller::Wait(bool blocks) {
  epoll_event events[kMaxEvents];
  const NoCancellation no_cancellation;
  const int count = epoll_wait(state_->epoll.get(), events, kMaxEvents, blocks ? -1 : 0);
  Ids ids;
  for (int i = 0; i < count; ++i) ids.push_back(uint64_t{events[i].data.u64});
  return ids;
}

}  // namespace eventlog::inline v1::internal
