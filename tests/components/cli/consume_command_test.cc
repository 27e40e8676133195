#include <sys/resource.h>

#include <string>

#include "components/cli/tool.h"
#include "eventlog/event_store.h"
#include "eventlog/log.h"
#include "inspect/stored_log.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

std::string MakeLog(const TempDir& directory, const std::string& lines) {
  std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t"}, lines).exit_code == 0);
  return log;
}

TEST_CASE("consume starts at the --from position", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory, "a\nb\nc\n");
  CHECK(RunTool({"consume", log, "t"}).out == "a\nb\nc\n");
  CHECK(RunTool({"consume", log, "t", "--from", "beginning"}).out == "a\nb\nc\n");
  CHECK(RunTool({"consume", log, "t", "--from", "1"}).out == "b\nc\n");
  CHECK(RunTool({"consume", log, "t", "--from", "3"}).out.empty());
  CHECK(RunTool({"consume", log, "t", "--from", "end"}).out.empty());
  CHECK(RunTool({"consume", log, "t", "--from", "@1"}).out == "a\nb\nc\n");
  CHECK(RunTool({"consume", log, "t", "--from", "@99999999999999"}).out.empty());
  CHECK(RunTool({"consume", log, "t", "--max", "2"}).out == "a\nb\n");
  CHECK(RunTool({"consume", log, "t", "--max", "0"}).out.empty());
}

TEST_CASE("consume stops at the --until position", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  for (const char* time : {"1000", "2000", "3000", "4000"}) {
    REQUIRE(
        RunTool({"produce", log, "t", "--timestamp", time}, std::string(time) + "\n").exit_code ==
        0);
  }
  const auto consumed = [&](const std::string& from, const std::string& until) {
    return RunTool({"consume", log, "t", "--from", from, "--until", until, "--format", "%s "}).out;
  };
  CHECK(consumed("beginning", "end") == "1000 2000 3000 4000 ");
  CHECK(consumed("1", "3") == "2000 3000 ");
  CHECK(consumed("-3", "-1") == "2000 3000 ");
  CHECK(consumed("@2000", "@3500") == "2000 3000 ");
  CHECK(consumed("1970-01-01T00:00:02Z", "1970-01-01T00:00:03Z") == "2000 ");
  CHECK(consumed("3", "1").empty());
}

TEST_CASE("consume prints only records that match --key and --header", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"produce", log, "t", "--key-delimiter", ":", "--header", "host=a"},
                  "k:1\nl:2\nk:3\n")
              .exit_code == 0);
  REQUIRE(RunTool({"produce", log, "t", "--key-delimiter", ":", "--header", "host=b"}, "k:4\n")
              .exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--key", "k"}).out == "1\n3\n4\n");
  CHECK(RunTool({"consume", log, "t", "--key", "k", "--max", "2"}).out == "1\n3\n");
  CHECK(RunTool({"consume", log, "t", "--key", "k", "--header", "host=b"}).out == "4\n");
  CHECK(RunTool({"consume", log, "t", "--header", "host"}).out == "1\n2\n3\n4\n");
  CHECK(RunTool({"consume", log, "t", "--header", "zone"}).out.empty());
  // A group also commits the records that the filter omits.
  CHECK(RunTool({"consume", log, "t", "--group", "g", "--key", "l"}).out == "2\n");
  CHECK(RunTool({"consume", log, "t", "--group", "g"}).out.empty());
  CHECK(RunTool({"consume", log, "t", "--group", "h", "--key", "k", "--max", "2"}).out == "1\n3\n");
  CHECK(RunTool({"consume", log, "t", "--group", "h"}).out == "4\n");
}

TEST_CASE("the CLI escapes control characters in stored data when writing to a terminal", "[cli]") {
  const TempDir directory;
  const std::string clear = "\x1b[2J";
  const std::string log = MakeLog(directory, clear + "gr\xc3\xbc\xc3\x9f\xc2\x9b\x7f\tx\r\n");
  const auto on_terminal = [](const Arguments& arguments, int stream) {
    const ToolResult result = RunToolOnTerminal(arguments, stream);
    return stream == STDOUT_FILENO ? result.out : result.err;
  };
  const std::string shown = "\\u001b[2Jgr\xc3\xbc\xc3\x9f\\u009b\\u007f\tx\\r";
  CHECK(on_terminal({"consume", log, "t"}, STDOUT_FILENO) == shown + "\r\n");
  CHECK(RunTool({"consume", log, "t"}).out == clear + "gr\xc3\xbc\xc3\x9f\xc2\x9b\x7f\tx\r\n");
  // JSON output remains valid JSON, and literal text in --format is not escaped.
  const std::string json = on_terminal({"consume", log, "t", "--json"}, STDOUT_FILENO);
  CHECK(json.find("\\u009b\\u007f\\tx\\r\"") != std::string::npos);
  CHECK(on_terminal({"consume", log, "t", "--format", "\x1b[1m%p\x1b[m"}, STDOUT_FILENO) ==
        "\x1b[1m0\x1b[m");
  // Names and error messages are escaped too.
  REQUIRE(RunTool({"consume", log, "t", "--group", clear}).exit_code == 0);
  CHECK(on_terminal({"group", "list", log}, STDOUT_FILENO) == "\\u001b[2J\r\n");
  CHECK(on_terminal({"group", "describe", log}, STDOUT_FILENO).find('\x1b') == std::string::npos);
  const std::string message = on_terminal({"group", "describe", log, clear + "x"}, STDERR_FILENO);
  CHECK(message.find("\\u001b[2Jx") != std::string::npos);
  CHECK(message.find('\x1b') == std::string::npos);
}

TEST_CASE("a name cannot start a new line or reorder the text of a report", "[cli]") {
  const TempDir directory;
  // LF, tab, NEL, LS, PS, and the twelve bidirectional controls.
  const std::string controls =
      "\n\t\xc2\x85\xe2\x80\xa8\xe2\x80\xa9\xd8\x9c\xe2\x80\x8e\xe2\x80\x8f\xe2\x80\xaa"
      "\xe2\x80\xab\xe2\x80\xac\xe2\x80\xad\xe2\x80\xae\xe2\x81\xa6\xe2\x81\xa7\xe2\x81\xa8\xe2\x81"
      "\xa9";
  const std::string name = "a" + controls + "z";
  const std::string shown = R"(a\n\t\u0085\u2028\u2029\u061c\u200e\u200f\u202a\u202b\u202c\u202d)"
                            R"(\u202e\u2066\u2067\u2068\u2069z)";
  const std::string log = MakeLog(directory, "v\n");
  {
    Log open = *Log::Open({.directory = log});
    REQUIRE(open.AlterOffsets(name, {{"t", 0, 1}}).ok());
    const EventStore store = *EventStore::Open(open, "e");
    REQUIRE(store.Append({{name, name, "data", {name}}}).ok());
  }
  for (const Arguments& command :
       std::vector<Arguments>{{"group", "list", log},
                              {"group", "describe", log, name},
                              {"group", "describe", log, name + "!"},
                              {"stats", log},
                              {"top", log, "-n", "1", "-d", "0.1"},
                              {"events", "streams", log, "e"},
                              {"events", "tags", log, "e"},
                              {"events", "read", log, "e"},
                              {"events", "erase", log, "e", "--tag", name},
                              {"events", "erasures", log, "e"}}) {
    const ToolResult result = RunTool(command);
    const std::string printed = result.out + result.err;
    INFO(command[0] << " " << command[1] << ": " << printed);
    CHECK(printed.find(shown) != std::string::npos);
    CHECK(printed.find("\xe2\x81\xa9") == std::string::npos);
  }
  CHECK(RunTool({"group", "list", log, "--json"}).out.find("\xe2\x81\xa9") != std::string::npos);
  const std::string value =
      RunToolOnTerminal({"consume", MakeLog(directory, "\xe2\x80\xae\xe2\x80\xac\n"), "t"},
                        STDOUT_FILENO)
          .out;
  CHECK(value.ends_with("\\u202e\\u202c\r\n"));
}

TEST_CASE("consume --format json is equivalent to --json", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory, "a\nb\n");
  const std::string json = RunTool({"consume", log, "t", "--json"}).out;
  CHECK(LinesOf(json).size() == 2);
  CHECK(RunTool({"consume", log, "t", "--format", "json"}).out == json);
}

TEST_CASE("produce --json keeps a timestamp that looks like seconds and warns once", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  for (const char* const line : {"1700000000", "1700000000000", "\"1970-01-20T16:13:20Z\""}) {
    const std::string record = "{\"value\":\"b\",\"timestamp\":" + std::string(line) + "}\n";
    const ToolResult result = RunTool({"produce", log, "u", "--json"}, record + record);
    CHECK(result.exit_code == 0);
    CHECK(LinesOf(result.err).size() == (std::string(line) == "1700000000" ? 1 : 0));
  }
  CHECK(RunTool({"consume", log, "u", "--format", "%T "}).out ==
        "1700000000 1700000000 1700000000000 1700000000000 1700000000 1700000000 ");
}

TEST_CASE("consume reads several topics in one run", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory, "a\n");
  REQUIRE(RunTool({"produce", log, "u"}, "b\n").exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "u", "--format", "%t%s;"}).out == "ta;ub;");
  CHECK(RunTool({"consume", log, "u", "t", "--partition", "0"}).out == "b\na\n");
  REQUIRE(RunTool({"consume", log, "t", "u", "--group", "g"}).exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "u", "--group", "g"}).out.empty());
  CHECK(RunTool({"consume", log, "t", "none"}).err.find("UNKNOWN_TOPIC") != std::string::npos);
  REQUIRE(RunTool({"produce", log, "other"}, "c\n").exit_code == 0);
  for (const Arguments& more : {Arguments{}, {"--group", "h"}}) {
    Arguments arguments = {"consume", log, "o*", "u*", "--format", "%t%s;"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    CHECK(RunTool(arguments).out == "otherc;ub;");
  }
}

TEST_CASE("consume fails if --from is beyond the end of the log", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory, "a\n");
  const ToolResult result = RunTool({"consume", log, "t", "--from", "2"});
  CHECK(result.exit_code == 1);
  CHECK(result.err.find("BEYOND_HIGH_WATERMARK") != std::string::npos);
}

TEST_CASE("consume --group resumes after the last printed record", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory, "a\nb\nc\nd\n");
  const Arguments next = {"consume", log, "t", "--group", "g", "--max", "1"};
  CHECK(RunTool(next).out == "a\n");
  CHECK(RunTool(next).out == "b\n");
  CHECK(RunTool({"consume", log, "t", "--group", "other", "--max", "1"}).out == "a\n");
  CHECK(RunTool({"consume", log, "t", "--group", "g"}).out == "c\nd\n");
  CHECK(RunTool(next).out.empty());
  CHECK(RunTool({"consume", log, "t", "--group", "g", "--from", "1", "--max", "1"}).out == "b\n");
  CHECK(RunTool({"consume", log, "t", "--group", "g"}).out == "c\nd\n");
}

TEST_CASE("consume --partition reads only that partition", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t", "--partitions", "2"}).exit_code == 0);
  REQUIRE(RunTool({"produce", log, "t", "--partition", "0"}, "a\n").exit_code == 0);
  REQUIRE(RunTool({"produce", log, "t", "--partition", "1"}, "b\n").exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--partition", "1", "--format", "%p%s;"}).out == "1b;");
  CHECK(RunTool({"consume", log, "t", "--partition", "2"}).exit_code == 1);
}

TEST_CASE("a signal stops consume --follow cleanly with all records printed and committed",
          "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory, "a\nb\n");
  for (const int signal_number : {SIGINT, SIGTERM}) {
    int out[2];
    REQUIRE(pipe2(out, O_CLOEXEC) == 0);
    const int null = OpenForTool("/dev/null", O_RDONLY);
    const pid_t tool =
        StartTool({"consume", log, "t", "--follow", "--group", "g" + std::to_string(signal_number)},
                  null, out[1], 2);
    close(out[1]);
    close(null);
    char text[16] = {};
    REQUIRE(read(out[0], text, sizeof text) == 4);
    CHECK(std::string(text) == "a\nb\n");
    REQUIRE(kill(tool, signal_number) == 0);
    CHECK(WaitFor(tool) == 0);
    close(out[0]);
    CHECK(
        RunTool({"consume", log, "t", "--group", "g" + std::to_string(signal_number)}).out.empty());
  }
}

TEST_CASE("consume without --follow fails if a signal interrupts it", "[cli]") {
  const TempDir directory;
  std::string lines;
  for (int i = 0; i < 50000; ++i) lines += "line " + std::to_string(i) + "\n";
  const std::string log = MakeLog(directory, lines);
  for (const Arguments& group : {Arguments{}, Arguments{"--group", "g"}}) {
    int out[2];
    REQUIRE(pipe2(out, O_CLOEXEC) == 0);
    const int null = OpenForTool("/dev/null", O_RDONLY);
    Arguments arguments = {"consume", log, "t"};
    arguments.insert(arguments.end(), group.begin(), group.end());
    const pid_t tool = StartTool(arguments, null, out[1], 2);
    close(out[1]);
    close(null);
    std::string text(1 << 16, '\0');
    REQUIRE(read(out[0], text.data(), 1) == 1);
    REQUIRE(kill(tool, SIGTERM) == 0);
    while (read(out[0], text.data(), text.size()) > 0) continue;
    CHECK(WaitFor(tool) == 1);
    close(out[0]);
  }
}

TEST_CASE("consume --follow exits when its output pipe is closed", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory, "a\n");
  int out[2];
  REQUIRE(pipe2(out, O_CLOEXEC) == 0);
  const int null = OpenForTool("/dev/null", O_RDONLY);
  const pid_t tool = StartTool({"consume", log, "t", "--follow"}, null, out[1], 2);
  close(out[1]);
  close(null);
  char text[4] = {};
  REQUIRE(read(out[0], text, sizeof text) == 2);
  close(out[0]);
  CHECK(WaitFor(tool) == 0);
}

TEST_CASE("consume clamps --from and --until to the offset range of each partition", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t", "--partitions", "3"}).exit_code == 0);
  REQUIRE(RunTool({"produce", log, "t", "--partition", "0"}, "a\nb\nc\nd\n").exit_code == 0);
  REQUIRE(RunTool({"produce", log, "t", "--partition", "1"}, "e\n").exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--from", "2"}).out == "c\nd\n");
  CHECK(RunTool({"consume", log, "t", "--until", "2"}).out == "a\nb\ne\n");
  CHECK(RunTool({"consume", log, "t", "--from", "2", "--group", "g"}).out == "c\nd\n");
  REQUIRE(RunTool({"topic", "delete-records", log, "t", "--partition", "0", "--before", "3"})
              .exit_code == 0);
  CHECK(RunTool({"consume", log, "t", "--from", "1"}).out == "d\n");
  for (const Arguments& group : {Arguments{}, Arguments{"--group", "g"}}) {
    Arguments arguments = {"consume", log, "t", "--from", "5"};
    arguments.insert(arguments.end(), group.begin(), group.end());
    const ToolResult result = RunTool(arguments);
    CHECK(result.exit_code == 1);
    CHECK(result.err.find("BEYOND_HIGH_WATERMARK") != std::string::npos);
  }
}

TEST_CASE("consume reads more partitions than the file descriptor limit", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t", "--partitions", "200"}).exit_code == 0);
  std::string input;
  std::string numbers;
  for (int i = 0; i < 200; ++i) {
    const std::string number = std::to_string(i);
    input += R"({"partition":)" + number + R"(,"value":")" + number + "\"}\n";
    numbers += number + "\n";
  }
  REQUIRE(RunTool({"produce", log, "t", "--json"}, input).exit_code == 0);
  rlimit before = {};
  REQUIRE(getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit few = {.rlim_cur = 100, .rlim_max = before.rlim_max};
  REQUIRE(setrlimit(RLIMIT_NOFILE, &few) == 0);
  const ToolResult result = RunTool({"consume", log, "t"});
  REQUIRE(setrlimit(RLIMIT_NOFILE, &before) == 0);
  CHECK(result.out == numbers);
  CHECK(result.err.empty());
}

TEST_CASE("consume --key reads only the segments whose key index contains the key", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t", "--config", "key.index=true", "--config",
                   "segment.bytes=65536", "--config", "batch.bytes=4096"})
              .exit_code == 0);
  std::string input = "rare 1\n";
  for (int i = 0; i < 4000; ++i) {
    input += "often " + std::string(100, 'x') + "\n";
    if (i == 3900) input += "rare 2\n";
  }
  REQUIRE(RunTool({"produce", log, "t", "--key-delimiter", " "}, input).exit_code == 0);
  {
    // On a busy machine, some indexes may not be built yet. A key lookup builds them.
    Log opened = *Log::Open({.directory = log});
    ConsumerRecords none;
    REQUIRE(opened.OpenTopic("t")->History("never", 0, &none).ok());
  }
  std::vector<std::string> segments;
  for (const auto& entry : std::filesystem::directory_iterator(log + "/segments/1-0")) {
    if (entry.path().extension() == ".log") segments.push_back(entry.path());
  }
  std::sort(segments.begin(), segments.end());
  REQUIRE(segments.size() > 4);
  FlipByte(segments[2], 30'000);
  const Arguments consume = {"consume", log, "t", "--format", "%o %s\\n", "--key"};
  const auto with_key = [&](const char* key) {
    Arguments arguments = consume;
    arguments.emplace_back(key);
    return RunTool(arguments);
  };
  CHECK(with_key("rare").out == "0 1\n3902 2\n");
  CHECK(with_key("rare").exit_code == 0);
  CHECK(with_key("never").out.empty());
  CHECK(with_key("never").exit_code == 0);
  CHECK(with_key("often").exit_code == 1);  // the key is in the corrupt segment
}

TEST_CASE("consume --follow prints records that other processes append", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory, "a\n");
  int out[2];
  REQUIRE(pipe2(out, O_CLOEXEC) == 0);
  const int null = OpenForTool("/dev/null", O_RDONLY);
  const pid_t tool = StartTool({"consume", log, "t*", "--follow", "--max", "3"}, null, out[1], 2);
  close(out[1]);
  close(null);
  const auto next_line = [&out] {
    char text[8] = {};
    CHECK(read(out[0], text, sizeof text) > 0);
    return std::string(text);
  };
  CHECK(next_line() == "a\n");
  CHECK(RunTool({"produce", log, "t"}, "b\n").exit_code == 0);
  CHECK(next_line() == "b\n");
  CHECK(RunTool({"produce", log, "tea"}, "c\n").exit_code == 0);  // a new topic
  CHECK(next_line() == "c\n");
  CHECK(WaitFor(tool) == 0);
  close(out[0]);
}

TEST_CASE("consume prints a topic once even if it is specified twice", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory, "a\nb\n");
  CHECK(RunTool({"consume", log, "t", "t*", "t"}).out == "a\nb\n");
}

TEST_CASE("read-only commands do not delete expired records", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  {
    Log opened = *Log::Open({.directory = log, .background_thread = false});
    const TopicOptions options = {.partitions = 500, .retention = absl::Milliseconds(1)};
    REQUIRE(opened.OpenTopic("t", options)->Append({.value = "old", .partition = 0}).ok());
  }
  CHECK(RunTool({"stats", log}).exit_code == 0);
  CHECK(RunTool({"consume", log, "t"}).out == "old\n");
}

TEST_CASE("consume --group commits a backlog in few steps", "[cli]") {
  const TempDir directory;
  const std::string log = MakeLog(directory, std::string(20'000, '\n'));
  CHECK(RunTool({"consume", log, "t", "--group", "g"}).out.size() == 20'000);
  const auto stored = *inspect::StoredLog::Read(FileSystem::Posix(), log);
  const auto* const commits = *stored.FindTopic(internal::kConsumerOffsetsTopic);
  CHECK(stored.OpenPartition(*commits, 0)->end_offset() < 10);
}

}  // namespace
}  // namespace eventlog::test
