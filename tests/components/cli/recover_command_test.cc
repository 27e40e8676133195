#include <string>

#include "components/cli/tool.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

// Creates a log with one partition and three batches, and corrupts the second batch.
std::string MakeDamagedLog(const TempDir& directory) {
  std::string log = directory / "log";
  std::size_t second = 0;
  std::size_t end = 0;
  for (const char* line : {"first\n", "second\n", "third\n"}) {
    REQUIRE(RunTool({"produce", log, "t"}, line).exit_code == 0);
    second = end;
    end = ReadFileText(FirstSegment(log)).size();
    if (std::string(line) == "second\n") FlipByte(FirstSegment(log), second + 100);
  }
  return log;
}

TEST_CASE("recover --mode skip keeps the records after the corruption", "[cli]") {
  const TempDir directory;
  const std::string log = MakeDamagedLog(directory);
  CHECK(RunTool({"verify", log}).exit_code == 1);
  const ToolResult result = RunTool({"recover", log, "--mode", "skip"});
  CHECK(result.exit_code == 0);
  CHECK(result.out.find(FirstSegment(log)) != std::string::npos);
  CHECK(RunTool({"consume", log, "t", "--format", "%o%s;"}).out == "0first;2third;");
  CHECK(RunTool({"verify", log}).exit_code == 0);
}

TEST_CASE("recover --mode truncate truncates the partition at the corruption", "[cli]") {
  const TempDir directory;
  const std::string log = MakeDamagedLog(directory);
  const ToolResult result = RunTool({"recover", log, "--mode", "truncate"});
  CHECK(result.exit_code == 0);
  CHECK(result.out.find("cut at byte") != std::string::npos);
  CHECK(RunTool({"consume", log, "t"}).out == "first\n");
  CHECK(RunTool({"verify", log}).exit_code == 0);
}

TEST_CASE("recover reports an intact log as clean", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t"}, "a\n").exit_code == 0);
  CHECK(RunTool({"recover", log, "--mode", "refuse"}).out ==
        "clean: 0 records replayed, 0 bytes cut\n");
}

TEST_CASE("recover --mode refuse fails if durable data is missing", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t"}, "a\n").exit_code == 0);
  std::filesystem::remove(FirstSegment(log));
  const ToolResult result = RunTool({"recover", log, "--mode", "refuse"});
  CHECK(result.exit_code == 1);
  CHECK(result.err.find("DURABLE_DATA_MISSING") != std::string::npos);
}

TEST_CASE("recover does not report a torn write as data loss", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t"}, "a\n").exit_code == 0);
  WriteFileText(FirstSegment(log), ReadFileText(FirstSegment(log)) + "torn");
  const ToolResult result = RunTool({"recover", log, "--mode", "refuse"});
  CHECK(result.exit_code == 0);
  CHECK(result.out.find("4 bytes were cut") != std::string::npos);
  CHECK(result.out.find("lost") == std::string::npos);
}

}  // namespace
}  // namespace eventlog::test
