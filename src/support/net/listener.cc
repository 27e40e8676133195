#include "net/listener.h"

#include <algorithm>
#include <cerrno>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "net/address.h"
#include "net/asio.h"
#include "net/local_users.h"
#include "net/socket.h"
#include "net/tcp_link.h"
#include "net/tls.h"

namespace eventlog::inline v1::net {
namespace {

using asio::ip::tcp;

// Formats an address. An IPv4 client is reported as IPv4 even if it connected to an IPv6 socket.
std::string HostOf(const asio::ip::address& address) {
  const bool is_mapped = address.is_v6() && address.to_v6().is_v4_mapped();
  return is_mapped ? asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()).to_string()
                   : address.to_string();
}

// Resolves the host. IPv4 endpoints sort first.
absl::StatusOr<std::set<tcp::endpoint>> EndpointsOf(Loop* loop, const std::string& host,
                                                    uint16_t port) {
  std::error_code error;
  const auto found = tcp::resolver(loop->context())
                         .resolve(host, std::to_string(port), tcp::resolver::passive, error);
  if (error) return absl::InvalidArgumentError(host + ": " + error.message());
  std::set<tcp::endpoint> endpoints;
  for (const auto& each : found) endpoints.insert(each.endpoint());
  // Reject a host name other than localhost that resolves only to loopback addresses, as the own
  // name of many machines does. Also reject localhost if it resolves to a non-loopback address.
  std::error_code is_name;
  asio::ip::make_address(host, is_name);
  const auto reachable = std::find_if(endpoints.begin(), endpoints.end(), [](const auto& endpoint) {
    return !endpoint.address().is_loopback();
  });
  const bool is_local = reachable == endpoints.end();
  if (is_name && is_local != (host == kLocalhost)) {
    const tcp::endpoint& wrong = is_local ? *endpoints.begin() : *reachable;
    return absl::InvalidArgumentError(host + " resolves to " + wrong.address().to_string() +
                                      ", which other machines " +
                                      (is_local ? "cannot reach" : "may reach"));
  }
  return endpoints;
}

// A listening socket.
class ListenSocket : public std::enable_shared_from_this<ListenSocket> {
 public:
  // Without `users`, no client is a stranger.
  ListenSocket(Loop* loop, std::shared_ptr<asio::ssl::context> tls, std::set<uint32_t> users,
               Listener::Accept accept)
      : loop_(loop),
        tls_(std::move(tls)),
        users_(std::move(users)),
        accept_(std::move(accept)),
        acceptor_(loop->context()) {}

  std::error_code Open(const tcp::endpoint& endpoint) {
    std::error_code error = OpenSocket(endpoint.protocol(), &acceptor_);
    if (!error) acceptor_.set_option(tcp::acceptor::reuse_address(true), error);
    if (!error) acceptor_.non_blocking(true, error);
    if (!error) acceptor_.bind(endpoint, error);
    if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
    return error;
  }
  uint16_t port() const { return acceptor_.local_endpoint().port(); }
  absl::Status CheckIdentifiesUsers() const {
    const tcp::endpoint local = acceptor_.local_endpoint();
    const absl::Status found =
        users_.empty() ? absl::OkStatus() : UserOfSocket(local, {local.protocol(), 0}).status();
    if (found.ok()) return found;
    return internal::MakeError(
        ErrorReason::kInvalidOption,
        fmt::format("cannot tell which user connects to port {} ({}): set the option "
                    "allow_local_users (--allow-local-users) to admit every user of this machine",
                    local.port(), internal::ToStd(found.message())));
  }
  void Wait() {
    acceptor_.async_wait(tcp::acceptor::wait_read, [weak = weak_from_this()](std::error_code) {
      if (const auto listen_socket = weak.lock()) listen_socket->AcceptAll();
    });
  }

 private:
  void AcceptAll() {
    std::error_code error;
    while (!error || error == asio::error::connection_aborted) {  // aborted by the client
      tcp::socket client(loop_->context());
      error = AcceptSocket(&acceptor_, &client);
      if (!error) Admit(std::move(client));
    }
    if (error == asio::error::would_block) return Wait();
    // Accepting failed, for example because the process is out of file descriptors. The connection
    // remains in the listen backlog, so retry after a pause.
    constexpr absl::Duration kPause = absl::Milliseconds(50);
    again_ = loop_->After(kPause, [this] { Wait(); });
  }
  void Admit(tcp::socket client) const {
    std::error_code error;
    const tcp::endpoint remote = client.remote_endpoint(error);
    const tcp::endpoint local = error ? tcp::endpoint() : client.local_endpoint(error);
    if (error) return;  // the client has disconnected
    client.set_option(tcp::no_delay(true), error);
    client.non_blocking(true, error);
    accept_(MakeTcpLink(std::move(client), tls_),
            {HostOf(remote.address()), HostOf(local.address()), local.port(),
             IsStranger(remote, local)});
  }
  bool IsStranger(const tcp::endpoint& client, const tcp::endpoint& server) const {
    if (users_.empty()) return false;
    const absl::StatusOr<uint32_t> user = UserOfSocket(client, server);
    return !user.ok() || !users_.contains(*user);
  }

  Loop* const loop_;
  const std::shared_ptr<asio::ssl::context> tls_;
  const std::set<uint32_t> users_;
  const Listener::Accept accept_;
  tcp::acceptor acceptor_;
  std::unique_ptr<Loop::Planned> again_;
};

struct TcpListener final : Listener {
  uint16_t port() const override { return listen_sockets.front()->port(); }

  // Opens a listening socket for each endpoint that exists on this machine.
  std::error_code Open(const std::set<tcp::endpoint>& endpoints,
                       absl::FunctionRef<std::shared_ptr<ListenSocket>()> make_socket) {
    listen_sockets.clear();
    std::error_code missing;
    for (tcp::endpoint endpoint : endpoints) {
      if (endpoint.port() == 0 && !listen_sockets.empty()) endpoint.port(port());
      std::shared_ptr<ListenSocket> listen_socket = make_socket();
      const std::error_code error = listen_socket->Open(endpoint);
      if (!error) {
        listen_sockets.push_back(std::move(listen_socket));
      } else if (error.value() == EADDRNOTAVAIL || error.value() == EAFNOSUPPORT) {
        missing = error;
      } else {
        return error;
      }
    }
    return listen_sockets.empty() ? missing : std::error_code();
  }

  std::vector<std::shared_ptr<ListenSocket>> listen_sockets;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Listener>> Listener::Listen(Loop* loop, const Options& options,
                                                           Accept accept) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto tls, ServerTls(options.tls, options.clients_log_in));
  EVENTLOG_ASSIGN_OR_RETURN(const auto endpoints, EndpointsOf(loop, options.host, options.port));
  const auto users = options.private_to.transform(OwnUsers).value_or(std::set<uint32_t>());
  auto listener = std::make_unique<TcpListener>();
  // If the port is 0, retry: the port that the kernel picked for the host's first address may be in
  // use on its other addresses.
  int tries = options.port == 0 ? 10 : 1;
  std::error_code error;
  do {
    error = listener->Open(
        endpoints, [&] { return std::make_shared<ListenSocket>(loop, tls, users, accept); });
  } while (error == asio::error::address_in_use && --tries > 0);
  if (error) {
    return absl::FailedPreconditionError("cannot listen on " + options.host + ":" +
                                         std::to_string(options.port) + ": " + error.message());
  }
  EVENTLOG_RETURN_IF_ERROR(listener->listen_sockets.front()->CheckIdentifiesUsers());
  for (const auto& listen_socket : listener->listen_sockets) listen_socket->Wait();
  return listener;
}

}  // namespace eventlog::inline v1::net
