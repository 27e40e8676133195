
#include "base/error.h"
#include "engine/engine.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::internal {
namespace {

struct ClockedLog {
  explicit ClockedLog(LogTuning tuning = {}) {
    auto opened = test::Must(Log::Open(
        {.directory = "log", .clock = &clock, .file_system = &files, .tuning = std::move(tuning)}));
    log = std::move(opened);
    topic = *log.OpenTopic("t", {.partitions = 2});
  }
  int64_t BytesInSegments(std::size_t partition) {
    return log.DescribeTopic("t")->partitions[partition].bytes;
  }
  ManualClock clock;
  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  Log log;
  Topic topic;
};

TEST_CASE("an idle log schedules no maintenance", "[engine]") {
  ClockedLog clocked;
  CHECK(clocked.log.UntilMaintenance() == absl::InfiniteDuration());
  CHECK(clocked.log.RunMaintenance().ok());
}

TEST_CASE("a batch is sealed when it reaches batch_age", "[engine]") {
  ClockedLog clocked;
  REQUIRE(clocked.topic.Append({.value = "v", .partition = 0}).ok());
  CHECK(clocked.log.UntilMaintenance() <= absl::Seconds(10));
  CHECK(clocked.log.RunMaintenance().ok());
  CHECK(clocked.BytesInSegments(0) == 0);
  clocked.clock.Advance(absl::Seconds(10));
  CHECK(clocked.log.RunMaintenance().ok());
  CHECK(clocked.BytesInSegments(0) > 0);
}

TEST_CASE("maintenance is rescheduled to seal a batch that has not reached batch_age yet",
          "[engine]") {
  ClockedLog clocked({.checkpoint_interval = absl::Hours(24)});
  REQUIRE(clocked.topic.Append({.value = "v", .partition = 0}).ok());
  clocked.clock.Advance(absl::Seconds(9));
  REQUIRE(clocked.topic.Append({.value = "v", .partition = 1}).ok());
  clocked.clock.Advance(absl::Seconds(1));
  REQUIRE(clocked.log.RunMaintenance().ok());
  CHECK(clocked.BytesInSegments(0) > 0);
  CHECK(clocked.BytesInSegments(1) == 0);
  clocked.clock.Advance(clocked.log.UntilMaintenance());
  REQUIRE(clocked.log.RunMaintenance().ok());
  CHECK(clocked.BytesInSegments(1) > 0);
  clocked.clock.Advance(absl::Hours(30));
  REQUIRE(clocked.log.RunMaintenance().ok());
  CHECK(clocked.log.UntilMaintenance() == absl::InfiniteDuration());
}

TEST_CASE("sealing is retried after a full disk", "[engine]") {
  ClockedLog clocked;
  REQUIRE(clocked.topic.Append({.value = "v", .partition = 0}).ok());
  REQUIRE(clocked.topic.Append({.value = "v", .partition = 1}).ok());
  clocked.files.Intercept([](const FaultFileSystem::Call& call) {
    const bool is_refused = call.path.find("segments/1-0") != std::string::npos;
    return is_refused ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call)
                      : absl::OkStatus();
  });
  clocked.clock.Advance(absl::Minutes(2));
  REQUIRE(clocked.log.RunMaintenance().ok());
  CHECK(clocked.BytesInSegments(0) == 0);
  CHECK(clocked.BytesInSegments(1) > 0);  // the failure does not block other partitions
  clocked.files.Heal();
  clocked.clock.Advance(absl::Minutes(2));
  REQUIRE(clocked.log.RunMaintenance().ok());
  CHECK(clocked.BytesInSegments(0) > 0);
}

TEST_CASE("recovery replays nothing after a checkpoint", "[engine][promise:journal-bound]") {
  ClockedLog clocked;
  REQUIRE(clocked.topic.Append({.value = "v"}).ok());
  clocked.clock.Advance(absl::Minutes(1));
  REQUIRE(clocked.log.RunMaintenance().ok());
  clocked.memory.CutPower();
  CHECK_FALSE(clocked.log.Close().ok());
  auto log = test::Must(Log::Open({.directory = "log", .file_system = &clocked.memory}));
  CHECK(log.recovery_report().records_replayed == 0);
  auto topic = log.OpenTopic("t");
  CHECK(topic->GetWatermarks(0)->high_watermark + topic->GetWatermarks(1)->high_watermark == 1);
}

TEST_CASE("maintenance builds the key indexes of rolled segments", "[engine]") {
  ClockedLog clocked;
  REQUIRE(clocked.log.OpenTopic("keyed", {.segment_bytes = 64 << 10, .key_index = true}).ok());
  auto keyed = clocked.log.OpenTopic("keyed");
  const std::string value(30'000, 'v');
  for (int i = 0; i < 10; ++i) {
    REQUIRE(keyed->Append({.key = std::to_string(i), .value = value}).ok());
    REQUIRE(clocked.log.RunMaintenance().ok());
  }
  int segments = 0;
  int indexes = 0;
  const auto names = test::Must(clocked.memory.List("log/segments/2-0"));
  for (const std::string& name : names) {
    segments += name.ends_with(".log") ? 1 : 0;
    indexes += name.ends_with(".keyindex") ? 1 : 0;
  }
  CHECK(segments > 2);
  CHECK(indexes == segments - 1);
}

TEST_CASE("the journal stays within its size limit without RunMaintenance",
          "[engine][promise:journal-bound]") {
  ManualClock clock;
  MemoryFileSystem memory;
  auto log = test::Must(Log::Open({.directory = "log",
                                   .max_write_bytes = 1 << 20,
                                   .clock = &clock,
                                   .file_system = &memory,
                                   .tuning = {.journal_bytes = 2 << 20}}));
  auto topic = log.OpenTopic("t");
  for (int i = 0; i < 400; ++i) {
    REQUIRE(topic->Append({.value = std::string(50'000, 'x')}).ok());
  }
  int64_t journal = 0;
  const auto names = test::Must(memory.List("log/journal"));
  for (const std::string& name : names) {
    auto file = memory.OpenFile("log/journal/" + name, FileSystem::Open::kReadOnly);
    if (name != "reserve") journal += *(*file)->Size();
  }
  CHECK(journal <= 5 << 19);
  CHECK(topic->GetWatermarks(0)->high_watermark == 400);
}

TEST_CASE("a checkpoint that fails on a full disk keeps the old one and the log usable",
          "[engine][rule:R4]") {
  ClockedLog clocked;
  REQUIRE(clocked.topic.Append({.value = "v"}).ok());
  clocked.files.Intercept([](const FaultFileSystem::Call& call) {
    const bool checkpoint =
        call.name == "WriteAt" && call.path.find("checkpoint") != std::string::npos;
    return checkpoint ? MakeError(ErrorReason::kDiskFull, "full") : absl::OkStatus();
  });
  clocked.clock.Advance(absl::Minutes(1));
  CHECK(clocked.log.RunMaintenance().ok());
  CHECK(clocked.topic.Append({.value = "w"}).ok());
  clocked.files.Heal();
  clocked.memory.CutPower();
  clocked.log = Log();
  auto log = test::Must(Log::Open({.directory = "log", .file_system = &clocked.memory}));
  auto topic = log.OpenTopic("t");
  CHECK(topic->GetWatermarks(0)->high_watermark + topic->GetWatermarks(1)->high_watermark == 2);
}

TEST_CASE("records appended during a checkpoint survive a power loss", "[engine]") {
  ClockedLog clocked({.batch_age = absl::Hours(1)});  // only the checkpoint seals batches
  REQUIRE(clocked.topic.Append({.value = "v", .partition = 0}).ok());
  REQUIRE(clocked.topic.Append({.value = "v", .partition = 1}).ok());
  bool appended = false;
  clocked.files.Intercept([&](const FaultFileSystem::Call& call) {
    const bool seals_the_other =
        call.name == "WriteAt" && call.path.find("-1/") != std::string::npos;
    if (seals_the_other && !std::exchange(appended, true)) {
      CHECK(clocked.topic.Append({.value = "w", .partition = 0}).ok());
    }
    return absl::OkStatus();
  });
  clocked.clock.Advance(absl::Minutes(1));
  REQUIRE(clocked.log.RunMaintenance().ok());
  REQUIRE(appended);
  clocked.files.Heal();
  clocked.memory.CutPower();
  clocked.log = Log();
  auto log = test::Must(Log::Open({.directory = "log", .file_system = &clocked.memory}));
  CHECK(log.OpenTopic("t")->GetWatermarks(0)->high_watermark == 2);
}

TEST_CASE("journal files are kept until a checkpoint that covers them is durable", "[engine]") {
  ClockedLog clocked;
  const auto append = [&](int count) {
    for (int i = 0; i < count; ++i) {
      REQUIRE(clocked.topic.Append({.value = std::string(50'000, 'x'), .partition = 0}).ok());
    }
  };
  append(8);  // overflows the first journal file
  clocked.files.Intercept([](const FaultFileSystem::Call& call) {
    const bool checkpoint =
        call.name == "WriteAt" && call.path.find("checkpoint") != std::string::npos;
    return checkpoint ? MakeError(ErrorReason::kDiskFull, "full") : absl::OkStatus();
  });
  clocked.clock.Advance(absl::Minutes(1));
  REQUIRE(clocked.log.RunMaintenance().ok());
  append(16);  // overflows the second file, and would overwrite the first if it were free
  clocked.files.Heal();
  clocked.memory.CutPower();
  clocked.log = Log();
  auto log = test::Must(Log::Open({.directory = "log", .file_system = &clocked.memory}));
  CHECK(log.OpenTopic("t")->GetWatermarks(0)->high_watermark == 24);
}

TEST_CASE("an I/O error while replacing the checkpoint poisons the log", "[engine]") {
  const std::string failing = GENERATE(as<std::string>{}, "SyncData", "Rename", "SyncDirectory");
  ClockedLog clocked;
  REQUIRE(clocked.topic.Append({.value = "v"}).ok());
  bool written = false;
  clocked.files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.path.find("checkpoint") != std::string::npos) written = true;
    return written && call.name == failing ? absl::InternalError("broken") : absl::OkStatus();
  });
  clocked.clock.Advance(absl::Minutes(1));
  CHECK(ReasonOf(clocked.log.RunMaintenance()) == ErrorReason::kPoisoned);
  clocked.files.Heal();
  CHECK(ReasonOf(clocked.topic.Append({.value = "w"}).status()) == ErrorReason::kPoisoned);
  REQUIRE(clocked.log.Reopen().ok());
  CHECK(clocked.topic.Append({.value = "w"}).ok());
}

}  // namespace
}  // namespace eventlog::internal
