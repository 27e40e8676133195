// Serves GET /metrics for a process that has no other HTTP server.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "net/frame_server.h"
#include "net/http_server.h"
#include "net/loop.h"

namespace eventlog::inline v1::net {

// Has its own thread, and neither TLS nor authentication.
class MetricsServer {
 public:
  // `private_to` is as in FrameServerOptions. `metrics` returns the Prometheus text, and must not
  // block. Fails like ParseAddress, FrameServer::Listen and Loop::Start.
  static absl::StatusOr<std::unique_ptr<MetricsServer>> Start(const std::string& listen,
                                                              std::optional<std::string> private_to,
                                                              std::function<std::string()> metrics);
  ~MetricsServer() { loop_.Close(); }

  const std::string& address() const { return address_; }

 private:
  explicit MetricsServer(std::function<std::string()> metrics);

  Loop loop_;
  HttpServer http_;
  std::unique_ptr<FrameServer> sockets_;
  std::string address_;
};

}  // namespace eventlog::inline v1::net
