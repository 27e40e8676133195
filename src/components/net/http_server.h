// Serves the connections of a port whose clients speak HTTP 1.1. Whoever listens there hands them
// over (net/frame_server.h).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "net/http_message.h"
#include "net/link.h"
#include "net/loop.h"
#include "net/request_memory.h"

namespace eventlog::inline v1::net {

struct HttpServerOptions {
  std::vector<HttpRoute> routes = {};
  absl::Duration max_idle = absl::InfiniteDuration();  // closes connections without a request
  // Called on the loop's thread with what a client sends to log in. It calls `then` there too, now
  // or later. Null: nobody has to log in.
  std::function<void(std::string user, std::string password,
                     absl::AnyInvocable<void(bool is_right)> then)>
      check_password = {};
  absl::Duration max_login = absl::InfiniteDuration();  // closes connections of strangers
  // The name by which others know this host. Pages of other names may not send anything.
  std::string host_name = {};
  // What browsers call the origin of its pages where a proxy changes that: "https://log.example".
  std::string proxy_origin = {};
};

// All of its functions are for the loop's thread.
class HttpServer {
 public:
  // `loop` must outlive it, and all replies.
  HttpServer(Loop* loop, HttpServerOptions options);
  // Closes all connections. Later replies do nothing.
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Takes over a client at this address that has sent these first bytes. Its requests take part of
  // `memory`.
  void Serve(std::unique_ptr<Link> link, std::string host, std::string_view begin,
             const std::shared_ptr<RequestMemory>& memory);

  struct State;  // of the connections too, which may outlive this object

 private:
  const std::shared_ptr<State> state_;
};

}  // namespace eventlog::inline v1::net
