#include "io/local_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <system_error>

#include "absl/container/fixed_array.h"
#include "base/error.h"
#include "base/no_cancellation.h"
#include "fmt/format.h"
#include "io/durable_file.h"
#include "os/posix/descriptor.h"
#include "os/posix/posix_path_error.h"
#include "os/posix/retry_on_eintr.h"
#include "os/posix/socket_calls.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kMaxAddressBytes = sizeof(sockaddr_un::sun_path) - 1;

// Calls bind(2) or connect(2).
template <typename Call>
int CallWithAddress(Call call, int fd, const DirectoryHandle& directory, const std::string& path) {
  const NoCancellation no_cancellation;
  const auto use = [&](const std::string& short_path) {
    sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    short_path.copy(address.sun_path, kMaxAddressBytes);
    return call(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address);
  };
  return path.size() <= kMaxAddressBytes ? use(path) : WithShortPath(directory.fd(), path, use);
}

// Sets *got to what recv(2) would return. Returns the descriptor that was passed with the bytes, or
// -1 if there is none or the descriptor limit is reached.
int ReceiveDescriptor(int socket_fd, absl::Span<char> bytes, ssize_t* got) {
  return NewDescriptor([&] {
    iovec place = {bytes.data(), bytes.size()};
    // Room for one descriptor. If the peer passes more, Linux closes the others.
    alignas(cmsghdr) char control[CMSG_LEN(sizeof(int))];
    msghdr message = {};
    message.msg_iov = &place;
    message.msg_iovlen = 1;
    message.msg_control = control;
    message.msg_controllen = sizeof control;
    *got = ReceiveMessage(socket_fd, &message);
    if (*got < 0) return -1;
    errno = 0;  // so that RetryOnEintr does not retry if no descriptor was passed
    const cmsghdr* const header = CMSG_FIRSTHDR(&message);
    int fd = -1;
    if (header != nullptr && header->cmsg_type == SCM_RIGHTS &&
        header->cmsg_len == sizeof control) {
      std::memcpy(&fd, CMSG_DATA(header), sizeof fd);
      fcntl(fd, F_SETFD, FD_CLOEXEC);
    }
    return fd;
  });
}

absl::StatusOr<LocalSocket> NewLocalSocket(const std::string& path) {
  OwnedDescriptor fd(NewSocketDescriptor(AF_UNIX));
  if (fd.get() < 0 || fcntl(fd.get(), F_SETFL, O_NONBLOCK) != 0) {
    return ErrnoError(errno == ENOBUFS ? ENOMEM : errno, "create a socket for", path);
  }
  return LocalSocket(std::move(fd));
}

// Pauses after a system call that would otherwise be retried at once, and fail again.
void PauseAfterShortage() { UncancellableSleep(absl::Milliseconds(1)); }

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

LocalSocket::Peer LocalSocket::peer() const { return PeerOf(fd()); }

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
  return BytesMoved(fd(), RetryOnEintr([&] { return SendMessage(fd(), message); }));
}

std::optional<std::size_t> LocalSocket::Receive(absl::Span<char> bytes,
                                                std::optional<OwnedDescriptor>* descriptor) {
  if (descriptor == nullptr && RecvDiscardsDescriptors()) {
    return BytesMoved(
        fd(), RetryOnEintr([&] { return recv(fd(), bytes.data(), bytes.size(), MSG_DONTWAIT); }));
  }
  ssize_t got = 0;
  OwnedDescriptor received(ReceiveDescriptor(fd(), bytes, &got));
  if (received.get() >= 0 && descriptor != nullptr) descriptor->emplace(std::move(received));
  return BytesMoved(fd(), got);
}

absl::StatusOr<SocketEndpoint> SocketEndpoint::Find(const std::string& path) {
  EVENTLOG_ASSIGN_OR_RETURN(DirectoryHandle directory,
                            DirectoryHandle::Open(ParentDirectory(path)));
  if (path.size() > kMaxAddressBytes && !CanShortenPaths(directory.fd())) {
    return MakeError(
        ErrorReason::kInvalidOption,
        fmt::format("{} has {} bytes, but a socket path is limited to {} unless /proc is mounted",
                    path, path.size(), kMaxAddressBytes));
  }
  return SocketEndpoint(std::move(directory), path);
}

absl::StatusOr<LocalSocket> SocketEndpoint::Listen() const {
  EVENTLOG_ASSIGN_OR_RETURN(LocalSocket socket, NewLocalSocket(path_));
  Remove();
  if (CallWithAddress(bind, socket.fd(), directory_, path_) == 0 &&
      listen(socket.fd(), SOMAXCONN) == 0) {
    return socket;
  }
  if (errno != EPERM && !IsUnsupported(errno)) {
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
  if (CallWithAddress(connect, socket.fd(), directory_, path_) == 0) return socket;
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

void WaitForAny(absl::Span<Awaited> descriptors, absl::Duration timeout) {
  absl::FixedArray<pollfd> polled(descriptors.size());
  for (std::size_t i = 0; i < polled.size(); ++i) {
    polled[i] = {descriptors[i].fd, 0, 0};
    if ((descriptors[i].events & Awaited::kRead) != 0) polled[i].events |= POLLIN;
    if ((descriptors[i].events & Awaited::kWrite) != 0) polled[i].events |= POLLOUT;
  }
  const int ready = PollFor(absl::MakeSpan(polled), std::max(timeout, absl::ZeroDuration()));
  if (ready < 0 && errno != EINTR) PauseAfterShortage();
  for (std::size_t i = 0; i < polled.size(); ++i) descriptors[i].is_ready = polled[i].revents != 0;
}

}  // namespace eventlog::inline v1::internal
