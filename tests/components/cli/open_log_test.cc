// Tests how commands that modify a log open it.
#include <sys/stat.h>

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "components/cli/tool.h"
#include "eventlog/log.h"
#include "support/catch.h"
#include "support/child_report.h"
#include "support/deny_system_call.h"
#include "support/skip.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr uid_t kServiceUser = 54321;

// A command that keeps running while the test writes to its input and reads its output.
class RunningCommand {
 public:
  explicit RunningCommand(const Arguments& arguments) {
    EVENTLOG_ASSERT(pipe2(in_, O_CLOEXEC) == 0 && pipe2(out_, O_CLOEXEC) == 0);
    pid_ = StartTool(arguments, in_[0], out_[1], STDERR_FILENO);
    close(in_[0]);
    close(out_[1]);
  }
  ~RunningCommand() {
    if (pid_ != 0) Stop(SIGKILL);
    close(in_[1]);
    close(out_[0]);
  }
  RunningCommand(const RunningCommand&) = delete;
  RunningCommand& operator=(const RunningCommand&) = delete;

  void Write(std::string_view text) const {
    REQUIRE(write(in_[1], text.data(), text.size()) == std::ssize(text));
  }
  std::string ReadLine() const {
    std::string line;
    for (char next = 0; read(out_[0], &next, 1) == 1 && next != '\n';) line += next;
    return line;
  }
  int Stop(int signal_number) {
    kill(pid_, signal_number);
    return WaitFor(std::exchange(pid_, 0));
  }

 private:
  int in_[2] = {};
  int out_[2] = {};
  pid_t pid_ = 0;
};

TEST_CASE("an application joins a log that a running consume command opened first", "[cli]") {
  const int signal_number = GENERATE(SIGTERM, SIGKILL);
  const TempDir directory;
  const std::string path = directory / "log";
  REQUIRE(RunTool({"produce", path, "t"}, "before\n").exit_code == 0);
  RunningCommand consume({"consume", path, "t", "--group", "audit", "--follow"});
  REQUIRE(consume.ReadLine() == "before");

  auto service = Must(Log::Open({.directory = path, .shared = true}));
  CHECK_FALSE(service.is_owner());
  const Topic topic = *service.OpenTopic("t");
  REQUIRE(topic.Append({.value = "during"}).ok());
  CHECK(consume.ReadLine() == "during");

  CHECK(consume.Stop(signal_number) == (signal_number == SIGTERM ? 0 : -SIGKILL));
  REQUIRE(topic.Append({.value = "after"}).ok());
  CHECK(service.is_owner());
  CHECK(ReadTopic(&service, "t") == std::vector<std::string>{"before", "during", "after"});
}

TEST_CASE("an application and other commands join a log that a running produce command created",
          "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  RunningCommand produce({"produce", path, "t", "--print-offsets"});
  produce.Write("a\n");
  REQUIRE(produce.ReadLine() == "0 0");

  CHECK(RunTool({"produce", path, "t"}, "b\n").exit_code == 0);
  auto service = Must(Log::Open({.directory = path, .shared = true}));
  REQUIRE(service.OpenTopic("t")->Append({.value = "c"}).ok());
  produce.Write("d\n");
  CHECK(produce.ReadLine() == "0 3");
  CHECK(ReadTopic(&service, "t") == std::vector<std::string>{"a", "b", "c", "d"});
}

TEST_CASE("a command opens the log exclusively if it cannot share it", "[cli]") {
  // In order: a file system without sockets, a full disk, a security module, and two sandboxes.
  const auto denied = GENERATE(table<uint32_t, uint32_t>({{SYS_bind, EOPNOTSUPP},
                                                          {SYS_bind, ENOSPC},
                                                          {SYS_bind, EACCES},
                                                          {SYS_socket, EAFNOSUPPORT},
                                                          {SYS_memfd_create, EPERM}}));
  const TempDir directory;
  const std::string path = directory / "log";
  const std::string printed = ReportOfChild([&] {
    EVENTLOG_ASSERT(DenySystemCall(std::get<0>(denied), std::get<1>(denied)));
    const ToolResult produced = RunTool({"produce", path, "t"}, "a\n");
    const ToolResult consumed = RunTool({"consume", path, "t", "--group", "g"});
    return produced.err + consumed.err + consumed.out;
  });
  CHECK(printed == "a\n");
}

TEST_CASE("a command that cannot join the owner reports the cause", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  RunningCommand owner({"produce", path, "t", "--print-offsets"});
  owner.Write("a\n");
  REQUIRE(owner.ReadLine() == "0 0");
  const std::string printed = ReportOfChild([&] {
    EVENTLOG_ASSERT(DenySystemCall(SYS_connect, EACCES));
    return RunTool({"topic", "delete", path, "t"}).err;
  });
  CHECK_THAT(printed, Catch::Contains("SELinux"));
}

TEST_CASE("root cannot create a log in the directory of another user", "[cli]") {
  if (geteuid() != 0) return test::Skip("needs root");
  const TempDir directory;
  const std::string path = directory / "log";
  REQUIRE(mkdir(path.c_str(), 0700) == 0);
  REQUIRE(chown(path.c_str(), kServiceUser, kServiceUser) == 0);
  for (const Arguments& arguments :
       {Arguments{"topic", "create", path, "t"}, Arguments{"produce", path, "t"}}) {
    const ToolResult result = RunTool(arguments, "a\n");
    CHECK(result.exit_code == 1);
    CHECK_THAT(result.err, Catch::Contains("belongs to user 54321, who could not open files"));
    CHECK(std::filesystem::is_empty(path));
  }

  // A log that root already has in such a directory remains usable.
  REQUIRE(chown(path.c_str(), 0, 0) == 0);
  REQUIRE(RunTool({"topic", "create", path, "t"}).exit_code == 0);
  REQUIRE(chown(path.c_str(), kServiceUser, kServiceUser) == 0);
  CHECK(RunTool({"produce", path, "t"}, "a\n").exit_code == 0);
}

}  // namespace
}  // namespace eventlog::test
