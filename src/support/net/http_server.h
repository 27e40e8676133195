// Serves HTTP/1.1 connections. It has no listening socket: a FrameServer (net/frame_server.h)
// accepts the connections and passes them to it.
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

// How a client stands to a loopback address that has no login.
enum class LocalAccess {
  kOther,     // it has connected to another kind of address
  kUser,      // it is admitted, but may be a browser that runs a foreign page
  kStranger,  // it belongs to another user, and may use only routes that check a token
};

struct HttpServerOptions {
  std::vector<HttpRoute> routes = {};
  absl::Duration max_idle = absl::InfiniteDuration();  // a connection idle for this long is closed
  // Verifies a client's credentials. Called on the loop thread, and must call `then` on that
  // thread, now or later. If null, authentication is disabled.
  std::function<void(std::string user, std::string password,
                     absl::AnyInvocable<void(bool is_right)> then)>
      check_password = {};
  absl::Duration max_login = absl::InfiniteDuration();  // authentication timeout
  // The public DNS names of this host. Browser requests from a page that was loaded under any other
  // public name are rejected. With LocalAccess::kUser, so are all requests for such a name.
  std::vector<std::string> host_names = {};
  // If a proxy is in front of the server, the Origin header that browsers send for the proxy's
  // pages, such as "https://log.example".
  std::string proxy_origin = {};
};

// All methods must be called on the loop thread.
class HttpServer {
 public:
  // `loop` must outlive the server and all its replies.
  HttpServer(Loop* loop, HttpServerOptions options);
  // Closes all connections. HttpReply callbacks that are called afterwards do nothing.
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Takes over the connection of a client at `host`. `begin` holds the bytes that were already read
  // from the connection. The memory for its request bodies is reserved from `memory`.
  void Serve(std::unique_ptr<Link> link, std::string host, LocalAccess access,
             std::string_view begin, const std::shared_ptr<RequestMemory>& memory);

  struct State;  // shared with the connections, which may outlive this object

 private:
  const std::shared_ptr<State> state_;
};

}  // namespace eventlog::inline v1::net
