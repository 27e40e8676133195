// Tests of --help, the man page, bash completion and option parsing.
#include <string>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "components/cli/tool.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

bool Has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

// Returns the number of occurrences of `part` in `text`.
int Count(const std::string& text, const std::string& part) {
  int count = 0;
  for (std::size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) {
    ++count;
  }
  return count;
}

const std::vector<Arguments> kCommands = {
    {"topic", "create"}, {"topic", "alter"},
    {"topic", "list"},   {"topic", "describe"},
    {"topic", "delete"}, {"topic", "delete-records"},
    {"group", "list"},   {"group", "describe"},
    {"group", "reset"},  {"group", "delete"},
    {"produce"},         {"consume"},
    {"stats"},           {"top"},
    {"verify"},          {"dump"},
    {"backup"},          {"mirror"},
    {"hand-over"},       {"recover"},
    {"maintain"},        {"bench"},
    {"queue", "list"},   {"queue", "describe"},
    {"queue", "reset"},  {"queue", "redrive"},
    {"queue", "count"},  {"queue", "jobs"},
    {"queue", "job"},    {"queue", "cancel"},
    {"queue", "purge"},  {"replica", "status"},
    {"topic"},           {"group"},
    {"queue"},           {"replica"},
};

TEST_CASE("every command's help exits with 0 and shows an example", "[cli]") {
  for (Arguments words : kCommands) {
    std::string name = "  eventlog";
    for (const std::string& word : words) name += " " + word;
    words.push_back("--help");
    const ToolResult result = RunTool(words);
    INFO(name);
    CHECK(result.exit_code == 0);
    CHECK(Has(result.out, "Example"));
    CHECK(Has(result.out, name));
    CHECK_FALSE(Has(result.out, "->"));  // CLI11's display of enum values
  }
}

TEST_CASE("the top-level help lists every command", "[cli]") {
  const ToolResult help = RunTool({"--help"});
  CHECK(help.exit_code == 0);
  for (const Arguments& words : kCommands) CHECK(Has(help.out, "\n  " + words[0] + " "));
  CHECK(Count(help.out, "\n  bench ") == 1);
}

TEST_CASE("the man page and bash completion cover every command", "[cli]") {
  const std::string manual = RunTool({"generate", "man"}).out;
  const std::string completion = RunTool({"generate", "bash"}).out;
  for (const Arguments& words : kCommands) {
    const std::string name = "eventlog " + absl::StrJoin(words, " ");
    INFO(name);
    CHECK(Has(manual, "\n\\&" + absl::StrReplaceAll(name, {{"-", "\\-"}}) + " "));
    CHECK(Has(completion, "['" + name + " -']='--help"));
  }
  CHECK(Has(manual, "\n.TP\n\\fB\\&\\-\\-partitions\\fR\\& N:INT in [1 \\- 10000]\n"));
  CHECK(Has(completion, "['eventlog topic']='create alter list describe delete delete-records'\n"));
  CHECK(Has(completion, "['eventlog recover --mode']='refuse truncate skip'\n"));
}

TEST_CASE("the CLI prints its version with --version", "[cli]") {
  const ToolResult version = RunTool({"--version"});
  CHECK(version.exit_code == 0);
  CHECK(version.out == "eventlog " EVENTLOG_VERSION "\n");
}

TEST_CASE("an unknown command is rejected and named in the error", "[cli]") {
  const ToolResult result = RunTool({"tail", "log"});
  CHECK(result.exit_code == 2);
  CHECK(Has(result.err, "unknown command tail"));
}

TEST_CASE("the help lists every topic config", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  Arguments create = {"topic", "create", log, "t"};
  for (const char* config :  // `topic describe` omits these at their defaults
       {"cleanup.policy=compact,delete", "key.index=true", "delete.retention.ms=1",
        "min.compaction.lag.ms=1", "max.compaction.lag.ms=1", "min.cleanable.dirty.ratio=0.1",
        "retain.for.groups=g", "retain.for.groups.bytes=1"}) {
    create.insert(create.end(), {"--config", config});
  }
  REQUIRE(RunTool(create).exit_code == 0);
  const std::string help = RunTool({"topic", "create", "--help"}).out;
  CHECK(Has(help, "durability: disk, process or replicated\n"));
  int configs = 0;
  for (const std::string& line : LinesOf(RunTool({"topic", "describe", log, "t"}).out)) {
    const std::string key = line.substr(0, line.find(':'));
    if (!key.starts_with("  ") || key == "  partitions" || key.starts_with("  partition "))
      continue;
    INFO(line);
    CHECK(Has(help, key.substr(2) + ": "));
    CHECK(Has(RunTool({"topic", "alter", "--help"}).out, key.substr(2) + ": "));
    CHECK(Has(RunTool({"produce", "--help"}).out, key.substr(2) + ": "));
    ++configs;
  }
  CHECK(configs >= 16);
}

TEST_CASE("the help and the error of an enum option list all its values", "[cli]") {
  const auto help = [](const char* command) {  // some versions of CLI11 add a trailing space
    return absl::StrReplaceAll(RunTool({command, "--help"}).out, {{" \n", "\n"}});
  };
  CHECK(Has(help("consume"), "--isolation-level read_uncommitted|read_committed\n"));
  CHECK(Has(help("recover"), "--mode refuse|truncate|skip REQUIRED\n"));
  const ToolResult wrong = RunTool({"recover", "log", "--mode", "pray"});
  CHECK(wrong.exit_code == 2);
  CHECK(Has(wrong.err, "pray is invalid: expected one of refuse|truncate|skip"));
}

TEST_CASE("an option with an empty value does not consume the next argument", "[cli]") {
  const TempDir directory;
  const std::string place = directory / "log";
  REQUIRE(RunTool({"produce", place, "t"}, "a\n").exit_code == 0);
  const ToolResult refused = RunTool({"consume", place, "t", "--group=", "--json"});
  CHECK(refused.exit_code == RunTool({"consume", place, "t", "--group", "", "--json"}).exit_code);
  CHECK(refused.out.empty());
  CHECK(RunTool({"consume", place, "t", "--key=", "--json"}).out.empty());
  CHECK(RunTool({"group", "list", place}).out.empty());
}

TEST_CASE("an invalid option or input file is rejected with its cause", "[cli]") {
  struct Case {
    const char* command;  // '@' stands for the test's directory
    const char* message;
    const char* file = "";  // the contents of @file
  };
  const Case cases[] = {
      {"serve --memory --read-only true", "cannot be combined"},
      {"serve --memory --shared true", "cannot be combined"},
      {"serve @log --shared --read-only true", "cannot be combined"},
      {"serve @log --brokers 2 true", "requires --memory"},
      {"serve @log --users @missing true", "missing"},
      {"serve @log --users @file true", "contains no NAME", "\n"},
      {"serve @log --users @file true", "entry 1", "alice"},
      {"serve @log --users @file true", "entry 1", ":secret"},
      {"serve @log --users @file true", "entry 1", "alice:"},
      {"serve @log --users @file true", "entry 2", "alice:a\nalice:b"},
      {"serve @log --http-topic t:@missing true", "missing"},
      {"serve @log --tls-certificate @file true", "key"},
      {"console @log --listen nowhere", "nowhere"},
      {"restore @log s3://bucket", "comes first"},
      {"restore @log @new --topic t", "continuous backup"},
      {"restore @log @new --salvage", "continuous backup"},
      {"restore @store @new --retry-for soon", "--retry-for"},
      {"restore ftp://host @new", "s3://"},
      {"backup @log @store --follow --every 0s", "--every"},
      {"backup @log @store --follow --every 1ms", "interval"},
      {"backup-status @store --log @log --max-behind soon", "--max-behind"},
      {"backup-status @store --log @log --max-age soon", "--max-age"},
      {"consume @log t --group g --from soon", "--from"},
      {"consume @log t --until soon", "--until"},
      {"outbox schema sqlite --table t", "--table"},
      {"events describe @log e", "none"},
      {"events erase @log e", "--stream or --tag"},
      {"events erase @log e --tag t --within soon", "--within"},
      {"events import @log e @missing", "missing"},
      {"events import @log e @file --config x=1", "x", R"({"stream": "s", "type": "T"})"},
      {"events import @log e @file", "invalid JSON", "{"},
      {"events import @log e @file", "JSON object", "7"},
      {"events import @log e @file", "newer version", R"({"export": 99})"},
      {"events import @log e @file", "twice", R"({"type": "a", "type": "b"})"},
      {"events import @log e @file", "must not be empty", R"({"erased_tag": null})"},
      {"events import @log e @file", "array", R"({"stream": "s", "type": "T", "tags": 1})"},
      {"events import @log e @file", "last line", "{\"head\": -1}\n{\"head\": -1}"}};
  const TempDir directory;
  REQUIRE(RunTool({"topic", "create", directory / "log", "t"}).exit_code == 0);
  for (const Case& each : cases) {
    CAPTURE(each.command, each.file);
    WriteFileText(directory / "file", each.file);
    const ToolResult result =
        RunTool(absl::StrSplit(absl::StrReplaceAll(each.command, {{"@", directory / ""}}), ' '));
    CHECK(result.exit_code > 0);
    CHECK_THAT(result.err, Catch::Contains(each.message));
  }
}

}  // namespace
}  // namespace eventlog::test
