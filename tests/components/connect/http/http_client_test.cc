#include "connect/http/http_client.h"

#include <cstdlib>
#include <thread>

#include "absl/synchronization/notification.h"
#include "components/connect/http/mock_server.h"
#include "support/catch.h"

namespace eventlog::internal {

TEST_CASE("HttpClient returns the response whatever its HTTP status", "[http_sinks]") {
  const test::MockServer server([](const test::MockServer::Request& request) {
    return test::MockServer::Response{418, request.method + " " + request.target + " " +
                                               request.headers.at("a") + " " + request.body};
  });
  HttpClient client({});
  for (int i = 0; i < 2; ++i) {
    const auto result = client.Send({"PUT", server.url() + "/a/../b?c", {"A: b"}, "body"});
    REQUIRE(result.ok());
    CHECK(result->status == 418);
    CHECK(result->body == "PUT /a/../b?c b body");
  }
}

TEST_CASE("HttpClient fails with Unavailable if the server drops the connection", "[http_sinks]") {
  std::string url;
  {
    const test::MockServer server([](const auto& /*request*/) { return std::nullopt; });
    url = server.url();
    const absl::Status cut = HttpClient({}).Send({"GET", url}).status();
    CHECK(absl::IsUnavailable(cut));
    CHECK_THAT(std::string(cut.message()), Catch::StartsWith(url + ": "));
  }
  CHECK(absl::IsUnavailable(HttpClient({}).Send({"GET", url}).status()));
}

TEST_CASE("HttpClient uses the proxy from the environment only on request", "[http_sinks]") {
  const test::MockServer proxy([](const test::MockServer::Request& request) {
    return test::MockServer::Response{200, "for " + request.target};
  });
  const test::MockServer server(
      [](const auto& /*request*/) { return test::MockServer::Response{200, "itself"}; });
  for (const char* const name : {"no_proxy", "NO_PROXY"}) unsetenv(name);
  setenv("http_proxy", proxy.url().c_str(), 1);
  const HttpCall call = {"GET", server.url() + "/a"};
  CHECK(HttpClient({}).Send(call)->body == "itself");
  CHECK(HttpClient({.uses_environment_proxy = true}).Send(call)->body == "for " + call.url);
  setenv("NO_PROXY", "127.0.0.1", 1);
  CHECK(HttpClient({.uses_environment_proxy = true}).Send(call)->body == "itself");
  for (const char* const name : {"http_proxy", "NO_PROXY"}) unsetenv(name);
}

TEST_CASE("Wakeup interrupts an HttpClient that waits for a slow response", "[http_sinks]") {
  absl::Notification asked;
  absl::Notification ended;
  const test::MockServer server([&](const auto& /*request*/) {
    asked.Notify();
    ended.WaitForNotification();
    return std::nullopt;
  });
  HttpClient client({});
  std::thread other([&] {
    asked.WaitForNotification();
    client.Wakeup();
  });
  CHECK(absl::IsCancelled(client.Send({"GET", server.url()}).status()));
  other.join();
  ended.Notify();
}

}  // namespace eventlog::internal
