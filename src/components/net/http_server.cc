#include "net/http_server.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "eventlog/clock.h"
#include "net/http_parser.h"

namespace eventlog::inline v1::net {
namespace {

constexpr std::size_t kReadBytes = 16 << 10;
constexpr std::size_t kWriteBytes = 256 << 10;  // a slow client makes progress with each
constexpr absl::Duration kMaxHttpPause = absl::Seconds(30);  // in the middle of a message
constexpr std::size_t kLeastPiece = 64 << 10;                // of a body, in that time
constexpr std::size_t kMostPiece = 1 << 20;
constexpr absl::Duration kMaxFarewell = absl::Seconds(2);
// A program that writes its requests by hand may read until the connection ends, although it has
// not asked for that. It says nothing of itself or of what it takes, as all libraries do that keep
// connections for long.
constexpr absl::Duration kMaxIdleUnnamed = absl::Seconds(1);

std::string_view ReasonPhrase(int status) {
  constexpr std::pair<int, std::string_view> kPhrases[] = {
      {200, "OK"},
      {202, "Accepted"},
      {204, "No Content"},
      {400, "Bad Request"},
      {401, "Unauthorized"},
      {403, "Forbidden"},
      {404, "Not Found"},
      {405, "Method Not Allowed"},
      {408, "Request Timeout"},
      {409, "Conflict"},
      {413, "Content Too Large"},
      {415, "Unsupported Media Type"},
      {417, "Expectation Failed"},
      {422, "Unprocessable Content"},
      {431, "Request Header Fields Too Large"},
      {500, "Internal Server Error"},
      {501, "Not Implemented"},
      {503, "Service Unavailable"},
      {505, "HTTP Version Not Supported"},
  };
  const auto* const found =
      std::find_if(std::begin(kPhrases), std::end(kPhrases),
                   [status](const auto& each) { return each.first == status; });
  return found == std::end(kPhrases) ? "Other" : found->second;
}

// Whether only this network can have given the name to a host. A page of evil.example can get that
// name to lead here; it cannot do that with a number, or with a name without a dot.
bool IsPrivateName(std::string_view host) {
  return host.starts_with('[') || host.find('.') == host.npos || host.ends_with(".localhost") ||
         host.find_first_not_of("0123456789.") == host.npos;
}

// Whether a web page of another server has sent it: a browser says where the page is from.
bool IsForeign(const HttpRequest& request, const HttpServerOptions& options) {
  const std::string* const origin = request.Header("origin");
  if (origin == nullptr) return false;
  constexpr std::string_view kBehindScheme = "://";
  const std::size_t scheme = origin->find(kBehindScheme);
  if (scheme == std::string::npos) return true;
  const auto equal = [](std::string_view one, std::string_view other) {
    return absl::EqualsIgnoreCase(internal::ToAbsl(one), internal::ToAbsl(other));
  };
  if (equal(*origin, options.proxy_origin)) return false;
  // A proxy may have replaced the host. Where nobody else can take over a server's name, with TLS
  // and on this machine, browsers also say whether the page is of the server that they ask.
  const std::string* const site = request.Header("sec-fetch-site");
  if (site != nullptr && *site == "same-origin") return false;
  const std::string* const host = request.Header("host");
  if (host == nullptr) return true;
  // Either may leave out the standard port.
  const std::string_view standard = origin->starts_with("https") ? ":443" : ":80";
  const auto without_port = [standard](std::string_view address) {
    if (address.ends_with(standard)) address.remove_suffix(standard.size());
    return address;
  };
  const std::string_view page = std::string_view(*origin).substr(scheme + kBehindScheme.size());
  if (!equal(without_port(page), without_port(*host))) return true;
  const std::string_view name = std::string_view(*host).substr(0, host->rfind(':'));
  return !IsPrivateName(name) && !equal(name, options.host_name);
}

class HttpConnection;

}  // namespace

struct HttpServer::State {
  Loop* const loop;
  const HttpServerOptions options;
  std::set<std::shared_ptr<HttpConnection>> connections = {};
  std::size_t unsent = 0;  // bytes of answers that clients have not read yet
};

namespace {

// Reads a request, has it answered, and goes on with the next one.
class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
 public:
  HttpConnection(std::unique_ptr<Link> link, std::string host, std::string_view begin,
                 std::shared_ptr<RequestMemory> memory,
                 const std::shared_ptr<HttpServer::State>& server)
      : link_(std::move(link)),
        host_(std::move(host)),
        memory_(std::move(memory)),
        server_(server),
        in_(begin) {}

  void Start() {
    Expect(kMaxHttpPause);
    ReadHead();
  }
  void Close() {
    more_ = nullptr;
    link_->Close();
  }

 private:
  using Step = void (HttpConnection::*)();

  // The answer that a handler owes.
  class Owed {
   public:
    explicit Owed(std::shared_ptr<HttpConnection> to) : to_(std::move(to)) {}
    ~Owed() {
      if (to_ != nullptr) Pay(HttpError(500, "the request was given up"));
    }
    Owed(Owed&&) = default;
    Owed& operator=(Owed&&) = delete;
    void Pay(HttpAnswer answer) {
      const auto server = to_->server_.lock();
      const std::shared_ptr<HttpConnection> to = std::exchange(to_, nullptr);
      if (server == nullptr) return;
      server->loop->Post(
          [to, answer = std::move(answer)]() mutable { to->Answer(std::move(answer)); });
    }

   private:
    std::shared_ptr<HttpConnection> to_;
  };

  // Reads what comes next, then takes the step. Null: only looks whether the client is still there.
  void Fill(Step next);
  // Ends the connection unless this is called again within this time.
  void Expect(absl::Duration most);
  void WatchTime();

  void ReadHead();
  void CheckHead();
  void CheckLogin();
  void TakeRoute();
  void AdmitBody();
  void ReadBody();
  bool AdmitChunks();
  void Handle();

  void Refuse(int status, std::string_view why) {
    head_.keeps_connection = false;
    Answer(HttpError(status, why));
  }
  void RefuseHead(HttpAnswer answer);
  void RefuseStranger();
  void Answer(HttpAnswer answer);
  std::string HeadOf(const HttpAnswer& answer) const;
  void Write(std::string bytes, Step next);
  void WritePiece();
  void AskForMore();
  void SendMore(const std::string& piece);
  void Finish();
  void SayFarewell();
  void DropRest();
  void End();

  absl::Duration MaxIdle() const;
  std::size_t MostOfBody() const { return std::min(memory_->most(), route_->max_body_bytes); }

  const std::unique_ptr<Link> link_;
  const std::string host_;
  const std::shared_ptr<RequestMemory> memory_;
  const std::weak_ptr<HttpServer::State> server_;
  std::array<char, kReadBytes> buffer_ = {};
  std::string in_;  // what has come and was not understood yet
  bool is_reading_ = false;
  Step after_reading_ = nullptr;

  HttpHeadEnd head_end_;
  HttpHead head_;
  HttpChunks chunks_;
  const HttpRoute* route_ = nullptr;
  HttpAnswer no_route_;        // what is said then
  std::size_t admitted_ = 0;   // of the memory
  std::size_t due_ = 0;        // how much of the body has to be there in time
  std::string authorization_;  // that was right
  std::string user_;
  bool is_named_ = false;  // the program that sends the requests

  std::string out_;
  std::size_t sent_ = 0;
  Step after_writing_ = nullptr;
  absl::AnyInvocable<void(HttpSendPiece)> more_;

  absl::Duration ends_ = absl::InfiniteDuration();   // unless something happens before
  absl::Duration looks_ = absl::InfiniteDuration();  // at that
  std::unique_ptr<Loop::Planned> timer_;
};

void HttpConnection::Fill(Step next) {
  after_reading_ = next;
  if (std::exchange(is_reading_, true)) return;
  link_->ReadSome(absl::MakeSpan(buffer_),
                  [self = shared_from_this()](bool is_open, std::size_t bytes) {
                    self->is_reading_ = false;
                    if (!is_open) return self->End();
                    self->in_.append(self->buffer_.data(), bytes);
                    const Step after = std::exchange(self->after_reading_, nullptr);
                    if (after != nullptr) (self.get()->*after)();
                  });
}

void HttpConnection::Expect(absl::Duration most) {
  ends_ = Clock::System()->Monotonic() + most;
  if (ends_ < looks_) WatchTime();
}

void HttpConnection::WatchTime() {
  const auto server = server_.lock();
  if (server == nullptr || ends_ == absl::InfiniteDuration()) return;
  looks_ = ends_;
  timer_ = server->loop->After(ends_ - Clock::System()->Monotonic(), [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->looks_ = absl::InfiniteDuration();
    Clock::System()->Monotonic() < self->ends_ ? self->WatchTime() : self->End();
  });
}

absl::Duration HttpConnection::MaxIdle() const {
  const auto server = server_.lock();
  if (server == nullptr) return absl::ZeroDuration();
  if (server->options.check_password && authorization_.empty()) return server->options.max_login;
  return is_named_ ? server->options.max_idle : kMaxIdleUnnamed;
}

void HttpConnection::ReadHead() {
  if (in_.starts_with("\r\n")) in_.erase(0, 2);  // some clients end a body so
  const std::optional<std::size_t> end = head_end_.Find(in_);
  if (!end.has_value())
    return Refuse(400, "the head has lines without CR LF, or control characters");
  if (*end > kMaxHttpHeadBytes || (*end == 0 && in_.size() > kMaxHttpHeadBytes)) {
    return Refuse(431, "the head is longer than 64 KiB");
  }
  if (*end == 0) return Fill(&HttpConnection::ReadHead);
  const int status = ParseHttpHead(std::string_view(in_).substr(0, *end), &head_);
  in_.erase(0, *end);
  if (status != 200) return Refuse(status, "this is no request of HTTP 1.1 that can be understood");
  CheckHead();
}

void HttpConnection::CheckHead() {
  const auto server = server_.lock();
  if (server == nullptr) return End();
  HttpRequest& request = head_.request;
  is_named_ = std::any_of(request.headers.begin(), request.headers.end(), [](const auto& header) {
    return header.first != "host" && !header.first.starts_with("content-");
  });
  route_ = FindRoute(server->options.routes, &request, &no_route_);
  if (route_ != nullptr && route_->refuse) {
    std::optional<HttpAnswer> refusal = route_->refuse(request);
    return refusal.has_value() ? RefuseHead(*std::move(refusal)) : TakeRoute();
  }
  if (IsForeign(request, server->options)) {
    return Refuse(403,
                  "a web page of another server has sent this; if that is a proxy in front of this "
                  "one, name its address in console_url");
  }
  CheckLogin();
}

void HttpConnection::CheckLogin() {
  const auto server = server_.lock();
  if (server == nullptr) return End();
  if (!server->options.check_password) return TakeRoute();
  const std::string* const authorization = head_.request.Header("authorization");
  if (authorization == nullptr) return RefuseStranger();
  if (!authorization_.empty() && *authorization == authorization_) return TakeRoute();
  const auto login = ParseBasic(*authorization);
  if (!login.has_value()) return RefuseStranger();
  server->options.check_password(
      login->first, login->second,
      [self = shared_from_this(), user = login->first, given = *authorization](bool is_right) {
        if (!is_right) {
          self->head_.keeps_connection = false;
          return self->RefuseStranger();
        }
        self->authorization_ = given;
        self->user_ = user;
        self->TakeRoute();
      });
}

// The body that comes is not read.
void HttpConnection::RefuseHead(HttpAnswer answer) {
  if (head_.has_body()) head_.keeps_connection = false;
  Answer(std::move(answer));
}

void HttpConnection::RefuseStranger() {
  HttpAnswer answer = HttpError(401, "log in as one of the users that Kafka's clients have");
  answer.headers = {{"WWW-Authenticate", R"(Basic realm="eventlog", charset="UTF-8")"}};
  RefuseHead(std::move(answer));
}

void HttpConnection::TakeRoute() {
  if (server_.expired()) return End();
  head_.request.user = user_;
  head_.request.host = host_;
  if (route_ == nullptr) return RefuseHead(std::move(no_route_));
  if (head_.body_bytes > MostOfBody()) return Refuse(413, "the body is too long");
  AdmitBody();
}

void HttpConnection::AdmitBody() {
  const auto again = [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->AdmitBody();
  };
  if (!memory_->Take(head_.body_bytes, again)) return Expect(absl::InfiniteDuration());
  admitted_ = head_.body_bytes;
  Expect(kMaxHttpPause);
  if (head_.has_body() && head_.wants_continue && in_.empty()) {
    return Write("HTTP/1.1 100 Continue\r\n\r\n", &HttpConnection::ReadBody);
  }
  ReadBody();
}

void HttpConnection::ReadBody() {
  std::string* const body = &head_.request.body;
  if (body->size() >= due_) {  // others may wait for its memory, so one byte now and then is no use
    due_ = body->size() + std::clamp(body->size(), kLeastPiece, kMostPiece);
    Expect(kMaxHttpPause);
  }
  if (head_.is_chunked) {
    std::string_view left = in_;
    const HttpChunks::State state = chunks_.Read(&left, body);
    in_.erase(0, in_.size() - left.size());
    if (state == HttpChunks::State::kDamaged) return Refuse(400, "the body has damaged chunks");
    if (!AdmitChunks()) return;
    return state == HttpChunks::State::kDone ? Handle() : Fill(&HttpConnection::ReadBody);
  }
  const std::size_t piece = std::min<uint64_t>(in_.size(), head_.body_bytes - body->size());
  // Memory is allocated as bytes arrive, not as a client claims.
  if (body->capacity() < body->size() + piece) {
    body->reserve(std::min<uint64_t>(head_.body_bytes, 2 * (body->size() + piece)));
  }
  body->append(in_, 0, piece);
  in_.erase(0, piece);
  body->size() == head_.body_bytes ? Handle() : Fill(&HttpConnection::ReadBody);
}

// Nobody knows how long the body will be, so it cannot wait for memory: two such could wait for
// each other.
bool HttpConnection::AdmitChunks() {
  const std::size_t size = head_.request.body.size();
  while (admitted_ < size) {
    const std::size_t more = std::max(admitted_, 2 * RequestMemory::kFreeBytes);
    if (size > MostOfBody()) {
      Refuse(413, "the body is too long");
      return false;
    }
    if (!memory_->Take(more, nullptr)) {
      Refuse(503, "too many requests are being received");
      return false;
    }
    admitted_ += more;
  }
  return true;
}

void HttpConnection::Handle() {
  Expect(absl::InfiniteDuration());
  HttpReply reply = [owed = Owed(shared_from_this())](HttpAnswer answer) mutable {
    owed.Pay(std::move(answer));
  };
  HttpRequest request = std::move(head_.request);
  head_.request.method = request.method;
  route_->handler(std::move(request), std::move(reply));
}

std::string HttpConnection::HeadOf(const HttpAnswer& answer) const {
  std::string head =
      absl::StrCat("HTTP/1.1 ", answer.status, " ", internal::ToAbsl(ReasonPhrase(answer.status)),
                   "\r\nContent-Type: ", answer.content_type, "\r\n");
  const auto add = [&head](const HttpRequest::Fields& headers) {
    for (const auto& [name, value] : headers) absl::StrAppend(&head, name, ": ", value, "\r\n");
  };
  add(answer.headers);
  if (route_ != nullptr) add(route_->headers);
  if (!answer.more) {
    absl::StrAppend(&head, "Content-Length: ", answer.body.size(), "\r\n");
  } else if (!head_.is_old) {
    absl::StrAppend(&head, "Transfer-Encoding: chunked\r\n");
  }
  if (!head_.keeps_connection) return head + "Connection: close\r\n\r\n";
  return absl::StrCat(head, "Keep-Alive: timeout=", absl::ToInt64Seconds(MaxIdle()), "\r\n\r\n");
}

void HttpConnection::Answer(HttpAnswer answer) {
  const auto server = server_.lock();
  if (server == nullptr || !link_->is_open()) return;
  memory_->GiveBack(std::exchange(admitted_, 0));
  if (server->unsent + answer.body.size() > memory_->most() && server->unsent > 0) {
    answer = HttpError(503, "too many answers were not read yet");
  }
  std::string bytes = HeadOf(answer);
  if (head_.request.method == "HEAD") return Write(std::move(bytes), &HttpConnection::Finish);
  if (answer.more) {
    more_ = std::move(answer.more);
    return Write(std::move(bytes), &HttpConnection::AskForMore);
  }
  Write(bytes + answer.body, &HttpConnection::Finish);
}

void HttpConnection::Write(std::string bytes, Step next) {
  out_ = std::move(bytes);
  sent_ = 0;
  after_writing_ = next;
  if (const auto server = server_.lock()) server->unsent += out_.size();
  WritePiece();
}

void HttpConnection::WritePiece() {
  Expect(kMaxHttpPause);
  const auto go_on = [self = shared_from_this()](bool is_open, std::size_t bytes) {
    if (!is_open) return self->End();
    self->sent_ += bytes;
    if (self->sent_ < self->out_.size()) return self->WritePiece();
    const std::size_t size = std::exchange(self->out_, {}).size();
    if (const auto server = self->server_.lock()) server->unsent -= size;
    (self.get()->*self->after_writing_)();
  };
  link_->Write({std::string_view(out_).substr(sent_, kWriteBytes)}, go_on, nullptr);
}

void HttpConnection::AskForMore() {
  Expect(absl::InfiniteDuration());
  if (in_.empty()) Fill(nullptr);
  const auto server = server_.lock();
  if (server == nullptr || !more_) return End();
  more_([weak = weak_from_this(), of = std::weak_ptr(server)](std::string piece) {
    const auto alive = of.lock();
    if (alive == nullptr) return;
    alive->loop->Post([weak, piece = std::move(piece)] {
      const auto self = weak.lock();
      if (self != nullptr && self->more_) self->SendMore(piece);
    });
  });
}

void HttpConnection::SendMore(const std::string& piece) {
  if (piece.empty()) more_ = nullptr;
  const Step next = piece.empty() ? &HttpConnection::Finish : &HttpConnection::AskForMore;
  if (head_.is_old) return piece.empty() ? Finish() : Write(piece, next);
  Write(absl::StrCat(absl::Hex(piece.size()), "\r\n", piece, "\r\n"), next);
}

void HttpConnection::Finish() {
  if (!head_.keeps_connection) return SayFarewell();
  Expect(in_.empty() ? MaxIdle() : kMaxHttpPause);
  head_end_ = {};
  head_ = {};
  route_ = nullptr;
  chunks_ = {};
  due_ = 0;
  ReadHead();
}

// A connection that is closed while bytes arrive loses its last answer. So the client ends it.
void HttpConnection::SayFarewell() {
  Expect(kMaxFarewell);
  link_->EndWriting();
  DropRest();
}

void HttpConnection::DropRest() {
  in_.clear();
  Fill(&HttpConnection::DropRest);
}

void HttpConnection::End() {
  Close();
  timer_.reset();
  memory_->GiveBack(std::exchange(admitted_, 0));
  const auto server = server_.lock();
  if (server == nullptr) return;
  server->unsent -= std::exchange(out_, {}).size();
  server->connections.erase(shared_from_this());
}

}  // namespace

HttpServer::HttpServer(Loop* loop, HttpServerOptions options)
    : state_(std::make_shared<State>(State{loop, std::move(options)})) {}

HttpServer::~HttpServer() {
  for (const auto& connection : std::exchange(state_->connections, {})) connection->Close();
}

void HttpServer::Serve(std::unique_ptr<Link> link, std::string host, std::string_view begin,
                       const std::shared_ptr<RequestMemory>& memory) {
  const auto connection =
      std::make_shared<HttpConnection>(std::move(link), std::move(host), begin, memory, state_);
  state_->connections.insert(connection);
  connection->Start();
}

}  // namespace eventlog::inline v1::net
