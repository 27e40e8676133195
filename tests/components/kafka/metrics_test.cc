// Tests the Prometheus endpoint on the Kafka port.
#include "eventlog/metrics.h"

#include <string>

#include "components/kafka/client.h"
#include "components/kafka/http.h"
#include "components/kafka/requests.h"
#include "eventlog/kafka_server.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"
#include "support/prometheus.h"
#include "support/temp_dir.h"

namespace eventlog::kafka {
namespace {

test::Samples Scrape(const std::string& address) {
  int status = 0;
  const std::string text = HttpText(address, "GET /metrics", "", &status);
  CHECK(status == 200);
  return test::PrometheusReader::Read(text);
}

}  // namespace

TEST_CASE("GET /metrics returns the log's metrics, or 503 once it is closed",
          "[kafka][not-leader][not-tiny]") {
  const test::TempDir directory;
  Log log = *Log::Open({.directory = directory / "log"});
  const KafkaServer server = *KafkaServer::Start(log);
  const Topic topic = *log.OpenTopic("t");
  for (int i = 0; i < 5; ++i) REQUIRE(topic.Append({.value = "v"}).ok());
  const double before = Scrape(server.address()).at("eventlog_sync_duration_seconds_count");
  Client client(server.address());
  for (int i = 0; i < 3; ++i) {
    CHECK(Produce(&client, "t", BatchOf({"a", "b"})).error_code == ErrorCode::kNone);
  }
  const test::Samples samples = Scrape(server.address());
  CHECK(samples.at(R"(eventlog_records_appended_total{topic="t",partition="0"})") == 11);
  CHECK(samples.at("eventlog_sync_duration_seconds_count") == before + 3);
  CHECK(samples == test::PrometheusReader::Read(PrometheusText(log)));
  REQUIRE(log.Close().ok());
  int status = 0;
  CHECK(Http(server.address(), "GET /metrics", "", &status).contains("error"));
  CHECK(status == 503);
}

TEST_CASE("GET /metrics requires the Describe permission on the cluster", "[kafka]") {
  const auto broker = *TestBroker::Start(
      {.security = {.passwords = {{"admin", "a"}, {"alice", "secret"}}, .super_users = {"admin"}}});
  const auto ask = [&broker](const std::string& header) {
    int status = 0;
    HttpText(broker->address(), "GET /metrics", "", &status, header);
    return status;
  };
  const std::string admin = "Authorization: Basic YWRtaW46YQ==\r\n";
  CHECK(ask("") == 401);
  CHECK(ask("Authorization: Basic YWxpY2U6c2VjcmV0\r\n") == 403);  // alice
  CHECK(ask(admin) == 200);
  CHECK(ask(admin + "Origin: http://evil.example\r\n") == 403);
}

}  // namespace eventlog::kafka
