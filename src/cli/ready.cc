#include "cli/ready.h"

#include <poll.h>

namespace eventlog::inline v1::cli {

bool WaitUntilReady(int fd, short events, int timeout_ms) {
  pollfd wanted = {.fd = fd, .events = events, .revents = 0};
  return poll(&wanted, 1, timeout_ms) != 0;
}

bool IsReaderGone(int fd) {
  pollfd wanted = {.fd = fd, .events = 0, .revents = 0};
  return poll(&wanted, 1, 0) > 0 && (wanted.revents & (POLLERR | POLLHUP)) != 0;
}

}  // namespace eventlog::inline v1::cli
