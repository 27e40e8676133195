#include "net/metrics_server.h"

#include <utility>

#include "eventlog/status_macros.h"
#include "net/address.h"

namespace eventlog::inline v1::net {
namespace {

constexpr absl::Duration kMaxScraperIdle = absl::Minutes(10);

HttpRoute MetricsRoute(std::function<std::string()> metrics) {
  const auto respond = [metrics = std::move(metrics)](const HttpRequest&, HttpReply reply) {
    reply({.body = metrics(), .content_type = "text/plain; version=0.0.4"});
  };
  return {.method = "GET", .path = "/metrics", .handler = respond, .max_body_bytes = 0};
}

}  // namespace

MetricsServer::MetricsServer(std::function<std::string()> metrics)
    : http_(&loop_, {.routes = {MetricsRoute(std::move(metrics))}, .max_idle = kMaxScraperIdle}) {}

absl::StatusOr<std::unique_ptr<MetricsServer>> MetricsServer::Start(
    const std::string& listen, std::optional<std::string> private_to,
    std::function<std::string()> metrics) {
  EVENTLOG_ASSIGN_OR_RETURN(Address address, ParseAddress(listen));
  std::unique_ptr<MetricsServer> server;
  EVENTLOG_RETURN_IF_ERROR(
      Loop::Make([&] { server.reset(new MetricsServer(std::move(metrics))); }));
  const FrameServerOptions options = {.host = address.host,
                                      .port = address.port,
                                      .max_memory_bytes = 1 << 20,
                                      .max_idle = kMaxScraperIdle,
                                      .private_to = std::move(private_to),
                                      .http = &server->http_};
  const auto reject = [](const Peer&, const PinnedBytes&, FrameServer::Reply reply) {
    reply(std::nullopt);
  };
  EVENTLOG_ASSIGN_OR_RETURN(server->sockets_, FrameServer::Listen(&server->loop_, options, reject));
  address.port = server->sockets_->port();
  server->address_ = address.ToString();
  EVENTLOG_RETURN_IF_ERROR(server->loop_.Start());
  return server;
}

}  // namespace eventlog::inline v1::net
