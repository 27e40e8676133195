#include "net/listener.h"

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <cerrno>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "eventlog/status_macros.h"
#include "net/address.h"
#include "net/socket.h"
#include "net/tcp_link.h"
#include "net/tls.h"

namespace eventlog::inline v1::net {
namespace {

using asio::ip::tcp;

// A client with an IPv4 address has this one, also if it has come by a socket for IPv6.
std::string HostOf(const asio::ip::address& address) {
  const bool is_mapped = address.is_v6() && address.to_v6().is_v4_mapped();
  return is_mapped ? asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()).to_string()
                   : address.to_string();
}

// Those of IPv4 first.
absl::StatusOr<std::set<tcp::endpoint>> EndpointsOf(Loop* loop, const std::string& host,
                                                    uint16_t port) {
  std::error_code error;
  const auto found = tcp::resolver(loop->context())
                         .resolve(host, std::to_string(port), tcp::resolver::passive, error);
  if (error) return absl::InvalidArgumentError(host + ": " + error.message());
  std::set<tcp::endpoint> endpoints;
  for (const auto& each : found) endpoints.insert(each.endpoint());
  // Many machines give their own name an address that is only for themselves.
  std::error_code is_name;
  asio::ip::make_address(host, is_name);
  const auto reachable = std::find_if(endpoints.begin(), endpoints.end(), [](const auto& endpoint) {
    return !endpoint.address().is_loopback();
  });
  const bool is_local = reachable == endpoints.end();
  if (is_name && is_local != (host == kLocalhost)) {
    const tcp::endpoint& wrong = is_local ? *endpoints.begin() : *reachable;
    return absl::InvalidArgumentError(host + " is " + wrong.address().to_string() +
                                      " here, which other machines " +
                                      (is_local ? "do not reach" : "may reach"));
  }
  return endpoints;
}

// A socket that waits for clients.
class Door : public std::enable_shared_from_this<Door> {
 public:
  Door(Loop* loop, std::shared_ptr<asio::ssl::context> tls, Listener::Accept accept)
      : loop_(loop), tls_(std::move(tls)), accept_(std::move(accept)), acceptor_(loop->context()) {}

  std::error_code Open(const tcp::endpoint& endpoint) {
    std::error_code error = OpenSocket(endpoint.protocol(), &acceptor_);
    if (!error) acceptor_.set_option(tcp::acceptor::reuse_address(true), error);
    if (!error) acceptor_.non_blocking(true, error);
    if (!error) acceptor_.bind(endpoint, error);
    if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
    return error;
  }
  uint16_t port() const { return acceptor_.local_endpoint().port(); }
  void Wait() {
    acceptor_.async_wait(tcp::acceptor::wait_read, [weak = weak_from_this()](std::error_code) {
      if (const auto door = weak.lock()) door->AcceptAll();
    });
  }

 private:
  void AcceptAll() {
    std::error_code error;
    while (!error || error == asio::error::connection_aborted) {  // by the client
      tcp::socket client(loop_->context());
      error = AcceptSocket(&acceptor_, &client);
      if (!error) Admit(std::move(client));
    }
    if (error == asio::error::would_block) return Wait();
    // Without a free descriptor the connection stays in the queue.
    constexpr absl::Duration kPause = absl::Milliseconds(50);
    again_ = loop_->After(kPause, [this] { Wait(); });
  }
  void Admit(tcp::socket client) const {
    std::error_code error;
    const tcp::endpoint remote = client.remote_endpoint(error);
    const tcp::endpoint local = error ? tcp::endpoint() : client.local_endpoint(error);
    if (error) return;  // it has gone
    client.set_option(tcp::no_delay(true), error);
    client.non_blocking(true, error);
    accept_(MakeTcpLink(std::move(client), tls_),
            {HostOf(remote.address()), HostOf(local.address()), local.port()});
  }

  Loop* const loop_;
  const std::shared_ptr<asio::ssl::context> tls_;
  const Listener::Accept accept_;
  tcp::acceptor acceptor_;
  std::unique_ptr<Loop::Planned> again_;
};

struct TcpListener final : Listener {
  uint16_t port() const override { return doors.front()->port(); }

  // Opens a door for each of the endpoints that this machine has.
  std::error_code Open(const std::set<tcp::endpoint>& endpoints,
                       absl::FunctionRef<std::shared_ptr<Door>()> make_door) {
    doors.clear();
    std::error_code missing;
    for (tcp::endpoint endpoint : endpoints) {
      if (endpoint.port() == 0 && !doors.empty()) endpoint.port(port());
      std::shared_ptr<Door> door = make_door();
      const std::error_code error = door->Open(endpoint);
      if (!error) {
        doors.push_back(std::move(door));
      } else if (error.value() == EADDRNOTAVAIL || error.value() == EAFNOSUPPORT) {
        missing = error;
      } else {
        return error;
      }
    }
    return doors.empty() ? missing : std::error_code();
  }

  std::vector<std::shared_ptr<Door>> doors;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Listener>> Listener::Listen(Loop* loop, const Options& options,
                                                           Accept accept) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto tls, ServerTls(options.tls, options.clients_log_in));
  EVENTLOG_ASSIGN_OR_RETURN(const auto endpoints, EndpointsOf(loop, options.host, options.port));
  auto listener = std::make_unique<TcpListener>();
  // A port that was free at the first address may be taken at the next.
  int tries = options.port == 0 ? 10 : 1;
  std::error_code error;
  do {
    error = listener->Open(endpoints, [&] { return std::make_shared<Door>(loop, tls, accept); });
  } while (error == asio::error::address_in_use && --tries > 0);
  if (error) {
    return absl::FailedPreconditionError("cannot listen on " + options.host + ":" +
                                         std::to_string(options.port) + ": " + error.message());
  }
  for (const auto& door : listener->doors) door->Wait();
  return listener;
}

}  // namespace eventlog::inline v1::net
