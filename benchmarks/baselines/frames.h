// Baseline: frames over TCP, each with a 32-bit length prefix, as in the Kafka protocol.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace eventlog::bench {

class FrameSocket {
 public:
  // Connects to this local port.
  explicit FrameSocket(uint16_t port);
  // Takes ownership of a connected socket.
  explicit FrameSocket(int fd) : fd_(fd) {}
  ~FrameSocket();
  FrameSocket(const FrameSocket&) = delete;
  FrameSocket& operator=(const FrameSocket&) = delete;

  void Send(std::string_view frame) const;
  // Reads the next frame into *frame. False: the other side has closed the connection.
  bool Receive(std::string* frame) const;

 private:
  bool ReadAll(char* to, std::size_t bytes) const;

  const int fd_;
};

// Returns local ports that are distinct and currently unused.
std::vector<uint16_t> UnusedPorts(int count);
bool IsListening(uint16_t port);

// Responds to each frame of one client with `answer_bytes` bytes, and does nothing else. `wait` is
// called with the port.
void ServeBytes(std::size_t answer_bytes, const std::function<void(uint16_t port)>& wait);

}  // namespace eventlog::bench
