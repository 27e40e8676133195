#include "connect/mqtt/connection.h"

#include <utility>

#include "base/error.h"
#include "eventlog/clock.h"
#include "net/asio.h"
#include "net/socket.h"

namespace eventlog::inline v1::mqtt {
namespace {

using asio::ip::tcp;

constexpr absl::Duration kIoTimeout = absl::Seconds(10);

absl::Status ConnectionError(const std::error_code& error) {
  return absl::UnavailableError(error == asio::error::eof ? "connection closed by peer"
                                                          : error.message());
}

}  // namespace

absl::Status Connection::Open(const net::Address& server, std::shared_ptr<asio::ssl::context> tls) {
  Close();
  wakeups_ = 0;
  const absl::Status connected = Connect(server, std::move(tls));
  if (!connected.ok()) Close();
  return connected;
}

absl::Status Connection::Connect(const net::Address& server,
                                 std::shared_ptr<asio::ssl::context> tls) {
  std::error_code error;
  const auto found =
      tcp::resolver(context_).resolve(server.host, std::to_string(server.port), error);
  if (error) return ConnectionError(error);
  stream_.emplace(context_, std::move(tls));
  net::ConnectSocket(&stream_->tcp(), found, Begin(&writing_));
  EVENTLOG_RETURN_IF_ERROR(Finish(writing_));
  stream_->tcp().set_option(tcp::no_delay(true), error);
  if (!stream_->has_tls()) return absl::OkStatus();
  stream_->ExpectHost(server.host);
  stream_->Handshake(asio::ssl::stream_base::client, Begin(&writing_));
  return Finish(writing_);
}

absl::Status Connection::Send(std::string_view bytes) {
  stream_->Write(asio::buffer(bytes), Begin(&writing_));
  const absl::Status sent = Finish(writing_);
  if (!sent.ok()) Close();  // cancel the write while `bytes` is still valid
  return sent;
}

void Connection::BeginReading() {
  if (std::exchange(reading_.is_pending, true)) return;
  stream_->ReadSome(asio::buffer(piece_), [this](const std::error_code& error, std::size_t bytes) {
    received_.append(piece_.data(), bytes);
    reading_ = {false, error};
  });
}

absl::Status Connection::Receive() {
  BeginReading();
  return Finish(reading_);
}

absl::Status Connection::AwaitData(absl::Duration timeout) {
  BeginReading();
  const bool has_data = Await(reading_, timeout, /*max_wakeups=*/0);
  wakeups_ = 0;
  return has_data && reading_.error ? ConnectionError(reading_.error) : absl::OkStatus();
}

absl::Status Connection::Finish(const Operation& operation) {
  if (Await(operation, kIoTimeout, /*max_wakeups=*/1)) {
    return operation.error ? ConnectionError(operation.error) : absl::OkStatus();
  }
  if (wakeups_ > 1) return absl::CancelledError("the connector is being closed");
  return absl::UnavailableError("timed out waiting for the broker");
}

bool Connection::Await(const Operation& operation, absl::Duration timeout, int max_wakeups) {
  Clock* const clock = Clock::System();
  const absl::Duration end = clock->Monotonic() + timeout;
  while (true) {
    context_.restart();
    context_.poll();
    if (!operation.is_pending) return true;
    const absl::Duration left = end - clock->Monotonic();
    if (left <= absl::ZeroDuration() || wakeups_ > max_wakeups) return false;
    context_.run_one_for(absl::ToChronoNanoseconds(left));
  }
}

void Connection::Close() {
  if (!stream_.has_value()) return;
  stream_->Close();
  context_.restart();
  context_.run();  // completes the cancelled operations
  stream_.reset();
  received_.clear();
}

void Connection::Wakeup() {
  asio::post(context_, [this] { ++wakeups_; });
}

}  // namespace eventlog::inline v1::mqtt
