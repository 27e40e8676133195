#include "baselines/frames.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <thread>

#include "harness/measure.h"

namespace eventlog::bench {
namespace {

sockaddr_in AddressOf(uint16_t port) {
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

int Connected(uint16_t port) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  const sockaddr_in to = AddressOf(port);
  Check(connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0, "cannot connect");
  const int on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return fd;
}

// Returns a socket that listens on an unused local port.
int Listen(uint16_t* port) {
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address = AddressOf(0);
  socklen_t size = sizeof address;
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  Check(bind(listener, any, size) == 0 && listen(listener, 1) == 0, "cannot listen");
  Check(getsockname(listener, any, &size) == 0, "getsockname failed");
  *port = ntohs(address.sin_port);
  return listener;
}

}  // namespace

FrameSocket::FrameSocket(uint16_t port) : FrameSocket(Connected(port)) {}

FrameSocket::~FrameSocket() { close(fd_); }

void FrameSocket::Send(std::string_view frame) const {
  uint32_t length = htonl(static_cast<uint32_t>(frame.size()));
  iovec parts[] = {{&length, sizeof length}, {const_cast<char*>(frame.data()), frame.size()}};
  const auto size = static_cast<ssize_t>(sizeof length + frame.size());
  Check(writev(fd_, parts, 2) == size, "cannot send");  // a blocking write is complete
}

bool FrameSocket::Receive(std::string* frame) const {
  uint32_t length = 0;
  if (!ReadAll(reinterpret_cast<char*>(&length), sizeof length)) return false;
  frame->resize(ntohl(length));
  return ReadAll(frame->data(), frame->size());
}

bool FrameSocket::ReadAll(char* to, std::size_t bytes) const {
  while (bytes > 0) {
    const ssize_t got = read(fd_, to, bytes);
    if (got <= 0) return false;
    to += got;
    bytes -= static_cast<std::size_t>(got);
  }
  return true;
}

std::vector<uint16_t> UnusedPorts(int count) {
  std::vector<int> listeners;
  std::vector<uint16_t> ports;
  while (std::ssize(ports) < count) listeners.push_back(Listen(&ports.emplace_back()));
  for (const int listener : listeners) close(listener);
  return ports;
}

bool IsListening(uint16_t port) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  const sockaddr_in to = AddressOf(port);
  const bool connected = connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0;
  close(fd);
  return connected;
}

void ServeBytes(std::size_t answer_bytes, const std::function<void(uint16_t port)>& wait) {
  uint16_t port = 0;
  const int listener = Listen(&port);
  std::thread server([&] {
    const FrameSocket client(accept(listener, nullptr, nullptr));
    const std::string answer(answer_bytes, 'a');
    for (std::string frame; client.Receive(&frame);) client.Send(answer);
  });
  wait(port);
}

}  // namespace eventlog::bench
