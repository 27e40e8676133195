// An HTTP server whose responses are supplied by the test. It serves one client at a time.
#pragma once

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/assert.h"

namespace eventlog::test {

class MockServer {
 public:
  struct Request {
    std::string method = {};
    std::string target = {};                          // path and query string
    std::map<std::string, std::string> headers = {};  // with lowercase names
    std::string body = {};
  };
  struct Response {
    int status = 200;
    std::string body = {};
    std::string headers = {};       // each ends with "\r\n"
    std::size_t missing_bytes = 0;  // of the body, which are announced but never sent
  };
  // Runs on the server's thread. Returning nullopt drops the connection.
  using Handler = std::function<std::optional<Response>(const Request& request)>;

  explicit MockServer(Handler handler) : handler_(std::move(handler)) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    socklen_t length = sizeof address;
    EVENTLOG_ASSERT(bind(listener_, any, length) == 0);
    EVENTLOG_ASSERT(listen(listener_, 10) == 0);
    EVENTLOG_ASSERT(getsockname(listener_, any, &length) == 0);
    url_ = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    thread_ = std::thread([this] { Run(); });
  }
  ~MockServer() {
    has_ended_ = true;
    shutdown(listener_, SHUT_RDWR);
    shutdown(client_, SHUT_RDWR);
    thread_.join();
    close(listener_);
  }
  MockServer(const MockServer&) = delete;
  MockServer& operator=(const MockServer&) = delete;

  const std::string& url() const { return url_; }

 private:
  void Run() {
    while (!has_ended_) {
      const int client = accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
      if (client < 0) continue;
      client_ = client;
      if (has_ended_) shutdown(client, SHUT_RDWR);
      in_.clear();
      while (const auto request = Read(client)) {
        const auto response = handler_(*request);
        if (!response.has_value()) break;
        const std::string text = "HTTP/1.1 " + std::to_string(response->status) +
                                 " -\r\nContent-Length: " +
                                 std::to_string(response->body.size() + response->missing_bytes) +
                                 "\r\n" + response->headers + "\r\n" + response->body;
        if (send(client, text.data(), text.size(), MSG_NOSIGNAL) < 0) break;
      }
      client_ = -1;
      close(client);
    }
  }

  // Reads and returns `length` bytes or, if `length` is 0, everything up to an empty line.
  std::optional<std::string> Take(int client, std::size_t length) {
    constexpr std::string_view kEnd = "\r\n\r\n";
    for (;;) {
      const std::size_t end = length > 0 ? length : in_.find(kEnd) + kEnd.size();
      const bool is_there = length > 0 ? in_.size() >= length : in_.find(kEnd) != in_.npos;
      if (is_there) {
        std::string taken = in_.substr(0, end);
        in_.erase(0, end);
        return taken;
      }
      char buffer[16384];
      const ssize_t got = read(client, buffer, sizeof buffer);
      if (got <= 0) return std::nullopt;
      in_.append(buffer, static_cast<std::size_t>(got));
    }
  }

  std::optional<Request> Read(int client) {
    const auto head = Take(client, 0);
    if (!head.has_value()) return std::nullopt;
    Request request;
    const std::size_t target = head->find(' ') + 1;
    request.method = head->substr(0, target - 1);
    request.target = head->substr(target, head->find(' ', target) - target);
    for (std::size_t line = head->find("\r\n") + 2; line + 2 < head->size();
         line = head->find("\r\n", line) + 2) {
      const std::size_t colon = head->find(':', line);
      const std::size_t end = head->find("\r\n", line);
      request.headers[absl::AsciiStrToLower(head->substr(line, colon - line))] =
          std::string(absl::StripAsciiWhitespace(head->substr(colon + 1, end - colon - 1)));
    }
    const auto length = request.headers.find("content-length");
    if (length == request.headers.end() || length->second == "0") return request;
    auto body = Take(client, std::stoul(length->second));
    if (!body.has_value()) return std::nullopt;
    request.body = *std::move(body);
    return request;
  }

  const Handler handler_;
  const int listener_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::atomic<int> client_{-1};
  std::atomic<bool> has_ended_{false};
  std::string url_;
  std::string in_;  // received bytes that are not parsed yet
  std::thread thread_;
};

}  // namespace eventlog::test
