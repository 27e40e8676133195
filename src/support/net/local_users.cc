#include "net/local_users.h"

#include <unistd.h>

#ifdef __linux__
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>
#endif

#include <cerrno>
#include <cstring>

#include "io/owned_descriptor.h"
#include "os/posix/descriptor.h"
#include "os/posix/file_owner.h"

namespace eventlog::inline v1::net {

std::set<uint32_t> OwnUsers(const std::string& directory) {
  std::set<uint32_t> users = {0, geteuid()};
  if (const auto owner = internal::OwnerOfFile(directory)) users.insert(*owner);
  return users;
}

#ifdef __linux__
namespace {

using asio::ip::tcp;

void CopyAddress(const tcp::endpoint& endpoint, void* to) {
  const auto copy = [to](const auto& bytes) { std::memcpy(to, bytes.data(), bytes.size()); };
  const asio::ip::address address = endpoint.address();
  address.is_v4() ? copy(address.to_v4().to_bytes()) : copy(address.to_v6().to_bytes());
}

}  // namespace

absl::StatusOr<uint32_t> UserOfSocket(const tcp::endpoint& local, const tcp::endpoint& remote) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request = {};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = static_cast<uint8_t>(local.protocol().family());
  request.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = request.body.id;
  id.idiag_sport = htons(local.port());
  id.idiag_dport = htons(remote.port());
  CopyAddress(local, id.idiag_src);
  CopyAddress(remote, id.idiag_dst);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  struct {
    nlmsghdr header;
    union {
      inet_diag_msg found;
      nlmsgerr failure;
    };
  } reply = {};
  const internal::OwnedDescriptor kernel(internal::NewDescriptor(
      [] { return socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG); }));
  // The kernel has queued its reply when `send` returns.
  if (kernel.get() < 0 || send(kernel.get(), &request, sizeof request, 0) < 0 ||
      recv(kernel.get(), &reply, sizeof reply, MSG_DONTWAIT) < 0) {
    return absl::ErrnoToStatus(errno, "sock_diag");
  }
  if (reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) {
    return absl::ErrnoToStatus(-reply.failure.error, "sock_diag");
  }
  // The kernel reports root for a socket that its process has closed, but no inode. For a socket
  // that no longer exists, it may report one that listens on the same port.
  if (reply.found.idiag_inode == 0 || reply.found.id.idiag_dport != id.idiag_dport) {
    return absl::NotFoundError("sock_diag: the socket is closed");
  }
  return reply.found.idiag_uid;
}
#else
absl::StatusOr<uint32_t> UserOfSocket(const asio::ip::tcp::endpoint& /*local*/,
                                      const asio::ip::tcp::endpoint& /*remote*/) {
  return absl::UnimplementedError("only Linux has sock_diag");
}
#endif

}  // namespace eventlog::inline v1::net
