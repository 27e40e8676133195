#include <map>
#include <string>

#include "components/cli/tool.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

namespace fs = std::filesystem;

TEST_CASE("verify detects a flipped byte anywhere in a segment, and consume never prints it",
          "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string copy = directory / "copy";
  std::map<std::string, std::string> lines;  // by offset
  std::string all;
  for (int session = 0; session < 3; ++session) {
    std::string input;
    for (int i = 0; i < 5; ++i) {
      const std::string offset = std::to_string(5 * session + i);
      lines[offset] = "line " + offset + " of the file";
      input += lines[offset] + "\n";
      all += offset + ":" + lines[offset] + "\n";
    }
    REQUIRE(RunTool({"produce", log, "t"}, input).exit_code == 0);
  }
  REQUIRE(RunTool({"verify", log}).exit_code == 0);
  const std::size_t bytes = ReadFileText(FirstSegment(log)).size();
  for (std::size_t position = 0; position < bytes; position += 7) {
    fs::remove_all(copy);
    fs::copy(log, copy, fs::copy_options::recursive);
    FlipByte(FirstSegment(copy), position);
    INFO("byte " << position << " of " << bytes);
    const ToolResult verified = RunTool({"verify", copy});
    REQUIRE(verified.exit_code == 1);
    REQUIRE(verified.out.find("damage: " + FirstSegment(copy)) != std::string::npos);
    const ToolResult consumed = RunTool({"consume", copy, "t", "--format", "%o:%s\\n"});
    for (const std::string& line : LinesOf(consumed.out)) {
      const std::size_t colon = line.find(':');
      const auto known = lines.find(line.substr(0, colon));
      REQUIRE(known != lines.end());
      REQUIRE(known->second == line.substr(colon + 1));
    }
    REQUIRE((consumed.exit_code == 1 || consumed.out == all));
  }
}

TEST_CASE("verify --json reports the result and the location of corruption", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t"}, "a\nb\n").exit_code == 0);
  const ToolResult good = RunTool({"verify", log, "--json"});
  CHECK(good.exit_code == 0);
  CHECK(good.out.find("\"ok\": true") != std::string::npos);
  CHECK(good.out.find("\"records\": 2") != std::string::npos);
  FlipByte(FirstSegment(log), 60);
  const ToolResult bad = RunTool({"verify", log, "--json"});
  CHECK(bad.exit_code == 1);
  CHECK(bad.out.find("\"ok\": false") != std::string::npos);
  CHECK(bad.out.find("\"position\": 56") != std::string::npos);
  CHECK(bad.out.find("\"end_offset\": 2") != std::string::npos);
}

TEST_CASE("verify reports trailing bytes after a segment's durable end, but exits with 0",
          "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t"}, "a\n").exit_code == 0);
  WriteFileText(FirstSegment(log), ReadFileText(FirstSegment(log)) + "torn");
  const ToolResult result = RunTool({"verify", log});
  CHECK(result.exit_code == 0);
  CHECK(result.out.find("unproven tail: " + FirstSegment(log)) != std::string::npos);
}

TEST_CASE("verify reports a corrupt index without failing", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  std::string input;
  for (int i = 0; i < 3000; ++i) input += "line " + std::to_string(i) + std::string(60, 'x') + "\n";
  REQUIRE(RunTool({"produce", log, "t", "--config", "segment.bytes=65536"}, input).exit_code == 0);
  const std::string index = log + "/segments/1-0/00000000000000000000.index";
  REQUIRE(std::filesystem::exists(index));
  CHECK(RunTool({"verify", log}).out.find("index to be rebuilt") == std::string::npos);
  FlipByte(index, 30);
  const ToolResult result = RunTool({"verify", log});
  CHECK(result.exit_code == 0);
  CHECK(result.out.find("index to be rebuilt: " + index) != std::string::npos);
  CHECK(RunTool({"verify", log, "--json"}).out.find("\"useless_indexes\": [\n") !=
        std::string::npos);
}

TEST_CASE("verify and recover both treat a stale checkpoint or catalog as corruption", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string file = log + GENERATE("/checkpoint", "/catalog");
  REQUIRE(RunTool({"produce", log, "t"}, "a\n").exit_code == 0);
  const std::string older = ReadFileText(file);
  REQUIRE(RunTool({"topic", "alter", log, "t", "--partitions", "2"}).exit_code == 0);
  for (const char* const partition : {"0", "1"}) {
    REQUIRE(RunTool({"produce", log, "t", "--partition", partition}, "b\n").exit_code == 0);
  }
  REQUIRE(RunTool({"verify", log}).exit_code == 0);
  WriteFileText(file, older);
  CHECK(RunTool({"verify", log}).exit_code == 1);
  CHECK(RunTool({"recover", log, "--mode", "refuse"}).exit_code == 1);
}

TEST_CASE("verify exits with 1 on corruption even if its output pipe is closed", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t", "--partitions", "800"}).exit_code == 0);
  std::string input;
  for (int i = 0; i < 800; ++i) input += R"({"value":"","partition":)" + std::to_string(i) + "}\n";
  REQUIRE(RunTool({"produce", log, "t", "--json"}, input).exit_code == 0);
  for (const auto& partition : fs::directory_iterator(log + "/segments")) {
    for (const auto& file : fs::directory_iterator(partition)) fs::remove(file);
  }
  int out[2];
  REQUIRE(pipe2(out, O_CLOEXEC) == 0);
  const int null = OpenForTool("/dev/null", O_RDWR);
  const pid_t tool = StartTool({"verify", log}, null, out[1], null);
  close(out[1]);
  close(out[0]);
  CHECK(WaitFor(tool) == 1);
  close(null);
}

}  // namespace
}  // namespace eventlog::test
