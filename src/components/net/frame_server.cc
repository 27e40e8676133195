#include "net/frame_server.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstring>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "net/link.h"
#include "net/listener.h"

namespace eventlog::inline v1::net {
namespace {

constexpr std::size_t kLengthBytes = 4;
// Of a frame of a client without a login.
constexpr std::size_t kMaxStrangersBytes = RequestMemory::kFreeBytes;
// How long a client may pause in the middle of a frame.
constexpr absl::Duration kMaxPause = absl::Seconds(30);
// And in the middle of an answer, when unread answers take too much memory.
constexpr absl::Duration kMaxReadPause = absl::Seconds(5);

absl::Duration Now() { return Clock::System()->Monotonic(); }

uint32_t LoadLength(const std::array<char, kLengthBytes>& bytes) {
  uint32_t length = 0;
  std::memcpy(&length, bytes.data(), sizeof length);
  return __builtin_bswap32(length);
}

uint64_t NextConnection() {
  static std::atomic<uint64_t> last = 0;
  return ++last;
}

// "POST", "GET " and all other methods.
bool IsHttp(const std::array<char, kLengthBytes>& bytes) {
  return std::all_of(bytes.begin(), bytes.end(),
                     [](char each) { return each == ' ' || ('A' <= each && each <= 'Z'); });
}

}  // namespace

class Connection;

struct FrameServer::State {
  State(Loop* in, const FrameServerOptions& with, Handler calls)
      : loop(in),
        options(with),
        handler(std::move(calls)),
        memory(std::make_shared<RequestMemory>(with.max_memory_bytes)) {}

  void CloseStale(const std::shared_ptr<State>& self);
  // Ends the connections of clients that do not read their answers, the longest pause first, as
  // long as these take too much memory.
  void BoundUnsent();

  Loop* const loop;
  const FrameServerOptions options;
  const Handler handler;
  std::vector<std::unique_ptr<Listener>> listeners = {};
  std::set<std::shared_ptr<Connection>> connections;
  const std::shared_ptr<RequestMemory> memory;
  std::size_t unsent = 0;  // the answers that clients have not read yet
  std::unique_ptr<Loop::Planned> stale_check;
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(std::unique_ptr<Link> link, Peer peer,
             const std::shared_ptr<FrameServer::State>& server)
      : link_(std::move(link)), server_(server), peer_(std::move(peer)) {}

  void Start() {
    LimitLogin();
    link_->Greet([self = shared_from_this()](bool is_open, std::size_t) {
      self->is_new_ = false;
      is_open ? self->ReadLength() : self->End();
    });
  }
  void Close() {
    if (link_ != nullptr) link_->Close();
  }
  bool IsStale(absl::Duration now, absl::Duration max_idle) const {
    const bool in_frame = admitted_ > 0 || is_new_;
    return waits_for_client_ && now - last_progress_ > (in_frame ? kMaxPause : max_idle);
  }
  // Reads the frame if there is memory for it now.
  void ReadFrame();
  // Since when the client has read nothing of its answer.
  absl::Duration unread_since() const {
    return unsent_ == 0 ? absl::InfiniteDuration() : last_progress_;
  }
  void End();

 private:
  // The answer that a handler owes. Without one the client would wait for ever, so the connection
  // ends with this object.
  class Owed {
   public:
    explicit Owed(std::shared_ptr<Connection> to) : to_(std::move(to)) {}
    ~Owed() {
      const auto server = to_ == nullptr ? nullptr : to_->server_.lock();
      if (server != nullptr) server->loop->Post([to = std::move(to_)] { to->End(); });
    }
    Owed(Owed&&) = default;
    Owed& operator=(Owed&&) = delete;
    void Pay(std::optional<Answer> answer) {
      std::exchange(to_, nullptr)->Reply(std::move(answer));
    }

   private:
    std::shared_ptr<Connection> to_;
  };

  // Gives the client a session, if there are any, and some time to log in.
  void LimitLogin();
  Session::Trust trust() const {
    return peer_.session == nullptr ? Session::Trust::kTrusted : peer_.session->trust();
  }
  bool is_stranger() const { return trust() == Session::Trust::kStranger; }
  void ReadLength();
  void Handle();
  void HandOver();
  void Reply(std::optional<Answer> answer);
  void Write();
  void GoOn();  // the answer is sent
  void GiveBackUnsent();
  Link::Progress NotingProgress() {
    return [this] { last_progress_ = Now(); };  // for the link, whose handler keeps this object
  }

  std::unique_ptr<Link> link_;  // null: it speaks HTTP, and another server has it
  const std::weak_ptr<FrameServer::State> server_;
  Peer peer_;
  std::array<char, kLengthBytes> length_ = {};
  std::size_t frame_bytes_ = 0;
  std::shared_ptr<char[]> frame_;
  std::optional<Answer> answer_;
  std::size_t admitted_ = 0;  // what the server counts for the frame
  std::size_t unsent_ = 0;    // and for its answer, until all of it is sent
  bool waits_for_client_ = true;
  bool is_new_ = true;             // its TLS handshake is not over yet
  bool is_from_stranger_ = false;  // the frame
  std::unique_ptr<Loop::Planned> login_end_;
  absl::Duration last_progress_ = Now();
};

void Connection::LimitLogin() {
  const auto server = server_.lock();
  if (server == nullptr || !server->options.new_session) return;
  peer_.session = server->options.new_session();
  login_end_ = server->loop->After(server->options.max_login, [weak = weak_from_this()] {
    const auto late = weak.lock();
    if (late != nullptr && late->is_stranger()) late->Close();  // its read then ends it
  });
}

void Connection::ReadLength() {
  waits_for_client_ = true;
  last_progress_ = Now();
  const auto go_on = [self = shared_from_this()](bool is_open, std::size_t) {
    const auto server = self->server_.lock();
    if (server == nullptr || !is_open) return self->End();
    if (server->options.http != nullptr && IsHttp(self->length_)) return self->HandOver();
    self->frame_bytes_ = LoadLength(self->length_);
    self->is_from_stranger_ = self->is_stranger();
    const std::size_t most =
        self->is_from_stranger_ ? kMaxStrangersBytes : server->options.max_frame_bytes;
    if (self->frame_bytes_ > most) return self->End();
    self->ReadFrame();
  };
  link_->Read(absl::MakeSpan(length_), go_on, nullptr);
}

void Connection::ReadFrame() {
  const auto server = server_.lock();
  if (server == nullptr) return End();
  if (!server->memory->Take(frame_bytes_, [self = shared_from_this()] { self->ReadFrame(); }))
    return;
  admitted_ = frame_bytes_;
  last_progress_ = Now();
  frame_ = server->loop->buffers()->Take(frame_bytes_);
  // Most frames have come as a whole. That saves the loop a round for each.
  const absl::Span<char> buffer(frame_.get(), frame_bytes_);
  const std::size_t read = link_->TryRead(buffer);
  if (read == frame_bytes_) return Handle();
  const auto handle = [self = shared_from_this()](bool is_open, std::size_t) {
    is_open ? self->Handle() : self->End();
  };
  link_->Read(buffer.subspan(read), handle, NotingProgress());
}

void Connection::Handle() {
  waits_for_client_ = false;
  const auto server = server_.lock();
  if (server == nullptr) return End();
  const std::string_view bytes(frame_.get(), frame_bytes_);
  server->handler(peer_, {bytes, std::move(frame_)},
                  [owed = Owed(shared_from_this())](std::optional<Answer> answer) mutable {
                    owed.Pay(std::move(answer));
                  });
}

void Connection::HandOver() {
  const auto server = server_.lock();
  std::unique_ptr<Link> link = std::move(link_);
  End();  // for whoever has got frames from it
  server->options.http->Serve(std::move(link), peer_.host, {length_.data(), length_.size()},
                              server->memory);
}

void Connection::Reply(std::optional<Answer> answer) {
  const auto server = server_.lock();
  if (server == nullptr || !answer.has_value()) return End();
  server->memory->GiveBack(std::exchange(admitted_, 0));
  if (answer->size() == 0 && !is_from_stranger_) return ReadLength();
  answer_ = std::move(answer);
  unsent_ = answer_->size();
  server->unsent += unsent_;
  waits_for_client_ = true;
  last_progress_ = Now();
  server->BoundUnsent();
  const uint32_t length = __builtin_bswap32(static_cast<uint32_t>(unsent_));
  std::memcpy(length_.data(), &length, sizeof length);
  Write();
}

void Connection::Write() {
  std::vector<std::string_view> pieces = {{length_.data(), length_.size()}};
  const std::string_view own = answer_->own;
  std::size_t at = 0;
  for (const Answer::Insert& insert : answer_->inserts) {
    pieces.push_back(own.substr(at, insert.at - at));
    pieces.push_back(insert.what.bytes);
    at = insert.at;
  }
  pieces.push_back(own.substr(at));
  std::size_t sent = link_->TryWrite(pieces);
  if (sent == length_.size() + unsent_) return GoOn();
  for (std::string_view& piece : pieces) {
    const std::size_t gone = std::min(sent, piece.size());
    piece.remove_prefix(gone);
    sent -= gone;
  }
  const auto go_on = [self = shared_from_this()](bool is_open, std::size_t) {
    is_open ? self->GoOn() : self->End();
  };
  link_->Write(pieces, go_on, NotingProgress());
}

void Connection::GoOn() {
  answer_.reset();
  GiveBackUnsent();
  trust() == Session::Trust::kRefused ? End() : ReadLength();
}

void Connection::GiveBackUnsent() {
  if (const auto server = server_.lock()) server->unsent -= std::exchange(unsent_, 0);
}

void Connection::End() {
  Close();
  GiveBackUnsent();
  const auto server = server_.lock();
  if (server == nullptr) return;
  server->memory->GiveBack(std::exchange(admitted_, 0));
  const bool is_first_end = server->connections.erase(shared_from_this()) > 0;
  if (is_first_end && server->options.on_close) server->options.on_close(peer_.connection);
}

void FrameServer::State::CloseStale(const std::shared_ptr<State>& self) {
  BoundUnsent();
  loop->buffers()->FreeUnused();
  const absl::Duration now = Now();
  for (const auto& connection : connections) {
    if (connection->IsStale(now, options.max_idle)) connection->Close();  // its read then ends it
  }
  stale_check = loop->After(kMaxPause, [weak = std::weak_ptr<State>(self)] {
    if (const auto server = weak.lock()) server->CloseStale(server);
  });
}

void FrameServer::State::BoundUnsent() {
  while (unsent > options.max_memory_bytes) {
    const auto oldest = std::min_element(
        connections.begin(), connections.end(),
        [](const auto& a, const auto& b) { return a->unread_since() < b->unread_since(); });
    if (oldest == connections.end() || Now() - (*oldest)->unread_since() < kMaxReadPause) return;
    std::shared_ptr<Connection>(*oldest)->End();  // which erases its place in the list
  }
}

absl::StatusOr<std::unique_ptr<FrameServer>> FrameServer::Listen(Loop* loop,
                                                                 const FrameServerOptions& options,
                                                                 Handler handler) {
  const auto state = std::make_shared<State>(loop, options, std::move(handler));
  std::unique_ptr<FrameServer> server(new FrameServer(state));
  uint16_t port = options.port;
  EVENTLOG_RETURN_IF_ERROR(server->AlsoListen(options.host, &port));
  state->CloseStale(state);
  return server;
}

absl::Status FrameServer::AlsoListen(const std::string& host, uint16_t* port) {
  const auto accept = [this, number = state_->listeners.size()](std::unique_ptr<Link> link,
                                                                Listener::Ends ends) {
    Peer peer = {std::move(ends.host), std::move(ends.local_host), ends.local_port, number,
                 NextConnection()};
    const auto connection = std::make_shared<Connection>(std::move(link), std::move(peer), state_);
    state_->connections.insert(connection);
    connection->Start();
  };
  const FrameServerOptions& options = state_->options;
  const Listener::Options where = {host, *port, options.tls, options.new_session != nullptr};
  EVENTLOG_ASSIGN_OR_RETURN(auto listener, Listener::Listen(state_->loop, where, accept));
  *port = listener->port();
  state_->listeners.push_back(std::move(listener));
  return absl::OkStatus();
}

FrameServer::~FrameServer() {
  state_->listeners.clear();
  for (const auto& connection : state_->connections) connection->Close();
  state_->connections.clear();
  state_->memory->ForgetWaiting();
}

uint16_t FrameServer::port() const { return state_->listeners.front()->port(); }

}  // namespace eventlog::inline v1::net
