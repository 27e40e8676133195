// Tests of the behavior that all CLI commands share.
#include "components/cli/tool.h"

#include <string>

#include "support/catch.h"

namespace eventlog::test {
namespace {

TEST_CASE("a usage error exits with 2 and prints a message to standard error", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::vector<Arguments> wrong = {
      {},
      {"frobnicate"},
      {"topic"},
      {"topic", "create", log},
      {"topic", "create", log, "t", "--partitions", "0"},
      {"topic", "create", log, "t", "--config", "durability"},
      {"topic", "create", log, "t", "--config", "durabilty=disk"},
      {"topic", "create", log, "bad name"},
      {"produce", log},
      {"produce", log, "t", "--partition", "-3"},
      {"produce", log, "t", "--config", "durability=marble"},
      {"consume", log, "t", "--format", "%q"},
      {"consume", log, "t", "--from", "yesterday"},
      {"consume", log, "t", "--max", "many"},
      {"consume", log, "t", "--until", "later"},
      {"consume", log, "t", "--until", "end", "--follow"},
      {"consume", log, "t", "--until", "end", "--group", "g"},
      {"consume", log, "t", "--json", "--format", "%s"},
      {"topic", "alter", log, "t"},
      {"topic", "alter", log, "t", "--config", "retenton.ms=1"},
      {"topic", "delete-records", log, "t"},
      {"topic", "delete-records", log, "t", "--before", "noon"},
      {"topic", "delete-records", log, "t", "--before", "@1700000000000000000"},
      {"group", "reset", log, "g", "--topic", "t", "--to", "@1700000000"},
      {"consume", log, "t", "--group", "g", "--from", "@1700000000"},
      {"consume", log, "t", "--from", "@1700000000"},
      {"consume", log, "t", "--until", "@1700000000000000"},
      {"produce", log, "t", "--timestamp", "1700000000"},
      {"group"},
      {"group", "reset", log, "g", "--to", "end"},
      {"group", "reset", log, "g", "--topic", "t", "--to", "yesterday"},
      {"produce", log, "t", "--header", "no-value"},
      {"produce", log, "t", "--timestamp", "noon"},
      {"produce", log, "t", "--json", "--null"},
      {"produce", log, "t", "--json", "--key-delimiter", ":"},
      {"bench", "--seconds", "0"},
      {"stats"},
      {"verify"},
      {"dump"},
      {"backup", log},
      {"recover", log},
      {"recover", log, "--mode", "pray"},
  };
  for (const Arguments& arguments : wrong) {
    const ToolResult result = RunTool(arguments);
    INFO((arguments.empty() ? "nothing" : arguments.front() + " ... " + arguments.back()));
    CHECK(result.exit_code == 2);
    CHECK_FALSE(result.err.empty());
    CHECK(result.out.empty());
  }
}

TEST_CASE("a failed command exits with 1 and prints the error reason", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  CHECK(RunTool({"verify", log}).exit_code == 1);
  const ToolResult missing = RunTool({"consume", log, "orders"});
  CHECK(missing.exit_code == 1);
  CHECK(missing.err.find("DIRECTORY_NOT_FOUND") != std::string::npos);
  REQUIRE(RunTool({"topic", "create", log, "orders"}).exit_code == 0);
  const ToolResult unknown = RunTool({"consume", log, "order"});
  CHECK(unknown.exit_code == 1);
  CHECK(unknown.err.find("UNKNOWN_TOPIC") != std::string::npos);
}

TEST_CASE("the CLI exits silently with 0 when its output pipe is closed early", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  std::string input;
  for (int i = 0; i < 50000; ++i) input += "line " + std::to_string(i) + "\n";
  REQUIRE(RunTool({"produce", log, "lines"}, input).exit_code == 0);
  int ends[2];
  REQUIRE(pipe2(ends, O_CLOEXEC) == 0);
  WriteFileText(directory / "err", "");
  const int null = OpenForTool("/dev/null", O_RDONLY);
  const int err = OpenForTool(directory / "err", O_WRONLY);
  const pid_t tool = StartTool({"consume", log, "lines"}, null, ends[1], err);
  close(ends[1]);
  char first = 0;
  CHECK(read(ends[0], &first, 1) == 1);
  close(ends[0]);
  CHECK(WaitFor(tool) == 0);
  CHECK(ReadFileText(directory / "err").empty());
  close(null);
  close(err);
}

TEST_CASE("the CLI fails without corrupting the log if a standard stream is closed", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string errors = directory / "errors";
  const int null = OpenForTool("/dev/null", O_RDWR);
  REQUIRE(RunTool({"produce", log, "t"}, "a\nb\n").exit_code == 0);
  int err = OpenForTool(errors, O_WRONLY | O_CREAT | O_TRUNC);
  CHECK(WaitFor(StartTool({"produce", log, "t"}, -1, null, err)) == 1);
  CHECK(ReadFileText(errors).find("cannot read the input") != std::string::npos);
  close(err);
  err = OpenForTool(errors, O_WRONLY | O_TRUNC);
  CHECK(WaitFor(StartTool({"consume", log, "t", "--group", "g"}, null, -1, err)) == 1);
  CHECK(ReadFileText(errors).find("cannot write the output") != std::string::npos);
  close(err);
  CHECK(WaitFor(StartTool({"consume", log, "nope"}, null, null, -1)) == 1);
  CHECK(WaitFor(StartTool({"--help"}, null, -1, null)) == 1);
  close(null);
  CHECK(RunTool({"verify", log}).exit_code == 0);
  CHECK(RunTool({"group", "list", log}).out.empty());
  CHECK(RunTool({"consume", log, "t"}).out == "a\nb\n");
}

TEST_CASE("the error for a misspelled topic or group suggests the nearest name", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "orders"}, "a\n").exit_code == 0);
  REQUIRE(RunTool({"consume", log, "orders", "--group", "billing"}).exit_code == 0);
  for (const Arguments& arguments :
       {Arguments{"consume", log, "order"},
        {"consume", log, "orders", "order", "--group", "g"},
        {"topic", "describe", log, "order"},
        {"topic", "alter", log, "order", "--partitions", "2"},
        {"topic", "delete", log, "order"},
        {"topic", "delete-records", log, "order", "--before", "end"},
        {"group", "reset", log, "billing", "--topic", "order", "--to", "end"},
        {"group", "describe", log, "biling"},
        {"group", "delete", log, "biling"}}) {
    const ToolResult result = RunTool(arguments);
    INFO(arguments[0] + " " + arguments[1] << ": " << result.err);
    CHECK(result.exit_code == 1);
    const bool is_group = arguments.back() == "biling";
    CHECK(
        result.err.ends_with(is_group ? "; did you mean billing?\n" : "; did you mean orders?\n"));
  }
  CHECK(RunTool({"consume", log, "invoices"}).err.find("did you mean") == std::string::npos);
}

TEST_CASE("numeric options are decimal even with leading zeros", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t", "--partitions", "011"}).exit_code == 0);
  CHECK(RunTool({"produce", log, "t", "--partition", "010", "--print-offsets"}, "a\n").out ==
        "10 0\n");
  CHECK(RunTool({"produce", log, "t", "--partition", "08", "--print-offsets"}, "a\n").out ==
        "8 0\n");
  CHECK(RunTool({"consume", log, "t", "--partition", "010", "--format", "%p"}).out == "10");
  CHECK(RunTool({"produce", log, "t", "--partition", "000"}, "1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n11\n")
            .exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--max", "010", "--format", "%s "}).out ==
        "1 2 3 4 5 6 7 8 9 10 ");
}

TEST_CASE("the CLI rejects empty and invalid option values", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t"}, "a\n").exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--group", ""}).exit_code == 2);
  CHECK(RunTool({"serve", log, "--users", ""}).exit_code == 2);
  CHECK(RunTool({"serve", log, "--users", directory / ""}).err.find("Is a directory") !=
        std::string::npos);
  CHECK(RunTool({"serve", log, "--tls-ca", "ca.pem"}).exit_code != 0);
  const auto too_large =
      RunTool({"produce", log, "t", "--json"}, R"({"value":"a","partition":1e400})");
  CHECK(too_large.exit_code == 1);
  CHECK(too_large.err.find("line 1") != std::string::npos);
}

}  // namespace
}  // namespace eventlog::test
