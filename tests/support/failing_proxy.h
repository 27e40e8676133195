// A proxy for a Unix socket that closes a connection at a chosen message.
#pragma once

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "base/assert.h"

namespace eventlog::test {

class FailingProxy {
 public:
  // Forwards from `path` to `target`, except for message number `dropped`. A message is what one
  // read returns, on any connection and in either direction.
  FailingProxy(const std::string& path, const std::string& target, int dropped)
      : target_(AddressOf(target)), left_(dropped) {
    const sockaddr_un own = AddressOf(path);
    unlink(path.c_str());
    EVENTLOG_ASSERT(bind(listener_, reinterpret_cast<const sockaddr*>(&own), sizeof own) == 0);
    EVENTLOG_ASSERT(listen(listener_, 16) == 0);
    acceptor_ = std::thread([this] {
      for (int client; (client = accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
        forwarders_.emplace_back([this, client] { Forward(client); });
      }
    });
  }
  // Waits until all clients have disconnected.
  ~FailingProxy() {
    shutdown(listener_, SHUT_RDWR);
    acceptor_.join();
    for (std::thread& forwarder : forwarders_) forwarder.join();
    close(listener_);
  }
  FailingProxy(const FailingProxy&) = delete;
  FailingProxy& operator=(const FailingProxy&) = delete;

  bool has_failed() const { return left_ <= 0; }

 private:
  static int NewSocket() { return socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0); }
  static sockaddr_un AddressOf(const std::string& path) {
    sockaddr_un address = {AF_UNIX, {}};
    EVENTLOG_ASSERT(path.copy(address.sun_path, sizeof address.sun_path - 1) == path.size());
    return address;
  }

  void Forward(int client) {
    pollfd ends[] = {{client, POLLIN, 0}, {NewSocket(), POLLIN, 0}};
    bool is_open =
        connect(ends[1].fd, reinterpret_cast<const sockaddr*>(&target_), sizeof target_) == 0;
    while (is_open && poll(ends, 2, -1) > 0) {
      const int from = ends[0].revents != 0 ? 0 : 1;
      char bytes[1 << 16];
      const ssize_t size = read(ends[from].fd, bytes, sizeof bytes);
      is_open =
          size > 0 && --left_ != 0 &&
          send(ends[1 - from].fd, bytes, static_cast<std::size_t>(size), MSG_NOSIGNAL) == size;
    }
    for (const pollfd& end : ends) close(end.fd);
  }

  const sockaddr_un target_;
  const int listener_ = NewSocket();
  std::atomic<int> left_;
  std::vector<std::thread> forwarders_;
  std::thread acceptor_;
};

}  // namespace eventlog::test
