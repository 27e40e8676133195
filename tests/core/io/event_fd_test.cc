#include "io/event_fd.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "absl/status/status.h"
#include "base/error.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::internal {
namespace {

bool IsReadable(int fd) {
  pollfd polled{fd, POLLIN, 0};
  return poll(&polled, 1, 0) == 1;
}

TEST_CASE("an EventFd is readable between Raise and Lower", "[io]") {
  auto event = test::Must(EventFd::Create());
  CHECK_FALSE(IsReadable(event.fd()));
  event.Lower();
  CHECK_FALSE(IsReadable(event.fd()));
  event.Raise();
  event.Raise();
  CHECK(IsReadable(event.fd()));
  CHECK(IsReadable(event.fd()));
  event.Lower();
  CHECK_FALSE(IsReadable(event.fd()));
}

TEST_CASE("an EventFd is close-on-exec and is closed by its last owner", "[io]") {
  int fd = -1;
  {
    auto event = test::Must(EventFd::Create());
    const EventFd moved = std::move(event);
    fd = moved.fd();
    CHECK((fcntl(fd, F_GETFD) & FD_CLOEXEC) != 0);
  }
  CHECK(fcntl(fd, F_GETFD) == -1);
}

TEST_CASE("EventFd::Create returns ResourceExhausted at the descriptor limit", "[io]") {
  rlimit before{};
  REQUIRE(getrlimit(RLIMIT_NOFILE, &before) == 0);
  const int lowest_free = dup(0);
  REQUIRE(lowest_free >= 0);
  close(lowest_free);
  // Warm up UndefinedBehaviorSanitizer, whose first check of the formatting code needs a
  // descriptor.
  CHECK_FALSE(ErrnoError(EMFILE, "eventfd", "").ok());
  const rlimit none{static_cast<rlim_t>(lowest_free), before.rlim_max};
  REQUIRE(setrlimit(RLIMIT_NOFILE, &none) == 0);
  const absl::Status refused = EventFd::Create().status();
  REQUIRE(setrlimit(RLIMIT_NOFILE, &before) == 0);
  CHECK(absl::IsResourceExhausted(refused));
}

}  // namespace
}  // namespace eventlog::internal
