#include "kafka/console/console_server.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "base/checksum.h"
#include "base/error.h"
#include "client/handle_access.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "net/address.h"

namespace eventlog::inline v1::kafka {
namespace {

// Memory limit for the console's connections. A single record can take 100 MB.
constexpr std::size_t kMaxConsoleBytes = std::size_t{256} << 20;
constexpr absl::Duration kMaxConsoleIdle = absl::Minutes(10);

// Returns a port above those that Linux assigns to clients.
uint16_t PreferredPort(const Log& log) {
  const std::string id = internal::HandleAccess::State(log)->log_id().ToBase64();
  return static_cast<uint16_t>(61'000 + internal::Hash64(id) % 4000);
}

}  // namespace

ConsoleServer::ConsoleServer(Log log, std::string proxy_origin)
    : log_(std::move(log)),
      console_(&loop_, internal::HandleAccess::State(log_), nullptr),
      http_(&loop_, {.routes = console_.Routes(),
                     .max_idle = kMaxConsoleIdle,
                     .proxy_origin = std::move(proxy_origin)}) {}

ConsoleServer::~ConsoleServer() { loop_.Close(); }

absl::StatusOr<std::unique_ptr<ConsoleServer>> ConsoleServer::Start(Log log,
                                                                    const std::string& listen,
                                                                    const std::string& url,
                                                                    bool allow_local_users) {
  EVENTLOG_ASSIGN_OR_RETURN(std::string proxy_origin, ProxyOrigin(url));
  EVENTLOG_ASSIGN_OR_RETURN(net::Address address,
                            net::ParseAddress(listen.empty() ? "127.0.0.1:0" : listen));
  if (!net::CheckProtected(address, {}, /*insecure_plaintext=*/false, "").ok()) {
    return internal::MakeError(
        ErrorReason::kInvalidOption,
        fmt::format("other machines may reach {}, and the console has no authentication: listen on "
                    "127.0.0.1 and forward the port with `ssh -L`",
                    address.ToString()));
  }
  std::unique_ptr<ConsoleServer> server;
  EVENTLOG_RETURN_IF_ERROR(net::Loop::Make(
      [&] { server.reset(new ConsoleServer(std::move(log), std::move(proxy_origin))); }));
  net::FrameServerOptions sockets;
  sockets.host = address.host;
  sockets.port = address.port;
  sockets.max_memory_bytes = kMaxConsoleBytes;
  sockets.max_idle = kMaxConsoleIdle;
  sockets.private_to = server->log_.options().directory;
  if (allow_local_users) sockets.private_to.reset();
  sockets.http = &server->http_;
  const auto refuse = [](const net::Peer& /*peer*/, const net::PinnedBytes& /*frame*/,
                         net::FrameServer::Reply reply) { reply(std::nullopt); };
  if (listen.empty()) sockets.port = PreferredPort(server->log_);
  auto bound = net::FrameServer::Listen(&server->loop_, sockets, refuse);
  if (!bound.ok() && listen.empty()) {
    sockets.port = 0;
    bound = net::FrameServer::Listen(&server->loop_, sockets, refuse);
  }
  EVENTLOG_ASSIGN_OR_RETURN(server->sockets_, std::move(bound));
  address.port = server->sockets_->port();
  server->address_ = address.ToString();
  EVENTLOG_RETURN_IF_ERROR(server->loop_.Start());
  return server;
}

}  // namespace eventlog::inline v1::kafka
