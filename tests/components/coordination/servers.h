// Local servers for the coordinator tests: real server processes and a scripted HTTP server.
#pragma once

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <functional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "support/catch.h"

namespace eventlog::test {

// A server process that runs on this machine for the duration of one test.
class Server {
 public:
  explicit Server(std::vector<std::string> command) : command_(std::move(command)) { Start(); }
  ~Server() { Stop(); }
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  void Start() {
    std::vector<char*> words;
    for (std::string& word : command_) words.push_back(word.data());
    words.push_back(nullptr);
    process_ = fork();
    REQUIRE(process_ >= 0);
    if (process_ != 0) return;
    const int null = open("/dev/null", O_RDWR);
    for (const int fd : {0, 1, 2}) dup2(null, fd);
    execv(words[0], words.data());
    _exit(127);
  }
  void Stop() {
    kill(process_, SIGKILL);
    waitpid(process_, nullptr, 0);
  }

 private:
  std::vector<std::string> command_;
  pid_t process_ = 0;
};

// A socket that listens on 127.0.0.1 and never responds.
class Listener {
 public:
  explicit Listener(int backlog = 64) : fd_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    REQUIRE(bind(fd_, reinterpret_cast<sockaddr*>(&address), size) == 0);
    REQUIRE(listen(fd_, backlog) == 0);
    REQUIRE(getsockname(fd_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
    port_ = ntohs(address.sin_port);
  }
  ~Listener() { close(fd_); }
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  int fd() const { return fd_; }
  int port() const { return port_; }
  std::string address() const { return "127.0.0.1:" + std::to_string(port_); }

 private:
  const int fd_;
  int port_ = 0;
};

// A client connection, which may still be connecting.
class Caller {
 public:
  explicit Caller(int port, int flags = 0)
      : fd_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | flags, 0)) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(static_cast<uint16_t>(port));
    connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof address);
  }
  ~Caller() { close(fd_); }
  Caller(const Caller&) = delete;
  Caller& operator=(const Caller&) = delete;

  // Sends an HTTP POST request and returns the entire response.
  std::string Post(const std::string& path, const std::string& body) const {
    dprintf(fd_, "POST %s HTTP/1.0\r\nHost: a\r\nContent-Length: %zu\r\n\r\n%s", path.c_str(),
            body.size(), body.c_str());
    std::string response;
    for (char next = 0; read(fd_, &next, 1) == 1;) response += next;
    return response;
  }

 private:
  const int fd_;
};

// Responds to each HTTP request with the result of the test's handler, until destroyed.
class HttpServer {
 public:
  struct Response {
    int code = 200;
    std::string body = {};
  };
  using Handler = std::function<Response(const std::string& request)>;

  explicit HttpServer(Handler handler)
      : handler_(std::move(handler)), thread_([this] { Serve(); }) {}
  ~HttpServer() {
    shutdown(listener_.fd(), SHUT_RDWR);
    thread_.join();
  }
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  std::string url() const { return "http://" + listener_.address(); }

 private:
  void Serve() const {
    for (int peer = 0; (peer = accept(listener_.fd(), nullptr, nullptr)) >= 0; close(peer)) {
      std::string request;
      std::size_t size = std::string::npos;  // known once the head is complete
      for (char next = 0; request.size() < size && read(peer, &next, 1) == 1;) {
        request += next;
        if (size != std::string::npos || !request.ends_with("\r\n\r\n")) continue;
        const std::size_t length = request.find("Content-Length: ");
        size = request.size() + std::stoul(request.substr(length + 16));
      }
      const Response response = handler_(request);
      dprintf(peer, "HTTP/1.1 %d Code\r\nContent-Length: %zu\r\n\r\n%s", response.code,
              response.body.size(), response.body.c_str());
    }
  }

  const Listener listener_;
  const Handler handler_;
  std::thread thread_;
};

}  // namespace eventlog::test
