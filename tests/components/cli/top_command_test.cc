#include <string>
#include <utility>

#include "components/cli/tool.h"
#include "eventlog/eventlog.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

// Creates two topics. One has ten records, of which a group has committed six and a queue has
// accepted one.
Log MakeLog(const std::string& path) {
  Log log = *Log::Open({.directory = path});
  const Topic orders = *log.CreateTopic("orders", {.partitions = 2});
  REQUIRE(log.CreateTopic("idle").ok());
  for (int i = 0; i < 10; ++i) REQUIRE(orders.Append({.value = "v", .partition = i % 2}).ok());
  REQUIRE(log.AlterOffsets("billing", {{"orders", 0, 1}, {"orders", 1, 5}}).ok());
  ShareConsumer mailer = *log.NewShareConsumer({.group = "mailer", .topics = {"orders"}});
  ConsumerRecords records;
  REQUIRE(mailer.Poll(absl::ZeroDuration(), &records).ok());
  REQUIRE(mailer.Accept(records[0]).ok());
  return log;
}

// Runs `top` with its output on a pipe.
class RunningTop {
 public:
  explicit RunningTop(const std::string& log) {
    int out[2];
    EVENTLOG_ASSERT(pipe2(out, O_CLOEXEC) == 0);
    const int null = OpenForTool("/dev/null", O_RDWR);
    pid_ = StartTool({"top", log, "--delay", "0.1"}, null, out[1], null);
    close(null);
    close(out[1]);
    out_ = out[0];
  }
  ~RunningTop() {
    Signal(SIGKILL);
    ExitCode();
    close(out_);
  }
  RunningTop(const RunningTop&) = delete;
  RunningTop& operator=(const RunningTop&) = delete;

  // Waits until the output contains `part`. Returns false if the process exits first.
  bool Prints(const std::string& part) {
    std::string text;
    char chunk[4096];
    while (text.find(part) == std::string::npos) {
      const ssize_t got = read(out_, chunk, sizeof chunk);
      if (got <= 0) return false;
      text.append(chunk, static_cast<std::size_t>(got));
    }
    return true;
  }
  void Signal(int signal) const {
    if (pid_ > 0) EVENTLOG_ASSERT(kill(pid_, signal) == 0);
  }
  // Waits for the process to exit and returns its exit code.
  int ExitCode() {
    if (pid_ > 0) exit_code_ = WaitFor(std::exchange(pid_, 0));
    return exit_code_;
  }

 private:
  pid_t pid_ = 0;
  int out_ = -1;
  int exit_code_ = 0;
};

TEST_CASE("top labels the counts of a compacted topic as upper bounds", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(
      RunTool({"produce", log, "t", "--key-delimiter", ":", "--config", "cleanup.policy=compact"},
              "k:1\nk:2\nk:3\n")
          .exit_code == 0);
  const auto top = [&] { return RunTool({"top", log, "-n", "1", "-d", "0.1"}).out; };
  CHECK_THAT(top(), Catch::Contains("3 records") && !Catch::Contains("upper bounds"));
  REQUIRE(RunTool({"maintain", log, "--compact"}).exit_code == 0);
  CHECK_THAT(top(), Catch::Contains("upper bounds"));
  // `stats` counts the records of compacted segments.
  CHECK_THAT(RunTool({"stats", log}).out,
             Catch::Contains(" 1 records") && !Catch::Contains("upper bounds"));
}

TEST_CASE("top shows the topics, groups and queues of a log that is open elsewhere", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  const Log log = MakeLog(path);
  const std::string table = path +
                            ": 2 topics, 2 groups, 10 records, 0 a second\n"
                            "\n"
                            "topic   partitions  records  a second\n"
                            "idle             1        0         0\n"
                            "orders           2       10         0\n"
                            "\n"
                            "group    behind  a second  caught up\n"
                            "mailer        9         0  never\n"
                            "billing       4         0  never\n";
  const ToolResult result = RunTool({"top", path, "-n", "2", "-d", "0.1"});
  CHECK(result.exit_code == 0);
  CHECK(result.err.empty());
  CHECK(result.out == table + "\n" + table);
}

TEST_CASE("top redraws its tables in place on a terminal", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  const Log log = MakeLog(path);
  const std::string out =
      RunToolOnTerminal({"top", path, "-n", "2", "-d", "0.1"}, STDOUT_FILENO).out;
  const std::string home = "\033[H";
  const std::size_t second = out.find(home, 1);
  REQUIRE(out.starts_with(home));
  REQUIRE(second != std::string::npos);
  CHECK(out.substr(0, second) == out.substr(second));
  CHECK(out.find("\norders           2       10         0\033[K\r\n") != std::string::npos);
  CHECK(out.ends_with("never\033[K\r\n\033[J"));
}

TEST_CASE("top reflects new appends and commits, and exits on SIGINT", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  Log log = MakeLog(path);
  RunningTop top(path);
  CHECK(top.Prints("a second\nidle             1        0         0\n"));
  REQUIRE(log.OpenTopic("orders")->Append({.value = "v", .partition = 1}).ok());
  CHECK(top.Prints("a second\norders           2       11 "));
  REQUIRE(log.AlterOffsets("billing", {{"orders", 0, 5}, {"orders", 1, 6}}).ok());
  CHECK(top.Prints("\nbilling       0 "));
  REQUIRE(log.DeleteTopic("idle").ok());
  CHECK(top.Prints(": 1 topics, "));
  top.Signal(SIGINT);
  CHECK(top.ExitCode() == 0);
}

TEST_CASE("top exits when the log is deleted", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  REQUIRE(MakeLog(path).Close().ok());
  RunningTop top(path);
  CHECK(top.Prints("10 records"));
  REQUIRE(Log::Destroy(path).ok());
  CHECK(top.ExitCode() == 1);
}

}  // namespace
}  // namespace eventlog::test
