#include <filesystem>
#include <nlohmann/json.hpp>

#include "components/cli/tool.h"
#include "eventlog/replica.h"
#include "eventlog/testing/fault_network.h"
#include "support/catch.h"
#include "support/eventually.h"

namespace eventlog::test {
namespace {

TEST_CASE("replica status and stats print the status of a replica", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  FaultNetwork network(Clock::System());
  auto replica = Replica::Open({.directory = log}, network.Node("a"));
  REQUIRE(replica.ok());
  REQUIRE(replica->AwaitLeadership(absl::Minutes(1)).ok());
  REQUIRE(replica->log().Close().ok());

  const std::string expected_status = "leads in epoch 2; replicas in sync: 1";
  const ToolResult status = RunTool({"replica", "status", log});
  CHECK(status.out.find(expected_status) == 0);
  CHECK(status.out.contains("\n  a: leader\nminimum in sync: 1\n"));
  CHECK(nlohmann::json::parse(RunTool({"replica", "status", log, "--json"}).out)["leader"] == "a");
  CHECK(RunTool({"stats", log}).out.find("\nA replica that " + expected_status) !=
        std::string::npos);
  CHECK(nlohmann::json::parse(RunTool({"stats", log, "--json"}).out)["replica"]["epoch"] == 2);
}

TEST_CASE("consume shows the newest records of a running leader and its follower", "[cli]") {
  const TempDir directory;
  FaultNetwork network(Clock::System());
  Replica leader = Replica::Open({.directory = directory / "a"}, network.Node("a")).value();
  REQUIRE(leader.AwaitLeadership(absl::Minutes(1)).ok());
  Replica follower = Replica::Open({.directory = directory / "b"}, network.Node("b")).value();
  Topic topic = leader.log().CreateTopic("t").value();
  for (const int64_t end : {1, 2}) {  // the first record may arrive with a full copy
    REQUIRE(topic.Append({.value = "new"}).ok());
    REQUIRE(Eventually([&] {
      const auto copy = follower.log().OpenTopic("t");
      return copy.ok() && copy->GetWatermarks(0).value_or(Watermarks()).high_watermark == end;
    }));
  }
  CHECK(RunTool({"consume", directory / "a", "t"}).out == "new\nnew\n");
  CHECK(RunTool({"consume", directory / "b", "t"}).out == "new\nnew\n");
}

TEST_CASE("verify checks the entries of a replica", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  FaultNetwork network(Clock::System());
  Replica replica = Replica::Open({.directory = log}, network.Node("a")).value();
  REQUIRE(replica.AwaitLeadership(absl::Minutes(1)).ok());
  REQUIRE(replica.log().CreateTopic("t")->Append({.value = std::string(1000, 'x')}).ok());
  CHECK(RunTool({"verify", log}).exit_code == 0);
  REQUIRE(replica.log().Close().ok());
  CHECK(RunTool({"verify", log}).exit_code == 0);

  for (const auto& file : std::filesystem::recursive_directory_iterator(log + "/replica")) {
    if (file.path().extension() == ".log") std::filesystem::resize_file(file, 100);
  }
  const ToolResult damaged = RunTool({"verify", log});
  CHECK(damaged.exit_code == 1);
  CHECK(damaged.out.starts_with("damage: " + log + "/replica/"));
}

TEST_CASE("replica status fails for a log that is not a replica", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t"}).exit_code == 0);
  const ToolResult status = RunTool({"replica", "status", log});
  CHECK(status.exit_code != 0);
  CHECK(status.err.find("no replica status found") != std::string::npos);
  CHECK_FALSE(nlohmann::json::parse(RunTool({"stats", log, "--json"}).out).contains("replica"));
}

}  // namespace
}  // namespace eventlog::test
