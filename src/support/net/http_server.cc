#include "net/http_server.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "eventlog/clock.h"
#include "net/http_parser.h"

namespace eventlog::inline v1::net {
namespace {

constexpr std::size_t kReadBytes = 16 << 10;
constexpr std::size_t kWriteBytes = 256 << 10;  // the stall timeout restarts after each write
// How long a client may stall in the middle of a request or response.
constexpr absl::Duration kMaxHttpPause = absl::Seconds(30);
// An upload must deliver at least this many bytes in each kMaxHttpPause.
constexpr std::size_t kMinPiece = 64 << 10;
constexpr std::size_t kMaxPiece = 1 << 20;
constexpr absl::Duration kLingerTimeout = absl::Seconds(2);
// Idle timeout for minimal clients. A hand-written client may wait for the server to close the
// connection, even though it did not send "Connection: close". A client counts as minimal if it
// sends no optional headers such as User-Agent or Accept. All HTTP libraries that support
// keep-alive send those.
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

// Returns whether `host` is an IP address or a name that only the local network can assign, such as
// a name without a dot. Such a host is safe from DNS rebinding, in which an attacker makes a public
// name such as evil.example resolve to this server.
bool IsPrivateName(std::string_view host) {
  return host.starts_with('[') || host.find('.') == host.npos || host.ends_with(".localhost") ||
         host.ends_with(".internal") || host.find_first_not_of("0123456789.") == host.npos;
}

// Returns the host of "name:port" or "https://name:port", in lower case.
std::string HostNameOf(std::string_view address) {
  if (const std::size_t scheme = address.find("://"); scheme != address.npos) {
    address.remove_prefix(scheme + 3);
  }
  return absl::AsciiStrToLower(internal::ToAbsl(address.substr(0, address.rfind(':'))));
}

bool IsOwnName(const std::string& name, const HttpServerOptions& options) {
  return IsPrivateName(name) || std::ranges::any_of(options.host_names, [&](const auto& own) {
           return absl::EqualsIgnoreCase(name, own);
         });
}

// Returns whether the Host header may come from DNS rebinding. A browser sends no Origin header in
// a GET request of the same origin.
bool HasForeignHost(const HttpRequest& request, const HttpServerOptions& options) {
  const std::string* const host = request.Header("host");
  if (host == nullptr) return false;
  const std::string name = HostNameOf(*host);
  return !IsOwnName(name, options) && name != HostNameOf(options.proxy_origin);
}

// Returns whether the request is cross-origin, according to the browser's Origin header.
bool IsForeign(const HttpRequest& request, const HttpServerOptions& options) {
  const std::string* const origin = request.Header("origin");
  if (origin == nullptr) return false;
  constexpr std::string_view kSchemeSeparator = "://";
  const std::size_t scheme = origin->find(kSchemeSeparator);
  if (scheme == std::string::npos) return true;
  const auto equal = [](std::string_view one, std::string_view other) {
    return absl::EqualsIgnoreCase(internal::ToAbsl(one), internal::ToAbsl(other));
  };
  if (equal(*origin, options.proxy_origin)) return false;
  // Trust Sec-Fetch-Site if it is "same-origin", because a proxy may have rewritten the Host header
  // that is compared below. Browsers send Sec-Fetch-Site only over TLS or to localhost, where an
  // attacker cannot hijack the server's name.
  const std::string* const site = request.Header("sec-fetch-site");
  if (site != nullptr && *site == "same-origin") return false;
  const std::string* const host = request.Header("host");
  if (host == nullptr) return true;
  // Both the origin and the host may omit the default port.
  const std::string_view standard = origin->starts_with("https") ? ":443" : ":80";
  const auto without_port = [standard](std::string_view address) {
    if (address.ends_with(standard)) address.remove_suffix(standard.size());
    return address;
  };
  const std::string_view page = std::string_view(*origin).substr(scheme + kSchemeSeparator.size());
  return !equal(without_port(page), without_port(*host)) || !IsOwnName(HostNameOf(*host), options);
}

class HttpConnection;

}  // namespace

struct HttpServer::State {
  Loop* const loop;
  const HttpServerOptions options;
  std::set<std::shared_ptr<HttpConnection>> connections = {};
  std::size_t unsent = 0;  // bytes of responses that clients have not read yet
};

namespace {

// Serves the requests of one connection sequentially.
class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
 public:
  HttpConnection(std::unique_ptr<Link> link, std::string host, LocalAccess access,
                 std::string_view begin, std::shared_ptr<RequestMemory> memory,
                 const std::shared_ptr<HttpServer::State>& server)
      : link_(std::move(link)),
        host_(std::move(host)),
        access_(access),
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

  // A response that the handler has yet to send.
  class PendingReply {
   public:
    explicit PendingReply(std::shared_ptr<HttpConnection> to) : to_(std::move(to)) {}
    ~PendingReply() {
      if (to_ != nullptr)
        Complete(HttpError(500, "internal error: the request handler did not send a response"));
    }
    PendingReply(PendingReply&&) = default;
    PendingReply& operator=(PendingReply&&) = delete;
    void Complete(HttpResponse response) {
      const auto server = to_->server_.lock();
      const std::shared_ptr<HttpConnection> to = std::exchange(to_, nullptr);
      if (server == nullptr) return;
      server->loop->Post(
          [to, response = std::move(response)]() mutable { to->Respond(std::move(response)); });
    }

   private:
    std::shared_ptr<HttpConnection> to_;
  };

  // Reads more input, then runs `next`. If `next` is null, the read serves only to detect that the
  // client has disconnected.
  void Fill(Step next);
  // Sets the timeout after which the connection is closed. Each call replaces the previous one.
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
    Respond(error_format_(status, why));
  }
  void RefuseHead(HttpResponse response);
  void RequireLogin();
  void Respond(HttpResponse response);
  std::string HeadOf(const HttpResponse& response) const;
  void Write(std::string bytes, Step next);
  void WritePiece();
  void AskForMore();
  void SendMore(const std::string& piece);
  void Finish();
  void LingeringClose();
  void DropRest();
  void End();

  absl::Duration MaxIdle() const;
  std::size_t MaxBodyBytes() const { return std::min(memory_->most(), route_->max_body_bytes); }

  const std::unique_ptr<Link> link_;
  const std::string host_;
  const LocalAccess access_;
  const std::shared_ptr<RequestMemory> memory_;
  const std::weak_ptr<HttpServer::State> server_;
  std::array<char, kReadBytes> buffer_ = {};
  std::string in_;  // received bytes that are not parsed yet
  bool is_reading_ = false;
  Step after_reading_ = nullptr;

  HttpHeadEnd head_end_;
  HttpHead head_;
  HttpChunks chunks_;
  const HttpRoute* route_ = nullptr;
  HttpErrorFormat error_format_ = HttpError;
  HttpResponse no_route_;      // the response if route_ is null
  std::size_t admitted_ = 0;   // bytes reserved in memory_
  std::size_t due_ = 0;        // body size that restarts the stall timeout
  std::string authorization_;  // last accepted Authorization header
  std::string user_;
  bool is_named_ = false;  // the client sends optional headers, see kMaxIdleUnnamed

  std::string out_;
  std::size_t sent_ = 0;
  Step after_writing_ = nullptr;
  absl::AnyInvocable<void(HttpSendPiece)> more_;

  absl::Duration ends_ = absl::InfiniteDuration();       // deadline of the connection
  absl::Duration timer_due_ = absl::InfiniteDuration();  // when timer_ fires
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
  if (ends_ < timer_due_) WatchTime();
}

void HttpConnection::WatchTime() {
  const auto server = server_.lock();
  if (server == nullptr || ends_ == absl::InfiniteDuration()) return;
  timer_due_ = ends_;
  timer_ = server->loop->After(ends_ - Clock::System()->Monotonic(), [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->timer_due_ = absl::InfiniteDuration();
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
  if (in_.starts_with("\r\n")) in_.erase(0, 2);  // some clients send CR LF after a body
  const std::optional<std::size_t> end = head_end_.Find(in_);
  if (!end.has_value())
    return Refuse(
        400,
        "the request line or headers contain control characters, or a line does not end in CR LF");
  if (*end > kMaxHttpHeadBytes || (*end == 0 && in_.size() > kMaxHttpHeadBytes)) {
    return Refuse(431, "the request line and headers are longer than 64 KiB");
  }
  if (*end == 0) return Fill(&HttpConnection::ReadHead);
  const int status = ParseHttpHead(std::string_view(in_).substr(0, *end), &head_);
  in_.erase(0, *end);
  if (status != 200) return Refuse(status, "malformed or unsupported HTTP/1.1 request");
  CheckHead();
}

void HttpConnection::CheckHead() {
  const auto server = server_.lock();
  if (server == nullptr) return End();
  HttpRequest& request = head_.request;
  is_named_ = std::any_of(request.headers.begin(), request.headers.end(), [](const auto& header) {
    return header.first != "host" && !header.first.starts_with("content-");
  });
  error_format_ = FindErrorFormat(server->options.routes, request.path);
  route_ = FindRoute(server->options.routes, &request, &no_route_);
  if (route_ != nullptr && route_->refuse) {
    std::optional<HttpResponse> refusal = route_->refuse(request);
    return refusal.has_value() ? RefuseHead(*std::move(refusal)) : TakeRoute();
  }
  if (access_ == LocalAccess::kStranger) {
    return Refuse(403,
                  "only the log's own user and root may connect; to admit every user of this "
                  "machine, start the server with --allow-local-users");
  }
  if (access_ == LocalAccess::kUser && HasForeignHost(request, server->options)) {
    return Refuse(403,
                  "the Host header has a foreign name; use an IP address or localhost, or give the "
                  "server its name with --advertise or --console-url");
  }
  if (IsForeign(request, server->options)) {
    return Refuse(403,
                  "cross-origin request rejected; if the origin is a proxy in front of this "
                  "server, set the option 'console_url' to the URL of the proxy");
  }
  CheckLogin();
}

void HttpConnection::CheckLogin() {
  const auto server = server_.lock();
  if (server == nullptr) return End();
  if (!server->options.check_password) return TakeRoute();
  const std::string* const authorization = head_.request.Header("authorization");
  if (authorization == nullptr) return RequireLogin();
  if (!authorization_.empty() && *authorization == authorization_) return TakeRoute();
  const auto login = ParseBasic(*authorization);
  if (!login.has_value()) return RequireLogin();
  server->options.check_password(
      login->first, login->second,
      [self = shared_from_this(), user = login->first, given = *authorization](bool is_right) {
        if (!is_right) {
          self->head_.keeps_connection = false;
          return self->RequireLogin();
        }
        self->authorization_ = given;
        self->user_ = user;
        self->TakeRoute();
      });
}

// Rejects a request without reading its body.
void HttpConnection::RefuseHead(HttpResponse response) {
  if (head_.has_body()) head_.keeps_connection = false;
  Respond(std::move(response));
}

void HttpConnection::RequireLogin() {
  HttpResponse response = error_format_(
      401, "authentication required: log in with the user name and password of a Kafka client");
  response.headers = {{"WWW-Authenticate", R"(Basic realm="eventlog", charset="UTF-8")"}};
  RefuseHead(std::move(response));
}

void HttpConnection::TakeRoute() {
  if (server_.expired()) return End();
  head_.request.user = user_;
  head_.request.host = host_;
  if (route_ == nullptr) return RefuseHead(std::move(no_route_));
  if (head_.body_bytes > MaxBodyBytes()) return Refuse(413, "the request body is too long");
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
  if (body->size() >= due_) {  // enforce a minimum upload rate: the body holds reserved memory
    due_ = body->size() + std::clamp(body->size(), kMinPiece, kMaxPiece);
    Expect(kMaxHttpPause);
  }
  if (head_.is_chunked) {
    std::string_view left = in_;
    const HttpChunks::State state = chunks_.Read(&left, body);
    in_.erase(0, in_.size() - left.size());
    if (state == HttpChunks::State::kDamaged)
      return Refuse(400, "the request body has malformed chunks");
    if (!AdmitChunks()) return;
    return state == HttpChunks::State::kDone ? Handle() : Fill(&HttpConnection::ReadBody);
  }
  const std::size_t piece = std::min<uint64_t>(in_.size(), head_.body_bytes - body->size());
  // Allocate memory as the bytes arrive, not according to the declared Content-Length.
  if (body->capacity() < body->size() + piece) {
    body->reserve(std::min<uint64_t>(head_.body_bytes, 2 * (body->size() + piece)));
  }
  body->append(in_, 0, piece);
  in_.erase(0, piece);
  body->size() == head_.body_bytes ? Handle() : Fill(&HttpConnection::ReadBody);
}

// Reserves memory for a chunked body as it grows. If no memory is free, rejects the request instead
// of waiting, because two partly read requests could each wait for the memory that the other holds.
bool HttpConnection::AdmitChunks() {
  const std::size_t size = head_.request.body.size();
  while (admitted_ < size) {
    const std::size_t more = std::max(admitted_, 2 * RequestMemory::kFreeBytes);
    if (size > MaxBodyBytes()) {
      Refuse(413, "the request body is too long");
      return false;
    }
    if (!memory_->Take(more, nullptr)) {
      Refuse(503, "too many concurrent requests; retry later");
      return false;
    }
    admitted_ += more;
  }
  return true;
}

void HttpConnection::Handle() {
  Expect(absl::InfiniteDuration());
  HttpReply reply = [pending = PendingReply(shared_from_this())](HttpResponse response) mutable {
    pending.Complete(std::move(response));
  };
  HttpRequest request = std::move(head_.request);
  head_.request.method = request.method;
  route_->handler(std::move(request), std::move(reply));
}

std::string HttpConnection::HeadOf(const HttpResponse& response) const {
  std::string head = absl::StrCat("HTTP/1.1 ", response.status, " ",
                                  internal::ToAbsl(ReasonPhrase(response.status)),
                                  "\r\nContent-Type: ", response.content_type, "\r\n");
  const auto add = [&head](const HttpRequest::Fields& headers) {
    for (const auto& [name, value] : headers) absl::StrAppend(&head, name, ": ", value, "\r\n");
  };
  add(response.headers);
  if (route_ != nullptr) add(route_->headers);
  if (!response.more) {
    absl::StrAppend(&head, "Content-Length: ", response.body.size(), "\r\n");
  } else if (!head_.is_old) {
    absl::StrAppend(&head, "Transfer-Encoding: chunked\r\n");
  }
  if (!head_.keeps_connection) return head + "Connection: close\r\n\r\n";
  return absl::StrCat(head, "Keep-Alive: timeout=", absl::ToInt64Seconds(MaxIdle()), "\r\n\r\n");
}

void HttpConnection::Respond(HttpResponse response) {
  const auto server = server_.lock();
  if (server == nullptr || !link_->is_open()) return;
  memory_->GiveBack(std::exchange(admitted_, 0));
  if (server->unsent + response.body.size() > memory_->most() && server->unsent > 0) {
    response = error_format_(
        503, "the server is buffering too many responses that clients have not read; retry later");
  }
  std::string bytes = HeadOf(response);
  if (head_.request.method == "HEAD") return Write(std::move(bytes), &HttpConnection::Finish);
  if (response.more) {
    more_ = std::move(response.more);
    return Write(std::move(bytes), &HttpConnection::AskForMore);
  }
  Write(bytes + response.body, &HttpConnection::Finish);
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
  const auto on_done = [self = shared_from_this()](bool is_open, std::size_t bytes) {
    if (!is_open) return self->End();
    self->sent_ += bytes;
    if (self->sent_ < self->out_.size()) return self->WritePiece();
    const std::size_t size = std::exchange(self->out_, {}).size();
    if (const auto server = self->server_.lock()) server->unsent -= size;
    (self.get()->*self->after_writing_)();
  };
  link_->Write({std::string_view(out_).substr(sent_, kWriteBytes)}, on_done, nullptr);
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
  if (!head_.keeps_connection) return LingeringClose();
  Expect(in_.empty() ? MaxIdle() : kMaxHttpPause);
  head_end_ = {};
  head_ = {};
  route_ = nullptr;
  error_format_ = HttpError;
  chunks_ = {};
  due_ = 0;
  ReadHead();
}

// Closes the connection gracefully: stops sending, and discards input until the client closes its
// end. Closing a socket while data is still arriving could make the client lose the last response.
void HttpConnection::LingeringClose() {
  Expect(kLingerTimeout);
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

void HttpServer::Serve(std::unique_ptr<Link> link, std::string host, LocalAccess access,
                       std::string_view begin, const std::shared_ptr<RequestMemory>& memory) {
  const auto connection = std::make_shared<HttpConnection>(std::move(link), std::move(host), access,
                                                           begin, memory, state_);
  state_->connections.insert(connection);
  connection->Start();
}

}  // namespace eventlog::inline v1::net
