#include "io/event_fd.h"

#include <errno.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cstdint>
#include <utility>

#include "base/error.h"
#include "base/no_cancellation.h"
#include "os/posix/descriptor.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<EventFd> EventFd::Create() {
  const int fd = NewDescriptor([] { return eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK); });
  if (fd < 0) return ErrnoError(errno, "eventfd", "for ReadyFd");
  return EventFd(fd, fd);
}

EventFd::EventFd(EventFd&& other) noexcept
    : fd_(std::exchange(other.fd_, -1)), write_fd_(std::exchange(other.write_fd_, -1)) {}

EventFd::~EventFd() {
  if (fd_ >= 0) CloseDescriptor(fd_);
}

void EventFd::Raise() {
  const uint64_t one = 1;
  const NoCancellation no_cancellation;
  static_cast<void>(!write(write_fd_, &one, sizeof one));
}

void EventFd::Lower() {
  uint64_t count = 0;
  const NoCancellation no_cancellation;
  static_cast<void>(!read(fd_, &count, sizeof count));
}

}  // namespace eventlog::inline v1::internal
