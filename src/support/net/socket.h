// Creates TCP sockets with close-on-exec set; Asio does not set it on the sockets that it opens.
// Child processes therefore do not inherit them, and the ports and connections close when this
// process exits, even if its children keep running.
#pragma once

#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include "net/asio.h"
#include "os/posix/socket_calls.h"

namespace eventlog::inline v1::net {

// Assigns `fd`, the result of a system call, to a closed Asio socket or acceptor. If `fd` is
// negative, the call has failed, and its errno is returned.
template <typename Socket>
std::error_code TakeDescriptor(const asio::ip::tcp& protocol, int fd, Socket* socket) {
  std::error_code error;
  if (fd < 0) return {errno, asio::error::get_system_category()};
  socket->assign(protocol, fd, error);
  if (error) close(fd);
  return error;
}

template <typename Socket>
std::error_code OpenSocket(const asio::ip::tcp& protocol, Socket* socket) {
  return TakeDescriptor(protocol, internal::NewSocketDescriptor(protocol.family()), socket);
}

// Accepts the next pending connection. The acceptor must be non-blocking. Returns
// asio::error::would_block if no connection is pending.
inline std::error_code AcceptSocket(asio::ip::tcp::acceptor* acceptor,
                                    asio::ip::tcp::socket* socket) {
  std::error_code error;
  const asio::ip::tcp::endpoint endpoint = acceptor->local_endpoint(error);
  if (error) return error;
  const int fd = internal::AcceptDescriptor(acceptor->native_handle());
  return TakeDescriptor(endpoint.protocol(), fd, socket);
}

// Tries to connect a socket to each address in turn until one succeeds.
template <typename Handler>
class Connecting {
 public:
  // The iterator keeps the resolver's results alive.
  using Address = asio::ip::tcp::resolver::results_type::const_iterator;

  Connecting(asio::ip::tcp::socket* socket, Address first, Handler handler)
      : socket_(socket), next_(std::move(first)), handler_(std::move(handler)) {}

  // Tries the next address, or calls the handler. `error` is the result of the attempt on the
  // previous address.
  void operator()(std::error_code error) {
    while (error && error != asio::error::operation_aborted && next_ != Address()) {
      const asio::ip::tcp::endpoint endpoint = (next_++)->endpoint();
      std::error_code ignored;
      socket_->close(ignored);
      error = OpenSocket(endpoint.protocol(), socket_);
      if (!error) return socket_->async_connect(endpoint, std::move(*this));
    }
    handler_(error);
  }

 private:
  asio::ip::tcp::socket* socket_;
  Address next_;
  Handler handler_;
};

// Connects the socket to the first of `addresses` that accepts the connection. Calls the handler
// with the result for the last address tried. If no attempt could be started, the handler is called
// before this function returns. The socket must stay alive until the handler is called. Closing the
// socket cancels the attempt.
template <typename Handler>
void ConnectSocket(asio::ip::tcp::socket* socket,
                   const asio::ip::tcp::resolver::results_type& addresses, Handler handler) {
  Connecting<Handler>(socket, addresses.begin(), std::move(handler))(
      asio::error::make_error_code(asio::error::host_unreachable));
}

}  // namespace eventlog::inline v1::net
