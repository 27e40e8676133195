// Tests which HTTP requests the parser accepts and which it rejects.
#include "net/http_parser.h"

#include "support/catch.h"

namespace eventlog::net {
namespace {

HttpHead Parsed(const std::string& text) {
  HttpHead head;
  REQUIRE(HttpHeadEnd().Find(text) == text.size());
  REQUIRE(ParseHttpHead(text, &head) == 200);
  return head;
}

// Returns the parser's status, or 400 if the head is malformed before its end is found.
int StatusOf(const std::string& lines) {
  const std::string text = lines + "\r\n\r\n";
  HttpHead head;
  return HttpHeadEnd().Find(text).has_value() ? ParseHttpHead(text, &head) : 400;
}

// Decodes a chunked body, fed in pieces of this size. Returns nullopt if it is malformed.
std::optional<std::string> Unchunked(std::string_view text, std::size_t piece) {
  HttpChunks chunks;
  std::string body;
  while (!text.empty()) {
    std::string_view next = text.substr(0, piece);
    const std::size_t before = next.size();
    const HttpChunks::State state = chunks.Read(&next, &body);
    text.remove_prefix(before - next.size());
    if (state == HttpChunks::State::kDone) return body + "|" + std::string(text);
    if (state == HttpChunks::State::kDamaged) return std::nullopt;
  }
  return body + "...";
}

}  // namespace

TEST_CASE("the HTTP parser extracts the method, path, query parameters and headers", "[net]") {
  const HttpHead head = Parsed(
      "POST /topics/a%20b?key=x%26y&flag HTTP/1.1\r\nHOST: broker:9092\r\n"
      "content-LENGTH:\t 12 \t\r\nX-Empty:\r\n\r\n");
  CHECK(head.request.method == "POST");
  CHECK(head.request.path == "/topics/a%20b");
  CHECK(head.request.parameters == HttpRequest::Fields{{"key", "x&y"}, {"flag", ""}});
  CHECK(*head.request.Header("host") == "broker:9092");
  CHECK(head.request.Header("x-empty")->empty());
  CHECK(head.request.Header("accept") == nullptr);
  CHECK(head.body_bytes == 12);
  CHECK(head.keeps_connection);
  CHECK(Parsed("PUT / HTTP/1.1\r\ntransfer-encoding: Chunked\r\n\r\n").is_chunked);
  CHECK_FALSE(Parsed("GET / HTTP/1.1\r\nConnection: TE, Close\r\n\r\n").keeps_connection);
  CHECK_FALSE(Parsed("GET / HTTP/1.0\r\n\r\n").keeps_connection);
}

TEST_CASE("the end of an HTTP head is found only once the whole head has arrived", "[net]") {
  const std::string text = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
  HttpHeadEnd end;
  for (std::size_t i = 0; i < text.size(); ++i) CHECK(end.Find(text.substr(0, i)) == 0);
  CHECK(end.Find(text + "GET") == text.size());
}

TEST_CASE("the HTTP parser rejects ambiguous and malformed requests", "[net]") {
  const std::string get = "GET / HTTP/1.1";
  CHECK(StatusOf(get) == 200);
  for (const std::string header : {"Content-Length: 1\r\nContent-Length: 1",
                                   "Content-Length: 1\r\nContent-Length: 2",
                                   "Content-Length: 1\r\nTransfer-Encoding: chunked",
                                   "Content-Length: 1, 1",
                                   "Content-Length: +1",
                                   "Content-Length: -1",
                                   "Content-Length: 1 1",
                                   "Content-Length: 0x1",
                                   "Content-Length:",
                                   "Content-Length: 99999999999999999999",
                                   "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked",
                                   "Host: a\r\nHost: b",
                                   "A: b\n",
                                   "A: b\nC: d",
                                   "A: b\rC: d",
                                   "A: b\r\n c",
                                   "A: b\r\n\tc",
                                   " A: b",
                                   "A : b",
                                   ": b",
                                   "A",
                                   "A\tB: c",
                                   "A: \x01",
                                   "A: \x7f"}) {
    INFO(header);
    CHECK(StatusOf(get + "\r\n" + header) == 400);
  }
  CHECK(StatusOf(get + "\r\nA: b" + std::string(1, '\0')) == 400);
  for (const std::string line :
       {"GET /", "GET  / HTTP/1.1", "GET / HTTP/1.1 ", "GET / HTTP/1.2", "GET / a HTTP/1.1",
        "GET\t/ HTTP/1.1", "GET a HTTP/1.1", " GET / HTTP/1.1", "G(T / HTTP/1.1",
        "GET /?%4 HTTP/1.1", "GET /?%zz HTTP/1.1", "GET /\t HTTP/1.1", ""}) {
    INFO(line);
    CHECK(StatusOf(line) == 400);
  }
  CHECK(StatusOf("GET / HTTP/1.0\r\nTransfer-Encoding: chunked") == 400);
  CHECK(StatusOf(get + "\r\nTransfer-Encoding: gzip, chunked") == 501);
  CHECK(StatusOf(get + "\r\nExpect: a miracle") == 417);
  CHECK(StatusOf("GET / HTTP/2.0") == 505);
}

TEST_CASE("a chunked HTTP body is decoded regardless of how its bytes are split", "[net]") {
  const auto piece = static_cast<std::size_t>(GENERATE(1, 2, 3, 7, 100));
  const auto read = [piece](std::string_view text) { return Unchunked(text, piece); };
  CHECK(read("5\r\nhello\r\n00A;name=\"value\"\r\n, 10 bytes\r\n0\r\n\r\nGET") ==
        "hello, 10 bytes|GET");
  CHECK(read("0\r\nX-Sum: 12\r\nX-Other:\r\n\r\n") == "|");
  CHECK(read("5\r\nhel") == "hel...");
  for (const char* const damaged :
       {"5\nhello", "5 \r\nhello", "\r\n", "x\r\n", "-1\r\n", "0x5\r\nhello", "5\r\nhello!\r\n",
        "5\r\nhello\n", "11111111111111111\r\n", "0\r\n folded\r\n", "0\r\nno colon\r\n",
        "5;a\rb\r\nhello"}) {
    INFO(damaged);
    CHECK_FALSE(read(damaged).has_value());
  }
  CHECK_FALSE(read("1;" + std::string(2000, 'x')).has_value());
  std::string trailer = "0\r\n";
  for (int i = 0; i < 100; ++i) trailer += "A: " + std::string(100, 'x') + "\r\n";
  CHECK_FALSE(read(trailer).has_value());
}

}  // namespace eventlog::net
