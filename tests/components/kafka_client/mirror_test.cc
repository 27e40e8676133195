// Tests of the mirror. The cluster is a second log behind a KafkaServer, so the tests can inspect
// it directly.
#include <algorithm>
#include <fstream>
#include <future>
#include <list>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "eventlog/eventlog.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/kafka_server.h"
#include "eventlog/metrics.h"
#include "eventlog/testing/test_broker.h"
#include "kafka_client/client.h"
#include "support/catch.h"
#include "support/polling.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

using State = ConnectorDescription::State;
constexpr absl::Duration kTimeout = absl::Seconds(60);

// A cluster of one broker.
struct Cluster {
  Log log = *Log::Open({.memory = true});
  KafkaServer server = *KafkaServer::Start(log);

  KafkaMirrorOptions Options(std::vector<std::string> groups = {}) const {
    return {.kafka = {.bootstrap_servers = server.address()},
            .name = "shop",
            .topics = {"*"},
            .groups = std::move(groups)};
  }
};

void CatchUp(KafkaMirror& mirror) {
  const absl::Status caught_up = mirror.CatchUp(kTimeout);
  INFO(caught_up);
  REQUIRE(caught_up.ok());
}

// Waits until the mirror's error contains `words`.
void AwaitError(const KafkaMirror& mirror, const std::string& words) {
  std::string error;
  for (int i = 0; i < 3'000 && error.find(words) == std::string::npos; ++i) {
    absl::SleepFor(absl::Milliseconds(10));
    error = mirror.Describe().connector.error.ToString();
  }
  CHECK_THAT(error, Catch::Contains(words));
}

// Returns all records of a topic as text, by partition and without offsets.
std::vector<std::string> Records(Log& log, const std::string& topic) {
  auto consumer =
      *log.NewConsumer({.topics = {topic}, .isolation_level = IsolationLevel::kReadCommitted});
  std::vector<std::string> texts;
  Drain(consumer, [&](const RecordView& record) {
    std::string text = std::to_string(record.partition()) + " " +
                       std::to_string(absl::ToUnixMillis(record.timestamp())) + " " +
                       (record.has_key() ? "\"" + std::string(record.key()) + "\"" : "null") + " " +
                       (record.is_tombstone() ? "null" : "\"" + std::string(record.value()) + "\"");
    for (const Header& header : record.headers()) {
      text += " " + std::string(header.key) + "=" +
              (header.value.is_null() ? "null" : "\"" + std::string(header.value.view()) + "\"");
    }
    texts.push_back(std::move(text));
  });
  std::stable_sort(texts.begin(), texts.end(),
                   [](const auto& a, const auto& b) { return std::stoi(a) < std::stoi(b); });
  return texts;
}

// Returns the value of the next record that the group would read.
std::string NextOf(Log& log, const std::string& group) {
  auto consumer = *log.NewConsumer({.group = group, .topics = {"orders"}, .max_poll_records = 1});
  const ConsumerRecords records = MustPoll(consumer);
  return records.empty() ? "none" : std::string(records[0].value());
}

void AppendOrders(Log& log, int count, int32_t partitions = 1) {
  const Topic orders = *log.OpenTopic("orders", {.partitions = partitions});
  int64_t next = 0;
  for (int32_t i = 0; i < partitions; ++i) next += orders.GetWatermarks(i)->high_watermark;
  for (int i = 0; i < count; ++i, ++next) {
    REQUIRE(orders.Append({.key = std::to_string(next % 7), .value = std::to_string(next)}).ok());
  }
}

TEST_CASE("a mirror copies all topics and records to the cluster") {
  Log log = *Log::Open({.memory = true});
  const Cluster cluster;
  AppendOrders(log, 1'000, 3);
  const Topic odd = *log.OpenTopic("odd", {.retention = absl::Hours(3)});
  REQUIRE(odd.Append({.value = "no key"}).ok());
  REQUIRE(odd.Append({.key = "", .value = ""}).ok());
  REQUIRE(odd.Append({.key = "tombstone"}).ok());
  REQUIRE(odd.Append({.key = std::string("\0\n\xff", 3),
                      .value = "with headers",
                      .headers = {{"a", "1"}, {"a", nullptr}, {"b", ""}},
                      .timestamp = absl::FromUnixMillis(1'234'567'890'123)})
              .ok());
  REQUIRE(log.OpenTopic("empty", {.partitions = 5}).ok());
  REQUIRE(log.OpenTopic("table", {.cleanup_policy = CleanupPolicy::kCompact}).ok());

  KafkaMirror mirror = *KafkaMirror::Start(log, cluster.Options());
  CatchUp(mirror);
  Log& remote = const_cast<Log&>(cluster.log);
  for (const std::string topic : {"orders", "odd"})
    CHECK(Records(remote, topic) == Records(log, topic));
  CHECK(remote.DescribeTopic("empty")->partitions.size() == 5);
  CHECK(remote.DescribeTopic("odd")->options.retention == absl::Hours(3));
  CHECK(remote.DescribeTopic("table")->options.cleanup_policy == CleanupPolicy::kCompact);
  CHECK(mirror.Describe().connector.state == State::kRunning);
  CHECK(mirror.Describe().connector.records == 1'004);
  CHECK(mirror.Describe().connector.lag == 0);

  // Added partitions and new topics are mirrored too.
  REQUIRE(log.AlterTopic("orders", {.partitions = 4}).ok());
  AppendOrders(log, 50, 4);
  REQUIRE(log.OpenTopic("new")->Append({.value = "1"}).ok());
  CatchUp(mirror);
  for (const std::string topic : {"orders", "new"})
    CHECK(Records(remote, topic) == Records(log, topic));
  CHECK(mirror.Close().ok());
  CHECK(mirror.Close().ok());
}

TEST_CASE("a restarted mirror resumes where the previous one stopped") {
  const TempDir directory;
  const Cluster cluster;
  for (int i = 0; i < 3; ++i) {
    Log log = *Log::Open({.directory = directory / "log"});
    AppendOrders(log, 10);
    KafkaMirror mirror = *KafkaMirror::Start(log, cluster.Options());
    CatchUp(mirror);
    CHECK(mirror.Describe().connector.records == 10);
    CHECK(Records(const_cast<Log&>(cluster.log), "orders") == Records(log, "orders"));
  }
}

TEST_CASE("a mirrored consumer group resumes in the Kafka cluster at its first unread record") {
  Log log = *Log::Open({.memory = true});
  Cluster cluster;
  const auto commit = [&](int64_t offset) {
    const TopicPartitionOffset next = {.topic = "orders", .offset = offset, .metadata = "m"};
    REQUIRE(log.AlterOffsets("billing", {&next, 1}).ok());
  };
  AppendOrders(log, 100);
  commit(42);
  KafkaMirror mirror = *KafkaMirror::Start(log, cluster.Options({"billing"}));
  CatchUp(mirror);
  CHECK(NextOf(cluster.log, "billing") == "42");
  CHECK(cluster.log.CommittedOffsets("billing")->at(0).metadata == "m");
  for (int i = 1; i < 5; ++i) {
    AppendOrders(log, 100);
    CatchUp(mirror);
    commit(100 * i - 1);
    CatchUp(mirror);
    CHECK(NextOf(cluster.log, "billing") == std::to_string(100 * i - 1));
  }
  commit(500);
  CatchUp(mirror);
  CHECK(NextOf(cluster.log, "billing") == "none");
  AppendOrders(log, 1);
  CatchUp(mirror);
  CHECK(NextOf(cluster.log, "billing") == "500");
  CHECK(mirror.Describe().groups_left.empty());

  SECTION("a group that is in use in the cluster is no longer moved") {
    auto offset = cluster.log.CommittedOffsets("billing")->at(0);
    offset.offset -= 3;
    REQUIRE(cluster.log.AlterOffsets("billing", {&offset, 1}).ok());
    commit(501);
    CatchUp(mirror);
    CHECK(cluster.log.CommittedOffsets("billing")->at(0).offset == offset.offset);
    CHECK_THAT(mirror.Describe().groups_left["billing"],
               Catch::Contains("the group is in use in the cluster"));
  }
  SECTION("a group that is rewound before the known offset mapping is not moved") {
    commit(10);
    CatchUp(mirror);
    CHECK(NextOf(cluster.log, "billing") == "500");
    CHECK_THAT(mirror.Describe().groups_left["billing"], Catch::Contains("was rewound"));
  }
}

TEST_CASE("a consumer group is still mirrored after its coordinator has moved") {
  Log log = *Log::Open({.memory = true});
  const auto cluster = *TestBroker::Start({}, {}, /*brokers=*/2);
  AppendOrders(log, 100);
  KafkaMirror mirror = *KafkaMirror::Start(log, {.kafka = {.bootstrap_servers = cluster->address()},
                                                 .name = "shop",
                                                 .topics = {"*"},
                                                 .groups = {"billing"}});
  for (const int32_t coordinator : {1, 2}) {
    cluster->MoveCoordinator("billing", coordinator);
    REQUIRE(log.AlterOffsets("billing", {TopicPartitionOffset{"orders", 0, coordinator}}).ok());
    CatchUp(mirror);
    CHECK(NextOf(cluster->log(), "billing") == std::to_string(coordinator));
  }
}

TEST_CASE("the group pattern * mirrors all groups except work queues and the mirror's own") {
  Log log = *Log::Open({.memory = true});
  const Cluster cluster;
  AppendOrders(log, 10);
  ConsumerRecords records;
  for (const std::string group : {"a", "b"}) {
    auto consumer = *log.NewConsumer({.group = group, .topics = {"orders"}});
    REQUIRE(consumer.Poll(absl::ZeroDuration(), &records).ok());
    REQUIRE(consumer.Commit().ok());
  }
  auto worker = *log.NewShareConsumer({.group = "queue", .topics = {"orders"}});
  REQUIRE(worker.Poll(absl::ZeroDuration(), &records).ok());
  KafkaMirror mirror = *KafkaMirror::Start(log, cluster.Options({"*"}));
  CatchUp(mirror);
  CatchUp(mirror);
  CHECK(*cluster.log.ListGroups() == std::vector<std::string>{"a", "b"});
}

TEST_CASE("a read-only log can be mirrored while its writer is active") {
  const TempDir directory;
  const Cluster cluster;
  Log writer = *Log::Open({.directory = directory / "log"});
  AppendOrders(writer, 100);
  Log reader = *Log::Open({.directory = directory / "log", .open_mode = OpenMode::kReadOnly});
  KafkaMirror mirror = *KafkaMirror::Start(reader, cluster.Options());
  CatchUp(mirror);
  CHECK(Records(const_cast<Log&>(cluster.log), "orders") == Records(writer, "orders"));
  CHECK(mirror.Describe().connector.lag == 0);
  AppendOrders(writer, 10);
  for (int i = 0; i < 3'000 && mirror.Describe().connector.records < 110; ++i) {
    absl::SleepFor(absl::Milliseconds(10));
  }
  CHECK(Records(const_cast<Log&>(cluster.log), "orders") == Records(writer, "orders"));
}

TEST_CASE("a blocked mirror reports the cause") {
  Log log = *Log::Open({.memory = true});
  Cluster cluster;
  AppendOrders(log, 10);
  SECTION("different partition count") {
    REQUIRE(cluster.log.OpenTopic("orders", {.partitions = 2}).ok());
    const KafkaMirror mirror = *KafkaMirror::Start(log, cluster.Options());
    AwaitError(mirror, "topic orders has 2 partitions in the cluster, but 1 in the log");
    CHECK(mirror.Describe().connector.state == State::kRetrying);
    REQUIRE(log.AlterTopic("orders", {.partitions = 2}).ok());  // the mirror then resumes
    CatchUp(const_cast<KafkaMirror&>(mirror));
  }
  SECTION("another log uses the same mirror name") {
    KafkaMirror first = *KafkaMirror::Start(log, cluster.Options());
    CatchUp(first);
    Log other = *Log::Open({.memory = true});
    REQUIRE(other.OpenTopic("t").ok());
    const KafkaMirror second = *KafkaMirror::Start(other, cluster.Options());
    AwaitError(second, "a mirror named shop that belongs to another log");
    AppendOrders(log, 10);
    CatchUp(first);
  }
  SECTION("the cluster has lost records") {
    KafkaMirror mirror = *KafkaMirror::Start(log, cluster.Options());
    CatchUp(mirror);
    REQUIRE(mirror.Close().ok());
    REQUIRE(cluster.log.DeleteTopic("orders").ok());
    mirror = *KafkaMirror::Start(log, cluster.Options());
    AwaitError(mirror, "the cluster has lost records of orders-0");
    REQUIRE(mirror.Close().ok());
    REQUIRE(cluster.log.DeleteTopic("eventlog-mirror-shop").ok());
    mirror = *KafkaMirror::Start(log, cluster.Options());
    CatchUp(mirror);
    CHECK(Records(cluster.log, "orders") == Records(log, "orders"));
  }
  SECTION("the cluster is unreachable") {
    KafkaMirrorOptions options = cluster.Options();
    cluster.server = KafkaServer();
    const KafkaMirror mirror = *KafkaMirror::Start(log, options);
    AwaitError(mirror, "Connection refused");
    CHECK(mirror.Describe().connector.state == State::kRetrying);
  }
}

// Returns the value of one of the mirror's metrics.
std::string Metric(const Log& log, const std::string& name) {
  const std::string line = name + "{connector=\"shop\"} ";
  const std::string all = PrometheusText(log);
  const std::size_t found = all.find(line);
  return found == std::string::npos ? "none" : all.substr(found + line.size(), 1);
}

TEST_CASE("a Kafka client is closed even if librdkafka cannot destroy it") {
  Cluster cluster;
  AppendOrders(cluster.log, 1);
  static rd_kafka_message_t* leaked = nullptr;  // rd_kafka_destroy waits for its destruction
  {
    const auto client = *kafka_client::Client::Open(RD_KAFKA_CONSUMER, cluster.Options().kafka,
                                                    {{"group.id", "g"}});
    rd_kafka_topic_t* const topic = rd_kafka_topic_new(client.get(), "orders", nullptr);
    const int32_t partition = cluster.log.OpenTopic("orders")->Append({.value = "v"})->partition;
    REQUIRE(rd_kafka_consume_start(topic, partition, RD_KAFKA_OFFSET_BEGINNING) == 0);
    leaked =
        rd_kafka_consume(topic, partition, static_cast<int>(absl::ToInt64Milliseconds(kTimeout)));
    REQUIRE(leaked != nullptr);
    rd_kafka_topic_destroy(topic);
  }
  CHECK(leaked->err == RD_KAFKA_RESP_ERR_NO_ERROR);
}

TEST_CASE("a topic that the cluster rejects does not block the mirroring of other topics") {
  Log log = *Log::Open({.memory = true});
  Cluster cluster;
  const Topic jobs = *log.OpenTopic("jobs");
  REQUIRE(jobs.Append({.value = "today"}).ok());
  REQUIRE(jobs.Append({.value = "tomorrow", .timestamp = absl::Now() + absl::Hours(24)}).ok());
  REQUIRE(jobs.Append({.value = "later"}).ok());
  AppendOrders(log, 100);
  std::string why;
  SECTION("because of a record's timestamp") {
    REQUIRE(cluster.log.OpenTopic("jobs").ok());  // by default, at most an hour ahead
    why = "jobs-0 offset 1";
  }
  SECTION("because of its partition count") {
    REQUIRE(cluster.log.OpenTopic("jobs", {.partitions = 2}).ok());
    why = "topic jobs has 2 partitions in the cluster, but 1 in the log";
  }
  KafkaMirror mirror = *KafkaMirror::Start(log, cluster.Options());
  AwaitError(mirror, "topic jobs is not copied");
  CHECK_THAT(mirror.Describe().connector.error.ToString(), Catch::Contains(why));
  AppendOrders(log, 100);
  for (int i = 0; i < 3'000 && mirror.Describe().connector.records < 200; ++i) {
    absl::SleepFor(absl::Milliseconds(10));
  }
  CHECK(Records(cluster.log, "orders") == Records(log, "orders"));
  CHECK(mirror.Describe().connector.state == State::kRetrying);
  CHECK(mirror.Describe().connector.lag >= 2);
  CHECK(Metric(log, "eventlog_connector_running") == "0");
  CHECK(ReasonOf(mirror.CatchUp(absl::Milliseconds(100))) == ErrorReason::kTimedOut);

  REQUIRE(cluster.log.DeleteTopic("jobs").ok());
  REQUIRE(cluster.log.DeleteTopic("orders").ok());
  REQUIRE(cluster.log.DeleteTopic("eventlog-mirror-shop").ok());
  CatchUp(mirror);
  CHECK(Records(cluster.log, "jobs") == Records(log, "jobs"));
  CHECK(Records(cluster.log, "orders") == Records(log, "orders"));
  CHECK(Metric(log, "eventlog_connector_running") == "1");
}

TEST_CASE("a mirror warns when the cluster will delete the records that it copies") {
  Log log = *Log::Open({.memory = true});
  const Cluster cluster;
  const Topic live = *log.OpenTopic("live", {.retention = absl::Hours(24)});
  REQUIRE(live.Append({.value = "now"}).ok());
  const Topic imported = *log.OpenTopic("imported", {.retention = absl::Hours(24)});
  REQUIRE(imported.Append({.value = "old", .timestamp = absl::Now() - absl::Hours(48)}).ok());
  KafkaMirror mirror = *KafkaMirror::Start(log, cluster.Options());
  CatchUp(mirror);
  const auto deleted = mirror.Describe().deleted_there;
  REQUIRE(deleted.size() == 1);
  CHECK_THAT(deleted.at("imported"), Catch::Contains("imported-0 offset 0"));
}

TEST_CASE("a mirror authenticates, and reports authentication and authorization failures") {
  const TempDir directory;
  std::ofstream(directory / "password") << "secret\n";
  Log log = *Log::Open({.memory = true});
  AppendOrders(log, 10);
  Log remote = *Log::Open({.memory = true});
  const KafkaServer server = *KafkaServer::Start(
      remote, {.security = {.passwords = {{"boss", "secret"}, {"guest", "secret"}},
                            .super_users = {"boss"}}});
  const auto start = [&](const std::string& user) {
    return *KafkaMirror::Start(log,
                               {.kafka = {.bootstrap_servers = server.address(),
                                          .user = user,
                                          .password_file = directory / "password",
                                          .configs = {{"security.protocol", "sasl_plaintext"}}},
                                .name = "shop",
                                .topics = {"orders"}});
  };
  {
    const KafkaMirror guest = start("guest");
    AwaitError(guest, "authorization failed");
  }
  {
    const KafkaMirror nobody = start("nobody");
    AwaitError(nobody, "uthentication failed");
  }
  KafkaMirror boss = start("boss");
  CatchUp(boss);
  CHECK(Records(remote, "orders") == Records(log, "orders"));
}

TEST_CASE("a newer mirror with the same name fences the older one") {
  const TempDir directory;
  const Cluster cluster;
  Log writer = *Log::Open({.directory = directory / "log"});
  Log reader = *Log::Open({.directory = directory / "log", .open_mode = OpenMode::kReadOnly});
  AppendOrders(writer, 10);
  KafkaMirror older = *KafkaMirror::Start(writer, cluster.Options());
  CatchUp(older);
  KafkaMirror newer = *KafkaMirror::Start(reader, cluster.Options());
  CatchUp(newer);
  AppendOrders(writer, 10);
  AwaitError(older, "a newer mirror has taken the name shop");
  for (int i = 0; i < 3'000 && newer.Describe().connector.records < 10; ++i) {
    absl::SleepFor(absl::Milliseconds(10));
  }
  CHECK(Records(const_cast<Log&>(cluster.log), "orders") == Records(writer, "orders"));
}

TEST_CASE("invalid mirror options are rejected") {
  Log log = *Log::Open({.memory = true});
  const auto message = [&](const KafkaMirrorOptions& options) {
    const absl::Status status = KafkaMirror::Start(log, options).status();
    CHECK(ReasonOf(status) == ErrorReason::kInvalidOption);
    return std::string(status.message());
  };
  KafkaMirrorOptions options = {
      .kafka = {.bootstrap_servers = "127.0.0.1:1"}, .name = "shop", .topics = {"*"}};
  KafkaMirrorOptions wrong = options;
  wrong.name = "a/b";
  CHECK_THAT(message(wrong), Catch::Contains("name must consist of"));
  wrong = options;
  wrong.name = "";
  CHECK_THAT(message(wrong), Catch::Contains("name must not be empty"));
  wrong = options;
  wrong.topics = {};
  CHECK_THAT(message(wrong), Catch::Contains("'topics' must not be empty"));
  wrong = options;
  wrong.replication_factor = 0;
  CHECK_THAT(message(wrong), Catch::Contains("replication_factor"));
  wrong = options;
  wrong.kafka = {.user = "u",
                 .configs = {{"sasl.password", "secret"},
                             {"transactional.id", "x"},
                             {"no.such", "1"},
                             {"socket.timeout.ms", "x"}}};
  const std::string all = message(wrong);
  for (const std::string part :
       {"bootstrap_servers must be set", "user and password_file must be set together",
        "sasl.password must not be set; use password_file", "transactional.id is set by eventlog",
        "\"no.such\"", "\"socket.timeout.ms\""}) {
    CHECK_THAT(all, Catch::Contains(part));
  }
  CHECK_THAT(all, !Catch::Contains("secret"));
  Log closed;
  CHECK(ReasonOf(KafkaMirror::Start(closed, options).status()) == ErrorReason::kClosed);
}

// Mirrors a log to a cluster that rejects one request, and restarts the mirror if that stops it.
struct RejectedMirror {
  RejectedMirror(const std::string& api, int number) : name(api + " " + std::to_string(number)) {
    AppendOrders(log, 5);
    REQUIRE(log.AlterOffsets("billing", {TopicPartitionOffset{"orders", 0, 2}}).ok());
    if (number > 1)
      broker.Inject({.api = api, .times = number - 1, .delay = absl::Milliseconds(1)});
    broker.Inject({.api = api, .error = "CLUSTER_AUTHORIZATION_FAILED"});
    result = std::async(std::launch::async, [this] {
      const absl::Status first = Copy();
      broker.Heal();
      return first.ok() ? first : Copy();
    });
  }
  absl::Status Copy() {
    auto mirror = KafkaMirror::Start(log, {{broker.address()}, "shop", {"*"}, {"billing"}});
    if (!mirror.ok()) return mirror.status();
    const absl::Status status = mirror->CatchUp(kTimeout);
    return mirror->Describe().groups_left.empty() ? status : absl::UnknownError("a group is left");
  }

  std::string name;
  Log log = *Log::Open({.memory = true});
  TestBroker broker;
  std::future<absl::Status> result;
};

TEST_CASE("a mirror copies each record once, whichever request the cluster rejects") {
  const std::pair<const char*, int> requests[] = {
      {"CreateTopics", 2}, {"DescribeConfigs", 1}, {"InitProducerId", 1},
      {"ListOffsets", 6},  {"Fetch", 2},           {"AddPartitionsToTxn", 3},
      {"Produce", 4},      {"AddOffsetsToTxn", 1}, {"TxnOffsetCommit", 1},
      {"OffsetFetch", 1},  {"EndTxn", 3}};
  std::list<RejectedMirror> runs;
  for (const auto& [api, count] : requests) {
    for (int number = 1; number <= count; ++number) runs.emplace_back(api, number);
  }
  for (RejectedMirror& run : runs) {
    CAPTURE(run.name);
    CHECK(run.result.get() == absl::OkStatus());
    CHECK(Records(run.broker.log(), "orders") == Records(run.log, "orders"));
    CHECK(NextOf(run.broker.log(), "billing") == "2");
  }
}

}  // namespace
}  // namespace eventlog::test
