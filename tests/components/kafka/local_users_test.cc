// Tests who may use a loopback port that has no login.
#include <sys/fsuid.h>

#include <memory>

#include "components/kafka/client.h"
#include "components/kafka/http.h"
#include "eventlog/kafka_server.h"
#include "eventlog/testing/test_broker.h"
#include "kafka/console/console_server.h"
#include "kafka/protocol/cluster_messages.h"
#include "net/metrics_server.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::kafka {
namespace {

constexpr uid_t kStranger = 54321;

// Calls `use`, whose sockets then belong to `user`. Needs root.
template <typename Use>
auto As(uid_t user, const Use& use) {
  setfsuid(user);
  auto result = use();
  setfsuid(0);
  return result;
}

int StatusOf(const std::string& address, const std::string& what, const std::string& header = "") {
  int status = 0;
  HttpText(address, what, what.starts_with("POST /topics") ? "{}" : "", &status, header);
  return status;
}

ErrorCode Greet(const std::string& address) {
  return Client(address).Call<ApiVersionsResponse>(ApiVersionsRequest(), 0).error_code;
}

TEST_CASE("only the log's users reach a server of a log on disk", "[kafka][once]") {
  if (geteuid() != 0) return;
  const test::TempDir directory;
  Log log = *Log::Open({.directory = directory / "log"});
  const bool allows = GENERATE(false, true);
  const bool owns = GENERATE(false, true);
  if (owns) REQUIRE(chown((directory / "log").c_str(), kStranger, 0) == 0);
  const KafkaServer server = *KafkaServer::Start(
      log, {.console = true, .http_topics = {{"t", "secret"}}, .allow_local_users = allows});
  const auto console = *ConsoleServer::Start(log.NewHandle(), "127.0.0.1:0", "", allows);
  const auto metrics = *net::MetricsServer::Start(
      "127.0.0.1:0", allows ? std::nullopt : std::optional(directory / "log"), [] { return ""; });
  const std::string address = server.address();
  for (const uid_t user : {uid_t{0}, kStranger}) {
    const bool is_admitted = user == 0 || allows || owns;
    const int expected = is_admitted ? 200 : 403;
    CAPTURE(user, allows, owns);
    CHECK(As(user, [&] { return Greet(address); }) ==
          (is_admitted ? ErrorCode::kNone : ErrorCode::kClusterAuthorizationFailed));
    const auto client = As(user, [&] { return std::make_unique<Client>(address); });
    CHECK(client->TryCall<MetadataResponse>(MetadataRequest(), 9).has_value() == is_admitted);
    CHECK(As(user, [&] { return StatusOf(address, "POST /console/log"); }) == expected);
    CHECK(As(user, [&] { return StatusOf(console->address(), "POST /console/log"); }) == expected);
    CHECK(As(user, [&] { return StatusOf(metrics->address(), "GET /metrics"); }) == expected);
    CHECK(As(user, [&] {
            return StatusOf(address, "POST /topics/t", "Authorization: Bearer secret\r\n");
          }) == 200);
  }
}

TEST_CASE("a client that closes its socket at once is not taken for root", "[kafka][once]") {
  if (geteuid() != 0) return;
  const test::TempDir directory;
  Log log = *Log::Open({.directory = directory.path()});
  const Topic topic = *log.CreateTopic("t");
  KafkaServer server = *KafkaServer::Start(log, {.http_topics = {{"t", ""}}});
  const std::string address = server.address();
  for (int i = 0; i < 200; ++i) {
    As(kStranger, [&] {
      return test::Socket(address).TryWrite(
          "POST /topics/t HTTP/1.0\r\nContent-Length: 1\r\n\r\n1");
    });
  }
  CHECK(StatusOf(address, "POST /topics/t") == 200);
  server.Close();
  CHECK(topic.GetWatermarks(0)->high_watermark == 1);
}

TEST_CASE("every user reaches a test broker, and a server that asks for a login", "[kafka][once]") {
  if (geteuid() != 0) return;
  const test::TempDir directory;
  Log log = *Log::Open({.directory = directory.path()});
  const KafkaServer server = *KafkaServer::Start(log, {.security = {{{"ann", "secret"}}}});
  const TestBroker broker;
  for (const std::string& address : {server.address(), broker.address()}) {
    CHECK(As(kStranger, [&] { return Greet(address); }) == ErrorCode::kNone);
  }
}

TEST_CASE("a loopback port without a login rejects foreign host names", "[kafka][once]") {
  const auto broker = *TestBroker::Start(
      {.advertised_address = "kafka.example:1", .console_url = "https://log.example:8443/shop/"});
  const auto status_for = [&](const std::string& host) {
    test::Socket client(broker->address());
    client.Write("GET /metrics HTTP/1.0\r\nHost: " + host + "\r\n\r\n");
    return std::stoi(client.ReadAll().substr(9));
  };
  for (const char* host : {"127.0.0.1:1", "[::1]:1", "localhost", "broker:9092", "Kafka.example:2",
                           "log.example", "host.docker.internal:9092"}) {
    CAPTURE(host);
    CHECK(status_for(host) == 200);
  }
  for (const char* host : {"rebound.example", "rebound.example:9092", "127.0.0.1.example"}) {
    CAPTURE(host);
    CHECK(status_for(host) == 403);
  }
}

TEST_CASE("no HTTP route returns the stored credentials", "[kafka][once]") {
  const auto broker = *TestBroker::Start({.security = {{{"ann", "secret"}}, {"ann"}}});
  for (const std::string route : {"GET /records", "GET /records.jsonl"}) {
    CAPTURE(route);
    CHECK(StatusOf(broker->address(), route + "?topic=__user_scram_credentials",
                   "Authorization: Basic YW5uOnNlY3JldA==\r\n") == 403);
  }
  const auto console = *ConsoleServer::Start(broker->log().NewHandle(), "127.0.0.1:0", "", false);
  CHECK(StatusOf(console->address(), "POST /console/records?topic=__user_scram_credentials") ==
        404);  // the console knows no internal topics
}

}  // namespace
}  // namespace eventlog::kafka
