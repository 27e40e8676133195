// Tests of the hand-over, which permanently migrates a log to a cluster.
#include <string>

#include "absl/time/clock.h"
#include "eventlog/eventlog.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/kafka_server.h"
#include "support/catch.h"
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
    return KafkaMirror::HandOver(directory,
                                 {.kafka = {.bootstrap_servers = server.address()},
                                  .name = "shop",
                                  .topics = {"*"},
                                  .groups = {"*"}},
                                 timeout);
  }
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
  ConsumerRecords records;
  REQUIRE(billing.Poll(absl::ZeroDuration(), &records).ok());
  REQUIRE(records.size() == 3);
  CHECK(records[0].value() == "7");
  const auto reader = Log::Open({.directory = shop.directory, .open_mode = OpenMode::kReadOnly});
  REQUIRE(reader.ok());
  CHECK(reader->DescribeTopic("orders")->partitions[0].watermarks.high_watermark == 10);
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
