// Tests that the cost of a log follows what has changed, and not its number of partitions or
// groups.
#include <filesystem>
#include <mutex>
#include <set>
#include <string>
#include <thread>

#include "absl/strings/match.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/mappable_temp_dir.h"
#include "support/must.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr int32_t kManyPartitions = 300;

Topic FillPartitions(Log* log, Durability durability) {
  Topic topic =
      Must(log->OpenTopic("t", {.partitions = kManyPartitions, .durability = durability}));
  Producer producer = Must(log->NewProducer());
  for (int32_t i = 0; i < kManyPartitions; ++i) {
    Must(durability == Durability::kDisk ? producer.Send(topic, {.value = "v", .partition = i})
                                         : topic.Append({.value = "v", .partition = i}).status());
  }
  Must(producer.Flush());
  return topic;
}

TEST_CASE("Open and Close fsync only the partitions that have changed", "[scenario][once]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  const LogOptions options = {.directory = "log", .file_system = &files};
  Log log = Must(Log::Open(options));
  FillPartitions(&log, Durability::kDisk);
  Must(log.Close());
  files.ResetCounts();
  log = Must(Log::Open(options));
  Must(Must(log.OpenTopic("t")).Append({.value = "v"}));
  Must(log.Close());
  CHECK(files.Count("SyncData") + files.Count("SyncDirectory") <= 30);
}

TEST_CASE("slow fsyncs of partitions overlap, unless the log may start no thread",
          "[scenario][once]") {
  const bool background_thread = GENERATE(false, true);
  const std::string operation = GENERATE("Close", "DeleteTopic", "Backup");
  CAPTURE(background_thread, operation);
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  Log log = Must(Log::Open(
      {.directory = "log", .background_thread = background_thread, .file_system = &files}));
  FillPartitions(&log, Durability::kDisk);
  if (operation != "Close") Must(log.Backup("earlier"));  // makes a checkpoint
  std::mutex mutex;
  std::set<std::thread::id> threads;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name != "SyncDirectory") return absl::OkStatus();
    absl::SleepFor(absl::Microseconds(500));
    const std::scoped_lock lock(mutex);
    threads.insert(std::this_thread::get_id());
    return absl::OkStatus();
  });
  Must(operation == "Close"    ? log.Close()
       : operation == "Backup" ? log.Backup("backup")
                               : log.DeleteTopic("t"));
  files.Heal();
  CHECK((background_thread ? threads.size() >= 4 : threads.size() == 1));
  if (operation != "Backup") return;
  Must(Log::Restore("backup", "restored", &memory));
  Log restored = Must(Log::Open({.directory = "restored", .file_system = &memory}));
  CHECK(ReadTopic(&restored, "t").size() == kManyPartitions);
}

TEST_CASE("an idle partition with one record occupies one block", "[scenario][once]") {
  const MappableTempDir directory;
  ManualClock clock;
  Log log = Must(Log::Open({.directory = directory.path(), .clock = &clock}));
  const Topic topic = FillPartitions(&log, GENERATE(Durability::kDisk, Durability::kProcess));
  clock.Advance(absl::Minutes(2));
  Must(log.RunMaintenance());
  std::uintmax_t bytes = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory / "segments")) {
    if (entry.is_regular_file()) bytes += entry.file_size();
  }
  CHECK(bytes <= std::uintmax_t{kManyPartitions} * 4096);
  Must(topic.Append({.value = "v", .partition = 0}));
  CHECK(ReadTopic(&log, "t").size() == kManyPartitions + 1);
}

TEST_CASE("a large checkpoint is rewritten only after as many bytes of records",
          "[scenario][once]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  ManualClock clock;
  const LogOptions options = {.directory = "log", .clock = &clock, .file_system = &files};
  const TopicOptions config = {.durability = GENERATE(Durability::kDisk, Durability::kProcess)};
  Log log = Must(Log::Open(options));
  const Topic first = Must(log.OpenTopic("t", config));
  Must(first.Append({.value = "v"}));
  WriteBatch commits;
  for (int i = 0; i < 2000; ++i) {
    commits.CommitOffsets({.group = "group-" + std::to_string(i)}, {{"t", 0, 1}});
  }
  Must(log.Write(commits));
  Must(log.Close());

  log = Must(Log::Open(options));
  const Topic topic = Must(log.OpenTopic("t"));
  int checkpoints = 0;
  int segment_syncs = 0;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "WriteAt" && absl::StrContains(call.path, "checkpoint")) ++checkpoints;
    if (call.name == "SyncData" && call.path.ends_with(".log")) ++segment_syncs;
    return absl::OkStatus();
  });
  const auto append_and_wait = [&](std::size_t bytes) {
    Must(topic.Append({.value = std::string(bytes, 'v')}));
    clock.Advance(absl::Minutes(1));
    Must(log.RunMaintenance());
  };
  for (int minute = 0; minute < 5; ++minute) append_and_wait(100);
  CHECK(checkpoints == 0);
  CHECK(segment_syncs >= 5);  // so the records are durable nevertheless
  append_and_wait(500'000);
  CHECK(checkpoints == 1);
  clock.SetWall(clock.Now() + absl::Hours(5));
  append_and_wait(100);
  CHECK(checkpoints == 2);  // or a recovery would count the step towards retention
  files.Heal();
}

}  // namespace
}  // namespace eventlog::test
