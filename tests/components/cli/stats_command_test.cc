#include <nlohmann/json.hpp>
#include <string>

#include "client/handle_access.h"
#include "components/cli/tool.h"
#include "engine/engine.h"
#include "engine/topics/topic_manager.h"
#include "format/transactions.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

std::string MakeLog(const TempDir& directory) {
  std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "empty", "--partitions", "3"}).exit_code == 0);
  REQUIRE(RunTool({"produce", log, "orders", "--timestamp", "2026-11-21T16:08:00Z"}, "a\nb\n")
              .exit_code == 0);
  REQUIRE(
      RunTool({"produce", log, "orders", "--timestamp", "2026-11-20T00:00:00Z"}, "c\n").exit_code ==
      0);
  REQUIRE(RunTool({"consume", log, "orders", "--group", "billing", "--max", "1"}).exit_code == 0);
  return log;
}

TEST_CASE("record counts of a log with transactions are labelled as upper bounds", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory);
  {
    const Log opened = *Log::Open({.directory = log});
    const auto& engine = internal::HandleAccess::State(opened);
    REQUIRE(engine->topic_manager()->OpenStateTopic(internal::kTransactionStateTopic).ok());
  }
  for (const Arguments& command : {Arguments{"stats", log}, Arguments{"topic", "describe", log},
                                   Arguments{"top", log, "-n", "1", "-d", "0.1"}}) {
    CHECK_THAT(RunTool(command).out, Catch::Contains("Record counts are upper bounds"));
  }
  CHECK(nlohmann::json::accept(RunTool({"stats", log, "--json"}).out));
  CHECK(nlohmann::json::accept(RunTool({"topic", "describe", log, "--json"}).out));
}

TEST_CASE("stats prints a summary of topics and groups", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory);
  const ToolResult result = RunTool({"stats", log});
  CHECK(result.exit_code == 0);
  const std::vector<std::string> lines = LinesOf(result.out);
  REQUIRE(lines.size() == 8);
  CHECK(lines[0].find(log + ": 2 topics, 4 partitions, 3 records; ") == 0);
  CHECK(lines[3].find("empty            3        0  0 bytes") == 0);
  CHECK(lines[4].find("orders           1        3  ") == 0);
  CHECK(lines[4].find("2026-11-21T16:08:00.000Z  2026-11-21T16:08:00.000Z") != std::string::npos);
  CHECK(lines[7] == "billing  orders           1    2");
}

TEST_CASE("stats names the groups for which cleanup waits", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory);
  {
    Log opened = *Log::Open({.directory = log});
    REQUIRE(opened.AlterTopic("orders", {.retention = absl::Hours(1)}).ok());
    REQUIRE(opened.HoldRecords({.group = "billing", .topics = {"*"}}).ok());
    REQUIRE(opened.NewShareConsumer({.group = "mailer", .topics = {"orders"}}).ok());
  }
  CHECK_THAT(RunTool({"stats", log}).out,
             Catch::Contains("cleanup waits for  topic   unfinished\n"
                             "billing            orders           2\n"
                             "mailer             orders           3\n"));
  REQUIRE(RunTool({"group", "delete", log, "mailer"}).exit_code == 0);
  CHECK(nlohmann::json::parse(RunTool({"stats", log, "--json"}).out)["holds"].dump() ==
        R"([{"group":"billing","records":2,"topic":"orders"}])");
}

TEST_CASE("stats --json reports the same values as the text output", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory);
  const ToolResult result = RunTool({"stats", log, "--json"});
  REQUIRE(result.exit_code == 0);
  const auto json = nlohmann::json::parse(result.out);
  REQUIRE(json["topics"].size() == 2);
  CHECK(json["topics"][0]["topic"] == "empty");
  CHECK(json["topics"][0]["oldest_timestamp_ms"].is_null());
  CHECK(json["topics"][1]["records"] == 3);
  CHECK(json["topics"][1]["bytes"] == std::filesystem::file_size(log + "/segments/2-0/"
                                                                       "00000000000000000000.log"));
  REQUIRE(json["groups"].size() == 1);
  CHECK(json["groups"][0]["lag"] == 2);
  int64_t all = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(log)) {
    if (entry.is_regular_file()) all += static_cast<int64_t>(entry.file_size());
  }
  CHECK(json["disk_bytes"] == all);
  CHECK(json["journal_bytes"] > 0);
  CHECK(json["journal_bytes"] < all);
}

}  // namespace
}  // namespace eventlog::test
