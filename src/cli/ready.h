// Helpers for polling a file descriptor, which another process may have set to O_NONBLOCK.
#pragma once

namespace eventlog::inline v1::cli {

// Waits until a read (POLLIN) or write (POLLOUT) on `fd` would succeed or fail without blocking,
// for at most `timeout_ms` (-1: no timeout). Returns false on timeout. A signal may end the wait
// early.
bool WaitUntilReady(int fd, short events, int timeout_ms = -1);

// Returns whether the reader has closed the other end of the pipe or socket `fd`.
bool IsReaderGone(int fd);

}  // namespace eventlog::inline v1::cli
