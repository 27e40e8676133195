// Exchanges Kafka protocol messages with a server. It does not use Catch2, so it also works in the
// processes of a campaign. Tests use Client.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/assert.h"
#include "kafka/protocol/api.h"
#include "kafka/protocol/wire.h"
#include "support/socket.h"

namespace eventlog::kafka {

// The methods return false or nullopt if the server has closed the connection.
class TestConnection : public test::Socket {
 public:
  using Socket::Socket;

  template <typename Request>
  bool TrySend(Request request, int16_t version) {
    const bool flexible = version >= Request::kApi.flexible_from;
    std::string frame;
    Encoder header(&frame, 0, false);
    int16_t key = Request::kApi.key;
    int32_t correlation_id = ++correlation_id_;
    bool has_response = true;
    if constexpr (requires { request.acks; }) has_response = request.acks != 0;
    if (has_response) unanswered_.push_back(correlation_id);
    std::string client = "test";
    header(key, version, correlation_id, client);
    if (flexible) frame.push_back(0);
    Encoder(&frame, version, flexible).Field(request);
    std::string length;
    auto size = static_cast<int32_t>(frame.size());
    Encoder(&length, 0, false)(size);
    return TryWrite(length + frame);
  }
  template <typename Response>
  std::optional<Response> TryReceive(const Api& api, int16_t version) {
    const std::string length = Read(4);
    if (length.size() < 4) return std::nullopt;
    int32_t size = 0;
    Decoder(length, 0, false)(size);
    const std::string frame = Read(static_cast<std::size_t>(size));
    Decoder header(frame, 0, false);
    int32_t correlation_id = 0;
    header(correlation_id);
    if (unanswered_.empty()) unanswered_.push_back(correlation_id_);  // the test wrote raw bytes
    EVENTLOG_ASSERT(correlation_id == unanswered_.front());
    unanswered_.pop_front();
    const bool flexible = version >= api.flexible_from;
    const bool tagged = flexible && api.key != api::kApiVersions.key;
    Decoder body(header.left().substr(tagged ? 1 : 0), version, flexible);
    Response response;
    body.Field(response);
    EVENTLOG_ASSERT(body.ok() && body.left().empty());
    return response;
  }
  template <typename Response, typename Request>
  std::optional<Response> TryCall(Request request, int16_t version) {
    if (!TrySend(std::move(request), version)) return std::nullopt;
    return TryReceive<Response>(Request::kApi, version);
  }

 private:
  int32_t correlation_id_ = 0;
  std::deque<int32_t> unanswered_;
};

}  // namespace eventlog::kafka
