// HTTP/1.1 requests, responses and routes.
#pragma once

#include <cstddef>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"

namespace eventlog::inline v1::net {

struct HttpRequest {
  using Fields = std::vector<std::pair<std::string, std::string>>;

  std::string method = {};              // "POST"
  std::string path = {};                // "/topics/orders", without the query string
  std::vector<std::string> names = {};  // wildcard values: "orders" for the route "/topics/*"
  Fields parameters = {};               // decoded query parameters
  Fields headers = {};                  // names are in lower case
  std::string body = {};
  std::string user = {};  // authenticated user; empty if authentication is disabled
  std::string host = {};  // the numeric address of the client

  // Returns the first header with this lower-case name, or null.
  const std::string* Header(std::string_view header) const;
};

// Sends one chunk of a streamed response. An empty chunk ends the response. Call once, from any
// thread.
using HttpSendPiece = absl::AnyInvocable<void(std::string piece)>;

struct HttpResponse {
  int status = 200;
  std::string body = {};
  std::string content_type = "application/json";
  HttpRequest::Fields headers = {};  // additional headers
  // Produces the next chunk of a streamed response, and must pass it to `send`, now or later.
  // Called on the loop thread each time all previous chunks have been written, so chunks do not
  // pile up for a slow client. Destroyed if the client disconnects. If null, `body` is the whole
  // response.
  absl::AnyInvocable<void(HttpSendPiece send)> more = {};
};

// Returns a JSON error response. `why` must not contain characters that JSON has to escape.
HttpResponse HttpError(int status, std::string_view why);

// A function like HttpError.
using HttpErrorFormat = HttpResponse (*)(int status, std::string_view why);

// Returns the user and password of a header such as "Basic bmFtZTpwYXNzd29yZA==", or nullopt if it
// is not valid Basic authentication.
std::optional<std::pair<std::string, std::string>> ParseBasic(std::string_view authorization);

// Sends the response to a request. Call once, from any thread.
using HttpReply = absl::AnyInvocable<void(HttpResponse response)>;

struct HttpRoute {
  std::string method = {};  // "GET" also matches HEAD
  std::string path = {};    // "/faults", or "/topics/*", where * matches one path segment
  // Called on the loop thread, so it must not block. May reply asynchronously.
  std::function<void(HttpRequest request, HttpReply reply)> handler = {};
  // A request with a longer body is rejected. So is one whose body exceeds the server's memory
  // limit.
  std::size_t max_body_bytes = std::numeric_limits<std::size_t>::max();
  // Authorizes a request from its request line and headers, before the body is read. Returns an
  // error response, or nullopt to accept the request. Called on the loop thread. If set, the server
  // skips its own authentication and cross-origin checks for this route.
  std::function<std::optional<HttpResponse>(const HttpRequest& head)> refuse = {};
  HttpRequest::Fields headers = {};  // added to every response, including errors
  bool allows_trailing_slash = false;
  // Formats the server's own errors, such as 404 and 413, for all paths that have the same first
  // segment as `path`. A route without a method matches no request, and only sets this format.
  HttpErrorFormat error_format = HttpError;
};

HttpErrorFormat FindErrorFormat(const std::vector<HttpRoute>& routes, std::string_view path);

// Returns the route that matches the request, and sets the request's `names`. If none matches,
// returns null and stores the error response in `*refusal`.
const HttpRoute* FindRoute(const std::vector<HttpRoute>& routes, HttpRequest* request,
                           HttpResponse* refusal);

}  // namespace eventlog::inline v1::net
