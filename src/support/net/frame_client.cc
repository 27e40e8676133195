#include "net/frame_client.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <iterator>
#include <map>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "eventlog/status_macros.h"
#include "net/asio.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls.h"

namespace eventlog::inline v1::net {
namespace {

using asio::ip::tcp;

class ClientConnection;

}  // namespace

struct FrameClient::State {
  Loop* loop = nullptr;
  std::size_t max_frame_bytes = 0;
  absl::Duration timeout;
  uint64_t calls = 0;
  std::shared_ptr<asio::ssl::context> tls = {};
  std::set<std::shared_ptr<ClientConnection>> connections = {};
  std::map<std::string, std::vector<std::shared_ptr<ClientConnection>>> free = {};  // by address
};

namespace {

// Maximum number of pending calls per address. At the limit, a new call makes the oldest one fail.
// This happens only if the peer is unresponsive and the caller keeps retrying, in which case the
// caller no longer waits for the oldest call.
constexpr std::ptrdiff_t kMaxPendingCalls = 64;

// A connection that carries one call at a time.
class ClientConnection : public std::enable_shared_from_this<ClientConnection> {
 public:
  ClientConnection(const std::shared_ptr<FrameClient::State>& client, const Address& address)
      : client_(client),
        address_(address),
        resolver_(client->loop->context()),
        stream_(client->loop->context(), client->tls) {}

  void Call(std::string frame, FrameClient::Done done) {
    frame_ = std::move(frame);
    done_ = std::move(done);
    const auto client = client_.lock();
    number_ = ++client->calls;
    timer_ = client->loop->After(client->timeout, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->End("timed out waiting for a response");
    });
    is_connected_ ? Send() : Connect();
  }
  // Returns whether a call to `address` is pending.
  bool WaitsFor(const Address& address) const {
    return done_ != nullptr && address_.ToString() == address.ToString();
  }
  uint64_t number() const { return number_; }
  void GiveUp() { End("timed out waiting for a response"); }
  void Close() {
    resolver_.cancel();
    stream_.Close();
  }

 private:
  void Connect() {
    try {
      LookUp();
    } catch (const std::system_error& error) {  // Asio could not start its resolver thread
      End(error.what());
    }
  }
  void LookUp() {
    resolver_.async_resolve(
        address_.host, std::to_string(address_.port),
        [self = shared_from_this()](const std::error_code& error, const auto& found) {
          // The call may have been abandoned during name resolution, which cannot be cancelled.
          if (error || self->done_ == nullptr) return self->End(error.message());
          ConnectSocket(&self->stream_.tcp(), found, [self](const std::error_code& refused) {
            refused ? self->End(refused.message()) : self->Begin();
          });
        });
  }
  void Begin() {
    is_connected_ = true;
    std::error_code ignored;
    stream_.tcp().set_option(tcp::no_delay(true), ignored);
    if (!stream_.has_tls()) return Send();
    stream_.Handshake(asio::ssl::stream_base::client,
                      [self = shared_from_this()](const std::error_code& refused) {
                        refused ? self->End(refused.message()) : self->Send();
                      });
  }
  void Send() {
    const uint32_t length = __builtin_bswap32(static_cast<uint32_t>(frame_.size()));
    std::memcpy(length_.data(), &length, sizeof length);
    const std::array<asio::const_buffer, 2> buffers = {asio::buffer(length_), asio::buffer(frame_)};
    stream_.Write(buffers, [self = shared_from_this()](const std::error_code& error, std::size_t) {
      error ? self->End(error.message()) : self->Read();
    });
  }
  void Read() {
    stream_.Read(asio::buffer(length_),
                 [self = shared_from_this()](const std::error_code& error, std::size_t) {
                   if (error) return self->End(error.message());
                   uint32_t length = 0;
                   std::memcpy(&length, self->length_.data(), sizeof length);
                   self->ReadResponse(__builtin_bswap32(length));
                 });
  }
  void ReadResponse(std::size_t bytes) {
    const auto client = client_.lock();
    if (client == nullptr || bytes > client->max_frame_bytes)
      return End("the response exceeds the maximum frame size");
    frame_.resize(bytes);
    stream_.Read(asio::buffer(frame_),
                 [self = shared_from_this()](const std::error_code& error, std::size_t) {
                   error ? self->End(error.message()) : self->Finish();
                 });
  }
  void Finish() {
    if (done_ == nullptr) return;  // the call timed out just after its response arrived
    timer_.reset();
    const auto client = client_.lock();
    if (client == nullptr) return;
    client->free[address_.ToString()].push_back(shared_from_this());
    std::exchange(done_, nullptr)(std::move(frame_));
  }
  void End(const std::string& why) {
    Close();
    timer_.reset();
    const auto client = client_.lock();
    if (client == nullptr) return;
    client->connections.erase(shared_from_this());
    if (done_ == nullptr) return;
    std::exchange(done_, nullptr)(absl::UnavailableError(address_.ToString() + ": " + why));
  }

  const std::weak_ptr<FrameClient::State> client_;
  const Address address_;
  tcp::resolver resolver_;
  Stream stream_;
  bool is_connected_ = false;
  std::array<char, 4> length_ = {};
  std::string frame_;
  FrameClient::Done done_;
  uint64_t number_ = 0;  // sequence number of the current call
  std::unique_ptr<Loop::Planned> timer_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<FrameClient>> FrameClient::Create(Loop* loop, const TlsOptions& tls,
                                                                 std::size_t max_frame_bytes,
                                                                 absl::Duration timeout) {
  auto state = std::make_shared<State>(State{loop, max_frame_bytes, timeout});
  EVENTLOG_ASSIGN_OR_RETURN(state->tls, ReplicaTls(tls));
  return std::unique_ptr<FrameClient>(new FrameClient(std::move(state)));
}

FrameClient::~FrameClient() {
  for (const auto& connection : std::exchange(state_->connections, {})) connection->Close();
  state_->free.clear();
}

void FrameClient::GiveUpOldest(const Address& address) {
  std::vector<std::shared_ptr<ClientConnection>> waiting;
  std::copy_if(state_->connections.begin(), state_->connections.end(), std::back_inserter(waiting),
               [&address](const auto& connection) { return connection->WaitsFor(address); });
  if (std::ssize(waiting) < kMaxPendingCalls) return;
  (*std::min_element(waiting.begin(), waiting.end(), [](const auto& a, const auto& b) {
    return a->number() < b->number();
  }))->GiveUp();
}

void FrameClient::Call(const Address& address, std::string frame, Done done) {
  GiveUpOldest(address);
  auto& free = state_->free[address.ToString()];
  std::shared_ptr<ClientConnection> connection;
  if (free.empty()) {
    connection = std::make_shared<ClientConnection>(state_, address);
    state_->connections.insert(connection);
  } else {
    connection = std::move(free.back());
    free.pop_back();
  }
  connection->Call(std::move(frame), std::move(done));
}

}  // namespace eventlog::inline v1::net
