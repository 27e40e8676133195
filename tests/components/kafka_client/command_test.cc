// Tests of `eventlog mirror` and `eventlog hand-over` against an in-process cluster.
#include <algorithm>
#include <string>

#include "absl/time/clock.h"
#include "components/cli/tool.h"
#include "eventlog/eventlog.h"
#include "eventlog/kafka_server.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

using Catch::Contains;

struct Move {
  Move() {
    const Topic orders = *log.OpenTopic("orders");
    for (int i = 0; i < 10; ++i) REQUIRE(orders.Append({.value = std::to_string(i)}).ok());
  }
  ToolResult Run(Arguments words) const {
    words.insert(words.begin() + 1, directory);
    words.insert(words.end(), {"--to", server.address()});
    return RunTool(words);
  }

  const TempDir temp;
  const std::string directory = temp / "shop";
  Log log = *Log::Open({.directory = directory});
  Log cluster = *Log::Open({.memory = true});
  KafkaServer server = *KafkaServer::Start(cluster);
};

TEST_CASE("the CLI mirrors a log while an application has it open for writing") {
  Move move;
  for (const char* count : {"copied 10 records\n", "copied 0 records\n"}) {
    const ToolResult copied = move.Run({"mirror", "--until", "end"});
    CHECK(copied.exit_code == 0);
    CHECK(copied.out == count);
    CHECK(copied.err == "");
  }
  CHECK(move.cluster.DescribeTopic("orders")->partitions[0].watermarks.high_watermark >= 10);
  CHECK(move.cluster.DescribeTopic("eventlog-mirror-shop").ok());
}

TEST_CASE("a mirror dry run lists what the cluster would reject and changes nothing") {
  Move move;
  const ToolResult good = move.Run({"mirror", "--dry-run"});
  CHECK(good.exit_code == 0);
  CHECK(good.out == "the cluster takes everything\n");
  CHECK(move.cluster.ListTopics()->empty());

  REQUIRE(move.cluster.OpenTopic("orders", {.partitions = 2, .retention = absl::Hours(1)}).ok());
  const ToolResult bad = move.Run({"mirror", "--dry-run"});
  CHECK(bad.exit_code == 1);
  CHECK_THAT(bad.out, Contains("topic orders has 2 partitions in the cluster, but 1 in the log\n"));
  CHECK_THAT(bad.out, Contains("topic orders has retention.ms=3600000 in the cluster, but needs"));
}

TEST_CASE("a mirror dry run reports name collisions and timestamp problems") {
  Move move;
  REQUIRE(move.cluster.OpenTopic("jobs").ok());
  const Topic jobs = *move.log.OpenTopic("jobs");
  REQUIRE(jobs.Append({.value = "", .timestamp = absl::Now() + absl::Hours(24)}).ok());
  REQUIRE(move.log.OpenTopic("orders.eu").ok());
  REQUIRE(move.log.OpenTopic("orders_eu").ok());
  const Topic history = *move.log.OpenTopic("history", {.retention = absl::Hours(24)});
  REQUIRE(history.Append({.value = "", .timestamp = absl::Now() - absl::Hours(48)}).ok());
  const ToolResult found = move.Run({"mirror", "--dry-run"});
  CHECK(found.exit_code == 1);
  CHECK_THAT(found.out, Contains("message.timestamp.after.max.ms"));
  CHECK_THAT(found.out, Contains("the topic names orders.eu and orders_eu collide"));
  CHECK_THAT(found.out, Contains("history-0 offset 0"));
  CHECK(std::count(found.out.begin(), found.out.end(), '\n') == 3);
}

TEST_CASE("the dry run of a hand-over reports unfinished jobs, and that of a mirror does not") {
  Move move;
  ShareConsumer worker = *move.log.NewShareConsumer({.group = "packers", .topics = {"orders"}});
  ConsumerRecords jobs;
  REQUIRE(worker.Poll(absl::ZeroDuration(), &jobs).ok());
  REQUIRE(worker.Accept(jobs[0]).ok());
  const ToolResult found = move.Run({"hand-over", "--dry-run"});
  CHECK(found.exit_code == 1);
  CHECK_THAT(found.out, Contains("queue packers has 9 unfinished jobs"));
  CHECK(move.Run({"mirror", "--dry-run"}).exit_code == 0);
}

TEST_CASE("the CLI hands over a log only after its writer has closed it") {
  Move move;
  const ToolResult early = move.Run({"hand-over"});
  CHECK(early.exit_code == 1);
  CHECK_THAT(early.err, Contains("LOCKED"));
  REQUIRE(move.log.Close().ok());
  const ToolResult done = move.Run({"hand-over"});
  CHECK(done.exit_code == 0);
  CHECK_THAT(done.out, Contains("can only be read from now on"));
  CHECK(RunTool({"topic", "create", move.directory, "t"}).exit_code == 1);
  CHECK(RunTool({"hand-over", move.directory, "--cancel"}).exit_code == 1);
}

}  // namespace
}  // namespace eventlog::test
