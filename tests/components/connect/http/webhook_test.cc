// tests/system/python/outbox_faults.py checks the signatures with the library of Standard Webhooks.
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "components/connect/http/mock_server.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/webhook_sink.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

struct WebhookWorld {
  void Append(const std::vector<std::string>& values) const {
    for (const std::string& value : values) REQUIRE(orders.Append({.value = value}).ok());
  }
  Connector Start(WebhookSinkOptions options = {}) {
    options.url = server.url() + "/hooks?token=secret";
    return Connector::Start(log, WebhookSink(options),
                            {.name = "hook", .topics = {"orders"}, .dead_letter_topic = "dead"})
        .value();
  }
  std::vector<MockServer::Request> Requests() {
    const std::lock_guard lock(mutex);
    return requests;
  }

  ManualClock clock;
  Log log = *Log::Open({.memory = true, .clock = &clock});
  Topic orders = *log.OpenTopic("orders");
  std::function<MockServer::Response(const std::string& body)> respond = [](const std::string&) {
    return MockServer::Response();
  };
  std::mutex mutex;
  std::vector<MockServer::Request> requests;
  MockServer server{[this](const MockServer::Request& request) {
    const std::lock_guard lock(mutex);
    requests.push_back(request);
    return respond(request.body);
  }};
};

TEST_CASE("a webhook has the record's value, ID, key and trace context", "[webhook]") {
  WebhookWorld world;
  const TempDir directory;
  WriteFileText(directory / "secret", "whsec_b2xk\n\nwhsec_bmV3\r\n");
  REQUIRE(
      world.orders
          .Append({.key = "a b\n",
                   .value = "{}",
                   .headers = {{"id", "7-ab"}, {"traceparent", "00-1"}, {"tracestate", "\r\n"}}})
          .ok());
  world.Append({""});
  REQUIRE(world.orders.Append({.key = "deleted"}).ok());
  REQUIRE(world.Start({.secret_file = directory / "secret"}).CatchUp(absl::Seconds(1)).ok());
  auto requests = world.Requests();
  REQUIRE(requests.size() == 3);
  auto& headers = requests[0].headers;
  CHECK(requests[0].target == "/hooks?token=secret");
  CHECK(requests[0].body == "{}");
  CHECK(headers["content-type"] == "application/json");
  CHECK(headers["webhook-id"] == "7-ab");
  CHECK(headers["eventlog-key"] == "a%20b%0A");
  CHECK(headers["traceparent"] == "00-1");
  CHECK_FALSE(headers.contains("tracestate"));
  CHECK_THAT(headers["webhook-signature"], Catch::Matchers::Matches("v1,\\S{44} v1,\\S{44}"));
  CHECK(requests[1].headers["content-length"] == "0");
  CHECK(requests[2].body == "null");
  CHECK(requests[1].headers["webhook-id"] != requests[2].headers["webhook-id"]);
}

TEST_CASE("a rate-limited webhook resumes within its batch, after Retry-After", "[webhook]") {
  WebhookWorld world;
  const absl::Time begin = world.clock.Now();
  std::string accepted;
  world.respond = [&](const std::string& body) -> MockServer::Response {
    if (std::ssize(accepted) >= 2 * (1 + (world.clock.Now() - begin) / absl::Minutes(10))) {
      return {.status = 429, .headers = "Retry-After: 600\r\n"};
    }
    accepted += body;
    return {};
  };
  world.Append({"a", "b", "c", "d", "e"});
  REQUIRE(world.Start().CatchUp(absl::Hours(1)) == absl::OkStatus());
  const auto requests = world.Requests();
  CHECK(accepted == "abcde");
  REQUIRE(requests.size() == 7);
  CHECK(requests[2].headers.at("webhook-id") == requests[3].headers.at("webhook-id"));
}

TEST_CASE("a slow webhook's progress is committed within its batch", "[webhook]") {
  WebhookWorld world;
  std::vector<bool> has_committed;
  world.respond = [&](const std::string& body) {
    has_committed.push_back(!world.log.CommittedOffsets("hook")->empty());
    if (body == "slow") std::this_thread::sleep_for(std::chrono::milliseconds(300));
    return MockServer::Response();
  };
  world.Append({"slow", "next"});
  Connector hook = world.Start();
  REQUIRE(hook.CatchUp(absl::Hours(1)) == absl::OkStatus());
  CHECK(has_committed == std::vector{false, true});
  CHECK(hook.Describe().records == 2);
}

TEST_CASE("a rejected webhook is a dead letter, and a redirect is retried", "[webhook]") {
  WebhookWorld world;
  world.respond = [](const std::string& body) {
    return MockServer::Response{.status = std::stoi(body), .headers = "Location: /other\r\n"};
  };
  world.Append({"200", "422", "400", "202", "302", "200"});
  Connector hook = world.Start({});
  const std::string error = hook.CatchUp(absl::Milliseconds(1)).ToString();
  CHECK_THAT(error, Catch::Contains("/hooks returned HTTP 302") && !Catch::Contains("secret"));
  CHECK(world.Requests().size() == 5);
  CHECK(ReadTopic(&world.log, "dead") == std::vector<std::string>{"422", "400"});
  CHECK(hook.Describe().records == 2);
  CHECK(hook.Describe().lag == 2);
}

TEST_CASE("a webhook sink names a malformed secret without showing it", "[webhook]") {
  WebhookWorld world;
  const TempDir directory;
  WriteFileText(directory / "secret", "whsec_b2xk\nhunter2\n");
  CHECK_THAT(
      world.Start({.secret_file = directory / "secret"}).CatchUp(absl::Seconds(1)).ToString(),
      Catch::Contains("secret 2 must be") && !Catch::Contains("hunter2"));
}

}  // namespace
}  // namespace eventlog::test
