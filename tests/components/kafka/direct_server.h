// A request handler without sockets, so that a test can see which requests are still unanswered.
#pragma once

#include <future>
#include <memory>
#include <optional>
#include <string>

#include "client/handle_access.h"
#include "eventlog/log.h"
#include "kafka/request_handler.h"
#include "support/catch.h"
#include "test_broker/clients/interceptor.h"

namespace eventlog::kafka {

class DirectServer {
 public:
  // The body of the response, or nullopt if the server has closed the connection.
  using Reply = std::future<std::optional<std::string>>;

  // With `faults`, it behaves as a test broker.
  DirectServer(Log& log, const KafkaSecurityOptions& security, Faults* faults) {
    REQUIRE(brokers_.AddListener("").ok());
    brokers_.Add(0, kPort);
    handler_.emplace(internal::HandleAccess::State(log), &loop_, *internal::EventFd::Create(),
                     BrokerSettings(), KafkaServerOptions().max_memory_bytes, &brokers_,
                     faults == nullptr ? nullptr : Interceptor::Hooks(faults, &interceptor_));
    REQUIRE(handler_->Secure(security).ok());
    REQUIRE(loop_.Start().ok());
  }
  ~DirectServer() {
    loop_.Close();
    handler_->Clear();
  }
  DirectServer(const DirectServer&) = delete;
  DirectServer& operator=(const DirectServer&) = delete;

  // Authenticates a non-empty `user`, whose password must be its name.
  net::Peer Connect(const std::string& user) {
    net::Peer peer = {"127.0.0.1", "127.0.0.1", kPort, 0, ++connections_};
    if (user.empty()) return peer;
    peer.session = std::make_shared<Login>();
    Call<SaslHandshakeResponse>(peer, SaslHandshakeRequest{"PLAIN"});
    Call<SaslAuthenticateResponse>(peer, SaslAuthenticateRequest{{'\0' + user + '\0' + user}});
    return peer;
  }

  Reply Send(const net::Peer& peer, Api api, int16_t version, const std::string& body) {
    std::string header, client = "test";
    int32_t correlation_id = 1;
    Encoder(&header, 0, false)(api.key, version, correlation_id, client);
    const bool is_flexible = version >= api.flexible_from;
    if (is_flexible) header.push_back(0);
    const std::size_t skipped = is_flexible && api.key != api::kApiVersions.key ? 5 : 4;
    // A second response would throw, and so would waiting for an abandoned request.
    auto promise = std::make_shared<std::promise<std::optional<std::string>>>();
    Reply reply = promise->get_future();
    const auto respond = [promise, skipped](std::optional<net::Answer> answer) {
      if (!answer.has_value()) return promise->set_value(std::nullopt);
      for (auto each = answer->inserts.rbegin(); each != answer->inserts.rend(); ++each) {
        answer->own.insert(each->at, each->what.bytes);
      }
      promise->set_value(answer->own.substr(skipped));
    };
    loop_.Do([&] { handler_->Handle(Exchange(peer, net::Pinned(header + body), respond)); });
    return reply;
  }

  // Uses the newest version.
  template <typename Response, typename Request>
  Response Call(const net::Peer& peer, Request request) {
    constexpr Api kApi = Request::kApi;
    constexpr bool kIsFlexible = kApi.max_version >= kApi.flexible_from;
    std::string body;
    Encoder(&body, kApi.max_version, kIsFlexible).Field(request);
    body = Send(peer, kApi, kApi.max_version, body).get().value();
    Response response;
    Decoder(body, kApi.max_version, kIsFlexible).Field(response);
    return response;
  }

  // Calls `task` with the handler, on its thread.
  template <typename Task>
  void Do(const Task& task) {
    loop_.Do([&] { task(*handler_); });
  }
  Interceptor* interceptor() const { return interceptor_; }  // null without faults

 private:
  static constexpr uint16_t kPort = 9092;

  net::Loop loop_;
  Brokers brokers_;
  Interceptor* interceptor_ = nullptr;
  std::optional<RequestHandler> handler_;
  uint64_t connections_ = 0;
};

}  // namespace eventlog::kafka
