#include "os/posix/socket_calls.h"

#include "base/no_cancellation.h"
#include "fmt/format.h"
#include "io/file_identity.h"
#include "os/posix/descriptor.h"
#include "os/posix/timespec.h"

namespace eventlog::inline v1::internal {
namespace {

std::string PathOfDescriptor(int fd) { return fmt::format("/proc/self/fd/{}", fd); }

}  // namespace

int NewSocketDescriptor(int family) {
  return NewDescriptor([family] { return socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0); });
}

int AcceptDescriptor(int listening_fd) {
  return NewDescriptor(
      [listening_fd] { return accept4(listening_fd, nullptr, nullptr, SOCK_CLOEXEC); });
}

LocalSocket::Peer PeerOf(int socket_fd) {
  ucred credentials = {.pid = 0, .uid = static_cast<uid_t>(-1), .gid = 0};
  socklen_t bytes = sizeof credentials;
  getsockopt(socket_fd, SOL_SOCKET, SO_PEERCRED, &credentials, &bytes);
  return {credentials.pid, credentials.uid};
}

ssize_t SendMessage(int socket_fd, const msghdr& message) {
  const NoCancellation no_cancellation;
  return sendmsg(socket_fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
}

ssize_t ReceiveMessage(int socket_fd, msghdr* message) {
  const NoCancellation no_cancellation;
  return recvmsg(socket_fd, message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
}

bool RecvDiscardsDescriptors() { return true; }

bool CanShortenPaths(int directory_fd) {
  return IdentityOf(PathOfDescriptor(directory_fd)).has_value();
}

int WithShortPath(int directory_fd, const std::string& path,
                  absl::FunctionRef<int(const std::string&)> use) {
  return use(PathOfDescriptor(directory_fd) + path.substr(path.rfind('/')));
}

int PollFor(absl::Span<pollfd> descriptors, absl::Duration timeout) {
  const timespec time = TimespecOf(timeout);
  const NoCancellation no_cancellation;
  return ppoll(descriptors.data(), descriptors.size(),
               timeout == absl::InfiniteDuration() ? nullptr : &time, nullptr);
}

}  // namespace eventlog::inline v1::internal
