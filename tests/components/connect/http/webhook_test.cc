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
    if (options.url.empty()) options.url = server.url() + "/hooks?token=secret";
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
  CHECK_THAT(error, Catch::Contains(world.server.url() + " returned HTTP 302"));
  CHECK(world.Requests().size() == 5);
  CHECK(ReadTopic(&world.log, "dead") == std::vector<std::string>{"422", "400"});
  CHECK(hook.Describe().records == 2);
  CHECK(hook.Describe().lag == 2);
}

TEST_CASE("the status line decides a webhook's delivery, whatever follows it", "[webhook]") {
  WebhookWorld world;
  world.respond = [](const std::string& body) -> MockServer::Response {
    if (body == "huge") return {.body = std::string(4 << 20, 'x')};
    return {.status = body == "rejected" ? 400 : 200, .body = "work", .missing_bytes = 1};
  };
  world.Append({"unfinished", "huge", "rejected", "last"});
  REQUIRE(world.Start({.timeout = absl::Hours(1)}).CatchUp(absl::Seconds(1)) == absl::OkStatus());
  CHECK(world.Requests().size() == 4);
  CHECK(ReadTopic(&world.log, "dead") == std::vector<std::string>{"rejected"});
}

TEST_CASE("a proxy's acceptance of a tunnel is not a webhook's delivery", "[webhook]") {
  WebhookWorld world;
  world.respond = [](const std::string&) { return MockServer::Response{.body = "not TLS at all"}; };
  world.Append({"a"});
  Connector hook = world.Start({.url = "https://shipping.invalid",
                                .proxy = world.server.url(),
                                .timeout = absl::Seconds(1)});
  CHECK_FALSE(hook.CatchUp(absl::Milliseconds(1)).ok());
  CHECK(world.Requests().at(0).method == "CONNECT");
  CHECK(hook.Describe().records == 0);
}

TEST_CASE("after HTTP 410 a webhook sink sends nothing until it is restarted", "[webhook]") {
  WebhookWorld world;
  world.respond = [&](const std::string&) {
    return MockServer::Response{world.requests.size() == 2 ? 410 : 200};
  };
  world.Append({"a", "b", "c"});
  CHECK_THAT(world.Start().CatchUp(absl::Hours(1)).ToString(), Catch::Contains("410 (Gone)"));
  CHECK(world.Requests().size() == 2);
  REQUIRE(world.Start().CatchUp(absl::Hours(1)) == absl::OkStatus());
  CHECK(world.Requests().at(2).body == "b");
}

TEST_CASE("a webhook's URL and headers are sent, but never shown", "[webhook]") {
  WebhookWorld world;
  const TempDir directory;
  WriteFileText(directory / "headers", "\xef\xbb\xbfX-Key: secret1\r\n\r\nuser-agent: shop\r\n");
  world.respond = [](const std::string& body) {
    return MockServer::Response{std::stoi(body), "no route /t@x/secret2?k=secret+3 for secret1"};
  };
  world.Append({"400", "404"});
  const std::string host = world.server.url().substr(7);
  Connector hook = world.Start({.url = "HTTP://me:secret4@" + host + "/t@x/secret2?k=secret%2B3#a",
                                .headers_file = directory / "headers"});
  CHECK_THAT(hook.CatchUp(absl::Milliseconds(1)).ToString(),
             Catch::Contains("http://" + host + " returned HTTP 404: no route") &&
                 !Catch::Contains("secret"));
  auto request = world.Requests().at(0);
  CHECK(request.target == "/t@x/secret2?k=secret%2B3");
  CHECK(request.headers["authorization"] == "Basic bWU6c2VjcmV0NA==");
  CHECK(request.headers["x-key"] == "secret1");
  CHECK(request.headers["user-agent"] == "shop");
}

TEST_CASE("a webhook sink rejects a header that would corrupt its request", "[webhook]") {
  WebhookWorld world;
  const TempDir directory;
  const auto* const header =
      GENERATE("hunter2", "A: hunter2\rB: c", "A b: hunter2", "Content-Length: 1", "Webhook-Id: 1");
  WriteFileText(directory / "headers", header);
  world.Append({"a"});
  CHECK_THAT(
      world.Start({.headers_file = directory / "headers"}).CatchUp(absl::Seconds(1)).ToString(),
      Catch::Contains(directory / "headers") && !Catch::Contains("hunter2"));
  CHECK(world.Requests().empty());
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
