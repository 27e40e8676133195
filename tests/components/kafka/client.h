// A minimal Kafka protocol client for tests.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "kafka/protocol/api.h"
#include "kafka/protocol/wire.h"
#include "support/catch.h"
#include "support/socket.h"

namespace eventlog::kafka {

class Client : public test::Socket {
 public:
  using Socket::Socket;

  // Sends the request without waiting for the response.
  template <typename Request>
  void Send(Request request, int16_t version) {
    REQUIRE(TrySend(std::move(request), version));
  }
  // Returns nullopt if the server has closed the connection.
  template <typename Response, typename Request>
  std::optional<Response> TryCall(Request request, int16_t version) {
    if (!TrySend(std::move(request), version)) return std::nullopt;
    return TryReceive<Response>(Request::kApi, version);
  }
  template <typename Response, typename Request>
  Response Call(Request request, int16_t version) {
    Send(std::move(request), version);
    return Receive<Response>(Request::kApi, version);
  }
  template <typename Response>
  Response Receive(const Api& api, int16_t version) {
    const std::optional<Response> response = TryReceive<Response>(api, version);
    REQUIRE(response.has_value());
    return *response;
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
    CHECK(correlation_id == correlation_id_);
    const bool flexible = version >= api.flexible_from;
    const bool tagged = flexible && api.key != api::kApiVersions.key;
    Decoder body(header.left().substr(tagged ? 1 : 0), version, flexible);
    Response response;
    body.Field(response);
    CHECK(body.ok());
    CHECK(body.left().empty());
    return response;
  }

 private:
  template <typename Request>
  bool TrySend(Request request, int16_t version) {
    const bool flexible = version >= Request::kApi.flexible_from;
    std::string frame;
    Encoder header(&frame, 0, false);
    int16_t key = Request::kApi.key;
    int32_t correlation_id = ++correlation_id_;
    std::string client = "test";
    header(key, version, correlation_id, client);
    if (flexible) frame.push_back(0);
    Encoder(&frame, version, flexible).Field(request);
    std::string length;
    auto size = static_cast<int32_t>(frame.size());
    Encoder(&length, 0, false)(size);
    return TryWrite(length + frame);
  }

  int32_t correlation_id_ = 0;
};

}  // namespace eventlog::kafka
