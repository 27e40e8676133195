// Tests of the hand-over, which permanently migrates a log to a cluster.
#include <string>

#include "absl/time/clock.h"
#include "eventlog/eventlog.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/kafka_server.h"
#include "kafka_client/client.h"
#include "support/catch.h"
#include "support/polling.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

constexpr absl::Duration kTimeout = absl::Seconds(60);

struct Shop {
  Shop() {
    Log log = *Log::Open({.directory = directory});
    const Topic orders = *log.OpenTopic("orders");
    for (int i = 0; i < 10; ++i) REQUIRE(orders.Append({.value = std::to_string(i)}).ok());
    const TopicPartitionOffset next = {.topic = "orders", .offset = 7};
    REQUIRE(log.AlterOffsets("billing", {&next, 1}).ok());
  }
  absl::Status HandOver(absl::Duration timeout = kTimeout) const {
    return KafkaMirror::HandOver(
        directory,
        {.kafka = {.bootstrap_servers = server.address()}, .name = "shop", .topics = {"*"}},
        timeout);
  }
  // Checks that the dry run and the hand-over both report `what`, and that the log stays writable.
  void ExpectStranded(const std::string& what) const {
    Log reader = *Log::Open({.directory = directory, .open_mode = OpenMode::kReadOnly});
    const auto obstacles = KafkaMirror::FindHandOverObstacles(
        reader,
        {.kafka = {.bootstrap_servers = server.address()}, .name = "shop", .topics = {"*"}});
    REQUIRE(obstacles.status() == absl::OkStatus());
    REQUIRE(obstacles->size() == 1);
    CHECK_THAT(obstacles->front(), Catch::Contains(what));
    const absl::Status refused = HandOver();
    CHECK(absl::IsFailedPrecondition(refused));
    CHECK_THAT(refused.ToString(), Catch::Contains(what));
    CHECK(Reopen() == ErrorReason::kNone);
  }
  Log Open() const { return *Log::Open({.directory = directory}); }
  ErrorReason Reopen() const { return ReasonOf(Log::Open({.directory = directory}).status()); }

  const TempDir temp;
  const std::string directory = temp / "shop";
  Log cluster = *Log::Open({.memory = true});
  KafkaServer server = *KafkaServer::Start(cluster);
};

TEST_CASE("after a hand-over the log is read-only and its groups resume in the cluster") {
  Shop shop;
  REQUIRE(shop.HandOver() == absl::OkStatus());
  CHECK(shop.Reopen() == ErrorReason::kReadOnly);
  auto billing = *shop.cluster.NewConsumer({.group = "billing", .topics = {"orders"}});
  const ConsumerRecords records = MustPoll(billing);
  REQUIRE(records.size() == 3);
  CHECK(records[0].value() == "7");
  const auto reader =
      Must(Log::Open({.directory = shop.directory, .open_mode = OpenMode::kReadOnly}));
  CHECK(reader.DescribeTopic("orders")->partitions[0].watermarks.high_watermark == 10);
  CHECK(shop.HandOver() == absl::OkStatus());  // a repeated hand-over succeeds
  CHECK(absl::IsFailedPrecondition(KafkaMirror::CancelHandOver(shop.directory)));
  CHECK(shop.Reopen() == ErrorReason::kReadOnly);
}

TEST_CASE("an incomplete hand-over can be resumed or cancelled") {
  Shop shop;
  REQUIRE(shop.cluster.OpenTopic("orders", {.partitions = 2}).ok());  // wrong partition count
  CHECK(ReasonOf(shop.HandOver(absl::Seconds(3))) == ErrorReason::kTimedOut);
  CHECK(shop.Reopen() == ErrorReason::kReadOnly);
  SECTION("resume") {
    REQUIRE(shop.cluster.DeleteTopic("orders").ok());
    CHECK(shop.HandOver() == absl::OkStatus());
  }
  SECTION("cancel") {
    for (int i = 0; i < 2; ++i) REQUIRE(KafkaMirror::CancelHandOver(shop.directory).ok());
    CHECK(shop.Reopen() == ErrorReason::kNone);
  }
}

TEST_CASE("a log is not handed over to a cluster that would delete its records") {
  Shop shop;
  {
    Log log = *Log::Open({.directory = shop.directory});
    const Topic history = *log.OpenTopic("history", {.retention = absl::Hours(24)});
    const absl::Time then = absl::Now() - absl::Hours(24 * 60);
    REQUIRE(history.Append({.value = "imported", .timestamp = then}).ok());
  }
  const absl::Status refused = shop.HandOver();
  CHECK(absl::IsFailedPrecondition(refused));
  CHECK_THAT(refused.ToString(), Catch::Contains("history-0 offset 0"));
  CHECK(shop.Reopen() == ErrorReason::kNone);       // the hand-over has not begun
  REQUIRE(shop.cluster.OpenTopic("history").ok());  // with infinite retention
  CHECK(shop.HandOver() == absl::OkStatus());
}

TEST_CASE("a hand-over strands no jobs") {
  const Shop shop;
  const auto finish_one = [&shop](bool succeeds) {
    Log log = shop.Open();
    ShareConsumer worker =
        *log.NewShareConsumer({.group = "mailer", .topics = {"mails"}, .max_poll_records = 1});
    const ConsumerRecords jobs = MustPoll(worker);
    REQUIRE(jobs.size() == 1);
    REQUIRE((succeeds ? worker.Accept(jobs[0]) : worker.Reject(jobs[0], "bounced")).ok());
  };
  for (int i = 0; i < 2; ++i) {
    Log log = shop.Open();
    const Topic mails = *log.OpenTopic("mails");
    REQUIRE(mails.Append({.value = "v", .headers = {{JobQueue::kImmediateHeader, ""}}}).ok());
  }
  shop.ExpectStranded("topic mails has jobs");
  finish_one(/*succeeds=*/true);
  shop.ExpectStranded("queue mailer has 1 unfinished jobs");
  finish_one(/*succeeds=*/false);
  shop.ExpectStranded("queue mailer has 1 dead jobs");
  {
    Log log = shop.Open();
    REQUIRE(DeadJobs(&log, {.group = "mailer"}).Purge().ok());
  }
  CHECK(shop.HandOver() == absl::OkStatus());
}

TEST_CASE("a hand-over strands no connector") {
  const Shop shop;
  const auto commit = [&shop](const std::string& group, const TopicPartitionOffset& offset) {
    WriteBatch batch;
    batch.CommitOffsets({group}, {&offset, 1});
    REQUIRE(shop.Open().Write(batch) == absl::OkStatus());
  };
  commit("outbox", {.topic = "eventlog.source", .metadata = "17"});
  shop.ExpectStranded("source connector or outbox outbox");
  REQUIRE(shop.Open().DeleteGroup("outbox").ok());
  commit("billing", {.topic = "eventlog.sink"});
  shop.ExpectStranded("sink connector billing has a lag of 3");
  commit("billing", {.topic = "orders", .offset = 10});
  REQUIRE(shop.Open().HoldRecords({.group = "inbox", .topics = {"orders"}}).ok());
  shop.ExpectStranded("group inbox holds 10 unfinished records");
  commit("inbox", {.topic = "orders", .offset = 10});
  CHECK(shop.HandOver() == absl::OkStatus());
}

TEST_CASE("an open transaction holds back a consumer of a cluster, and prevents a hand-over") {
  const Shop shop;
  {
    Log log = shop.Open();
    const KafkaServer server = *KafkaServer::Start(log);
    const KafkaClientOptions kafka = {.bootstrap_servers = server.address()};
    const auto producer = *kafka_client::Client::Open(
        RD_KAFKA_PRODUCER, kafka,
        {{"transactional.id", "p"}, {"transaction.timeout.ms", "900000"}});
    REQUIRE(rd_kafka_init_transactions(producer.get(), -1) == nullptr);
    REQUIRE(rd_kafka_begin_transaction(producer.get()) == nullptr);
    const rd_kafka_vu_t topic = {.vtype = RD_KAFKA_VTYPE_TOPIC, .u = {.cstr = "orders"}};
    REQUIRE(rd_kafka_produceva(producer.get(), &topic, 1) == nullptr);
    while (log.DescribeTopic("orders")->partitions[0].watermarks.high_watermark == 10) {
      absl::SleepFor(absl::Milliseconds(5));
    }
    Log remote = *OpenKafka(kafka, "reader");
    const auto count = [&remote](ConsumerOptions options, bool is_held_back) {
      Consumer consumer = *remote.NewConsumer(std::move(options));
      std::size_t read = 0;
      ConsumerRecords records;
      do {
        REQUIRE(consumer.Poll(absl::Milliseconds(50), &records).ok());
        read += records.size();
      } while (!records.caught_up());
      CHECK(records.held_back() == is_held_back);
      return read;
    };
    CHECK(count({.topics = {"orders"}}, true) == 10);
    CHECK(count({.topics = {"orders"}, .isolation_level = IsolationLevel::kReadUncommitted},
                false) == 11);
  }
  shop.ExpectStranded("orders-0 has an open transaction");
}

TEST_CASE("a hand-over fails with kLocked while the log is open for writing") {
  const Shop shop;
  const Log writer = *Log::Open({.directory = shop.directory});
  CHECK(ReasonOf(shop.HandOver()) == ErrorReason::kLocked);
  CHECK(writer.DescribeTopic("orders").ok());
}

TEST_CASE("a hand-over fails if one of its groups already has offsets in the Kafka cluster") {
  Shop shop;
  REQUIRE(shop.cluster.OpenTopic("orders")->Append({.value = "theirs"}).ok());
  const TopicPartitionOffset next = {.topic = "orders", .offset = 1};
  REQUIRE(shop.cluster.AlterOffsets("billing", {&next, 1}).ok());
  const absl::Status refused = shop.HandOver();
  CHECK(absl::IsFailedPrecondition(refused));
  CHECK_THAT(refused.ToString(), Catch::Contains("cannot move group billing to the cluster"));
}

}  // namespace
}  // namespace eventlog::test
