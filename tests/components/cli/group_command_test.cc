#include <nlohmann/json.hpp>
#include <string>

#include "components/cli/tool.h"
#include "eventlog/eventlog.h"
#include "format/file_names.h"
#include "support/catch.h"
#include "support/log_files.h"

namespace eventlog::test {
namespace {

// Creates a topic whose two partitions have three records and one record. The group "billing" has
// consumed two and one of them.
std::string MakeLog(const TempDir& directory) {
  std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t", "--partitions", "2"}).exit_code == 0);
  REQUIRE(
      RunTool({"produce", log, "t", "--partition", "0", "--timestamp", "1000"}, "a\n").exit_code ==
      0);
  REQUIRE(RunTool({"produce", log, "t", "--partition", "0", "--timestamp", "2000"}, "b\nc\n")
              .exit_code == 0);
  REQUIRE(
      RunTool({"produce", log, "t", "--partition", "1", "--timestamp", "1500"}, "d\n").exit_code ==
      0);
  REQUIRE(RunTool({"consume", log, "t", "--partition", "0", "--group", "billing", "--max", "2"})
              .exit_code == 0);
  REQUIRE(RunTool({"consume", log, "t", "--partition", "1", "--group", "billing"}).exit_code == 0);
  return log;
}

// Returns the rows of `group describe`, without the epoch and metadata columns.
std::vector<std::string> Rows(const ToolResult& described) {
  std::vector<std::string> rows;
  for (const std::string& line : LinesOf(described.out)) {
    std::string row;
    std::size_t words = 0;
    for (std::size_t at = line.find_first_not_of(' '); at < line.size() && words < 5; ++words) {
      const std::size_t end = std::min(line.find(' ', at), line.size());
      row += (words == 0 ? "" : " ") + line.substr(at, end - at);
      at = line.find_first_not_of(' ', end);
    }
    rows.push_back(row);
  }
  return rows;
}

using Lines = std::vector<std::string>;
const std::string kHeading = "topic partition committed end lag";

TEST_CASE("group list and group describe print the groups and their lag", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory);
  REQUIRE(RunTool({"consume", log, "t", "--partition", "1", "--group", "audit"}).exit_code == 0);
  CHECK(RunTool({"group", "list", log}).out == "audit\nbilling\n");
  CHECK(Rows(RunTool({"group", "describe", log, "billing"})) ==
        Lines{"billing", kHeading, "t 0 2 3 1", "t 1 1 1 0"});
  CHECK(Rows(RunTool({"group", "describe", log})) ==
        Lines{"audit", kHeading, "t 1 1 1 0", "billing", kHeading, "t 0 2 3 1", "t 1 1 1 0"});
  const ToolResult unknown = RunTool({"group", "describe", log, "nobody"});
  CHECK(unknown.exit_code == 1);
  CHECK(unknown.err.find("UNKNOWN_GROUP") != std::string::npos);
}

TEST_CASE("group commands support --json", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory);
  {
    Log opened = *Log::Open({.directory = log});
    WriteBatch batch;
    batch.CommitOffsets({.group = "relay"}, {{"elsewhere", 3, 7, -1, "m"}});
    REQUIRE(opened.Write(batch).ok());
  }
  const auto json = [](const Arguments& arguments) {
    return nlohmann::json::parse(RunTool(arguments).out);
  };
  CHECK(json({"group", "list", log, "--json"}) ==
        nlohmann::json::parse(R"([{"group":"billing"},{"group":"relay"}])"));
  const nlohmann::json groups = json({"group", "describe", log, "--json"});
  CHECK(groups[0]["group"] == "billing");
  CHECK(groups[0]["partitions"][0]["lag"] == 1);
  CHECK(groups[1]["partitions"] == nlohmann::json::parse(R"([{"topic":"elsewhere","partition":3,
      "committed_offset":7,"end_offset":null,"lag":null,"leader_epoch":-1,"metadata":"m"}])"));
  CHECK(json({"group", "reset", log, "new", "--topic", "t", "--partition", "0", "--to", "end",
              "--dry-run", "--json"}) ==
        nlohmann::json::parse(R"([{"topic":"t","partition":0,"old_offset":null,"new_offset":3}])"));
}

TEST_CASE("group reset accepts every kind of position and --dry-run changes nothing", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory);
  const auto reset = [&](const Arguments& more) {
    Arguments arguments = {"group", "reset", log, "billing", "--topic", "t"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    return RunTool(arguments);
  };
  const auto committed = [&] { return Rows(RunTool({"group", "describe", log, "billing"})); };
  const ToolResult dry = reset({"--to", "beginning", "--dry-run"});
  CHECK(dry.exit_code == 0);
  CHECK(Rows(dry) ==
        Lines{"topic partition was is", "t 0 2 0", "t 1 1 0", "a dry run: nothing was"});
  CHECK(committed() == Lines{"billing", kHeading, "t 0 2 3 1", "t 1 1 1 0"});
  CHECK(Rows(reset({"--to", "beginning"})) ==
        Lines{"topic partition was is", "t 0 2 0", "t 1 1 0"});
  CHECK(committed() == Lines{"billing", kHeading, "t 0 0 3 3", "t 1 0 1 1"});
  CHECK(reset({"--to", "@1600"}).exit_code == 0);
  CHECK(committed() == Lines{"billing", kHeading, "t 0 1 3 2", "t 1 1 1 0"});
  CHECK(reset({"--to", "-1", "--partition", "0"}).exit_code == 0);
  CHECK(committed() == Lines{"billing", kHeading, "t 0 2 3 1", "t 1 1 1 0"});
  CHECK(reset({"--to", "end"}).exit_code == 0);
  CHECK(committed() == Lines{"billing", kHeading, "t 0 3 3 0", "t 1 1 1 0"});
  CHECK(reset({"--to", "1", "--partition", "0"}).exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--group", "billing"}).out == "b\nc\n");
  CHECK(reset({"--to", "9", "--partition", "0"}).err.find("BEYOND_HIGH_WATERMARK") !=
        std::string::npos);
  CHECK(reset({"--to", "end", "--partition", "7"}).err.find("UNKNOWN_PARTITION") !=
        std::string::npos);
}

TEST_CASE("group reset and delete-records clamp an offset to the end of a shorter partition",
          "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory);
  const ToolResult reset = RunTool({"group", "reset", log, "billing", "--topic", "t", "--to", "3"});
  CHECK(reset.exit_code == 0);
  CHECK(Rows(reset) == Lines{"topic partition was is", "t 0 2 3", "t 1 1 1"});
  CHECK(reset.err == "eventlog: t-1 has no offset 3; using the nearest offset, 1\n");
  const ToolResult deleted = RunTool({"topic", "delete-records", log, "t", "--before", "2"});
  CHECK(deleted.out == "t-0: the log starts at 2\nt-1: the log starts at 1\n");
  CHECK(deleted.err == "eventlog: t-1 has no offset 2; using the nearest offset, 1\n");
}

TEST_CASE("group commands work despite a corrupt segment of the internal offsets topic", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory);
  FlipByte(internal::SegmentPath(log + "/segments/2-0", 0), 10);
  const ToolResult described = RunTool({"group", "describe", log, "billing"});
  CHECK(described.exit_code == 0);
  CHECK(Rows(described) == Lines{"billing", kHeading, "t 0 2 3 1", "t 1 1 1 0"});
  CHECK(RunTool({"group", "list", log}).out == "billing\n");
  CHECK(RunTool({"stats", log}).exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--group", "billing"}).out == "c\n");
}

TEST_CASE("group reset creates a group that does not exist", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory);
  const ToolResult made =
      RunTool({"group", "reset", log, "new", "--topic", "t", "--partition", "0", "--to", "end"});
  CHECK(Rows(made) == Lines{"topic partition was is", "t 0 - 3"});
  CHECK(RunTool({"group", "list", log}).out == "billing\nnew\n");
}

TEST_CASE("a group deleted with the CLI consumes from the beginning again", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory);
  CHECK(RunTool({"group", "delete", log, "billing"}).exit_code == 0);
  CHECK(RunTool({"group", "list", log}).out.empty());
  CHECK(RunTool({"group", "delete", log, "billing"}).err.find("UNKNOWN_GROUP") !=
        std::string::npos);
  CHECK(RunTool({"consume", log, "t", "--partition", "0", "--group", "billing"}).out ==
        "a\nb\nc\n");
}

TEST_CASE("group reset rejects a work queue and suggests queue reset", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  {
    auto log = Log::Open({.directory = path});
    REQUIRE(log->OpenTopic("jobs")->Append({.value = "job"}).ok());
    auto worker = log->NewShareConsumer({.group = "workers", .topics = {"jobs"}});
    ConsumerRecords records;
    REQUIRE(worker->Poll({}, &records).ok());
  }
  const auto refused =
      RunTool({"group", "reset", path, "workers", "--topic", "jobs", "--to", "end"});
  CHECK(refused.exit_code == 1);
  CHECK(refused.err.find("queue reset") != std::string::npos);
}

}  // namespace
}  // namespace eventlog::test
