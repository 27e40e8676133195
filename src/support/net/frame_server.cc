#include "net/frame_server.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstring>
#include <list>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "net/address.h"
#include "net/link.h"
#include "net/listener.h"

namespace eventlog::inline v1::net {
namespace {

constexpr std::size_t kLengthBytes = 4;
constexpr std::size_t kMaxUnanswered = 64;
// Maximum frame size for an unauthenticated client.
constexpr std::size_t kMaxUnauthenticatedBytes = RequestMemory::kFreeBytes;
// How long a client may pause in the middle of a frame.
constexpr absl::Duration kMaxPause = absl::Seconds(30);
// While unread responses exceed the memory limit, a client that has not read from its response for
// this long is disconnected.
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

// Returns whether the bytes can start an HTTP method, such as "POST" or "GET ".
bool IsHttp(const std::array<char, kLengthBytes>& bytes) {
  return std::all_of(bytes.begin(), bytes.end(),
                     [](char each) { return each == ' ' || ('A' <= each && each <= 'Z'); });
}

// Returns the bytes of a response's frame from position `from` on, in as few pieces as possible.
std::vector<std::string_view> FramePieces(std::string_view length, const Answer& response,
                                          std::size_t from) {
  std::vector<std::string_view> pieces;
  const auto add = [&pieces, &from](std::string_view piece) {
    const std::size_t skipped = std::min(from, piece.size());
    from -= skipped;
    piece.remove_prefix(skipped);
    if (piece.empty()) return;
    if (!pieces.empty() && pieces.back().data() + pieces.back().size() == piece.data()) {
      pieces.back() = {pieces.back().data(), pieces.back().size() + piece.size()};
    } else {
      pieces.push_back(piece);
    }
  };
  add(length);
  const std::string_view own = response.own;
  std::size_t at = 0;
  for (const Answer::Insert& insert : response.inserts) {
    add(own.substr(at, insert.at - at));
    add(insert.what.bytes);
    at = insert.at;
  }
  add(own.substr(at));
  return pieces;
}

void CopyBorrowed(Answer* response, BufferPool* buffers) {
  std::size_t bytes = 0;
  for (const Answer::Insert& insert : response->inserts) {
    if (insert.what.is_borrowed) bytes += insert.what.bytes.size();
  }
  const std::shared_ptr<char[]> memory = buffers->Take(bytes);
  char* to = memory.get();
  for (Answer::Insert& insert : response->inserts) {
    if (!insert.what.is_borrowed) continue;
    const std::size_t copied = insert.what.bytes.copy(to, std::string_view::npos);
    insert.what = {{to, copied}, memory};
    to += copied;
  }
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
  // While unread responses exceed the memory limit, closes the connections of clients that are not
  // reading, starting with the one that has stalled the longest.
  void BoundUnsent();

  Loop* const loop;
  const FrameServerOptions options;
  const Handler handler;
  std::vector<std::unique_ptr<Listener>> listeners = {};
  std::set<std::shared_ptr<Connection>> connections;
  const std::shared_ptr<RequestMemory> memory;
  std::size_t unsent = 0;  // bytes of responses that clients have not read yet
  std::unique_ptr<Loop::Planned> stale_check;
  bool refuses_frames = false;
};

class Connection final : public FrameReader, public std::enable_shared_from_this<Connection> {
 public:
  Connection(std::unique_ptr<Link> link, Peer peer,
             const std::shared_ptr<FrameServer::State>& server)
      : link_(std::move(link)), server_(server), peer_(std::move(peer)) {}

  void Start() {
    peer_.reader = weak_from_this();
    LimitLogin();
    link_->Greet([self = shared_from_this()](bool is_open, std::size_t) {
      self->is_new_ = false;
      is_open ? self->ReadLength() : self->End();
    });
  }
  void Close() {
    if (link_ != nullptr) link_->Close();
  }
  void ReadAhead() override {
    input_ = Input::kMayRead;
    Advance();
  }
  bool IsStale(absl::Duration now, absl::Duration max_idle) const {
    const bool in_frame = input_ == Input::kReading && (admitted_ > 0 || is_new_);
    const bool waits_for_client =
        in_frame || is_writing_ || (input_ == Input::kReading && requests_.empty());
    return waits_for_client && now - last_progress_ > (in_frame ? kMaxPause : max_idle);
  }
  // Reads the next request frame as soon as memory is available for it.
  void ReadFrame();
  // Returns the monotonic time at which the client last read part of its response, or
  // InfiniteDuration if no response is being sent.
  absl::Duration unread_since() const {
    return unsent_ == 0 ? absl::InfiniteDuration() : last_progress_;
  }
  void End();
  // Does nothing if the connection may still turn out to be HTTP.
  void ResetIfFramed() {
    if (!is_framed_ || link_ == nullptr) return;
    link_->Reset();
    End();
  }

 private:
  // A frame that was passed to the handler, until its response is sent.
  struct Request {
    std::size_t admitted = 0;  // memory reserved for the frame, until the handler replies
    bool is_unauthenticated = false;
    bool has_reply = false;
    std::optional<Answer> response = {};
  };
  // The state of the receiving direction. From kPaused on, it waits until all responses are sent.
  enum class Input { kReading, kMayRead, kPaused, kHasFrame, kHasHttp, kEnded };

  // A response that the handler has not sent yet. If the handler destroys it without sending, the
  // connection is closed, because the client would otherwise wait forever.
  class PendingReply {
   public:
    PendingReply(std::shared_ptr<Connection> to, Request* request)
        : to_(std::move(to)), request_(request) {}
    ~PendingReply() {
      const auto server = to_ == nullptr ? nullptr : to_->server_.lock();
      if (server != nullptr) server->loop->Post([to = std::move(to_)] { to->End(); });
    }
    PendingReply(PendingReply&&) = default;
    PendingReply& operator=(PendingReply&&) = delete;
    void Complete(std::optional<Answer> response) {
      std::exchange(to_, nullptr)->Reply(request_, std::move(response));
    }

   private:
    std::shared_ptr<Connection> to_;
    Request* request_;
  };

  // Creates the session, if sessions are enabled, and starts the authentication timeout.
  void LimitLogin();
  Session::Trust trust() const {
    return peer_.session == nullptr ? Session::Trust::kTrusted : peer_.session->trust();
  }
  bool is_unauthenticated() const { return trust() == Session::Trust::kUnauthenticated; }
  bool is_stranger() const { return peer_.access == LocalAccess::kStranger; }
  void ReadLength();
  void OnFrameRead();
  void SetInput(Input input) {
    input_ = input;
    Advance();
  }
  // Sends the responses that are due, and continues the input if it may.
  void Advance();
  void Handle();
  void HandOver();
  void Reply(Request* request, std::optional<Answer> response);
  // Starts sending the oldest request's response.
  void Send();
  void Write(Answer* response, BufferPool* buffers);
  void OnResponseSent();
  void GiveBackUnsent();
  Link::Progress NotingProgress() {
    return [this] { last_progress_ = Now(); };  // the pending I/O callback keeps `this` alive
  }

  std::unique_ptr<Link> link_;  // null once passed to the HTTP server
  const std::weak_ptr<FrameServer::State> server_;
  Peer peer_;
  std::array<char, kLengthBytes> length_ = {};
  std::size_t frame_bytes_ = 0;
  std::shared_ptr<char[]> frame_;
  std::size_t admitted_ = 0;  // memory reserved for frame_
  Input input_ = Input::kReading;
  std::list<Request> requests_;  // oldest first
  std::array<char, kLengthBytes> response_length_ = {};
  std::size_t unsent_ = 0;  // size of the response, until it is fully sent
  bool is_writing_ = false;
  bool has_ended_ = false;
  bool is_framed_ = false;                 // the client has begun a frame
  bool is_new_ = true;                     // the TLS handshake is still in progress
  bool is_unauthenticated_frame_ = false;  // frame was read before authentication
  std::unique_ptr<Loop::Planned> login_end_;
  absl::Duration last_progress_ = Now();
};

void Connection::LimitLogin() {
  const auto server = server_.lock();
  if (server == nullptr || !server->options.new_session) return;
  peer_.session = server->options.new_session();
  login_end_ = server->loop->After(server->options.max_login, [weak = weak_from_this()] {
    const auto late = weak.lock();
    // Closing the connection fails its pending read, whose callback then calls End.
    if (late != nullptr && late->is_unauthenticated()) late->Close();
  });
}

void Connection::ReadLength() {
  input_ = Input::kReading;
  last_progress_ = Now();
  const auto on_done = [self = shared_from_this()](bool is_open, std::size_t) {
    const auto server = self->server_.lock();
    if (server == nullptr || !is_open) return self->SetInput(Input::kEnded);
    if (server->options.http != nullptr && IsHttp(self->length_)) {
      return self->SetInput(Input::kHasHttp);
    }
    self->is_framed_ = true;
    if (server->refuses_frames) return self->ResetIfFramed();
    self->frame_bytes_ = LoadLength(self->length_);
    self->is_unauthenticated_frame_ = self->is_unauthenticated();
    const std::size_t most = self->is_unauthenticated_frame_ || self->is_stranger()
                                 ? kMaxUnauthenticatedBytes
                                 : server->options.max_frame_bytes;
    if (self->frame_bytes_ > most) return self->SetInput(Input::kEnded);
    self->ReadFrame();
  };
  link_->Read(absl::MakeSpan(length_), on_done, nullptr);
}

void Connection::ReadFrame() {
  const auto server = server_.lock();
  if (server == nullptr || has_ended_) return End();
  if (!server->memory->Take(frame_bytes_, [self = shared_from_this()] { self->ReadFrame(); }))
    return;
  admitted_ = frame_bytes_;
  last_progress_ = Now();
  frame_ = server->loop->buffers()->Take(frame_bytes_);
  // Usually the whole frame is already in the socket buffer. Reading it synchronously saves one
  // iteration of the event loop.
  const absl::Span<char> buffer(frame_.get(), frame_bytes_);
  const std::size_t read = link_->TryRead(buffer);
  if (read == frame_bytes_) return OnFrameRead();
  const auto handle = [self = shared_from_this()](bool is_open, std::size_t) {
    is_open ? self->OnFrameRead() : self->SetInput(Input::kEnded);
  };
  link_->Read(buffer.subspan(read), handle, NotingProgress());
}

void Connection::OnFrameRead() {
  const auto server = server_.lock();
  if (server == nullptr || has_ended_) return End();
  const auto& may_overlap = server->options.may_overlap;
  if (requests_.empty() || (may_overlap && may_overlap({frame_.get(), frame_bytes_}))) {
    return Handle();
  }
  input_ = Input::kHasFrame;
}

void Connection::Advance() {
  while (!has_ended_ && !is_writing_ && !requests_.empty() && requests_.front().has_reply) Send();
  const auto server = server_.lock();
  if (server == nullptr || has_ended_) return End();
  if (!requests_.empty()) {
    const bool has_room = requests_.size() < kMaxUnanswered && !server->memory->is_full();
    if (input_ == Input::kMayRead && has_room) ReadLength();
    return;
  }
  if (input_ == Input::kEnded || trust() == Session::Trust::kRefused) return End();
  if (input_ == Input::kHasFrame) return Handle();
  if (input_ == Input::kHasHttp) return HandOver();
  if (input_ != Input::kReading) ReadLength();
}

void Connection::Handle() {
  input_ = Input::kPaused;
  const auto server = server_.lock();
  requests_.push_back({std::exchange(admitted_, 0), is_unauthenticated_frame_});
  const std::string_view bytes(frame_.get(), frame_bytes_);
  if (is_stranger()) {
    const auto& refuse = server->options.refuse_stranger;
    return Reply(&requests_.back(), refuse ? refuse(bytes) : std::nullopt);
  }
  server->handler(
      peer_, {bytes, std::move(frame_)},
      [pending = PendingReply(shared_from_this(), &requests_.back())](
          std::optional<Answer> response) mutable { pending.Complete(std::move(response)); });
}

void Connection::HandOver() {
  const auto server = server_.lock();
  std::unique_ptr<Link> link = std::move(link_);
  // Remove this connection from the frame server. That calls on_close, because the handler may have
  // state from earlier frames.
  End();
  server->options.http->Serve(std::move(link), peer_.host, peer_.access,
                              {length_.data(), length_.size()}, server->memory);
}

void Connection::Reply(Request* request, std::optional<Answer> response) {
  request->has_reply = true;
  request->response = std::move(response);
  const std::size_t admitted = std::exchange(request->admitted, 0);
  if (const auto server = server_.lock()) server->memory->GiveBack(admitted);
  Advance();
}

void Connection::Send() {
  const auto server = server_.lock();
  Request& request = requests_.front();
  if (server == nullptr || !request.response.has_value()) return End();
  last_progress_ = Now();
  if (request.response->size() == 0 && !request.is_unauthenticated) return requests_.pop_front();
  is_writing_ = true;
  unsent_ = request.response->size();
  server->unsent += unsent_;
  server->BoundUnsent();
  const uint32_t length = __builtin_bswap32(static_cast<uint32_t>(unsent_));
  std::memcpy(response_length_.data(), &length, sizeof length);
  Write(&*request.response, server->loop->buffers());
}

void Connection::Write(Answer* response, BufferPool* buffers) {
  const std::string_view length(response_length_.data(), response_length_.size());
  std::size_t sent = 0;
  // One system call sends a limited number of pieces, so continue until the socket is full.
  while (const std::size_t more = link_->TryWrite(FramePieces(length, *response, sent))) {
    sent += more;
    if (sent == kLengthBytes + unsent_) return OnResponseSent();
  }
  CopyBorrowed(response, buffers);
  const auto on_done = [self = shared_from_this()](bool is_open, std::size_t) {
    if (!is_open) return self->End();
    self->OnResponseSent();
    self->Advance();
  };
  link_->Write(FramePieces(length, *response, sent), on_done, NotingProgress());
}

void Connection::OnResponseSent() {
  is_writing_ = false;
  requests_.pop_front();
  GiveBackUnsent();
}

void Connection::GiveBackUnsent() {
  if (const auto server = server_.lock()) server->unsent -= std::exchange(unsent_, 0);
}

void Connection::End() {
  has_ended_ = true;
  Close();
  GiveBackUnsent();
  const auto server = server_.lock();
  if (server == nullptr) return;
  std::size_t admitted = std::exchange(admitted_, 0);
  for (Request& request : requests_) admitted += std::exchange(request.admitted, 0);
  server->memory->GiveBack(admitted);
  const bool is_first_end = server->connections.erase(shared_from_this()) > 0;
  if (is_first_end && server->options.on_close) server->options.on_close(peer_.connection);
}

void FrameServer::State::CloseStale(const std::shared_ptr<State>& self) {
  BoundUnsent();
  loop->buffers()->FreeUnused();
  const absl::Duration now = Now();
  for (const auto& connection : connections) {
    // Closing the connection fails its pending read, whose callback then calls End.
    if (connection->IsStale(now, options.max_idle)) connection->Close();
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
    std::shared_ptr<Connection>(*oldest)->End();  // copied, because End erases the set element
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
  const FrameServerOptions& options = state_->options;
  const bool logs_in = options.new_session != nullptr;
  const bool trusts_machine =
      Address{host}.is_local() && !logs_in && options.tls.certificate_file.empty();
  const auto accept = [this, trusts_machine, number = state_->listeners.size()](
                          std::unique_ptr<Link> link, Listener::Ends ends) {
    Peer peer = {std::move(ends.host), std::move(ends.local_host), ends.local_port, number,
                 NextConnection()};
    if (trusts_machine)
      peer.access = ends.is_stranger ? LocalAccess::kStranger : LocalAccess::kUser;
    const auto connection = std::make_shared<Connection>(std::move(link), std::move(peer), state_);
    state_->connections.insert(connection);
    connection->Start();
  };
  const Listener::Options where = {host, *port, options.tls, logs_in,
                                   trusts_machine ? options.private_to : std::nullopt};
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

void FrameServer::RefuseFrames(bool refuses) {
  state_->refuses_frames = refuses;
  if (!refuses) return;
  for (const auto& connection : std::set(state_->connections)) connection->ResetIfFramed();
}

uint16_t FrameServer::port() const { return state_->listeners.front()->port(); }

}  // namespace eventlog::inline v1::net
