#include <array>
#include <set>
#include <string>
#include <vector>

#include "components/cli/tool.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

constexpr char kAll[] = "%p %o [%k] %K [%s]\\n";

TEST_CASE("produce --from-archive restores the whitespace of JSON values", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string line = "{\"value\":{\"a\": 1}\t ,\"headers\":[]}\n";
  REQUIRE(RunTool({"produce", log, "t", "--json", "--from-archive"}, line).exit_code == 0);
  REQUIRE(RunTool({"produce", log, "t", "--json"}, line).exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--format", "%s|"}).out == "{\"a\": 1}\n|{\"a\":1}|");
}

TEST_CASE("produce splits each line into key and value at the first delimiter", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const ToolResult produced =
      RunTool({"produce", log, "t", "--key-delimiter", ":", "--print-offsets"},
              "a:1\nb:2:3\nplain\n\n:empty key\nlast");
  CHECK(produced.exit_code == 0);
  CHECK(produced.out == "0 0\n0 1\n0 2\n0 3\n0 4\n0 5\n");
  CHECK(RunTool({"consume", log, "t", "--format", kAll}).out ==
        "0 0 [a] 1 [1]\n0 1 [b] 1 [2:3]\n0 2 [] -1 [plain]\n0 3 [] -1 []\n"
        "0 4 [] 0 [empty key]\n0 5 [] -1 [last]\n");
}

TEST_CASE("produce without --key-delimiter stores the whole line as the value", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t"}, "a:1\r\n").exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--format", kAll}).out == "0 0 [] -1 [a:1\r]\n");
}

TEST_CASE("produce with empty input creates the topic and appends nothing", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t", "--config", "durability=process"}).exit_code == 0);
  CHECK(RunTool({"topic", "describe", log, "t"}).out.find("durability: process") !=
        std::string::npos);
  CHECK(RunTool({"consume", log, "t"}).out.empty());
}

TEST_CASE("produce --partition appends to that partition and rejects an unknown one", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t", "--partitions", "3"}).exit_code == 0);
  CHECK(RunTool({"produce", log, "t", "--partition", "2", "--print-offsets"}, "a\nb\n").out ==
        "2 0\n2 1\n");
  const ToolResult wrong = RunTool({"produce", log, "t", "--partition", "3"}, "a\n");
  CHECK(wrong.exit_code == 1);
  CHECK(wrong.err.find("UNKNOWN_PARTITION") != std::string::npos);
}

TEST_CASE("produce reports the number of an oversized line and keeps the earlier lines", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string large(65 << 20, 'x');
  const ToolResult result = RunTool({"produce", log, "t"}, "a\nb\n" + large + "\nc\n");
  CHECK(result.exit_code == 1);
  CHECK(result.err.find("RECORD_TOO_LARGE: line 3") != std::string::npos);
  CHECK(RunTool({"consume", log, "t"}).out == "a\nb\n");
}

TEST_CASE("the CLI copies records up to the largest size that an application can write", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string line = std::string(60 << 20, 'x') + "\n";
  REQUIRE(RunTool({"produce", log, "t"}, "a\n" + line + "b\n").exit_code == 0);
  const ToolResult exported = RunTool({"consume", log, "t", "--json"});
  REQUIRE(RunTool({"produce", log, "copy", "--json"}, exported.out).exit_code == 0);
  CHECK(RunTool({"consume", log, "copy"}).out == "a\n" + line + "b\n");
}

TEST_CASE("produce reads files in order and reports errors with file name and line", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  WriteFileText(directory / "one", "a\nb");
  WriteFileText(directory / "two", "c\n" + std::string(65 << 20, 'x') + "\nd\n");
  CHECK(RunTool({"produce", log, "t", "--file", directory / "one", "--file", directory / "none"})
            .exit_code == 1);
  CHECK_FALSE(std::filesystem::exists(log));
  const ToolResult result =
      RunTool({"produce", log, "t", "--file", directory / "one", "--file", directory / "two"},
              "not read\n");
  CHECK(result.exit_code == 1);
  CHECK(result.err.find("RECORD_TOO_LARGE: " + directory / "two" + ":2 (earlier lines") !=
        std::string::npos);
  CHECK(RunTool({"consume", log, "t"}).out == "a\nb\nc\n");
}

TEST_CASE("produce applies --header, --timestamp and --null to every record", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t", "--header", "a=1", "--header", "b=2=3", "--timestamp",
                   "2026-11-21T16:08:00Z", "--key-delimiter", ":", "--null"},
                  "k:\nl:v\n")
              .exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--format", "%k %S %R [%h];"}).out ==
        "k -1 2026-11-21T16:08:00.000Z [a=1,b=2=3];l 1 2026-11-21T16:08:00.000Z [a=1,b=2=3];");
}

TEST_CASE("the output of consume --json round-trips through produce --json", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t", "--partitions", "3"}).exit_code == 0);
  REQUIRE(RunTool({"topic", "create", log, "copy", "--partitions", "3"}).exit_code == 0);
  REQUIRE(RunTool({"produce", log, "t", "--key-delimiter", ":", "--header", "h=\xff", "--null",
                   "--timestamp", "1700000000123"},
                  "a:1\nb:\nplain\n\xff:\xfe\nc:\\\"\n")
              .exit_code == 0);
  const ToolResult original = RunTool({"consume", log, "t", "--json"});
  REQUIRE(LinesOf(original.out).size() == 5);
  CHECK(original.out == RunTool({"consume", log, "t", "--format", "%J\\n"}).out);
  REQUIRE(RunTool({"produce", log, "copy", "--json"}, original.out).exit_code == 0);
  std::string copy = RunTool({"consume", log, "copy", "--json"}).out;
  for (std::size_t at; (at = copy.find("\"topic\":\"copy\"")) != std::string::npos;) {
    copy.replace(at, 14, "\"topic\":\"t\"");
  }
  CHECK(copy == original.out);
}

TEST_CASE("produce reports the line of an invalid JSON record and keeps the earlier lines",
          "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const ToolResult result =
      RunTool({"produce", log, "t", "--json", "--print-offsets", "--partition", "0", "--header",
               "h=1", "--timestamp", "5"},
              "{\"value\":\"a\"}\n{\"value\":\"b\",\"timestamp\":6}\n{\"vlaue\":\"c\"}\n"
              "{\"value\":\"d\"}\n");
  CHECK(result.exit_code == 1);
  CHECK(result.out == "0 0\n0 1\n");
  CHECK(result.err.find("line 3 (earlier lines were appended, later lines were not): unknown "
                        "record field \"vlaue\"") != std::string::npos);
  CHECK(RunTool({"consume", log, "t", "--format", "%s %T %h;"}).out == "a 5 h=1;b 6 h=1;");
}

TEST_CASE("produce keeps appending after the reader of --print-offsets exits", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  std::string input;
  for (int i = 0; i < 5000; ++i) input += std::to_string(i) + "\n";
  WriteFileText(directory / "lines", input);
  int ends[2];
  REQUIRE(pipe2(ends, O_CLOEXEC) == 0);
  close(ends[0]);
  const int null = OpenForTool("/dev/null", O_RDONLY);
  CHECK(WaitFor(StartTool({"produce", log, "t", "--print-offsets", "--file", directory / "lines"},
                          null, ends[1], 2)) == 0);
  close(null);
  close(ends[1]);
  CHECK(RunTool({"consume", log, "t"}).out == input);
}

TEST_CASE("produce keeps appending when --print-offsets cannot write its output", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  std::string input;
  for (int i = 0; i < 5000; ++i) input += std::to_string(i) + "\n";
  WriteFileText(directory / "lines", input);
  const int unwritable = OpenForTool("/dev/null", O_RDONLY);
  CHECK(WaitFor(StartTool({"produce", log, "t", "--print-offsets", "--file", directory / "lines"},
                          unwritable, unwritable, 2)) == 1);
  close(unwritable);
  CHECK(RunTool({"consume", log, "t"}).out == input);
}

TEST_CASE("produce preserves the order of many lines", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  std::string input;
  for (int i = 0; i < 30000; ++i) input += std::to_string(i) + "\n";
  REQUIRE(RunTool({"produce", log, "t", "--config", "segment.bytes=65536"}, input).exit_code == 0);
  CHECK(RunTool({"consume", log, "t"}).out == input);
  CHECK(RunTool({"verify", log}).exit_code == 0);
}

TEST_CASE("produce acknowledges a line without waiting for the next one", "[cli]") {
  const TempDir directory;
  int in[2];
  int out[2];
  REQUIRE(pipe2(in, O_CLOEXEC | GENERATE(0, O_NONBLOCK)) == 0);
  REQUIRE(pipe2(out, O_CLOEXEC) == 0);
  const pid_t tool =
      StartTool({"produce", directory / "log", "t", "--print-offsets"}, in[0], out[1], 2);
  close(in[0]);
  close(out[1]);
  for (int i = 0; i < 3; ++i) {
    REQUIRE(write(in[1], "x\n", 2) == 2);
    char answer[16] = {};
    REQUIRE(read(out[0], answer, sizeof answer) > 0);
    CHECK(std::string(answer) == "0 " + std::to_string(i) + "\n");
  }
  close(in[1]);
  CHECK(WaitFor(tool) == 0);
  close(out[0]);
}

TEST_CASE("produce --key-delimiter accepts the same escapes as --format", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::vector<std::array<std::string, 3>> cases = {
      {"\\t", "k\tv\n", "k=v"},  {"\t", "k\tv\n", "k=v"}, {"\\\\t", "k\\tv\n", "k=v"},
      {"\\|", "k\\|v\n", "k=v"}, {"\\", "k\\v\n", "k=v"}, {"::", "k::v:w\n", "k=v:w"}};
  for (const auto& [delimiter, line, record] : cases) {
    INFO(delimiter);
    REQUIRE(RunTool({"produce", log, "t", "--key-delimiter", delimiter}, line).exit_code == 0);
    CHECK(RunTool({"consume", log, "t", "--from", "-1", "--format", "%k=%s"}).out == record);
  }
}

TEST_CASE("produce strips a byte-order mark from the first record", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t", "--key-delimiter", ":"}, "\xef\xbb\xbfk:v\n").exit_code ==
          0);
  REQUIRE(RunTool({"produce", log, "t", "--json"}, "\xef\xbb\xbf{\"key\":\"j\",\"value\":\"w\"}\n")
              .exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--format", "%k=%s;"}).out == "k=v;j=w;");
}

TEST_CASE("produce converts UTF-16 and warns about other encodings and CRLF line endings",
          "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const auto utf_16 = [](std::string_view text) {
    std::string bytes = "\xff\xfe";
    for (const char letter : text) bytes += {letter, '\0'};
    return bytes;
  };
  REQUIRE(RunTool({"produce", log, "t"}, utf_16("a\nb\n")).exit_code == 0);
  REQUIRE(RunTool({"produce", log, "t", "--json"}, utf_16("{\"value\":\"c\"}\r\n")).err.empty());
  CHECK(RunTool({"consume", log, "t"}).out == "a\nb\nc\n");
  const ToolResult torn = RunTool({"produce", log, "t"}, utf_16("a\nb\n") + "c");
  CHECK(torn.exit_code == 1);
  CHECK(torn.err.find("the input: invalid UTF-16") != std::string::npos);

  for (const std::string& bytes : {utf_16("a\nb\n").substr(2), std::string("caf\xe9\nth\xe9\n")}) {
    const ToolResult other = RunTool({"produce", log, "other"}, bytes);
    CHECK(other.exit_code == 0);
    CHECK(LinesOf(other.err).size() == 1);
    CHECK(other.err.find("is not UTF-8 text") != std::string::npos);
  }

  const ToolResult returns = RunTool({"produce", log, "lines"}, "a\r\nb\r\n");
  CHECK(returns.exit_code == 0);
  CHECK(LinesOf(returns.err).size() == 1);
  CHECK(returns.err.find("carriage returns") != std::string::npos);
  CHECK(RunTool({"consume", log, "lines"}).out == "a\r\nb\r\n");
}

TEST_CASE("produce --json accepts both one record per line and arrays of records", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(
      RunTool({"produce", log, "t", "--json"},
              "\n{\"value\":\"a\"}\r\n \r\n\n[{\"value\":\"],b\\\"\"},{\"value\":\"c\"}]\n[]\n"
              "[\n  {\n    \"value\": \"d\"\n  },\n  {\n    \"value\": {\n      \"x y\": [ 1.10 ]\n"
              "    }\n  }\n]\n{\"value\":\"e\"}")
          .exit_code == 0);
  CHECK(RunTool({"consume", log, "t"}).out == "a\n],b\"\nc\nd\n{\"x y\":[1.10]}\ne\n");
}

TEST_CASE("produce --json reports the line and cause of invalid input", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::vector<std::array<std::string, 3>> wrong = {
      {"\n{\"value\":\"a\",}\n", "line 2 ", "at byte 14: unexpected '}'"},
      {"{\"value\":\"a\xff\"}\n", "line 1 ", "at byte 12: invalid string: ill-formed UTF-8"},
      {"[{\"value\":\"a\"},\n\n]", "line 3 ", "an extra comma"},
      {"[{\"value\":\"a\"},\n\n{\"value\":\"b\"", "line 3 ", "has no closing bracket"},
      {"[\n{\"value\":\"a\"},\n{\n\"vlaue\":\"b\"}]", "line 3 ", "\"vlaue\""},
      {"\n\n{\"value\":\"a\",\"value\":\"b\"}\n", "line 3 ", "duplicate record field \"value\""},
      {"{\"value\":\"a\",\"timestamp\":5,\"timestamp_ms\":6}\n", "line 1 ", "different times"},
      {"\n\n{\"value\":\"a\",\"partition\":7}\n", "line 3 ", "UNKNOWN_PARTITION"},
  };
  for (const auto& [input, line, cause] : wrong) {
    const ToolResult result = RunTool({"produce", log, "t", "--json"}, input);
    INFO(input << result.err);
    CHECK(result.exit_code == 1);
    CHECK(result.err.find(line) != std::string::npos);
    CHECK(result.err.find(cause) != std::string::npos);
  }
}

TEST_CASE("consume can be piped into produce on the same log", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t"}, "a\nb\n").exit_code == 0);
  const int null = OpenForTool("/dev/null", O_RDONLY);
  for (int i = 0; i < 10; ++i) {
    const std::string copy = "copy" + std::to_string(i);
    int ends[2];
    REQUIRE(pipe2(ends, O_CLOEXEC) == 0);
    const pid_t writer = StartTool({"produce", log, copy, "--json"}, ends[0], 1, 2);
    const pid_t reader = StartTool({"consume", log, "t", "--json"}, null, ends[1], 2);
    close(ends[0]);
    close(ends[1]);
    CHECK(WaitFor(reader) == 0);
    CHECK(WaitFor(writer) == 0);
    CHECK(RunTool({"consume", log, copy}).out == "a\nb\n");
  }
  close(null);
}

TEST_CASE("produce appends thousands of lines with one fsync, and prints all offsets", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  std::string lines;
  std::string offsets;
  for (int i = 0; i < 20'000; ++i) {
    lines += "ten bytes.\n";
    offsets += "0 " + std::to_string(i) + "\n";
  }
  const bool has_all = RunTool({"produce", log, "t", "--print-offsets"}, lines).out == offsets;
  CHECK(has_all);
  // The records of one append have the same timestamp.
  const auto times = LinesOf(RunTool({"consume", log, "t", "--format", "%T\\n"}).out);
  CHECK(std::set(times.begin(), times.end()).size() <= 2);
}

TEST_CASE("produce counts the bytes of --header toward the size of an append", "[cli]") {
  const TempDir directory;
  const Arguments produce = {"produce", directory / "log", "t", "--header",
                             "h=" + std::string(20'000, 'x')};
  CHECK(RunTool(produce, std::string(1000, '\n')).exit_code == 0);
}

}  // namespace
}  // namespace eventlog::test
