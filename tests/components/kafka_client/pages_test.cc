// Runs the examples of the tutorial and three other pages on a local log and on a cluster. Only the
// line that opens the log differs.
#include "components/kafka_client/pages.inc"

#include <sstream>
#include <string>
#include <thread>

#include "components/kafka_client/test_cluster.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace {

std::string brokers;  // empty: use a local log
const eventlog::test::TempDir* directory = nullptr;

}  // namespace

absl::StatusOr<eventlog::Log> OpenShop() {
  if (brokers.empty()) return eventlog::Log::Open({.directory = *directory / "shop"});
  return eventlog::OpenKafka({.bootstrap_servers = brokers}, "shop");
}

namespace eventlog::test {
namespace {

constexpr absl::Duration kTimeout = absl::Seconds(60);

// Returns the output of tutorial_cpp1::Run.
std::string RunReadme() {
  std::ostringstream printed;
  std::streambuf* const before = std::cout.rdbuf(printed.rdbuf());
  const absl::Status status = tutorial_cpp1::Run();
  std::cout.rdbuf(before);
  INFO(status);
  CHECK(status.ok());
  return printed.str();
}

// Waits until the group has read everything in the topic.
void AwaitGroup(const Log& log, const std::string& group, const std::string& topic) {
  const absl::Time deadline = absl::Now() + kTimeout;
  int64_t lag = 1;
  while (lag != 0 && absl::Now() < deadline) {
    const auto described = log.DescribeGroup(group);
    if (!described.ok()) continue;
    for (const auto& partition : described->partitions) {
      if (partition.committed.topic == topic && partition.committed.offset > 0) lag = partition.lag;
    }
    absl::SleepFor(absl::Milliseconds(10));
  }
  CHECK(lag == 0);
}

TEST_CASE("the documentation examples run on a local log and on a cluster") {
  const TempDir scratch;
  directory = &scratch;
  const Cluster cluster;
  const bool on_cluster = GENERATE(false, true);
  brokers = on_cluster ? cluster.Options().bootstrap_servers : "";
  CAPTURE(brokers);

  CHECK(RunReadme() == "order-1: placed\n");
  CHECK(RunReadme() == "order-1: placed\n");  // the next run continues after these records

  Log log = *OpenShop();
  Topic orders = *log.OpenTopic("orders");
  Topic shop = *log.OpenTopic("shop.returns");
  Producer producer = *log.NewProducer();
  REQUIRE(shop.Append({.value = "a lamp"}).ok());

  // event-loop.md
  Consumer consumer = *log.NewConsumer({.group = "loop", .topics = {"orders"}});
  absl::Status ended;
  std::thread loop([&] { ended = cpp1::Loop(consumer); });
  CHECK(cpp2::Piece(log, orders, producer).ok());
  consumer.Wakeup();
  loop.join();
  CHECK(absl::IsCancelled(ended));

  // outbox-rules.md
  CHECK(outbox_rules1::Piece(log, orders, producer).ok());
  const TopicPartitionOffset sent = {.topic = "outbox", .partition = 0, .offset = 1};
  REQUIRE(log.AlterOffsets("webhook", {&sent, 1}).ok());
  CHECK(outbox_rules2::Piece(log, orders, producer).ok());
  CHECK(log.OpenTopic("outbox")->GetWatermarks(0)->log_start_offset == 1);

  // consumer-groups.md
  std::thread worker([&] { ended = topics1::Work(log); });
  AwaitGroup(log, "billing", "shop.returns");
  CHECK(log.Close().ok());
  worker.join();
  CHECK(ReasonOf(ended) == ErrorReason::kClosed);
}

}  // namespace
}  // namespace eventlog::test
