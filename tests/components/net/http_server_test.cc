// Tests the HTTP server from a client's point of view.
#include "net/http_server.h"

#include <atomic>
#include <optional>
#include <thread>

#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "net/frame_server.h"
#include "support/catch.h"
#include "support/socket.h"

namespace eventlog::net {
namespace {

constexpr std::size_t kMaxBytes = 1 << 20;

// Runs an HTTP server with the given routes on a local port.
class HttpPort {
 public:
  explicit HttpPort(HttpServerOptions options) : http_(&loop_, std::move(options)) {
    FrameServerOptions port = {.host = "127.0.0.1"};
    port.max_memory_bytes = kMaxBytes;
    port.http = &http_;
    frames_ = *FrameServer::Listen(&loop_, port, [](const Peer&, const PinnedBytes&, auto) {});
    address_ = "127.0.0.1:" + std::to_string(frames_->port());
    thread_ = std::thread([this] { loop_.Run(); });
  }
  explicit HttpPort(std::vector<HttpRoute> routes)
      : HttpPort(HttpServerOptions{.routes = std::move(routes)}) {}
  ~HttpPort() {
    loop_.Stop();
    thread_.join();
    loop_.FinishBlocking();
  }
  HttpPort(const HttpPort&) = delete;
  HttpPort& operator=(const HttpPort&) = delete;

  const std::string& address() const { return address_; }

 private:
  Loop loop_;
  HttpServer http_;
  std::unique_ptr<FrameServer> frames_;
  std::string address_;
  std::thread thread_;
};

// Returns a route that echoes the wildcard values and the body.
HttpRoute Echo(const std::string& method, const std::string& path) {
  return {method, path, [](const HttpRequest& request, HttpReply reply) {
            reply({.body = absl::StrJoin(request.names, "+") + request.body,
                   .content_type = "text/plain"});
          }};
}

struct Got {
  int status = 0;
  std::string head = {};
  std::string body = {};
};

// Reads one response that has a Content-Length.
Got ReadResponse(test::Socket* client, bool has_body = true) {
  Got got;
  got.head = client->ReadUntil("\r\n\r\n");
  REQUIRE(got.head.starts_with("HTTP/1.1 "));
  got.status = std::stoi(got.head.substr(9));
  constexpr std::string_view kLength = "Content-Length: ";
  const std::size_t length = got.head.find(kLength);
  REQUIRE(length != std::string::npos);
  if (has_body) got.body = client->Read(std::stoul(got.head.substr(length + kLength.size())));
  return got;
}

Got Ask(const HttpPort& port, const std::string& request) {
  test::Socket client(port.address());
  client.Write(request);
  return ReadResponse(&client);
}

}  // namespace

TEST_CASE("an HTTP connection serves pipelined requests in order", "[net]") {
  const HttpPort port({Echo("POST", "/a"), Echo("GET", "/topics/*")});
  test::Socket client(port.address());
  const std::string first = "POST /a HTTP/1.1\r\nHost: b\r\ncontent-length:\t3 \r\n\r\nabc";
  const std::string chunked =
      "POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nde\r\n1\r\nf\r\n0\r\n\r\n";
  client.Write(first + chunked + "GET /topics/x%2Fy HTTP/1.1\r\n\r\n");
  CHECK(ReadResponse(&client).body == "abc");
  CHECK(ReadResponse(&client).body == "def");
  CHECK(ReadResponse(&client).body == "x/y");
  for (const char byte : first) client.Write({&byte, 1});
  CHECK(ReadResponse(&client).body == "abc");
  client.Write("GET /topics/z HTTP/1.1\r\nConnection: close\r\n\r\n");
  const Got last = ReadResponse(&client);
  CHECK(last.body == "z");
  CHECK_THAT(last.head, Catch::Contains("Connection: close"));
  CHECK(client.IsClosed());
}

TEST_CASE("the HTTP server matches routes by method and path, and otherwise returns 404 or 405",
          "[net]") {
  const HttpPort port({Echo("GET", "/a"), Echo("POST", "/a"), Echo("GET", "/topics/*")});
  test::Socket client(port.address());
  client.Write("HEAD /topics/abc HTTP/1.1\r\n\r\n");
  CHECK_THAT(ReadResponse(&client, /*has_body=*/false).head, Catch::Contains("Content-Length: 3"));
  client.Write("DELETE /a HTTP/1.1\r\n\r\n");
  const Got refused = ReadResponse(&client);
  CHECK(refused.status == 405);
  CHECK_THAT(refused.head, Catch::Contains("Allow: GET, HEAD, POST\r\n"));
  for (const std::string path : {"/", "/A", "/a/", "/topics/", "/topics/a/b", "/topics/%"}) {
    INFO(path);
    client.Write("GET " + path + " HTTP/1.1\r\n\r\n");
    CHECK(ReadResponse(&client).status == 404);
  }
}

TEST_CASE("an HTTP request body is limited by the port's memory budget", "[net]") {
  const HttpPort port({Echo("POST", "/a")});
  const std::string body(kMaxBytes, 'x');
  test::Socket client(port.address());
  client.Write("POST /a HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: " +
               std::to_string(body.size()) + "\r\n\r\n");
  CHECK(client.ReadUntil("\r\n\r\n") == "HTTP/1.1 100 Continue\r\n\r\n");
  client.Write(body);
  CHECK(ReadResponse(&client).body == body);
  client.Write("POST /a HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: " +
               std::to_string(body.size() + 1) + "\r\n\r\n");
  CHECK(ReadResponse(&client).status == 413);
  CHECK(client.IsClosed());
  const std::string chunk = "80000\r\n" + std::string(0x80000, 'x') + "\r\n";
  CHECK(Ask(port, "POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + chunk + chunk +
                      "1\r\nx\r\n0\r\n\r\n")
            .status == 413);
  CHECK(Ask(port, "GET / HTTP/1.1\r\nA: " + std::string(70'000, 'x')).status == 431);
}

TEST_CASE("an HTTP route may have several wildcards", "[net]") {
  const HttpPort port({Echo("GET", "/a/*/b/*"), Echo("GET", "/a/*/c")});
  CHECK(Ask(port, "GET /a/x%2Fy/b/z HTTP/1.1\r\n\r\n").body == "x/y+z");
  CHECK(Ask(port, "GET /a/x/c HTTP/1.1\r\n\r\n").body == "x");
  for (const std::string path : {"/a/x/b/", "/a//b/z", "/a/x/b/z/", "/a/x/y/c", "/a/x"}) {
    INFO(path);
    CHECK(Ask(port, "GET " + path + " HTTP/1.1\r\n\r\n").status == 404);
  }
}

TEST_CASE("an HTTP route rejects a body longer than its max_body_bytes", "[net]") {
  HttpRoute route = Echo("POST", "/a");
  route.max_body_bytes = 3;
  const HttpPort port({route});
  CHECK(Ask(port, "POST /a HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc").body == "abc");
  CHECK(Ask(port, "POST /a HTTP/1.1\r\nContent-Length: 4\r\n\r\n").status == 413);
  CHECK(Ask(port, "POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nabcd\r\n0\r\n\r\n")
            .status == 413);
}

TEST_CASE("an HTTP request smuggling attempt gets status 400 and closes the connection", "[net]") {
  const HttpPort port({Echo("POST", "/a")});
  for (const std::string trick :
       {"POST /a HTTP/1.1\r\nContent-Length: 0\r\nContent-Length: 20\r\n\r\n",
        "POST /a HTTP/1.1\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
        "POST /a HTTP/1.1\nHost: a\n\n", "POST /a HTTP/1.1\r\nA: b\r\n c: d\r\n\r\n",
        "POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\n\n"}) {
    INFO(trick);
    test::Socket client(port.address());
    client.Write(trick + "POST /a HTTP/1.1\r\n\r\n");
    CHECK(ReadResponse(&client).status == 400);
    CHECK(client.IsClosed());
  }
}

TEST_CASE("the HTTP server rejects cross-origin requests", "[net]") {
  const HttpPort port({Echo("GET", "/a")});
  const auto from = [&port](const std::string& method, const std::string& headers) {
    return Ask(port, method + " /a HTTP/1.1\r\n" + headers + "\r\n\r\n").status;
  };
  CHECK(from("GET", "Host: any-name:9092") == 200);
  CHECK(from("GET", "Host: broker:9092\r\nOrigin: http://broker:9092") == 200);
  CHECK(from("GET", "Host: Broker\r\nOrigin: http://broker:80") == 200);
  CHECK(from("GET", "Host: broker\r\nOrigin: https://broker") == 200);  // via a TLS proxy
  CHECK(from("GET", "Host: broker:9092\r\nOrigin: http://broker:9093") == 403);
  CHECK(from("GET", "Host: broker:9092\r\nOrigin: http://broker") == 403);
  CHECK(from("GET", "Host: broker:9092\r\nOrigin: http://evil.example:9092") == 403);
  CHECK(from("GET", "Host: broker:9092\r\nOrigin: null") == 403);
  CHECK(from("GET", "Host: evil.example:9092\r\nOrigin: http://evil.example:9092") == 403);
  CHECK(from("GET", "Host: 127.0.0.1:9092\r\nOrigin: http://127.0.0.1:9092") == 200);
  CHECK(from("GET", "Host: [::1]:9092\r\nOrigin: http://[::1]:9092") == 200);
  CHECK(from("GET", "Origin: http://broker:9092") == 403);
  CHECK(from("OPTIONS",
             "Host: broker\r\nOrigin: http://evil\r\n"
             "Access-Control-Request-Method: POST") == 403);
}

TEST_CASE("the HTTP server accepts same-origin requests that pass through a proxy", "[net]") {
  const HttpPort port({.routes = {Echo("GET", "/a")}, .proxy_origin = "http://log.example"});
  const auto from = [&port](const std::string& headers) {
    return Ask(port, "GET /a HTTP/1.1\r\nHost: 127.0.0.1:9092\r\n" + headers + "\r\n\r\n").status;
  };
  CHECK(from("Origin: http://log.example") == 200);
  CHECK(from("Origin: http://log.example:8080") == 403);
  CHECK(from("Origin: https://any.example\r\nSec-Fetch-Site: same-origin") == 200);
  CHECK(from("Origin: https://any.example\r\nSec-Fetch-Site: same-site") == 403);
  CHECK(from("Origin: https://any.example\r\nSec-Fetch-Site: cross-site") == 403);
}

TEST_CASE("the HTTP server requires Basic authentication and verifies it once per connection",
          "[net]") {
  std::atomic<int> checks = 0;
  HttpServerOptions options = {
      .routes = {{"GET", "/me", [](const HttpRequest& request, HttpReply reply) {
                    reply({.body = request.user});
                  }}}};
  options.check_password = [&checks](const auto& user, const auto& password, auto then) {
    ++checks;
    then(user == "alice" && password == "has:a colon");
  };
  const HttpPort port(std::move(options));
  const std::string ask = "GET /me HTTP/1.1\r\n";
  test::Socket client(port.address());
  for (const std::string wrong :
       {"", "Authorization:\r\n", "Authorization: Bearer abc\r\n", "Authorization: Basic !\r\n",
        "Authorization: Basic YWxpY2U=\r\n"}) {
    INFO(wrong);
    client.Write(ask + wrong + "\r\n");
    const Got refused = ReadResponse(&client);
    CHECK(refused.status == 401);
    CHECK_THAT(refused.head, Catch::Contains("WWW-Authenticate: Basic"));
  }
  CHECK(checks == 0);
  for (int i = 0; i < 2; ++i) {
    client.Write(ask + "Authorization: Basic YWxpY2U6aGFzOmEgY29sb24=\r\n\r\n");
    CHECK(ReadResponse(&client).body == "alice");
  }
  CHECK(checks == 1);
  client.Write(ask + "\r\n");
  CHECK(ReadResponse(&client).status == 401);
  client.Write(ask + "Authorization: Basic YWxpY2U6d3Jvbmc=\r\n\r\n");
  CHECK(ReadResponse(&client).status == 401);
  CHECK(client.IsClosed());
}

TEST_CASE("an HTTP route with its own authorization bypasses the login and the origin check",
          "[net]") {
  HttpRoute open = Echo("POST", "/open");
  open.refuse = [](const HttpRequest& head) -> std::optional<HttpResponse> {
    if (head.Header("key") != nullptr) return std::nullopt;
    return HttpError(401, "no key");
  };
  open.headers = {{"For-All", "1"}};
  HttpServerOptions options = {.routes = {open, Echo("POST", "/a")}};
  options.check_password = [](const auto&, const auto&, auto then) { then(false); };
  const HttpPort port(std::move(options));
  const std::string page = "Host: a\r\nOrigin: http://another.example\r\n";
  test::Socket client(port.address());
  client.Write("POST /open HTTP/1.1\r\nKey: 1\r\nContent-Length: 1\r\n" + page + "\r\nx");
  const Got let_in = ReadResponse(&client);
  CHECK(let_in.body == "x");
  CHECK_THAT(let_in.head, Catch::Contains("For-All: 1"));
  client.Write("POST /a HTTP/1.1\r\n\r\n");
  const Got stranger = ReadResponse(&client);
  CHECK(stranger.status == 401);
  CHECK_THAT(stranger.head, !Catch::Contains("For-All"));
  // The server rejects the request without waiting for its body.
  client.Write("POST /open HTTP/1.1\r\nContent-Length: 1000\r\n" + page + "\r\n");
  const Got refused = ReadResponse(&client);
  CHECK(refused.body == R"({"error":"no key"})");
  CHECK_THAT(refused.head, Catch::Contains("For-All: 1"));
  CHECK(client.IsClosed());
}

TEST_CASE("an HTTP handler may reply later and from another thread", "[net]") {
  std::thread other;
  const HttpPort port({{"GET", "/later",
                        [&other](const HttpRequest&, HttpReply reply) {
                          other = std::thread([reply = std::move(reply)]() mutable {
                            absl::SleepFor(absl::Milliseconds(20));
                            reply({.status = 202, .body = "done"});
                          });
                        }},
                       {"GET", "/never", [](const HttpRequest&, const HttpReply&) {}}});
  test::Socket waits(port.address());
  waits.Write("GET /later HTTP/1.1\r\n\r\n");
  CHECK(Ask(port, "GET /never HTTP/1.1\r\n\r\n").status == 500);
  const Got got = ReadResponse(&waits);
  CHECK(got.status == 202);
  CHECK(got.body == "done");
  other.join();
}

TEST_CASE("a streamed HTTP response is produced only as fast as the client reads it", "[net]") {
  std::atomic<int> pieces = 0;
  auto lives = std::make_shared<int>();
  const std::weak_ptr<int> alive = lives;
  const HttpPort port({{"GET", "/stream", [&pieces, &lives](const HttpRequest&, HttpReply reply) {
                          HttpResponse response = {.content_type = "text/plain"};
                          response.more = [&pieces, lives = std::move(lives)](HttpSendPiece send) {
                            send(std::string(1 << 20, static_cast<char>('a' + pieces++ % 26)));
                          };
                          reply(std::move(response));
                        }}});
  {
    test::Socket client(port.address());
    client.Write("GET /stream HTTP/1.1\r\n\r\n");
    CHECK_THAT(client.ReadUntil("\r\n\r\n"), Catch::Contains("Transfer-Encoding: chunked"));
    CHECK(client.Read(10) == "100000\r\naa");
    int before = -1;
    while (before != pieces) {  // until the socket buffers are full
      before = pieces;
      absl::SleepFor(absl::Milliseconds(100));
    }
    CHECK(pieces < 20);
    client.Read(std::size_t{20} << 20);
    CHECK(pieces >= 20);
  }
  for (int i = 0; i < 1000 && !alive.expired(); ++i) absl::SleepFor(absl::Milliseconds(10));
  CHECK(alive.expired());
}

TEST_CASE("an idle HTTP stream is destroyed when its client disconnects", "[net]") {
  auto lives = std::make_shared<HttpSendPiece>();
  const std::weak_ptr<HttpSendPiece> alive = lives;
  const HttpPort port({{"GET", "/waits", [&lives](const HttpRequest&, HttpReply reply) {
                          HttpResponse response;
                          response.more = [lives = std::move(lives)](HttpSendPiece send) {
                            *lives = std::move(send);
                          };
                          reply(std::move(response));
                        }}});
  {
    test::Socket client(port.address());
    client.Write("GET /waits HTTP/1.1\r\n\r\n");
    client.ReadUntil("\r\n\r\n");
    CHECK_FALSE(alive.expired());
  }
  for (int i = 0; i < 1000 && !alive.expired(); ++i) absl::SleepFor(absl::Milliseconds(10));
  CHECK(alive.expired());
}

TEST_CASE("an empty chunk ends a streamed HTTP response", "[net]") {
  const HttpPort port({{"GET", "/ab", [](const HttpRequest&, HttpReply reply) {
                          HttpResponse response;
                          response.more = [left = 2](HttpSendPiece send) mutable {
                            send(left-- > 0 ? "ab" : "");
                          };
                          reply(std::move(response));
                        }}});
  test::Socket client(port.address());
  client.Write("GET /ab HTTP/1.1\r\n\r\n");
  CHECK_THAT(client.ReadUntil("\r\n0\r\n\r\n"),
             Catch::EndsWith("\r\n\r\n2\r\nab\r\n2\r\nab\r\n0\r\n\r\n"));
  client.Write("GET /ab HTTP/1.0\r\n\r\n");
  CHECK_THAT(client.ReadAll(), Catch::EndsWith("\r\n\r\nabab"));
}

TEST_CASE("the HTTP server promptly closes the idle connection of a client with minimal headers",
          "[net]") {
  const HttpPort port({Echo("GET", "/a")});
  test::Socket client(port.address());
  client.Write("GET /a HTTP/1.1\r\nHost: a\r\n\r\n");
  const absl::Time before = absl::Now();
  CHECK_FALSE(client.ReadAll().empty());
  CHECK(absl::Now() - before < absl::Seconds(5));
}

}  // namespace eventlog::net
