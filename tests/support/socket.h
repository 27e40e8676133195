// The client side of a TCP connection.
#pragma once

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <string_view>

#include "base/assert.h"

namespace eventlog::test {

class Socket {
 public:
  // Connects to "127.0.0.1:port".
  explicit Socket(const std::string& address) : fd_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in to = {};
    to.sin_family = AF_INET;
    to.sin_port = htons(static_cast<uint16_t>(std::stoi(address.substr(address.find(':') + 1))));
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EVENTLOG_ASSERT(connect(fd_, reinterpret_cast<sockaddr*>(&to), sizeof to) == 0);
    timeval timeout = {10, 0};
    setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  }
  ~Socket() { close(fd_); }
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  void Write(std::string_view bytes) { EVENTLOG_ASSERT(TryWrite(bytes)); }
  // Returns false if the server has closed the connection.
  bool TryWrite(std::string_view bytes) {
    return send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL) ==
           static_cast<ssize_t>(bytes.size());
  }
  // Reads `size` bytes, or fewer if the server closes the connection.
  std::string Read(std::size_t size) {
    std::string bytes(size, '\0');
    std::size_t done = 0;
    while (done < size) {
      const ssize_t got = read(fd_, bytes.data() + done, size - done);
      if (got <= 0) break;
      done += static_cast<std::size_t>(got);
    }
    bytes.resize(done);
    return bytes;
  }
  // Reads until the server closes the connection.
  std::string ReadAll() { return Read(std::size_t{1} << 20); }
  // Reads up to and including `end`.
  std::string ReadUntil(std::string_view end) {
    std::string bytes;
    while (!bytes.ends_with(end)) {
      const std::string byte = Read(1);
      if (byte.empty()) break;
      bytes += byte;
    }
    return bytes;
  }
  // Returns whether the server closes the connection without sending anything.
  void EndWriting() { shutdown(fd_, SHUT_WR); }
  bool IsClosed() { return Read(1).empty(); }

 private:
  const int fd_;
};

}  // namespace eventlog::test
