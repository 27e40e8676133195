// Tests of the mirror against a real Kafka cluster, including random kills of the application and
// of brokers.
#include "components/kafka_client/apache_kafka.h"

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/kafka_client.h"
#include "eventlog/kafka_mirror.h"
#include "kafka_client/admin_request.h"
#include "kafka_client/groups.h"
#include "kafka_client/kafka_cluster.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/paths.h"
#include "support/polling.h"

namespace eventlog::test {
namespace {

constexpr int32_t kPartitions = 3;

struct RemoteRecord {
  int64_t offset = 0;
  std::string value;
};

// Reads a partition of the cluster with read_committed isolation.
std::vector<RemoteRecord> ReadRemote(const KafkaClientOptions& options, int32_t partition) {
  const auto client = *kafka_client::Client::Open(RD_KAFKA_CONSUMER, options,
                                                  {{"group.id", "judge"},
                                                   {"enable.auto.commit", "false"},
                                                   {"enable.partition.eof", "true"},
                                                   {"isolation.level", "read_committed"}});
  rd_kafka_poll_set_consumer(client.get());
  const kafka_client::PartitionList list(rd_kafka_topic_partition_list_new(1));
  rd_kafka_topic_partition_list_add(list.get(), "orders", partition)->offset =
      RD_KAFKA_OFFSET_BEGINNING;
  REQUIRE(rd_kafka_assign(client.get(), list.get()) == RD_KAFKA_RESP_ERR_NO_ERROR);
  std::vector<RemoteRecord> records;
  for (int idle = 0; idle < 60;) {
    rd_kafka_message_t* const message = rd_kafka_consumer_poll(client.get(), 1'000);
    if (message == nullptr) {
      ++idle;
      continue;
    }
    const bool is_end = message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF;
    if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
      records.push_back(
          {message->offset, {static_cast<const char*>(message->payload), message->len}});
    }
    rd_kafka_message_destroy(message);
    if (is_end) return records;
  }
  FAIL("timed out reading from the cluster");
  return records;
}

std::vector<std::string> ReadLocal(Log& log, int32_t partition) {
  auto consumer = *log.NewConsumer({.assignment = {{"orders", partition}}});
  return DrainValues(consumer);
}

// Checks that the cluster has each record once and in order, and that the group resumes at exactly
// the next record.
void Compare(const std::string& directory, const KafkaClientOptions& options) {
  Log log = *Log::Open({.directory = directory});
  const auto client = *kafka_client::Client::Open(RD_KAFKA_PRODUCER, options, {});
  const auto committed = *log.CommittedOffsets("billing");
  kafka_client::GroupClient groups(options);
  const auto remote_committed = *kafka_client::RemoteCommittedOffsets(&groups, "billing");
  std::size_t count = 0;
  for (int32_t partition = 0; partition < kPartitions; ++partition) {
    const std::vector<std::string> local = ReadLocal(log, partition);
    const std::vector<RemoteRecord> remote = ReadRemote(options, partition);
    std::vector<std::string> values;
    for (const RemoteRecord& record : remote) values.push_back(record.value);
    CHECK(local.size() == values.size());
    CHECK((local == values));
    count += local.size();
    for (const TopicPartitionOffset& billing : committed) {
      if (billing.partition != partition) continue;
      const auto next = std::find_if(
          remote_committed.begin(), remote_committed.end(), [partition](const auto& offset) {
            return offset.topic == "orders" && offset.partition == partition;
          });
      REQUIRE(next != remote_committed.end());
      std::size_t before = 0;  // number of records that the group has consumed in the cluster
      while (before < remote.size() && remote[before].offset < next->offset) ++before;
      CHECK(before == static_cast<std::size_t>(billing.offset));
    }
  }
  WARN(count << " records");
}

pid_t StartProgram(const std::string& brokers, const std::string& directory, const char* ends) {
  const std::string program = BuiltPath("tests/mirror_program");
  const pid_t child = fork();
  REQUIRE(child >= 0);
  if (child != 0) return child;
  execl(program.c_str(), program.c_str(), brokers.c_str(), directory.c_str(), ends, nullptr);
  _exit(127);
}

// Waits until the mirror's error contains `words`.
void AwaitError(const KafkaMirror& mirror, const std::string& words) {
  std::string error;
  for (int i = 0; i < 18'000 && error.find(words) == std::string::npos; ++i) {
    absl::SleepFor(absl::Milliseconds(10));
    error = mirror.Describe().connector.error.ToString();
  }
  CHECK_THAT(error, Catch::Contains(words));
}

void AwaitRecords(const KafkaMirror& mirror, int64_t count) {
  for (int i = 0; i < 18'000 && mirror.Describe().connector.records < count; ++i) {
    absl::SleepFor(absl::Milliseconds(10));
  }
  CHECK(mirror.Describe().connector.records == count);
}

TEST_CASE("Apache Kafka receives each record once despite application and broker kills") {
  const uint64_t kills = FromEnvironment("EVENTLOG_KILLS", 8);
  const uint64_t seed = FromEnvironment("EVENTLOG_SEED", std::random_device()());
  INFO("EVENTLOG_SEED=" << seed);
  std::mt19937_64 random(seed);
  const TempDir directory;
  ApacheKafka cluster(3);
  for (uint64_t i = 0; i < kills; ++i) {
    const pid_t program = StartProgram(cluster.addresses(), directory / "log", nullptr);
    const std::size_t broker = random() % cluster.size();
    const bool kills_broker = i % 4 == 3;
    absl::SleepFor(absl::Milliseconds(random() % 3'000));
    if (kills_broker) {
      cluster.Kill(broker);
      absl::SleepFor(absl::Milliseconds(random() % 3'000));
      cluster.Start(broker);
    }
    kill(program, SIGKILL);
    waitpid(program, nullptr, 0);
    if (kills_broker) cluster.Await(broker);
  }
  int status = 0;
  waitpid(StartProgram(cluster.addresses(), directory / "log", "ends"), &status, 0);
  REQUIRE(status == 0);
  Compare(directory / "log", {.bootstrap_servers = cluster.addresses()});
}

TEST_CASE("a record that is too large for the cluster blocks later records and is reported") {
  const ApacheKafka cluster(1);
  const KafkaMirrorOptions options = {
      .kafka = {.bootstrap_servers = cluster.addresses()}, .name = "shop", .topics = {"orders"}};
  const auto client = *kafka_client::Client::Open(RD_KAFKA_PRODUCER, options.kafka, {});
  REQUIRE(kafka_client::CreateTopic(client,
                                    {.name = "orders", .configs = {{"max.message.bytes", "2000"}}})
              .ok());
  Log log = *Log::Open({.memory = true});
  const Topic orders = *log.OpenTopic("orders");
  for (int i = 0; i < 200; ++i) {
    REQUIRE(orders.Append({.value = i == 100 ? std::string(3'000, 'x') : "fits"}).ok());
  }
  const KafkaMirror mirror = *KafkaMirror::Start(log, options);
  AwaitError(mirror, "rejected orders-0 offset 100");
  CHECK(ReadRemote(options.kafka, 0).size() == 100);
  const auto obstacles = Must(KafkaMirror::FindObstacles(log, options));
  CHECK_THAT(obstacles.back(), Catch::Contains("orders-0 offset 100 has about 3093 bytes"));
}

TEST_CASE("a topic that the mirror creates accepts the largest record of the log") {
  const ApacheKafka cluster(1);
  const KafkaMirrorOptions options = {
      .kafka = {.bootstrap_servers = cluster.addresses()}, .name = "shop", .topics = {"orders"}};
  Log log = *Log::Open({.memory = true});
  const Topic orders = *log.OpenTopic("orders");
  std::string value(static_cast<std::size_t>(log.options().max_record_bytes), 'x');
  while (!orders.Append({.value = value}).ok()) value.pop_back();
  CHECK(KafkaMirror::FindObstacles(log, options)->empty());
  const KafkaMirror mirror = *KafkaMirror::Start(log, options);
  AwaitRecords(mirror, 1);
  CHECK(ReadRemote(options.kafka, 0).size() == 1);
}

TEST_CASE("FindObstacles reports topic names that collide in Kafka and records it would expire") {
  const ApacheKafka cluster(1);
  const TempDir directory;
  const KafkaMirrorOptions options = {
      .kafka = {.bootstrap_servers = cluster.addresses()}, .name = "shop", .topics = {"*"}};
  const absl::Time now = absl::Now();
  {
    Log log = *Log::Open({.directory = directory / "log"});
    const Topic history = *log.OpenTopic("history", {.retention = absl::Hours(24)});
    REQUIRE(history.Append({.value = "", .timestamp = now - absl::Hours(24 * 60)}).ok());
    REQUIRE(log.OpenTopic("jobs")->Append({.value = "", .timestamp = now + absl::Hours(24)}).ok());
    for (const char* const name : {"orders.eu", "orders_eu"}) {
      REQUIRE(log.OpenTopic(name)->Append({.value = ""}).ok());
    }
    const auto obstacles = *KafkaMirror::FindObstacles(log, options);
    REQUIRE(obstacles.size() == 2);
    CHECK_THAT(obstacles[0], Catch::Contains("orders.eu and orders_eu"));
    CHECK_THAT(obstacles[1], Catch::Contains("history-0 offset 0"));

    const KafkaMirror mirror = *KafkaMirror::Start(log, options);
    AwaitError(mirror, "topic orders_eu is not copied");
    AwaitRecords(mirror, 3);
    CHECK(mirror.Describe().deleted_there.size() == 1);
  }
  const absl::Status refused = KafkaMirror::HandOver(directory / "log", options, absl::Seconds(60));
  CHECK(absl::IsFailedPrecondition(refused));
  CHECK_THAT(refused.ToString(), Catch::Contains("history-0 offset 0"));
  CHECK(Log::Open({.directory = directory / "log"}).ok());
}

TEST_CASE("a topic whose broker is down does not block the mirroring of other topics") {
  ApacheKafka cluster(3);
  const KafkaMirrorOptions options = {
      .kafka = {.bootstrap_servers = cluster.addresses()}, .name = "shop", .topics = {"*"}};
  const auto client = *kafka_client::Client::Open(RD_KAFKA_PRODUCER, options.kafka, {});
  REQUIRE(
      kafka_client::CreateTopic(client, {.name = "alone", .partitions = 3, .replication_factor = 1})
          .ok());
  Log log = *Log::Open({.memory = true});
  const Topic alone = *log.OpenTopic("alone", {.partitions = 3});
  const Topic orders = *log.OpenTopic("orders");
  KafkaMirror mirror = *KafkaMirror::Start(log, options);
  REQUIRE(mirror.CatchUp(absl::Minutes(2)).ok());
  cluster.Kill(2);
  for (int i = 0; i < 3; ++i) REQUIRE(alone.Append({.value = "", .partition = i}).ok());
  REQUIRE(orders.Append({.value = "1"}).ok());
  AwaitError(mirror, "topic alone is not copied");
  // Partitions of "alone" on live brokers may also be copied, so the record count is unreliable.
  for (int i = 0; i < 1'800 && ReadRemote(options.kafka, 0).empty(); ++i) {
    absl::SleepFor(absl::Milliseconds(100));
  }
  CHECK(ReadRemote(options.kafka, 0).size() == 1);
  cluster.Start(2);
  cluster.Await(2);
  CHECK(mirror.CatchUp(absl::Minutes(3)).ok());
  CHECK(mirror.Describe().connector.records == 4);
}

}  // namespace
}  // namespace eventlog::test
