// Requests and answers of HTTP 1.1, and who answers which.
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
  std::string path = {};                // "/topics/orders", without what follows a question mark
  std::vector<std::string> names = {};  // "orders", where the route is "/topics/*"
  Fields parameters = {};               // what follows the question mark, decoded
  Fields headers = {};                  // their names in lower case
  std::string body = {};
  std::string user = {};  // who has logged in. Empty: nobody has to
  std::string host = {};  // the numeric address of the client

  // The first header of this name, which is in lower case. Null: there is none.
  const std::string* Header(std::string_view header) const;
};

// Sends a piece of a long answer. An empty one is its end. Call it once, from any thread.
using HttpSendPiece = absl::AnyInvocable<void(std::string piece)>;

struct HttpAnswer {
  int status = 200;
  std::string body = {};
  std::string content_type = "application/json";
  HttpRequest::Fields headers = {};  // more of them
  // For an answer that goes on for long: called on the loop's thread when the client has taken all
  // that was sent, so a slow one takes no memory. It has to call `send` now or later. When the
  // client has gone it is destroyed. Null: the body is all.
  absl::AnyInvocable<void(HttpSendPiece send)> more = {};
};

// An answer that says what is wrong, as JSON. `why` has nothing that JSON would have to escape.
HttpAnswer HttpError(int status, std::string_view why);

// The name and the password of "Basic bmFtZTpwYXNzd29yZA==". nullopt: it is something else.
std::optional<std::pair<std::string, std::string>> ParseBasic(std::string_view authorization);

// Takes the answer to a request. Call it once, from any thread.
using HttpReply = absl::AnyInvocable<void(HttpAnswer answer)>;

struct HttpRoute {
  std::string method = {};  // "GET" is for HEAD too
  std::string path = {};    // "/faults", or "/topics/*", where each * stands for one name
  // Called on the loop's thread, where it must not block. It may reply later.
  std::function<void(HttpRequest request, HttpReply reply)> handler = {};
  // Longer bodies are refused, and those that the port has no memory for.
  std::size_t max_body_bytes = std::numeric_limits<std::size_t>::max();
  // Says by the head alone what is wrong with who asks; nullopt: nothing. Called on the loop's
  // thread. Who may ask is then up to this: nobody logs in, and web pages of all servers may ask.
  std::function<std::optional<HttpAnswer>(const HttpRequest& head)> refuse = {};
  HttpRequest::Fields headers = {};  // of all answers, also of those that refuse a request
};

// Finds who answers the request, and sets its `names`. Otherwise null, and `*refusal` is the
// answer.
const HttpRoute* FindRoute(const std::vector<HttpRoute>& routes, HttpRequest* request,
                           HttpAnswer* refusal);

}  // namespace eventlog::inline v1::net
