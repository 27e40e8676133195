// Serves the console and nothing else.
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
  // Listens on an address of this machine alone, because nobody has to log in: "127.0.0.1:0" for
  // any free port. `url` is where a proxy has it; empty: nowhere. InvalidArgument (kInvalidOption):
  // one of them is wrong. FailedPrecondition: the port is taken. ResourceExhausted: no descriptor
  // or thread is left.
  static absl::StatusOr<std::unique_ptr<ConsoleServer>> Start(Log log, const std::string& listen,
                                                              const std::string& url);
  // Closes all connections. Waits for requests that read the log.
  ~ConsoleServer();
  ConsoleServer(const ConsoleServer&) = delete;
  ConsoleServer& operator=(const ConsoleServer&) = delete;

  const std::string& address() const { return address_; }  // "127.0.0.1:8080"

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
