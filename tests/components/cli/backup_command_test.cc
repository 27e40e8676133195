#include <unistd.h>

#include <string>

#include "absl/time/clock.h"
#include "components/cli/tool.h"
#include "eventlog/log.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

TEST_CASE("a backup made by the CLI restores the records and the group offsets", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string copy = directory / "backups/log";
  REQUIRE(RunTool({"produce", log, "t"}, "first\n").exit_code == 0);
  REQUIRE(RunTool({"consume", log, "t", "--group", "g"}).out == "first\n");
  for (const std::string line : {"second\n", "third\n"}) {
    REQUIRE(RunTool({"produce", log, "t"}, line).exit_code == 0);
    const ToolResult copied = RunTool({"backup", log, copy});
    CHECK(copied.exit_code == 0);
    CHECK(copied.out.starts_with(copy + " has a backup of "));
    const bool is_first = line == "second\n";
    CHECK(copied.out.ends_with(", new records since the last one: 1\n") == !is_first);
    CHECK(copied.err.empty());  // no progress bar without a terminal
  }
  std::filesystem::remove_all(log);
  REQUIRE(RunTool({"restore", copy, log}).exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--group", "g"}).out == "second\nthird\n");
}

TEST_CASE("backup rejects a target that is not a backup directory and names it", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t"}, "first\n").exit_code == 0);
  WriteFileText(directory / "notes", "mine");
  for (const std::string& target : {log, log + "/copy", directory.path(), directory / "notes"}) {
    const ToolResult refused = RunTool({"backup", log, target});
    INFO(target << ": " << refused.err);
    CHECK(refused.exit_code == 1);
    CHECK(refused.err.find(target) != std::string::npos);
  }
  CHECK(RunTool({"consume", log, "t"}).out == "first\n");
  CHECK(RunTool({"backup", directory / "none", directory / "copy"}).exit_code == 1);
  const ToolResult mistyped = RunTool({"backup", log, directory / "bakcup/shops/monday"});
  CHECK(mistyped.exit_code == 1);
  CHECK(mistyped.err.find("bakcup/shops: no such directory") != std::string::npos);
}

TEST_CASE("restore recreates a log and rejects a directory that already contains one", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string copy = directory / "copy";
  REQUIRE(RunTool({"produce", log, "t"}, "first\n").exit_code == 0);
  REQUIRE(RunTool({"backup", log, copy}).exit_code == 0);
  const ToolResult rejected = RunTool({"restore", copy, log});
  CHECK(rejected.exit_code == 1);
  CHECK_THAT(rejected.err, Catch::Contains("must be missing or empty"));
  std::filesystem::remove_all(log);
  const ToolResult restored = RunTool({"restore", copy, log});
  CHECK(restored.exit_code == 0);
  CHECK(restored.out.starts_with("restored " + log + " as of 20"));
  const bool suggests_chown = restored.err.find("chown -R USER: " + log) != std::string::npos;
  CHECK(suggests_chown == (geteuid() == 0));
  CHECK(RunTool({"consume", log, "t"}).out == "first\n");
}

TEST_CASE("backup keeps a newer backup unless --force is given", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  for (const char* day : {"monday", "tuesday"}) {
    REQUIRE(RunTool({"produce", log, "t"}, std::string(day) + "\n").exit_code == 0);
    REQUIRE(RunTool({"backup", log, directory / day}).exit_code == 0);
  }
  const ToolResult rejected = RunTool({"backup", directory / "monday", directory / "tuesday"});
  CHECK(rejected.exit_code == 1);
  CHECK_THAT(rejected.err, Catch::Contains("offset 1 of t-0"));
  CHECK(RunTool({"consume", directory / "tuesday", "t"}).out == "monday\ntuesday\n");
  const ToolResult forced =
      RunTool({"backup", directory / "monday", directory / "tuesday", "--force"});
  CHECK(forced.exit_code == 0);
  CHECK_THAT(forced.out, !Catch::Contains("new records"));
  CHECK_THAT(forced.err,
             Catch::Contains("--force discarded") && Catch::Contains("offset 1 of t-0"));
  CHECK(RunTool({"consume", directory / "tuesday", "t"}).out == "monday\n");
  const ToolResult lossless = RunTool({"backup", log, directory / "tuesday", "--force"});
  CHECK(lossless.out.ends_with("new records since the last one: 1\n"));
  CHECK(lossless.err.empty());
}

TEST_CASE("backup names the corrupt segment of the previous backup that it replaced", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string copy = directory / "copy";
  REQUIRE(RunTool({"produce", log, "t"}, "first\n").exit_code == 0);
  REQUIRE(RunTool({"backup", log, copy}).exit_code == 0);
  FlipByte(FirstSegment(copy), 10);
  const ToolResult repaired = RunTool({"backup", log, copy});
  CHECK(repaired.exit_code == 0);
  CHECK_THAT(repaired.err, Catch::Contains("repaired ") && Catch::Contains("/copy/segments/1-0/"));
  CHECK(RunTool({"backup", log, copy}).err.empty());
}

TEST_CASE("backup-status exits with 1 unless there is a recent backup", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string copy = directory / "copy";
  const auto back_up_at = [&](absl::Duration from_now) {
    ManualClock clock;
    clock.SetWall(absl::Now() + from_now);
    REQUIRE(Log::Open({.directory = log, .clock = &clock})->Backup(copy).ok());
  };
  const auto exit_code = [](const std::string& backup, const std::string& max_age) {
    return RunTool({"backup-status", backup, "--max-age", max_age}).exit_code;
  };
  CHECK(exit_code(copy, "1h") == 1);
  back_up_at(-absl::Hours(30));
  CHECK(exit_code(copy, "31h") == 0);
  CHECK(exit_code(copy, "26h") == 1);
  CHECK(exit_code(copy, "26") == 2);
  CHECK(exit_code(copy, "1d") == 1);
  CHECK(exit_code(copy, "1.5d") == 0);
  CHECK(exit_code(copy, "1h1d") == 2);
  CHECK(exit_code(log, "31h") == 1);
  CHECK_THAT(RunTool({"backup-status", copy}).out, Catch::Contains("age 30h"));
  CHECK_THAT(RunTool({"backup-status", copy, "--max-age", "1h", "--json"}).out,
             Catch::Contains(R"("ok": false)"));
  // A backup of a backup keeps the original's time. A new backup of an idle log has the current
  // time.
  REQUIRE(RunTool({"backup", copy, directory / "offsite"}).exit_code == 0);
  CHECK(exit_code(directory / "offsite", "26h") == 1);
  REQUIRE(RunTool({"backup", log, copy}).exit_code == 0);
  CHECK(exit_code(copy, "1h") == 0);
  back_up_at(absl::Hours(30));
  CHECK(exit_code(copy, "1h") == 1);
}

}  // namespace
}  // namespace eventlog::test
