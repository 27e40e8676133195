// An HTTP server that serves only the console.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "eventlog/log.h"
#include "kafka/console/console.h"
#include "net/frame_server.h"
#include "net/http_server.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

class ConsoleServer {
 public:
  // Listens on `listen`, which must be a loopback address because no login is required.
  // "127.0.0.1:0" picks a free port, and "" prefers one that depends on the log's ID, so that links
  // stay valid. `url` is the console's proxy URL, or empty without a proxy.
  // `allow_local_users` is as in KafkaServerOptions.
  // Fails with InvalidArgument (kInvalidOption) if either argument is invalid, FailedPrecondition
  // if the port is in use, and ResourceExhausted if the process is out of file descriptors or
  // threads.
  static absl::StatusOr<std::unique_ptr<ConsoleServer>> Start(Log log, const std::string& listen,
                                                              const std::string& url,
                                                              bool allow_local_users);
  // Closes all connections, and waits for the requests that are still reading the log.
  ~ConsoleServer();
  ConsoleServer(const ConsoleServer&) = delete;
  ConsoleServer& operator=(const ConsoleServer&) = delete;

  // Returns the listening address, such as "127.0.0.1:8080".
  const std::string& address() const { return address_; }

 private:
  ConsoleServer(Log log, std::string proxy_origin);

  const Log log_;
  net::Loop loop_;
  Console console_;
  net::HttpServer http_;
  std::unique_ptr<net::FrameServer> sockets_;
  std::string address_;
};

}  // namespace eventlog::inline v1::kafka
