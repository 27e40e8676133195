#include <nlohmann/json.hpp>
#include <string>

#include "cli/commands.h"
#include "components/cli/tool.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

TEST_CASE("the CLI creates, lists, describes and deletes topics", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "orders", "--partitions", "3", "--config",
                   "durability=process", "--config", "segment.bytes=65536"})
              .exit_code == 0);
  REQUIRE(RunTool({"topic", "create", log, "bills"}).exit_code == 0);
  CHECK(RunTool({"topic", "list", log}).out == "bills\norders\n");
  const std::string orders = RunTool({"topic", "describe", log, "orders"}).out;
  CHECK(orders.find("partitions: 3") != std::string::npos);
  CHECK(orders.find("durability: process") != std::string::npos);
  CHECK(orders.find("segment.bytes: 65536") != std::string::npos);
  CHECK(orders.find("partition 2: log_start_offset 0 end_offset 0 records 0") != std::string::npos);
  CHECK(RunTool({"topic", "describe", log}).out.find("bills\n") == 0);
  CHECK(RunTool({"topic", "create", log, "orders"}).err.find("TOPIC_EXISTS") != std::string::npos);
  CHECK(RunTool({"topic", "delete", log, "orders"}).exit_code == 0);
  CHECK(RunTool({"topic", "list", log}).out == "bills\n");
  CHECK(RunTool({"topic", "delete", log, "orders"}).exit_code == 1);
}

TEST_CASE("topic list and topic describe support --json", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "bills"}).exit_code == 0);
  REQUIRE(RunTool({"produce", log, "orders", "--config", "retention.ms=5000", "--config",
                   "key.index=true"},
                  "a\nb\n")
              .exit_code == 0);
  const auto json = [&](const char* command) {
    return nlohmann::json::parse(RunTool({"topic", command, log, "--json"}).out);
  };
  CHECK(json("list") == nlohmann::json::parse(R"([{"topic":"bills"},{"topic":"orders"}])"));
  const nlohmann::json orders = json("describe").at(1);
  CHECK(orders["topic"] == "orders");
  CHECK(orders["configs"]["retention.ms"] == 5000);
  CHECK(orders["configs"]["key.index"] == true);
  CHECK(orders["configs"]["durability"] == "disk");
  REQUIRE(orders["partitions"].size() == 1);
  CHECK(orders["partitions"][0]["partition"] == 0);
  CHECK(orders["partitions"][0]["log_start_offset"] == 0);
  CHECK(orders["partitions"][0]["end_offset"] == 2);
  CHECK(orders["partitions"][0]["records"] == 2);
  CHECK(orders["partitions"][0]["bytes"] > 100);
}

TEST_CASE("topic alter adds partitions to a compacted topic only with --force", "[cli]") {
  const TempDir temp;
  const std::string path = temp / "log";
  Log log = *Log::Open({.directory = path, .shared = true});  // the command is a guest
  const Topic users = *log.OpenTopic("users", {.cleanup_policy = CleanupPolicy::kCompact});
  REQUIRE(users.Append({.key = "ann", .value = "v"}).ok());
  CHECK(RunTool({"topic", "alter", path, "users", "--partitions", "2"}).exit_code == 2);
  CHECK(users.partitions() == 1);
  CHECK(RunTool({"topic", "alter", path, "users", "--partitions", "2", "--force"}).exit_code == 0);
  CHECK(users.partitions() == 2);
}

TEST_CASE("topic alter changes configs and adds partitions", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "orders", "--config", "retention.ms=1000"}).exit_code ==
          0);
  const auto described = [&] { return RunTool({"topic", "describe", log, "orders"}).out; };
  CHECK(described().find("retention.ms: 1000\n") != std::string::npos);
  CHECK(RunTool({"topic", "alter", log, "orders", "--partitions", "3", "--config",
                 "retention.ms=-1", "--config", "linger.ms=7"})
            .exit_code == 0);
  CHECK(described().find("partitions: 3") != std::string::npos);
  CHECK(described().find("retention.ms: -1\n") != std::string::npos);
  CHECK(described().find("linger.ms: 7\n") != std::string::npos);
  CHECK(RunTool({"produce", log, "orders", "--partition", "2"}, "a\n").exit_code == 0);
  CHECK(RunTool({"topic", "alter", log, "orders", "--partitions", "2"}).exit_code == 2);
  CHECK(RunTool({"topic", "alter", log, "bills", "--partitions", "2"}).err.find("UNKNOWN_TOPIC") !=
        std::string::npos);
}

TEST_CASE("topic delete-records accepts an offset, a time or the end", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t", "--partitions", "2"}).exit_code == 0);
  for (const char* partition : {"0", "1"}) {
    for (const char* time : {"1000", "2000", "3000"}) {
      REQUIRE(RunTool({"produce", log, "t", "--partition", partition, "--timestamp", time}, "x\n")
                  .exit_code == 0);
    }
  }
  const auto deleted = [&](const Arguments& more) {
    Arguments arguments = {"topic", "delete-records", log, "t"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    return RunTool(arguments);
  };
  const auto left = [&] { return RunTool({"consume", log, "t", "--format", "%p%o "}).out; };
  CHECK(deleted({"--partition", "1", "--before", "1"}).out == "t-1: the log starts at 1\n");
  CHECK(left() == "00 01 02 11 12 ");
  CHECK(deleted({"--before", "1970-01-01T00:00:02Z"}).exit_code == 0);
  CHECK(left() == "01 02 11 12 ");
  CHECK(deleted({"--partition", "0", "--before", "9"}).err.find("BEYOND_HIGH_WATERMARK") !=
        std::string::npos);
  CHECK(deleted({"--before", "end"}).exit_code == 0);
  CHECK(left().empty());
  CHECK(RunTool({"verify", log}).exit_code == 0);
  CHECK(RunTool({"topic", "delete-records", log, "u", "--before", "end"}).exit_code == 1);
  CHECK(RunTool({"topic", "list", log}).out == "t\n");
}

TEST_CASE("SetConfigs rejects a config without an equals sign", "[cli]") {
  TopicOptions options;
  CHECK(cli::SetConfigs({"batch.bytes=2048", "segment_bytes=65536"}, &options).ok());
  CHECK(options.batch_bytes == 2048);
  CHECK(options.segment_bytes == 65536);
  CHECK(absl::IsInvalidArgument(cli::SetConfigs({"batch.bytes"}, &options)));
}

TEST_CASE("maintain applies retention and prints the bytes freed", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "orders", "--config", "segment.bytes=65536", "--config",
                   "batch.bytes=1024"})
              .exit_code == 0);
  std::string input;
  for (int i = 0; i < 2000; ++i) input += std::string(100, 'x') + "\n";
  REQUIRE(RunTool({"produce", log, "orders"}, input).exit_code == 0);
  CHECK(RunTool({"maintain", log}).out == "0 bytes freed\n");
  REQUIRE(
      RunTool({"topic", "alter", log, "orders", "--config", "retention.bytes=100000"}).exit_code ==
      0);
  const ToolResult maintained = RunTool({"maintain", log, "--compact"});
  CHECK(maintained.exit_code == 0);
  CHECK(maintained.out.starts_with("orders-0: "));
  CHECK(maintained.out.ends_with(" bytes freed\n"));
  CHECK(maintained.err.empty());
  CHECK(RunTool({"maintain", directory / "none"}).exit_code == 1);
}

TEST_CASE("the CLI does not count segments that a backup still hard-links as freed space",
          "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string command = GENERATE("retention", "compaction", "delete-records", "delete");
  INFO(command);
  const std::string policy = command == "compaction" ? "compact" : "delete";
  std::string input;
  for (int i = 0; i < 3000; ++i) input += "k:" + std::string(100, 'x') + "\n";
  REQUIRE(RunTool({"produce", log, "orders", "--key-delimiter", ":", "--config",
                   "segment.bytes=65536", "--config", "batch.bytes=1024", "--config",
                   "cleanup.policy=" + policy, "--config", "min.cleanable.dirty.ratio=1"},
                  input)
              .exit_code == 0);
  REQUIRE(RunTool({"backup", log, directory / "backup"}).exit_code == 0);
  ToolResult result;
  if (command == "retention") {
    REQUIRE(RunTool({"topic", "alter", log, "orders", "--config", "retention.bytes=100000"})
                .exit_code == 0);
    result = RunTool({"maintain", log});
    CHECK(result.out == "orders-0: 0 bytes freed\n0 bytes freed\n");
  } else if (command == "compaction") {
    result = RunTool({"maintain", log, "--compact"});
    // The backup copied the active segment instead of linking it, so its space is freed.
    CHECK(std::stoi(LinesOf(result.out).back()) <= 70'000);
  } else if (command == "delete-records") {
    result = RunTool({"topic", "delete-records", log, "orders", "--before", "2000"});
  } else {
    result = RunTool({"topic", "delete", log, "orders"});
  }
  CHECK(result.exit_code == 0);
  CHECK_THAT(result.err, Catch::Contains("are not freed, because hard links"));
}

}  // namespace
}  // namespace eventlog::test
