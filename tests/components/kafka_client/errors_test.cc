// Tests of how a Log from OpenKafka reports and recovers from rejections, expired producer IDs and
// aborted transactions.
#include <librdkafka/rdkafka.h>

#include <fstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "eventlog/eventlog.h"
#include "eventlog/kafka_client.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

using Catch::Contains;

using Configs = std::vector<std::pair<std::string, std::string>>;

struct Shop {
  explicit Shop(Configs configs = {})
      : log(*OpenKafka({.bootstrap_servers = broker.address(), .configs = std::move(configs)},
                       "shop")) {}

  TestBroker broker;
  Log log;
};

// Waits until the broker has received a request of this API.
void Await(const TestBroker& broker, const std::string& api) {
  for (int i = 0; i < 3'000 && broker.Requests(api).empty(); ++i) {
    absl::SleepFor(absl::Milliseconds(10));
  }
  REQUIRE(!broker.Requests(api).empty());
}

TEST_CASE("a Write is retried after the cluster has expired the producer ID") {
  Shop shop;
  const Topic orders = *shop.log.OpenTopic("orders");
  WriteBatch batch;
  batch.Append(orders, {.value = "1"});
  const std::string api = GENERATE("AddPartitionsToTxn", "Produce");
  shop.broker.Inject({.api = api, .error = "INVALID_PRODUCER_ID_MAPPING"});
  const absl::Status written = shop.log.Write(batch);
  INFO(api << ": " << written);
  CHECK(written.ok());
  CHECK(shop.broker.Faults().empty());
  CHECK(shop.broker.Records("orders").size() == 1);
}

TEST_CASE("a transaction timeout is not mistaken for fencing by another process") {
  Shop shop(Configs{{"transaction.timeout.ms", "2000"}});
  const Topic orders = *shop.log.OpenTopic("orders");
  WriteBatch batch;
  batch.Append(orders, {.value = "1"}).CommitOffsets({.group = "billing"}, {{"orders", 0, 1}});
  shop.broker.Inject({.api = "AddOffsetsToTxn", .delay = absl::Milliseconds(2'100)});
  std::thread sleep([&] {
    Await(shop.broker, "AddOffsetsToTxn");
    shop.broker.Advance(absl::Minutes(1));
  });
  const absl::Status late = shop.log.Write(batch);
  sleep.join();
  INFO(late);
  CHECK(ReasonOf(late) == ErrorReason::kPoisoned);
  CHECK_THAT(std::string(late.message()), Contains("transaction.timeout.ms=2000"));
  CHECK(ReasonOf(shop.log.Write(batch)) == ErrorReason::kPoisoned);
  REQUIRE(shop.log.Reopen().ok());
  // Append without a group: finding its coordinator may take longer than the transaction timeout.
  CHECK(orders.Append({.value = "1"}).ok());
}

TEST_CASE("Reopen recovers from a fatal librdkafka error") {
  Shop shop;
  shop.broker.Inject({.api = "InitProducerId", .error = "CLUSTER_AUTHORIZATION_FAILED"});
  const Topic orders = *shop.log.OpenTopic("orders");
  for (int i = 0; i < 2; ++i) {
    const absl::Status refused = orders.Append({.value = "1"}).status();
    INFO(refused);
    CHECK(ReasonOf(refused) == ErrorReason::kPoisoned);
    CHECK_THAT(std::string(refused.message()), Contains("authorization failed"));
  }
  REQUIRE(shop.log.Reopen().ok());
  CHECK(orders.Append({.value = "2"}).ok());
  CHECK(shop.log.Reopen().ok());  // nothing to do
}

TEST_CASE("a rejected cluster login fails with Unauthenticated rather than Unavailable") {
  const TempDir directory;
  std::ofstream(directory / "password") << "wrong\n";
  Log log = *Log::Open({.memory = true});
  const KafkaServer server =
      *KafkaServer::Start(log, {.security = {.passwords = {{"boss", "secret"}}}});
  const std::string mechanism = GENERATE("PLAIN", "SCRAM-SHA-512");
  const KafkaClientOptions options = {
      .bootstrap_servers = server.address(),
      .user = "boss",
      .password_file = directory / "password",
      .configs = {{"security.protocol", "sasl_plaintext"}, {"sasl.mechanisms", mechanism}}};
  const absl::Status refused = OpenKafka(options, "shop").status();
  INFO(refused);
  CHECK(absl::IsUnauthenticated(refused));
  // Debian 12 has 2.0.2.
  const bool is_old = rd_kafka_version() < 0x020601ff;
  const bool has_hint = refused.message().find("2.6.1") != absl::string_view::npos;
  CHECK(has_hint == (is_old && mechanism != "PLAIN"));
}

TEST_CASE("OpenKafka rejects group.protocol=consumer before connecting") {
  const KafkaClientOptions options = {.bootstrap_servers = "127.0.0.1:1",
                                      .configs = {{"group.protocol", "consumer"}}};
  const absl::Status refused = OpenKafka(options, "shop").status();
  CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
  CHECK_THAT(refused.ToString(), Contains("group.protocol=consumer"));
}

TEST_CASE("OpenKafka names an unusable TLS file in its error") {
  const KafkaClientOptions options = {.bootstrap_servers = "127.0.0.1:1",
                                      .tls = {.ca_file = "/nowhere/ca.pem"}};
  CHECK_THAT(OpenKafka(options, "shop").status().ToString(), Contains("/nowhere/ca.pem"));
}

}  // namespace
}  // namespace eventlog::test
