#include "os/posix/socket_calls.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/no_cancellation.h"
#include "io/absolute_path.h"
#include "os/posix/descriptor.h"
#include "os/posix/file_calls.h"

namespace eventlog::inline v1::internal {
namespace {

// macOS cannot set these when it creates the socket. Its sendmsg(2) may block despite MSG_DONTWAIT,
// and its default buffers have only 8 KiB.
int ConfigureSocket(int fd) {
  if (fd < 0) return fd;
  const int buffer_bytes = 256 << 10;
  fcntl(fd, F_SETFD, FD_CLOEXEC);
  fcntl(fd, F_SETFL, O_NONBLOCK);
  for (const int buffer : {SO_SNDBUF, SO_RCVBUF}) {
    setsockopt(fd, SOL_SOCKET, buffer, &buffer_bytes, sizeof buffer_bytes);
  }
  return fd;
}

}  // namespace

int NewSocketDescriptor(int family) {
  return NewDescriptor([family] { return ConfigureSocket(socket(family, SOCK_STREAM, 0)); });
}

int AcceptDescriptor(int listening_fd) {
  return NewDescriptor([=] {
    // Without a free descriptor, accept(2) would drop the connection instead of leaving it pending.
    const int probe = OpenPlaceholder();
    if (probe < 0) return -1;
    close(probe);
    return ConfigureSocket(accept(listening_fd, nullptr, nullptr));
  });
}

LocalSocket::Peer PeerOf(int socket_fd) {
  auto user = static_cast<uid_t>(-1);
  gid_t group = 0;
  getpeereid(socket_fd, &user, &group);
  pid_t process = -1;
  socklen_t bytes = sizeof process;
  getsockopt(socket_fd, SOL_LOCAL, LOCAL_PEERPID, &process, &bytes);
  return {process, user};
}

ssize_t SendMessage(int socket_fd, const msghdr& message) {
  const NoCancellation no_cancellation;
  const ssize_t sent = sendmsg(socket_fd, &message, MSG_NOSIGNAL);
  if (sent < 0 && (errno == ENOBUFS || errno == ENOMEM)) errno = EIO;  // a part may have been sent
  return sent;
}

ssize_t ReceiveMessage(int socket_fd, msghdr* message) {
  const NoCancellation no_cancellation;
  const ssize_t got = recvmsg(socket_fd, message, MSG_DONTWAIT);
  // If no descriptor is free, the kernel discards the passed one and fails, but keeps the bytes.
  if (got >= 0 || (errno != EMSGSIZE && errno != EMFILE)) return got;
  return recvmsg(socket_fd, message, MSG_DONTWAIT);
}

bool RecvDiscardsDescriptors() { return false; }

bool CanShortenPaths(int /*directory_fd*/) { return true; }

// Uses a symbolic link to the socket's directory, in a new directory that no other user can change.
int WithShortPath(int /*directory_fd*/, const std::string& path,
                  absl::FunctionRef<int(const std::string&)> use) {
  char temporary[] = "/tmp/eventlog-XXXXXX";  // $TMPDIR is itself long
  if (mkdtemp(temporary) == nullptr) return -1;
  const std::size_t slash = path.rfind('/');
  const std::string alias = std::string(temporary) + "/log";
  int result = symlink(AbsolutePath(path.substr(0, slash)).c_str(), alias.c_str());
  if (result == 0) result = use(alias + path.substr(slash));
  const int error = errno;
  unlink(alias.c_str());
  rmdir(temporary);
  errno = error;
  return result;
}

int PollFor(absl::Span<pollfd> descriptors, absl::Duration timeout) {
  for (pollfd& each : descriptors) {
    if (each.events == 0) each.events = POLLHUP;  // otherwise the descriptor is ignored
  }
  const absl::Duration bounded =
      absl::Ceil(std::min(timeout, absl::Hours(100)), absl::Milliseconds(1));
  const NoCancellation no_cancellation;
  return poll(descriptors.data(), static_cast<nfds_t>(descriptors.size()),
              static_cast<int>(absl::ToInt64Milliseconds(bounded)));
}

}  // namespace eventlog::inline v1::internal
