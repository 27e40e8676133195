// The socket operations that each POSIX system implements differently. They report errors in errno,
// and create descriptors as NewDescriptor does.
#pragma once

#include <poll.h>
#include <sys/socket.h>

#include <string>

#include "absl/functional/function_ref.h"
#include "io/local_socket.h"

namespace eventlog::inline v1::internal {

// Creates a stream socket(2). `family`: AF_INET, AF_INET6 or AF_UNIX.
int NewSocketDescriptor(int family);
// Accepts the next pending connection of a listening socket.
int AcceptDescriptor(int listening_fd);
LocalSocket::Peer PeerOf(int socket_fd);

// sendmsg(2) without blocking or SIGPIPE. After ENOBUFS or ENOMEM, nothing was sent.
ssize_t SendMessage(int socket_fd, const msghdr& message);
// recvmsg(2) without blocking. Sets the close-on-exec flag of a passed descriptor, if it can.
ssize_t ReceiveMessage(int socket_fd, msghdr* message);
// Whether recv(2) is known to close a descriptor that was passed with the bytes.
bool RecvDiscardsDescriptors();

// For a socket whose `path` is too long for an address, in the open directory `directory_fd`:
// returns whether it can have a shorter alias, and calls `use` with that alias.
bool CanShortenPaths(int directory_fd);
int WithShortPath(int directory_fd, const std::string& path,
                  absl::FunctionRef<int(const std::string&)> use);

// poll(2), which also reports a hangup if `events` is 0. `timeout` must not be negative.
int PollFor(absl::Span<pollfd> descriptors, absl::Duration timeout);

}  // namespace eventlog::inline v1::internal
