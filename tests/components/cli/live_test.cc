// Tests that read-only commands show the current state of a log, both while another process has it
// open and after that process was killed.
#include <poll.h>
#include <sys/wait.h>

#include <map>
#include <string>
#include <vector>

#include "components/cli/tool.h"
#include "eventlog/eventlog.h"
#include "support/catch.h"
#include "support/child_process.h"
#include "support/skip.h"

namespace eventlog::test {
namespace {

// Writes two records to each of two topics. A group commits one record, and a queue accepts one.
int WriteSomeOfAll(Log* log) {
  const auto disk = log->OpenTopic("disk");
  const auto process = log->OpenTopic("process", {.durability = Durability::kProcess});
  if (!disk.ok() || !process.ok()) return 1;
  for (const Topic* const topic : {&*disk, &*process}) {
    for (const char* const value : {"a", "b"}) {
      if (!topic->Append({.value = value}).ok()) return 2;
    }
  }
  const std::vector<TopicPartitionOffset> committed = {{"disk", 0, 1}};
  if (!log->AlterOffsets("billing", committed).ok()) return 3;
  auto queue = log->NewShareConsumer({.group = "mailer", .topics = {"process"}});
  ConsumerRecords records;
  if (!queue.ok() || !queue->Poll(absl::ZeroDuration(), &records).ok()) return 4;
  return records.empty() || !queue->Accept(records[0]).ok() ? 5 : 0;
}

// Checks that the CLI commands report the state that WriteSomeOfAll wrote.
void CheckAll(const std::string& log) {
  const auto check_output = [&log](Arguments arguments, const std::string& expected) {
    arguments.insert(
        arguments.begin() + (arguments[0] == "group" || arguments[0] == "queue" ? 2 : 1), log);
    const ToolResult result = RunTool(arguments);
    INFO(arguments[0] << ": " << result.out << result.err);
    CHECK(result.exit_code == 0);
    CHECK(result.err.empty());
    CHECK(result.out.find(expected) != std::string::npos);
  };
  check_output({"consume", "disk", "process"}, "a\nb\na\nb\n");
  check_output({"consume", "process", "--from", "-1"}, "b\n");
  check_output({"stats"}, "2 topics, 2 partitions, 4 records");
  check_output({"group", "describe", "billing"}, "disk           0          1    2    1");
  check_output({"queue", "describe", "mailer"}, "process          0        1     0       0");
}

std::map<std::string, std::string> FilesIn(const std::string& directory) {
  std::map<std::string, std::string> files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
    if (entry.is_regular_file()) files[entry.path()] = ReadFileText(entry.path());
  }
  return files;
}

TEST_CASE("the CLI shows the current state of a log that another process has open", "[cli]") {
  const TempDir directory;
  auto log = Log::Open({.directory = directory / "log"});
  REQUIRE(log.ok());
  REQUIRE(WriteSomeOfAll(&*log) == 0);
  CheckAll(directory / "log");
}

TEST_CASE("the CLI shows all data of a killed process without modifying the files",
          "[cli][promise:tool-shows-all]") {
  const TempDir directory;
  const std::string path = directory / "log";
  REQUIRE(RunInChild([&path] {
            auto log = Log::Open({.directory = path});
            if (const int failed = log.ok() ? WriteSomeOfAll(&*log) : 9; failed != 0) return failed;
            kill(getpid(), SIGKILL);
            return 10;
          }) == kDiedOfSignal);
  const auto before = FilesIn(path);
  CheckAll(path);
  CHECK(FilesIn(path) == before);
}

TEST_CASE("consume reports a corrupt journal instead of showing fewer records", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  REQUIRE(RunInChild([&path] {
            auto log = Log::Open({.directory = path});
            if (const int failed = log.ok() ? WriteSomeOfAll(&*log) : 9; failed != 0) return failed;
            kill(getpid(), SIGKILL);
            return 10;
          }) == kDiedOfSignal);
  const std::string journal = path + "/journal/00000000.journal";
  const std::size_t first_record = ReadFileText(journal).find(
      "\x02"
      "a");
  REQUIRE(first_record != std::string::npos);
  FlipByte(journal, first_record);
  const ToolResult result = RunTool({"consume", path, "disk"});
  CHECK(result.exit_code == 1);
  CHECK(result.err.find("CORRUPT_DATA") != std::string::npos);
}

TEST_CASE("the CLI fails if the checkpoint file was replaced with an older copy", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  REQUIRE(RunTool({"produce", path, "t"}, "a\n").exit_code == 0);
  const std::string older = ReadFileText(path + "/checkpoint");
  REQUIRE(RunTool({"produce", path, "t"}, "b\n").exit_code == 0);
  CHECK(RunTool({"consume", path, "t"}).out == "a\nb\n");
  WriteFileText(path + "/checkpoint", older);
  for (const char* const command : {"consume", "verify"}) {
    Arguments arguments = {command, path};
    if (arguments[0] == "consume") arguments.emplace_back("t");
    const ToolResult result = RunTool(arguments);
    CHECK(result.exit_code == 1);
    CHECK((result.out + result.err).find("older than its log") != std::string::npos);
  }
}

TEST_CASE("a log on a network file system can be read but not opened for writing", "[cli]") {
  const TempDir directory;
  const std::string mount = directory / "mount";
  REQUIRE(std::filesystem::create_directories(directory / "files"));
  REQUIRE(std::filesystem::create_directories(mount));
  auto log = Log::Open({.directory = directory / "files/log"});
  REQUIRE(log->OpenTopic("t")->Append({.value = "v"}).ok());
  REQUIRE(log->Close().ok());
  const std::string bind = "bindfs -o subtype=sshfs '" + directory / "files" + "' '" + mount + "'";
  if (system((bind + " 2>/dev/null").c_str()) != 0)
    return test::Skip("cannot mount with the optional server bindfs");
  const absl::Status refused = Log::Open({.directory = mount + "/log"}).status();
  const ToolResult read = RunTool({"consume", mount + "/log", "t"});
  CHECK(system(("fusermount3 -u '" + mount + "' || umount '" + mount + "'").c_str()) == 0);
  CHECK(ReasonOf(refused) == ErrorReason::kNotOnThisFileSystem);
  CHECK(refused.ToString().find("is on sshfs") != std::string::npos);
  CHECK(read.out == "v\n");
}

// Appends to both topics until it is killed. Each record's value is its offset.
[[noreturn]] void AppendForEver(const std::string& path) {
  auto log = Log::Open({.directory = path,
                        .max_write_bytes = 1 << 20,
                        .tuning = {.journal_bytes = 4 << 20,
                                   .batch_age = absl::Milliseconds(50),
                                   .checkpoint_interval = absl::Milliseconds(100)}});
  if (!log.ok()) _exit(1);
  const auto disk = log->OpenTopic("disk");
  const auto process = log->OpenTopic("process", {.durability = Durability::kProcess});
  if (!disk.ok() || !process.ok()) _exit(2);
  for (int64_t i = 0;; ++i) {
    for (const Topic* const topic : {&*disk, &*process}) {
      const std::string next = std::to_string(topic->GetWatermarks(0)->high_watermark);
      if (!topic->Append({.value = next}).ok()) _exit(3);
    }
    if (i % 10 == 0) usleep(1000);
  }
}

// Starts `consume --follow` and reads its lines.
class FollowingTool {
 public:
  explicit FollowingTool(Arguments arguments) {
    int out[2];
    EVENTLOG_ASSERT(pipe2(out, O_CLOEXEC) == 0);
    const int null = OpenForTool("/dev/null", O_RDONLY);
    pid_ = StartTool(arguments, null, out[1], 2);
    close(out[1]);
    close(null);
    out_ = out[0];
  }
  ~FollowingTool() {
    kill(pid_, SIGTERM);
    WaitFor(pid_);
    close(out_);
  }
  FollowingTool(const FollowingTool&) = delete;
  FollowingTool& operator=(const FollowingTool&) = delete;

  pid_t pid() const { return pid_; }
  // Returns the next line, or "" after 30 seconds or if the process has exited.
  std::string NextLine() {
    for (std::size_t end; (end = text_.find('\n')) == std::string::npos;) {
      pollfd readable = {.fd = out_, .events = POLLIN, .revents = 0};
      char chunk[4096];
      const ssize_t got = poll(&readable, 1, 30'000) > 0 ? read(out_, chunk, sizeof chunk) : 0;
      if (got <= 0) return "";
      text_.append(chunk, static_cast<std::size_t>(got));
    }
    const std::string line = text_.substr(0, text_.find('\n'));
    text_.erase(0, line.size() + 1);
    return line;
  }

 private:
  pid_t pid_ = 0;
  int out_ = -1;
  std::string text_;
};

TEST_CASE("consume --follow prints each record once across kills and restarts of the writer",
          "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  {
    auto log = Log::Open({.directory = path});
    REQUIRE(log->OpenTopic("disk").ok());
    REQUIRE(log->OpenTopic("process", {.durability = Durability::kProcess}).ok());
  }
  FollowingTool tool({"consume", path, "disk", "process", "--follow", "--format", "%t %o %s\\n"});
  std::map<std::string, int64_t> next;
  for (int run = 0; run < 4; ++run) {
    const pid_t writer = fork();
    EVENTLOG_ASSERT(writer >= 0);
    if (writer == 0) AppendForEver(path);
    const int64_t enough = next["disk"] + 500;
    while (next["disk"] < enough || next["process"] < enough) {
      const std::string line = tool.NextLine();
      const std::string topic = line.substr(0, line.find(' '));
      INFO("run " << run << ": " << line);
      const std::string offset = std::to_string(next[topic]++);
      REQUIRE(line == topic + " " + offset + " " + offset);
    }
    REQUIRE(kill(writer, SIGKILL) == 0);
    REQUIRE(WaitFor(writer) == -SIGKILL);
  }
}

TEST_CASE("consume --follow skips records deleted or compacted while it was suspended", "[cli]") {
  const TempDir directory;
  auto log = Log::Open({.directory = directory / "log"});
  const auto topic = log->OpenTopic(
      "t",
      {.segment_bytes = 64 << 10, .batch_bytes = 4096, .cleanup_policy = CleanupPolicy::kCompact});
  constexpr int64_t kKeys = 7;
  int64_t end = 0;
  const auto append = [&](int64_t count) {
    for (; count > 0; --count, ++end) {
      const std::string value = std::to_string(end) + std::string(1000, ' ');
      REQUIRE(topic->Append({.key = std::to_string(end % kKeys), .value = value}).ok());
    }
  };
  append(1);
  FollowingTool tool({"consume", directory / "log", "t", "--follow", "--format", "%o\\n"});
  CHECK(tool.NextLine() == "0");
  REQUIRE(kill(tool.pid(), SIGSTOP) == 0);
  REQUIRE(waitpid(tool.pid(), nullptr, WUNTRACED) == tool.pid());  // SIGSTOP is asynchronous
  append(300);
  REQUIRE(topic->DeleteRecords(0, 100).ok());
  REQUIRE(topic->Compact().ok());
  append(1);
  REQUIRE(kill(tool.pid(), SIGCONT) == 0);
  for (int64_t next = 100; next < end;) {
    const std::string line = tool.NextLine();
    INFO(next << ": " << line);
    REQUIRE(!line.empty());
    const int64_t offset = std::stoll(line);
    REQUIRE(offset >= next);
    REQUIRE((offset == next || offset - 1 + kKeys < end));  // only superseded records are skipped
    next = offset + 1;
  }
}

TEST_CASE("consume --follow exits when the log is deleted", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  REQUIRE(Log::Open({.directory = path})->OpenTopic("t")->Append({.value = "a"}).ok());
  FollowingTool tool({"consume", path, "t", "--follow"});
  CHECK(tool.NextLine() == "a");
  REQUIRE(Log::Destroy(path).ok());
  CHECK(tool.NextLine().empty());
}

TEST_CASE("consume --follow continues when its topic is deleted and recreated", "[cli]") {
  const TempDir directory;
  auto log = Log::Open({.directory = directory / "log"});
  REQUIRE(log->OpenTopic("t")->Append({.value = "a"}).ok());
  FollowingTool tool({"consume", directory / "log", "t", "--follow"});
  CHECK(tool.NextLine() == "a");
  REQUIRE(log->OpenTopic("t")->Append({.value = "b"}).ok());
  CHECK(tool.NextLine() == "b");
  REQUIRE(log->DeleteTopic("t").ok());
  usleep(50'000);  // lets the CLI notice that the topic is missing
  REQUIRE(log->OpenTopic("t")->Append({.value = "c"}).ok());
  CHECK(tool.NextLine() == "c");
}

}  // namespace
}  // namespace eventlog::test
