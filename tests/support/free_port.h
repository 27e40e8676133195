#pragma once

#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <string>

#include "support/catch.h"

namespace eventlog::test {

// Reserves the port among test processes until this one exits, by locking one byte of a shared
// file. A port looks unused while its server is starting, or is down as part of a test.
inline bool ReservePort(int port) {
  static const int file = open(("/tmp/eventlog-test-ports-" + std::to_string(getuid())).c_str(),
                               O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
  struct flock byte = {};
  byte.l_type = F_WRLCK;
  byte.l_start = port;
  byte.l_len = 1;
  return file < 0 || fcntl(file, F_SETLK, &byte) == 0;
}

// Returns an unused TCP port, which differs from those of earlier calls and of concurrent tests. It
// is below the kernel's ephemeral range, in which any outgoing connection can occupy a port before
// the server binds it.
inline int FreePort() {
  constexpr int kFirst = 10'000;
  constexpr int kCount = 10'000;
  static std::atomic<int> next = getpid() % kCount * 101;  // far from that of a concurrent test
  for (int attempt = 0; attempt < kCount; ++attempt) {
    const int port = kFirst + next++ % kCount;
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(static_cast<uint16_t>(port));
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool is_free = bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
    close(fd);
    if (is_free && ReservePort(port)) return port;
  }
  FAIL("there is no free TCP port");
  return 0;
}

}  // namespace eventlog::test
