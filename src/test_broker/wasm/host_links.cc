#include "test_broker/wasm/host_links.h"

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "base/assert.h"
#include "net/link.h"
#include "net/listener.h"
#include "net/loop.h"
#include "test_broker/wasm/host.h"

namespace eventlog::inline v1::wasm {
namespace {

class HostLink;
class HostListener;

struct Output {
  std::string bytes;
  Ending ending = Ending::kNone;
};

struct Sockets {
  std::deque<uint16_t> free_ports;
  std::set<uint16_t> closed_ports;
  std::map<uint16_t, HostListener*> listeners;
  std::map<uint32_t, HostLink*> links;
  std::map<uint32_t, Output> outputs;  // not yet passed to the host
  uint32_t last_connection = 0;
};

Sockets& TheSockets() {
  static auto* const sockets = new Sockets;
  return *sockets;
}

// A Link whose socket belongs to the host program. The host accepts all writes immediately, so only
// reads have to wait.
class HostLink final : public net::Link {
 public:
  HostLink(net::Loop* loop, uint32_t connection) : loop_(loop), connection_(connection) {
    TheSockets().links[connection] = this;
  }
  ~HostLink() override {
    Close();
    TheSockets().links.erase(connection_);
  }
  HostLink(const HostLink&) = delete;
  HostLink& operator=(const HostLink&) = delete;

  bool is_open() const override { return is_open_; }
  void Greet(Done done) override { PostDone(std::move(done), is_open_, 0); }
  void Read(absl::Span<char> to, Done done, Progress progress) override {
    reading_ = {to, to.size(), 0, std::move(done), std::move(progress)};
    ContinueRead();
  }
  void ReadSome(absl::Span<char> to, Done done) override {
    reading_ = {to, 1, 0, std::move(done)};
    ContinueRead();
  }
  void Write(Pieces pieces, Done done, Progress /*progress*/) override {
    PostDone(std::move(done), can_write_, TryWrite(pieces));
  }
  std::size_t TryRead(absl::Span<char> to) override {
    const std::size_t bytes = in_.copy(to.data(), to.size(), taken_);
    taken_ += bytes;
    if (taken_ > in_.size() / 2) in_.erase(0, std::exchange(taken_, 0));
    return bytes;
  }
  std::size_t TryWrite(Pieces pieces) override {
    if (!can_write_) return 0;
    std::string& out = TheSockets().outputs[connection_].bytes;
    const std::size_t before = out.size();
    for (const std::string_view piece : pieces) out.append(piece);
    return out.size() - before;
  }
  void EndWriting() override { End(Ending::kShutDown); }
  void Close() override {
    EndWriting();
    is_open_ = false;
    in_.clear();
    taken_ = 0;
    Deliver("");
  }
  void Reset() override {
    End(Ending::kReset);
    Close();
  }

  void Deliver(std::string_view bytes) {
    if (bytes.empty()) at_eof_ = true;
    if (!at_eof_) in_.append(bytes);
    if (reading_.done != nullptr) ContinueRead();
  }

 private:
  struct Reading {
    absl::Span<char> to = {};
    std::size_t least = 0;
    std::size_t got = 0;
    Done done = {};  // null if no read is pending
    Progress progress = {};
  };

  void End(Ending ending) {
    if (std::exchange(can_write_, false)) TheSockets().outputs[connection_].ending = ending;
  }
  void ContinueRead() {
    const std::size_t bytes = TryRead(reading_.to.subspan(reading_.got));
    reading_.got += bytes;
    if (bytes > 0 && reading_.progress) reading_.progress();
    const bool is_enough = reading_.got >= reading_.least;
    if (is_enough || at_eof_)
      PostDone(std::exchange(reading_.done, nullptr), is_enough, reading_.got);
  }
  void PostDone(Done done, bool is_open, std::size_t bytes) const {
    loop_->Post([done = std::move(done), is_open, bytes]() mutable { done(is_open, bytes); });
  }

  net::Loop* const loop_;
  const uint32_t connection_;
  bool is_open_ = true;
  bool can_write_ = true;
  bool at_eof_ = false;  // the client has finished sending
  std::string in_;
  std::size_t taken_ = 0;  // bytes of in_ already consumed
  Reading reading_;
};

class HostListener final : public net::Listener {
 public:
  HostListener(net::Loop* loop, uint16_t port, Accept accept)
      : loop_(loop), port_(port), accept_(std::move(accept)) {
    TheSockets().listeners[port] = this;
  }
  ~HostListener() override {
    TheSockets().listeners.erase(port_);
    TheSockets().closed_ports.insert(port_);
    SetListening(port_, false);
  }
  HostListener(const HostListener&) = delete;
  HostListener& operator=(const HostListener&) = delete;

  uint16_t port() const override { return port_; }
  void Admit(uint32_t connection) const {
    accept_(std::make_unique<HostLink>(loop_, connection), {"127.0.0.1", "127.0.0.1", port_});
  }

 private:
  net::Loop* const loop_;
  const uint16_t port_;
  const Accept accept_;
};

}  // namespace

void OfferPort(uint16_t port) { TheSockets().free_ports.push_back(port); }

uint32_t AcceptLink(uint16_t port) {
  Sockets& sockets = TheSockets();
  EVENTLOG_ASSERT(sockets.listeners.contains(port));
  sockets.listeners[port]->Admit(++sockets.last_connection);
  return sockets.last_connection;
}

void DeliverToLink(uint32_t connection, std::string_view bytes) {
  const auto found = TheSockets().links.find(connection);
  if (found != TheSockets().links.end()) found->second->Deliver(bytes);
}

void FlushLinks() {
  for (const auto& [connection, output] : std::exchange(TheSockets().outputs, {})) {
    Send(connection, output.bytes.data(), static_cast<uint32_t>(output.bytes.size()),
         output.ending);
  }
}

}  // namespace eventlog::inline v1::wasm

namespace eventlog::inline v1::net {

absl::StatusOr<std::unique_ptr<Listener>> Listener::Listen(Loop* loop, const Options& options,
                                                           Accept accept) {
  if (wasm::TheSockets().closed_ports.erase(options.port) > 0) {
    wasm::SetListening(options.port, true);
    return std::make_unique<wasm::HostListener>(loop, options.port, std::move(accept));
  }
  std::deque<uint16_t>& ports = wasm::TheSockets().free_ports;
  if (ports.empty())
    return absl::FailedPreconditionError(
        "cannot listen: the WebAssembly host has registered too few ports; it must call add_port "
        "once for each broker");
  const uint16_t port = ports.front();
  ports.pop_front();
  return std::make_unique<wasm::HostListener>(loop, port, std::move(accept));
}

}  // namespace eventlog::inline v1::net
