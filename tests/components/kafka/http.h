// A minimal HTTP client for tests.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "support/catch.h"
#include "support/socket.h"

namespace eventlog::inline v1::kafka {

// Returns the response body. `header` is an extra header, including its line ending. Uses HTTP 1.0,
// so that long responses are not chunked.
inline std::string HttpText(const std::string& address, const std::string& what,
                            const std::string& body, int* status, const std::string& header = "") {
  test::Socket client(address);
  client.Write(what + " HTTP/1.0\r\nHost: " + address + "\r\n" + header +
               "content-length: " + std::to_string(body.size()) + "\r\n\r\n" + body);
  // Each read times out after 10 s. With ThreadSanitizer, parsing 17 MiB takes over a minute.
  constexpr int kMaxReads = 24;
  std::string answer;
  for (int i = 0; i < kMaxReads && answer.empty(); ++i) answer = client.Read(std::size_t{8} << 20);
  *status = std::stoi(answer.substr(9));
  return answer.substr(answer.find("\r\n\r\n") + 4);
}

inline nlohmann::json Http(const std::string& address, const std::string& what,
                           const std::string& body, int* status, const std::string& header = "") {
  return nlohmann::json::parse(HttpText(address, what, body, status, header));
}

}  // namespace eventlog::inline v1::kafka
