// Implements EventFd with a pipe.
#include "io/event_fd.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/error.h"
#include "base/no_cancellation.h"
#include "os/posix/descriptor.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<EventFd> EventFd::Create() {
  int ends[] = {-1, -1};
  const int read_end = NewDescriptor([&ends] { return pipe(ends) == 0 ? ends[0] : -1; });
  EventFd created(read_end, read_end < 0 ? ends[1] : NewDescriptor([&ends] { return ends[1]; }));
  for (const int fd : {created.fd_, created.write_fd_}) {
    if (fd < 0 || fcntl(fd, F_SETFD, FD_CLOEXEC) != 0 || fcntl(fd, F_SETFL, O_NONBLOCK) != 0) {
      return ErrnoError(errno, "create a pipe", "for ReadyFd");
    }
  }
  return created;
}

EventFd::EventFd(EventFd&& other) noexcept
    : fd_(std::exchange(other.fd_, -1)), write_fd_(std::exchange(other.write_fd_, -1)) {}

EventFd::~EventFd() {
  if (fd_ >= 0) CloseDescriptor(fd_);
  if (write_fd_ >= 0) CloseDescriptor(write_fd_);
}

void EventFd::Raise() {
  const NoCancellation no_cancellation;
  static_cast<void>(!write(write_fd_, "", 1));
}

void EventFd::Lower() {
  char bytes[256];
  const NoCancellation no_cancellation;
  while (read(fd_, bytes, sizeof bytes) == std::ssize(bytes)) continue;
}

}  // namespace eventlog::inline v1::internal
