#include "eventlog/tcp_transport.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/fork_guard.h"
#include "base/no_cancellation.h"
#include "eventlog/status_macros.h"
#include "net/address.h"
#include "net/frame_client.h"
#include "net/frame_server.h"

namespace eventlog::inline v1 {
namespace {

constexpr std::size_t kMaxFrameBytes = 1 << 20;
constexpr std::size_t kMaxMemoryBytes = 32 << 20;
constexpr absl::Duration kMaxIdle = absl::Hours(2);  // longer than any replica timeout

// Wraps a reply callback, and closes the connection if destroyed without a response.
class ReplyOnce {
 public:
  ReplyOnce(net::Loop* loop, net::FrameServer::Reply reply)
      : loop_(loop), reply_(std::move(reply)) {}
  ~ReplyOnce() {
    if (reply_ != nullptr) Answer(std::nullopt);
  }
  ReplyOnce(const ReplyOnce&) = delete;
  ReplyOnce& operator=(const ReplyOnce&) = delete;

  // Call once, from any thread.
  void Answer(std::optional<std::string> response) {
    loop_->Post([reply = std::exchange(reply_, nullptr), response = std::move(response)]() mutable {
      reply(std::move(response));
    });
  }

 private:
  net::Loop* const loop_;
  net::FrameServer::Reply reply_;
};

class TcpEndpoint {
 public:
  using Answer = Transport::Answer;
  using Handler = Transport::Handler;

  explicit TcpEndpoint(TcpTransportOptions options) : options_(std::move(options)) {}
  ~TcpEndpoint() {
    loop_.Close();
    servers_.clear();
    client_.reset();
  }

  absl::Status Start() {
    EVENTLOG_ASSIGN_OR_RETURN(
        client_, net::FrameClient::Create(&loop_, options_.tls, kMaxFrameBytes, kMaxIdle));
    EVENTLOG_RETURN_IF_ERROR(
        net::Loop::Make([this] { loop_.After(absl::ZeroDuration(), [] {}).reset(); }));
    return loop_.Start();
  }

  absl::Status Serve(const std::string& address, Handler handler) {
    EVENTLOG_ASSIGN_OR_RETURN(const net::Address parsed, net::ParseAddress(address));
    EVENTLOG_RETURN_IF_ERROR(
        net::CheckProtected(parsed, options_.tls, options_.insecure_plaintext, "read the log"));
    absl::Status served;
    loop_.Do([&] { served = Listen(parsed, std::move(handler)); });
    return served;
  }

  void StopServing(const std::string& address) {
    const absl::StatusOr<net::Address> parsed = net::ParseAddress(address);
    if (parsed.ok()) loop_.Do([&] { servers_.erase(parsed->ToString()); });
  }

  void Call(const std::string& address, std::string request, Answer response) {
    const absl::StatusOr<net::Address> parsed = net::ParseAddress(address);
    absl::Status status = parsed.status();
    if (status.ok()) {
      status = net::CheckProtected(*parsed, options_.tls, options_.insecure_plaintext,
                                   "read the log in transit");
    }
    if (!status.ok()) return response(std::move(status));
    loop_.Post([this, to = *parsed, request = std::move(request),
                response = std::move(response)]() mutable {
      client_->Call(to, std::move(request), std::move(response));
    });
  }

 private:
  // The server of one address. A later Serve call for that address replaces its handler.
  struct Server {
    std::shared_ptr<Handler> handler;
    std::unique_ptr<net::FrameServer> frames;
  };

  absl::Status Listen(const net::Address& address, Handler handler) {
    const auto known = servers_.find(address.ToString());
    if (known != servers_.end()) {
      *known->second.handler = std::move(handler);
      return absl::OkStatus();
    }
    const auto current = std::make_shared<Handler>(std::move(handler));
    net::FrameServerOptions options;
    options.host = address.host;
    options.port = address.port;
    options.max_frame_bytes = kMaxFrameBytes;
    options.max_memory_bytes = kMaxMemoryBytes;
    options.max_idle = kMaxIdle;
    options.tls = options_.tls;
    if (options_.allow_local_users) options.private_to.reset();
    const auto serve = [this, current](const net::Peer& /*peer*/, const net::PinnedBytes& frame,
                                       net::FrameServer::Reply reply) {
      const auto once = std::make_shared<ReplyOnce>(&loop_, std::move(reply));
      const Handler serving = *current;  // copied, because it may be replaced during the call
      serving(std::string(frame.bytes), [once](absl::StatusOr<std::string> response) {
        once->Answer(response.ok() ? std::optional<std::string>(*std::move(response))
                                   : std::nullopt);
      });
    };
    EVENTLOG_ASSIGN_OR_RETURN(auto server, net::FrameServer::Listen(&loop_, options, serve));
    servers_[address.ToString()] = {current, std::move(server)};
    return absl::OkStatus();
  }

  const TcpTransportOptions options_;
  net::Loop loop_;
  // Accessed only on the loop thread.
  std::map<std::string, Server> servers_;  // by address
  std::unique_ptr<net::FrameClient> client_;
};

// Keeps a forked child away from the endpoint, whose thread and epoll set belong to the parent.
class TcpTransport final : public Transport {
 public:
  explicit TcpTransport(std::unique_ptr<TcpEndpoint> endpoint) : endpoint_(std::move(endpoint)) {}
  ~TcpTransport() override {
    const internal::NoCancellation no_cancellation;
    if (fork_guard_.Forked()) static_cast<void>(endpoint_.release());
    endpoint_.reset();
  }

  absl::Status Serve(const std::string& address, Handler handler) override {
    if (fork_guard_.Forked()) return internal::ForkedError("the transport");
    return endpoint_->Serve(address, std::move(handler));
  }

  void StopServing(const std::string& address) override {
    if (!fork_guard_.Forked()) endpoint_->StopServing(address);
  }

  absl::Status CheckReachable(const std::string& address) override {
    EVENTLOG_ASSIGN_OR_RETURN(const net::Address parsed, net::ParseAddress(address));
    return net::CheckReachable(parsed);
  }

  void Call(const std::string& address, std::string request, Answer response) override {
    if (fork_guard_.Forked()) return response(internal::ForkedError("the transport"));
    endpoint_->Call(address, std::move(request), std::move(response));
  }

 private:
  const internal::ForkGuard fork_guard_;
  std::unique_ptr<TcpEndpoint> endpoint_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Transport>> NewTcpTransport(const TcpTransportOptions& options) {
  const internal::NoCancellation no_cancellation;
  auto endpoint = std::make_unique<TcpEndpoint>(options);
  EVENTLOG_RETURN_IF_ERROR(endpoint->Start());
  return std::make_unique<TcpTransport>(std::move(endpoint));
}

}  // namespace eventlog::inline v1
