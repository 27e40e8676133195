// Tests `eventlog serve` as a subprocess.
#include <pty.h>
#include <signal.h>

#include <array>
#include <atomic>
#include <thread>

#include "components/cli/tool.h"
#include "components/kafka/client.h"
#include "components/kafka/requests.h"
#include "eventlog/log.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/cluster_messages.h"
#include "support/catch.h"
#include "support/paths.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

std::string ReadLine(int fd) {
  std::string line;
  for (char byte = 0; read(fd, &byte, 1) == 1 && byte != '\n';) line += byte;
  return line;
}

}  // namespace

TEST_CASE("serve runs a command against a temporary broker and returns its exit code", "[kafka]") {
  const ToolResult result =
      RunTool({"serve", "--memory", "--", "sh", "-c", "echo at $KAFKA_BOOTSTRAP_SERVERS; exit 7"});
  CHECK(result.exit_code == 7);
  CHECK(result.out.starts_with("at 127.0.0.1:"));
  const char* const has_url = "[ $KAFKA_SCHEMA_REGISTRY_URL = http://$KAFKA_BOOTSTRAP_SERVERS ]";
  CHECK(RunTool({"serve", "--memory", "--", "sh", "-c", has_url}).exit_code == 0);
  const auto overwrites = [&](const std::string& kept) {
    return RunTool({"serve", "--memory", "--", "env", "KAFKA_SCHEMA_REGISTRY_URL=http://preset",
                    "EVENTLOG_KEEP_VARIABLES=" + kept, BuiltPath("bin/eventlog"), "serve",
                    "--memory", "--", "sh", "-c", has_url})
               .exit_code == 0;
  };
  CHECK(overwrites(""));
  CHECK_FALSE(overwrites("KAFKA_SCHEMA_REGISTRY_URL"));
  // The command behaves as under a shell: brackets in arguments are kept, and SIGPIPE is not
  // ignored.
  CHECK(RunTool({"serve", "--memory", "--", "sh", "-c", "[ -n \"$KAFKA_BOOTSTRAP_SERVERS\" ]"})
            .exit_code == 0);
  CHECK(RunTool({"serve", "--memory", "--", "bash", "-c", "yes | head -1; echo ${PIPESTATUS[0]}"})
            .out == "y\n141\n");
  const ToolResult missing = RunTool({"serve", "--memory", "--", "no-such-program"});
  CHECK(missing.exit_code == 1);
  CHECK(missing.err.find("no-such-program") != std::string::npos);
}

TEST_CASE("serve states that it cannot share a log with another process", "[kafka]") {
  const TempDir directory;
  const auto log = Log::Open({.directory = directory / "log"});
  REQUIRE(log.ok());
  const ToolResult locked = RunTool({"serve", directory / "log", "--", "true"});
  CHECK(locked.exit_code == 1);
  CHECK_THAT(locked.err, Catch::Contains("LOCKED: serve needs exclusive access") &&
                             Catch::Contains("held by process"));
  CHECK_THAT(RunTool({"serve", "--help"}).out, Catch::Contains("Needs exclusive access"));
}

TEST_CASE("serve lets its child process handle Ctrl-C, but forwards kill -INT as SIGTERM",
          "[kafka]") {
  const std::string command =
      "trap 'sleep 0.3; exit 3' INT; trap 'exit 4' TERM; echo ready; while :; do sleep 0.01; done";
  const bool by_terminal = GENERATE(true, false);
  int terminal = 0;
  const pid_t tool = forkpty(&terminal, nullptr, nullptr, nullptr);
  if (tool == 0) {
    const std::string path = BuiltPath("bin/eventlog");
    execl(path.c_str(), path.c_str(), "serve", "--memory", "--", "bash", "-c", command.c_str(),
          nullptr);
    _exit(127);
  }
  CHECK(ReadLine(terminal).starts_with("ready"));
  if (by_terminal) CHECK(write(terminal, "\x03", 1) == 1);
  if (!by_terminal) kill(tool, SIGINT);
  CHECK(WaitFor(tool) == (by_terminal ? 3 : 4));
  close(terminal);
}

TEST_CASE("serve runs a command against a log in a directory", "[kafka]") {
  const TempDir directory;
  const ToolResult result =
      RunTool({"serve", directory / "log", "--", "sh", "-c", "echo at $KAFKA_BOOTSTRAP_SERVERS"});
  CHECK(result.exit_code == 0);
  CHECK(result.out.starts_with("at 127.0.0.1:"));
}

TEST_CASE("serve prints one line for a corrupt segment that clients fetch", "[kafka]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string line = std::string(70'000, 'v') + "\n";
  for (int i = 0; i < 3; ++i) {
    REQUIRE(RunTool({"produce", log, "t", "--config", "segment.bytes=65536"}, line).exit_code == 0);
  }
  FlipByte(FirstSegment(log), 2'000);
  int out[2];
  REQUIRE(pipe2(out, O_CLOEXEC) == 0);
  const int err = OpenForTool(directory / "err", O_RDWR | O_CREAT);
  const pid_t tool = StartTool({"serve", log}, err, out[1], err);
  close(out[1]);
  kafka::Client client(ReadLine(out[0]));
  for (int i = 0; i < 3; ++i) {
    CHECK(client.TryCall<kafka::FetchResponse>(kafka::FetchFrom("t", 0, 0), 12).has_value());
  }
  kill(tool, SIGTERM);
  CHECK(WaitFor(tool) == 0);
  close(out[0]);
  close(err);
  const std::vector<std::string> lines = LinesOf(ReadFileText(directory / "err"));
  REQUIRE(lines.size() == 1);
  CHECK_THAT(lines[0], Catch::Contains("corruption in t-0: " + FirstSegment(log)));
}

TEST_CASE("records that serve has acknowledged survive SIGKILL", "[kafka][not-leader]") {
  const TempDir directory;
  int64_t acked = 0;
  for (int round = 0; round < 5; ++round) {
    int out[2];
    REQUIRE(pipe2(out, O_CLOEXEC) == 0);
    const int null = OpenForTool("/dev/null", O_RDWR);
    const pid_t tool = StartTool({"serve", directory / "log", "--topic", "t"}, null, out[1], null);
    close(out[1]);
    const std::string address = ReadLine(out[0]);
    std::atomic<bool> has_ack{false};
    std::thread killer([tool, round, &has_ack] {
      for (int i = 0; i < 10'000 && !has_ack; ++i) absl::SleepFor(absl::Milliseconds(1));
      absl::SleepFor(absl::Milliseconds(3 + 7 * round));
      kill(tool, SIGKILL);
    });
    {
      kafka::Client client(address);
      const std::string batch = kafka::BatchOf({"a record"});
      const auto request = kafka::ProduceTo("t", batch);
      while (const auto answer = client.TryCall<kafka::ProduceResponse>(request, 9)) {
        const int64_t offset = answer->topics.at(0).partitions.at(0).base_offset;
        REQUIRE(offset >= acked);  // an unacknowledged record may also have survived
        acked = offset + 1;
        has_ack = true;
      }
    }
    killer.join();
    WaitFor(tool);
    close(out[0]);
    close(null);
    Log log = *Log::Open({.directory = directory / "log"});
    CHECK(log.OpenTopic("t")->GetWatermarks(0)->log_end_offset >= acked);
  }
  CHECK(acked > 0);
}

TEST_CASE("serve exits cleanly on SIGTERM and when its standard output is closed", "[kafka]") {
  const TempDir directory;
  const bool sends_sigterm = GENERATE(true, false);
  int out[2];
  REQUIRE(pipe2(out, O_CLOEXEC) == 0);
  const int null = OpenForTool("/dev/null", O_RDWR);
  const pid_t tool = StartTool({"serve", directory / "log", "--topic", "t:3"}, null, out[1], null);
  close(out[1]);
  const std::string address = ReadLine(out[0]);
  kafka::MetadataRequest request;
  const auto cluster = kafka::Client(address).Call<kafka::MetadataResponse>(request, 1);
  REQUIRE(cluster.topics.size() == 1);
  CHECK(cluster.topics[0].partitions.size() == 3);
  if (sends_sigterm) kill(tool, SIGTERM);
  if (!sends_sigterm) close(out[0]);
  CHECK(WaitFor(tool) == 0);
  if (sends_sigterm) close(out[0]);
  close(null);
}

TEST_CASE("serve --read-only exits with an error when its log is deleted", "[kafka]") {
  const TempDir directory;
  const std::string log = directory / "log";
  REQUIRE(RunTool({"topic", "create", log, "t"}).exit_code == 0);
  int out[2];
  REQUIRE(pipe2(out, O_CLOEXEC) == 0);
  const int in = OpenForTool("/dev/null", O_RDONLY);
  const int err = OpenForTool(directory / "err", O_WRONLY | O_CREAT);
  const pid_t tool = StartTool({"serve", log, "--read-only"}, in, out[1], err);
  close(out[1]);
  CHECK(ReadLine(out[0]).starts_with("127.0.0.1:"));
  REQUIRE(Log::Destroy(log).ok());
  CHECK(WaitFor(tool) == 1);
  CHECK(ReadFileText(directory / "err").find("the log was deleted") != std::string::npos);
  for (const int fd : {out[0], in, err}) close(fd);
}

TEST_CASE("serve reports invalid arguments by their flag names", "[kafka]") {
  CHECK(RunTool({"serve", "--help"}).out.find("Example") != std::string::npos);
  for (const Arguments& wrong :
       {Arguments{"serve"}, Arguments{"serve", "--memory", "--topic", "t:x"},
        Arguments{"serve", "--memory", "--listen", "nowhere"},
        Arguments{"serve", "--memory", "--listen", "0.0.0.0:0"},
        Arguments{"serve", "--memory", "--advertise", "a:1", "--advertise", "b:2"}}) {
    const ToolResult result = RunTool(wrong);
    CHECK(result.exit_code == 2);
    CHECK_FALSE(result.err.empty());
  }
  // Messages name the CLI's flags, not the library's options.
  const std::string file = "/no/tls/ca_file";
  for (const auto& [option, value, flag] : std::vector<std::array<std::string, 3>>{
           {"--listen", "0.0.0.0:0",
            "option --tls-certificate, or set the option --insecure-plaintext to"},
           {"--num-partitions", "0", "--num-partitions is 0"},
           {"--tls-key", file,
            "TLS needs the options --tls-certificate, --tls-key and --tls-ca"}}) {
    const std::string err = RunTool({"serve", "--memory", option, value}).err;
    INFO(err);
    CHECK(err.find(flag) != std::string::npos);
  }
  const std::string err =
      RunTool({"serve", "--memory", "--tls-key", "k", "--tls-ca", "a", "--tls-certificate", file})
          .err;
  INFO(err);
  CHECK(err.find("--tls-certificate '" + file + "': ") != std::string::npos);
}

}  // namespace eventlog::test
