// Tells which user of this machine is at the other end of a loopback connection. A log's files are
// private to its user, so a port without a login must not open them to everyone.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "net/asio.h"

namespace eventlog::inline v1::net {

// Returns root, this process's user, and the owner of `directory` if that exists.
std::set<uint32_t> OwnUsers(const std::string& directory);

// Returns the user ID of the open TCP socket with these two addresses, in this network namespace.
// For a listening socket, `remote` has port 0. Fails with NotFound if no process has such a socket
// open, and otherwise if the system cannot tell: only Linux can, through sock_diag(7).
absl::StatusOr<uint32_t> UserOfSocket(const asio::ip::tcp::endpoint& local,
                                      const asio::ip::tcp::endpoint& remote);

}  // namespace eventlog::inline v1::net
