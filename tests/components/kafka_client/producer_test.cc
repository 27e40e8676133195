// How the producers of a cluster report errors and a full buffer.
#include <string>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/kafka_client.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

struct RemoteOrders {
  TestBroker broker;
  Log log = *OpenKafka({.bootstrap_servers = broker.address()}, "test");
  const Topic topic = *log.OpenTopic("orders", {.partitions = 2});
};

TEST_CASE("a cluster producer uses its partitioner, and rejects a partition that does not exist") {
  RemoteOrders orders;
  int32_t chosen = 1;
  Producer producer = *orders.log.NewProducer({.partitioner = [&](auto&&...) { return chosen; }});
  REQUIRE(producer.Send(orders.topic, {.value = "v"}).ok());
  for (const int32_t missing : {2, -1}) {
    chosen = missing;
    CHECK(ReasonOf(producer.Send(orders.topic, {.value = "v"})) == ErrorReason::kUnknownPartition);
  }
  Log local = *Log::Open({.memory = true});
  CHECK(ReasonOf(producer.Send(*local.OpenTopic("orders"), {})) == ErrorReason::kWrongLog);
  REQUIRE(producer.Flush().ok());
  const std::vector<Record> stored = orders.broker.Records("orders");
  REQUIRE(stored.size() == 1);
  CHECK(stored[0].partition == 1);
}

TEST_CASE("a cluster producer with a full buffer waits for at most max_block") {
  RemoteOrders orders;
  const bool waits = GENERATE(false, true);
  Producer producer = *orders.log.NewProducer(
      {.buffer_bytes = 1024, .max_block = absl::Milliseconds(waits ? 10 : 0)});
  orders.broker.Inject(
      {.api = "Produce", .times = KafkaFault::kAlways, .error = "NOT_ENOUGH_REPLICAS"});
  const std::string value(600, 'v');
  CHECK(producer.Send(orders.topic, {.value = value}).ok());
  CHECK(ReasonOf(producer.Send(orders.topic, {.value = value})) ==
        (waits ? ErrorReason::kTimedOut : ErrorReason::kBufferFull));
  CHECK(ReasonOf(producer.Flush(absl::Milliseconds(10))) == ErrorReason::kTimedOut);
  orders.broker.Heal();
  CHECK(producer.Flush().ok());
  CHECK(orders.broker.Records("orders").size() == 1);
}

TEST_CASE("Flush and AppendAll return the error with which the cluster rejects a record") {
  RemoteOrders orders;
  orders.broker.Inject({.api = "Produce", .times = 2, .error = "MESSAGE_TOO_LARGE"});
  Producer producer = *orders.log.NewProducer();
  REQUIRE(producer.Send(orders.topic, {.value = "v"}).ok());
  CHECK(ReasonOf(producer.Flush()) == ErrorReason::kRecordTooLarge);
  CHECK(producer.Flush().ok());
  std::vector<ProducerRecord> records = {{.value = "v"}};
  CHECK(ReasonOf(orders.topic.AppendAll(records)) == ErrorReason::kRecordTooLarge);
  records.push_back({.value = "v", .partition = 2});
  CHECK(FailedIndex(orders.topic.AppendAll(records)) == 1);
  CHECK(orders.broker.Records("orders").empty());
}

}  // namespace
}  // namespace eventlog::test
