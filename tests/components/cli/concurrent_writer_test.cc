// Runs the CLI concurrently with a process that writes to the log at full speed: it appends, rolls
// segments, makes checkpoints, deletes records, and creates and deletes topics.
// All tests here verify [promise:tool-beside-log].
#include <string>
#include <utility>
#include <vector>

#include "components/cli/tool.h"
#include "eventlog/errors.h"
#include "eventlog/log.h"
#include "format/file_names.h"
#include "inspect/stored_log.h"
#include "inspect/verifier.h"
#include "segment/list_segments.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

// After every kDeleteInterval records, a partition deletes all but the last kKeptRecords, which
// removes many segments in one call.
constexpr int64_t kDeleteInterval = 100;
constexpr int64_t kKeptRecords = 20;

// Writes to the log until it is killed. Exits with a nonzero code if a call fails.
[[noreturn]] void Work(const std::string& path) {
  auto log = Log::Open({.directory = path,
                        .max_write_bytes = 1 << 20,
                        .tuning = {.journal_bytes = 4 << 20,
                                   .batch_age = absl::Milliseconds(5),
                                   .checkpoint_interval = absl::Milliseconds(10)}});
  if (!log.ok()) _exit(1);
  const auto topic = log->OpenTopic("t", {.partitions = 2,
                                          .durability = Durability::kProcess,
                                          .segment_bytes = 64 << 10,
                                          .batch_bytes = 2 << 10});
  if (!topic.ok()) _exit(2);
  const std::string value(3000, 'v');
  for (int64_t i = 0;; ++i) {
    const auto partition = static_cast<int32_t>(i % 2);
    const auto appended =
        topic->Append({.key = std::to_string(i), .value = value, .partition = partition});
    if (!appended.ok()) _exit(3);
    if (appended->offset % kDeleteInterval == kDeleteInterval - 1 &&
        !topic->DeleteRecords(partition, appended->offset - kKeptRecords).ok()) {
      _exit(4);
    }
    if (i % 1000 == 0) {
      const auto passing = log->OpenTopic("passing", {.segment_bytes = 64 << 10});
      if (!passing.ok() || !passing->Append({.value = value}).ok()) _exit(5);
      if (!log->RunMaintenance().ok() || !log->DeleteTopic("passing").ok()) _exit(6);
    }
    const std::vector<TopicPartitionOffset> committed = {{"t", partition, appended->offset}};
    if (i % 100 == 0 && !log->AlterOffsets("g", committed).ok()) _exit(7);
  }
}

class Worker {
 public:
  explicit Worker(const std::string& path) : pid_(fork()) {
    EVENTLOG_ASSERT(pid_ >= 0);
    if (pid_ == 0) Work(path);
    while (!std::filesystem::exists(path + "/segments/1-1/00000000000000000000.log")) usleep(1000);
  }
  ~Worker() {
    if (pid_ > 0) Kill();
  }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;
  // Kills the worker. Returns the negated signal number, or the exit code if it had already failed.
  int Kill() {
    EVENTLOG_ASSERT(kill(pid_, SIGKILL) == 0);
    return WaitFor(std::exchange(pid_, 0));
  }

 private:
  pid_t pid_;
};

std::string Describe(const inspect::VerifyReport& report) {
  std::string text;
  for (const inspect::Finding& finding : report.damage) {
    text += finding.file + " byte " + std::to_string(finding.position) + ": " + finding.what + "\n";
  }
  return text;
}

int64_t HighestSegment(const std::string& log) {
  const auto bases = internal::ListSegments(FileSystem::Posix(), log + "/segments/1-0");
  return bases.ok() && !bases->empty() ? bases->back().base_offset : 0;
}

// Checks that the "partition offset key" lines are the worker's records, in order and without gaps.
// Gaps are allowed only if the CLI reported that records were deleted while it was reading.
int64_t CheckConsumed(const ToolResult& result) {
  int64_t count = 0;
  int64_t next[2] = {-1, -1};
  const bool gap_reported = result.err.find("deleted while reading") != std::string::npos;
  for (const std::string& line : LinesOf(result.out)) {
    const auto partition = static_cast<std::size_t>(std::stoi(line));
    const int64_t offset = std::stoll(line.substr(2));
    const int64_t key = std::stoll(line.substr(line.rfind(' ') + 1));
    REQUIRE(key == 2 * offset + static_cast<int64_t>(partition));
    if (next[partition] >= 0 && !gap_reported) REQUIRE(offset == next[partition]);
    REQUIRE(offset >= next[partition]);
    next[partition] = offset + 1;
    ++count;
  }
  return count;
}

TEST_CASE("verify finds no corruption while another process writes heavily", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  Worker worker(log);
  int64_t records = 0;
  int rounds = 0;
  // Run until segments have been created and deleted, even on a slow machine.
  for (const absl::Time end = absl::Now() + absl::Seconds(3);
       absl::Now() < end || HighestSegment(log) < 4 * kDeleteInterval; ++rounds) {
    const auto report = inspect::Verify(log);
    INFO("round " << rounds);
    REQUIRE(report.ok());
    INFO(Describe(*report));
    REQUIRE(report->damage.empty());
    REQUIRE(report->unproven_tails.empty());
    REQUIRE(report->holder.starts_with("process "));
    records += report->records;
  }
  CHECK(rounds > 10);
  CHECK(records > kKeptRecords);
  CHECK(worker.Kill() == -SIGKILL);
  CHECK(RunTool({"verify", log}).exit_code == 0);
}

// Reads a partition to its end and returns the number of batches.
int64_t ReadThrough(const inspect::StoredLog& log, int32_t number) {
  auto partition = Must(log.OpenPartition(*log.FindTopic("t").value(), number));
  int64_t count = 0;
  for (int64_t offset = partition.log_start_offset(); offset < partition.end_offset(); ++count) {
    const auto read = partition.Read(offset);
    if (ReasonOf(read.status()) == ErrorReason::kBelowLogStart) {
      REQUIRE(*ActualOffset(read.status()) > offset);
      offset = *ActualOffset(read.status());
      continue;
    }
    INFO(read.status().ToString());
    REQUIRE(read.ok());
    REQUIRE(read->records.front().offset == offset);
    offset = read->next_offset;
  }
  return count;
}

TEST_CASE("StoredPartition reads to the end while another process writes heavily", "[cli]") {
  const TempDir directory;
  Worker worker(directory / "log");
  const auto log = Must(inspect::StoredLog::Read(FileSystem::Posix(), directory / "log"));
  int64_t batches = 0;
  for (const absl::Time end = absl::Now() + absl::Seconds(3); absl::Now() < end;) {
    for (const int32_t partition : {0, 1}) batches += ReadThrough(log, partition);
    REQUIRE(log.ReadGroups().ok());
  }
  CHECK(batches > kKeptRecords);
  CHECK(worker.Kill() == -SIGKILL);
}

TEST_CASE("read-only commands succeed while another process writes heavily", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  Worker worker(log);
  int64_t records = 0;
  const absl::Time end = absl::Now() + absl::Seconds(3);
  for (int round = 0; absl::Now() < end; ++round) {
    const ToolResult consumed = RunTool({"consume", log, "t", "--format", "%p %o %k\\n"});
    INFO("round " << round << ": " << consumed.err);
    REQUIRE(consumed.exit_code == 0);
    records += CheckConsumed(consumed);
    for (const Arguments& arguments :
         {Arguments{"stats", log}, Arguments{"topic", "list", log},
          Arguments{"topic", "describe", log, "t"}, Arguments{"group", "describe", log},
          Arguments{"consume", log, "t", "--from", "-5"}, Arguments{"dump", log + "/checkpoint"},
          Arguments{"dump", log + "/catalog"},
          Arguments{"dump", internal::SegmentPath(log + "/segments/1-0", HighestSegment(log))}}) {
      const ToolResult result = RunTool(arguments);
      INFO(arguments[0] << " " << arguments.back() << ": " << result.err << result.out);
      const bool gone = result.err.find("NOT_FOUND") != std::string::npos;
      REQUIRE((result.exit_code == 0 || (arguments[0] == "dump" && gone)));
    }
  }
  CHECK(records > kKeptRecords);
  CHECK(worker.Kill() == -SIGKILL);
  const ToolResult after = RunTool({"consume", log, "t", "--format", "%p %o %k\\n"});
  CHECK(after.exit_code == 0);
  CHECK(after.err.empty());
  CHECK(CheckConsumed(after) >= kKeptRecords);
}

TEST_CASE("backups are consistent while another process writes heavily", "[cli][promise:backup]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string copy = directory / "copy";
  const auto back_up = [&] {
    const ToolResult copied = RunTool({"backup", log, copy});
    INFO(copied.err);
    REQUIRE(copied.exit_code == 0);
    REQUIRE(RunTool({"verify", copy}).exit_code == 0);
    const ToolResult consumed = RunTool({"consume", copy, "t", "--format", "%p %o %k\\n"});
    REQUIRE(consumed.err.empty());
    return CheckConsumed(consumed);
  };
  Worker worker(log);
  for (const absl::Time end = absl::Now() + absl::Seconds(3); absl::Now() < end;) back_up();
  CHECK(worker.Kill() == -SIGKILL);
  CHECK(back_up() >= kKeptRecords);
  CHECK(RunTool({"consume", copy, "t"}).out == RunTool({"consume", log, "t"}).out);
}

TEST_CASE("verify detects corruption while another process has the log open", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  auto log = Must(Log::Open({.directory = path}));
  const auto topic = Must(log.OpenTopic(
      "t", {.durability = Durability::kProcess, .segment_bytes = 64 << 10, .batch_bytes = 4096}));
  for (int i = 0; i < 300; ++i) REQUIRE(topic.Append({.value = std::string(1000, 'v')}).ok());
  REQUIRE(topic.DeleteRecords(0, 1).ok());  // makes a checkpoint
  const auto bases = internal::ListSegments(FileSystem::Posix(), path + "/segments/1-0");
  REQUIRE(bases->size() > 3);
  const std::string second = internal::SegmentPath(path + "/segments/1-0", (*bases)[1]);
  const std::string good = ReadFileText(second);
  CHECK(RunTool({"verify", path}).exit_code == 0);
  FlipByte(second, 200);
  const ToolResult flipped = RunTool({"verify", path});
  CHECK(flipped.exit_code == 1);
  CHECK(flipped.out.find("damage: " + second) != std::string::npos);
  CHECK(flipped.out.find("in use by process ") != std::string::npos);
  std::filesystem::remove(second);
  CHECK(RunTool({"verify", path}).exit_code == 1);
  WriteFileText(second, good);
  CHECK(RunTool({"verify", path}).exit_code == 0);
  std::filesystem::remove(internal::SegmentPath(path + "/segments/1-0", bases->back()));
  CHECK(RunTool({"verify", path}).exit_code == 1);
}

TEST_CASE("commands that modify a shared log join it as a guest", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  auto service = Must(Log::Open({.directory = path, .shared = true}));
  const auto run = [](const Arguments& arguments, std::string_view input = "") {
    const ToolResult result = RunTool(arguments, input);
    INFO(arguments[0] << ": " << result.err);
    CHECK(result.exit_code == 0);
    return result.out;
  };
  run({"topic", "create", path, "t"});
  run({"produce", path, "t"}, "a\nb\n");
  CHECK(run({"consume", path, "t", "--group", "g"}) == "a\nb\n");
  CHECK(service.CommittedOffsets("g")->at(0).offset == 2);
  run({"group", "reset", path, "g", "--topic", "t", "--to", "1"});
  CHECK(run({"consume", path, "t", "--group", "g"}) == "b\n");
  run({"group", "delete", path, "g"});
  {
    auto worker = service.NewShareConsumer({.group = "w", .topics = {"t"}});
    ConsumerRecords jobs;
    REQUIRE(worker->Poll(absl::ZeroDuration(), &jobs).ok());
    REQUIRE(worker->Reject(jobs[0], "no good").ok());
  }
  run({"queue", "redrive", path, "w"});
  CHECK(service.OpenTopic("t")->GetWatermarks(0)->high_watermark == 3);
  run({"maintain", path, "--compact"});
  run({"topic", "delete", path, "t"});
  CHECK(ReasonOf(service.DescribeTopic("t").status()) == ErrorReason::kUnknownTopic);
  CHECK(service.is_owner());
  CHECK(RunTool({"recover", path, "--mode", "truncate"}).err.find("LOCKED: ") != std::string::npos);
}

TEST_CASE("commands that need the lock name its holder and suggest read-only commands", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  auto log = Must(Log::Open({.directory = path}));
  REQUIRE(log.OpenTopic("t").ok());
  for (const Arguments& arguments :
       {Arguments{"produce", path, "t"}, Arguments{"consume", path, "t", "--group", "g"},
        Arguments{"topic", "delete", path, "t"}, Arguments{"group", "delete", path, "g"},
        Arguments{"recover", path, "--mode", "refuse"}}) {
    const ToolResult result = RunTool(arguments);
    CHECK(result.exit_code == 1);
    CHECK(result.err.find("LOCKED: ") != std::string::npos);
    CHECK(result.err.find("process " + std::to_string(getpid())) != std::string::npos);
    CHECK(result.err.find("topic list") != std::string::npos);
  }
}

}  // namespace
}  // namespace eventlog::test
