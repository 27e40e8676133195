#include "io/local_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <system_error>

#include "absl/time/clock.h"
#include "base/error.h"
#include "fmt/format.h"
#include "io/descriptor.h"
#include "io/durable_file.h"
#include "io/file_identity.h"
#include "io/posix_path_error.h"
#include "io/retry_on_eintr.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kMaxAddressBytes = sizeof(sockaddr_un::sun_path) - 1;

// Calls bind(2) or connect(2).
template <typename Call>
int CallWithAddress(Call call, int fd, const std::string& path) {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, kMaxAddressBytes);
  return call(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address);
}

absl::StatusOr<LocalSocket> NewLocalSocket(const std::string& path) {
  OwnedDescriptor fd(NewSocketDescriptor(AF_UNIX));
  if (fd.get() < 0 || fcntl(fd.get(), F_SETFL, O_NONBLOCK) != 0) {
    return ErrnoError(errno == ENOBUFS ? ENOMEM : errno, "create a socket for", path);
  }
  return LocalSocket(std::move(fd));
}

// Pauses after a system call that would otherwise be retried at once, and fail again.
void PauseAfterShortage() { absl::SleepFor(absl::Milliseconds(1)); }

std::optional<std::size_t> BytesMoved(int fd, ssize_t result) {
  if (result > 0) return static_cast<std::size_t>(result);
  if (result == 0) return std::nullopt;
  if (errno == EAGAIN) return 0;
  if (errno == ENOBUFS || errno == ENOMEM) {
    PauseAfterShortage();
    return 0;
  }
  // Some errors, such as ETOOMANYREFS, leave the connection open. Both sides would then wait for a
  // message that was never sent.
  shutdown(fd, SHUT_RDWR);
  return std::nullopt;
}

}  // namespace

LocalSocket::Peer LocalSocket::peer() const {
  ucred credentials = {.pid = 0, .uid = static_cast<uid_t>(-1), .gid = 0};
  socklen_t bytes = sizeof credentials;
  getsockopt(fd(), SOL_SOCKET, SO_PEERCRED, &credentials, &bytes);
  return {credentials.pid, credentials.uid};
}

absl::StatusOr<LocalSocket> LocalSocket::Accept() {
  OwnedDescriptor accepted(AcceptDescriptor(fd()));
  if (accepted.get() < 0) return ErrnoError(errno, "accept", "a guest");
  return LocalSocket(std::move(accepted));
}

std::optional<std::size_t> LocalSocket::Send(std::string_view bytes, int descriptor) {
  iovec place = {const_cast<char*>(bytes.data()), bytes.size()};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof descriptor)] = {};
  msghdr message = {};
  message.msg_iov = &place;
  message.msg_iovlen = 1;
  if (descriptor >= 0) {
    message.msg_control = control;
    message.msg_controllen = sizeof control;
    cmsghdr* const header = CMSG_FIRSTHDR(&message);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    header->cmsg_len = CMSG_LEN(sizeof descriptor);
    std::memcpy(CMSG_DATA(header), &descriptor, sizeof descriptor);
  }
  return BytesMoved(
      fd(), RetryOnEintr([&] { return sendmsg(fd(), &message, MSG_DONTWAIT | MSG_NOSIGNAL); }));
}

std::optional<std::size_t> LocalSocket::Receive(absl::Span<char> bytes,
                                                std::optional<OwnedDescriptor>* descriptor) {
  if (descriptor == nullptr) {
    return BytesMoved(
        fd(), RetryOnEintr([&] { return recv(fd(), bytes.data(), bytes.size(), MSG_DONTWAIT); }));
  }
  ssize_t got = 0;
  const int received = ReceiveDescriptor(fd(), bytes, &got);
  if (received >= 0) descriptor->emplace(received);
  return BytesMoved(fd(), got);
}

absl::StatusOr<SocketEndpoint> SocketEndpoint::Find(const std::string& path) {
  EVENTLOG_ASSIGN_OR_RETURN(DirectoryHandle directory,
                            DirectoryHandle::Open(ParentDirectory(path)));
  if (path.size() <= kMaxAddressBytes) return SocketEndpoint(std::move(directory), path, path);
  const std::string by_number = fmt::format("/proc/self/fd/{}", directory.fd());
  if (!IdentityOf(by_number).has_value()) {
    return MakeError(
        ErrorReason::kInvalidOption,
        fmt::format("{} has {} bytes, but a socket path is limited to {} unless /proc is mounted",
                    path, path.size(), kMaxAddressBytes));
  }
  return SocketEndpoint(std::move(directory), path, by_number + path.substr(path.rfind('/')));
}

absl::StatusOr<LocalSocket> SocketEndpoint::Listen() const {
  EVENTLOG_ASSIGN_OR_RETURN(LocalSocket socket, NewLocalSocket(path_));
  Remove();
  if (CallWithAddress(bind, socket.fd(), address_) == 0 && listen(socket.fd(), SOMAXCONN) == 0) {
    return socket;
  }
  if (errno != EOPNOTSUPP && errno != EPERM && errno != ENOSYS && errno != EINVAL) {
    return PathError(errno, "listen at", path_);
  }
  return MakeError(
      ErrorReason::kNotOnThisFileSystem,
      fmt::format(
          "{}: the file system does not support Unix sockets, which a shared log requires: {}",
          path_, std::generic_category().message(errno)));
}

absl::StatusOr<LocalSocket> SocketEndpoint::Connect() const {
  EVENTLOG_ASSIGN_OR_RETURN(LocalSocket socket, NewLocalSocket(path_));
  if (CallWithAddress(connect, socket.fd(), address_) == 0) return socket;
  const int error = errno;
  // The last three mean that something else is at the path. The owner will replace it.
  if (error == ECONNREFUSED || error == EPROTOTYPE || error == ENOTSOCK || error == ELOOP) {
    return absl::NotFoundError("no process is listening at " + path_);
  }
  if (error == ENOBUFS) return ErrnoError(ENOMEM, "connect to", path_);
  if (error == EAGAIN) return absl::UnavailableError("too many pending connections at " + path_);
  if (error != EACCES && error != EPERM) return PathError(error, "connect to", path_);
  return absl::PermissionDeniedError(
      fmt::format("connect to {}: {}; a security module such as SELinux may be blocking "
                  "connections to the owner process",
                  path_, std::generic_category().message(error)));
}

void WaitForAny(absl::Span<pollfd> descriptors, absl::Duration timeout) {
  for (pollfd& each : descriptors) each.revents = 0;
  const timespec time = absl::ToTimespec(std::max(timeout, absl::ZeroDuration()));
  const int ready = ppoll(descriptors.data(), descriptors.size(),
                          timeout == absl::InfiniteDuration() ? nullptr : &time, nullptr);
  if (ready < 0 && errno != EINTR) PauseAfterShortage();
}

}  // namespace eventlog::inline v1::internal
