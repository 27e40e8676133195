// A minimal Kafka protocol client for tests.
#pragma once

#include <optional>
#include <utility>

#include "components/kafka/connection.h"
#include "support/catch.h"

namespace eventlog::kafka {

class Client : public TestConnection {
 public:
  using TestConnection::TestConnection;

  // Sends the request without waiting for the response.
  template <typename Request>
  void Send(Request request, int16_t version) {
    REQUIRE(TrySend(std::move(request), version));
  }
  template <typename Response>
  Response Receive(const Api& api, int16_t version) {
    const std::optional<Response> response = TryReceive<Response>(api, version);
    REQUIRE(response.has_value());
    return *response;
  }
  template <typename Response, typename Request>
  Response Call(Request request, int16_t version) {
    Send(std::move(request), version);
    return Receive<Response>(Request::kApi, version);
  }
};

}  // namespace eventlog::kafka
