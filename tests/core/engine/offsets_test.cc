#include <array>
#include <atomic>
#include <chrono>
#include <numeric>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"
#include "engine/engine.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "format/file_names.h"
#include "group/offset_store.h"
#include "io/durable_file.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::internal {
namespace {

using Offsets = std::vector<TopicPartitionOffset>;

// A log with a manual clock, on a disk that can simulate power loss and I/O errors.
struct Disk {
  absl::StatusOr<Log> TryOpen(RecoveryMode mode = RecoveryMode::kRefuse) {
    return Log::Open({.directory = "log",
                      .recovery_mode = mode,
                      .clock = &clock,
                      .file_system = &files,
                      .tuning = tuning});
  }
  Log Open(RecoveryMode mode = RecoveryMode::kRefuse) { return test::Must(TryOpen(mode)); }
  void Checkpoint(Log* log) {
    clock.Advance(absl::Minutes(1));
    REQUIRE(log->RunMaintenance().ok());
  }
  void CutPower(Log* log) {
    memory.CutPower();
    CHECK_FALSE(log->Close().ok());
  }
  // The segment directory of __consumer_offsets, which is the only topic.
  std::string directory() { return "log/segments/" + memory.List("log/segments")->front(); }
  int64_t BytesOnDisk() {
    int64_t bytes = 0;
    const auto names = test::Must(memory.List(directory()));
    for (const std::string& name : names) {
      auto file = memory.OpenFile(directory() + "/" + name, FileSystem::Open::kReadOnly);
      bytes += *(*file)->Size();
    }
    return bytes;
  }

  ManualClock clock;
  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  LogTuning tuning;
};

// Writes `count` commits atomically. They are fsynced if the topic "t" is not in this log.
void Commit(Log* log, const std::string& group, int64_t offset, int count = 1,
            const std::string& metadata = "") {
  Offsets offsets;
  for (int32_t i = 0; i < count; ++i) offsets.push_back({"t", i, offset, -1, metadata});
  REQUIRE(log->Write(WriteBatch().CommitOffsets({.group = group}, offsets)).ok());
}

int64_t Committed(const Log& log, const std::string& group) {
  const auto offsets = test::Must(log.CommittedOffsets(group));
  return offsets.empty() ? -1 : offsets.front().offset;
}

// Returns how many times Open reads the segments of __consumer_offsets, with `commits` commits
// before the last checkpoint and `later` commits after it.
int ReadsOfOpen(int commits, int later, int64_t* replayed) {
  Disk disk;
  Log log = disk.Open();
  for (int i = 0; i < commits / 1000; ++i) Commit(&log, "g", i, 1000);
  disk.Checkpoint(&log);
  for (int i = 0; i < later; ++i) Commit(&log, "h", i);
  disk.CutPower(&log);
  int reads = 0;
  const std::string directory = disk.directory();
  disk.files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "ReadAt" && call.path.find(directory) != std::string::npos) ++reads;
    return absl::OkStatus();
  });
  log = disk.Open();
  disk.files.Heal();
  *replayed = log.recovery_report().records_replayed;
  CHECK(Committed(log, "g") == commits / 1000 - 1);
  CHECK(log.CommittedOffsets("g")->size() == 1000);
  CHECK(Committed(log, "h") == later - 1);
  return reads;
}

TEST_CASE("Open replays only the offset commits after the last checkpoint",
          "[engine][promise:kept-offsets]") {
  int64_t few_replayed = 0;
  int64_t many_replayed = 0;
  const int few = ReadsOfOpen(1000, 50, &few_replayed);
  const int many = ReadsOfOpen(100'000, 50, &many_replayed);
  CHECK(few_replayed == 50);
  CHECK(many_replayed == 50);
  CHECK(many == few);
  CHECK(many < 10);
}

TEST_CASE("the size of __consumer_offsets stays bounded", "[engine][promise:kept-offsets]") {
  Disk disk;
  Log log = disk.Open();
  const std::string metadata(200, 'm');
  for (int round = 0; round < 8; ++round) {
    for (int i = 0; i < 8; ++i) Commit(&log, "g", 8 * round + i, 1000, metadata);
    disk.Checkpoint(&log);
    CHECK(disk.BytesOnDisk() < 4 << 20);  // including preallocated space
  }
  const auto described = log.DescribeTopic(kConsumerOffsetsTopic);
  const Watermarks marks = described->partitions.front().watermarks;
  CHECK(marks.high_watermark == 64'000);
  CHECK(marks.log_start_offset > 50'000);
  CHECK(described->partitions.front().bytes < 3 << 20);
  REQUIRE(log.Close().ok());
  log = disk.Open();
  CHECK(log.recovery_report().clean);
  CHECK(Committed(log, "g") == 63);
}

TEST_CASE("the size of __consumer_offsets stays bounded in a memory log", "[engine]") {
  ManualClock clock;
  auto log = test::Must(Log::Open({.memory = true, .clock = &clock}));
  const std::string metadata(200, 'm');
  for (int round = 0; round < 4; ++round) {
    for (int i = 0; i < 8; ++i) Commit(&log, "g", 8 * round + i, 1000, metadata);
    clock.Advance(absl::Minutes(1));
    REQUIRE(log.RunMaintenance().ok());
    CHECK(log.DescribeTopic(kConsumerOffsetsTopic)->partitions.front().bytes < 3 << 20);
  }
  CHECK(Committed(log, "g") == 31);
}

TEST_CASE("offset commits concurrent with checkpoints survive a power loss", "[engine]") {
  MemoryFileSystem files;
  constexpr std::size_t kThreads = 4;
  std::array<int64_t, kThreads> acknowledged = {};
  {
    auto log = test::Must(Log::Open({.directory = "log",
                                     .background_thread = false,
                                     .file_system = &files,
                                     .tuning = {.batch_age = absl::Milliseconds(5),
                                                .checkpoint_interval = absl::Milliseconds(10)}}));
    std::atomic<bool> cut{false};
    std::vector<std::thread> threads;
    for (std::size_t i = 0; i < kThreads; ++i) {
      threads.emplace_back([&, i] {
        for (int64_t offset = 1; !cut; ++offset) {
          WriteBatch batch;
          batch.CommitOffsets({.group = "g" + std::to_string(i)}, {{"t", 0, offset}});
          if (!log.Write(batch).ok()) break;
          if (!cut) acknowledged[i] = offset;
        }
      });
    }
    for (int i = 0; i < 15; ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
      REQUIRE(log.RunMaintenance().ok());
    }
    cut = true;
    files.CutPower();
    for (std::thread& thread : threads) thread.join();
    static_cast<void>(log.Close());
  }
  auto log = test::Must(Log::Open({.directory = "log", .file_system = &files}));
  const int64_t all = std::accumulate(acknowledged.begin(), acknowledged.end(), int64_t{0});
  CHECK(log.recovery_report().records_replayed < all);  // checkpoints were made
  for (std::size_t i = 0; i < kThreads; ++i) {
    CHECK(acknowledged[i] > 0);
    CHECK(Committed(log, "g" + std::to_string(i)) >= acknowledged[i]);
  }
}

TEST_CASE("a power loss at any point of a checkpoint loses no offset commit",
          "[engine][promise:kept-offsets][rule:R11]") {
  for (int cut = 0;; ++cut) {
    Disk disk;
    int64_t acknowledged = 0;
    {
      Log log = disk.Open();
      const std::string metadata(4000, 'm');
      for (int i = 0; i < 15; ++i) Commit(&log, "g", acknowledged = i, 50, metadata);
      int left = cut;
      disk.files.Intercept([&](const FaultFileSystem::Call&) {
        if (left == 0) disk.memory.CutPower();
        return left-- > 0 ? absl::OkStatus() : absl::UnavailableError("no power");
      });
      disk.clock.Advance(absl::Minutes(1));
      static_cast<void>(log.RunMaintenance());
      disk.files.Heal();
      if (left >= 0) break;
      static_cast<void>(log.Close());
    }
    INFO("power loss at call " << cut);
    Log log = disk.Open();
    CHECK(Committed(log, "g") == acknowledged);
    CHECK(log.CommittedOffsets("g")->size() == 50);
    Commit(&log, "g", 77);
    disk.Checkpoint(&log);
    CHECK(disk.BytesOnDisk() < 3 << 20);
    disk.CutPower(&log);
    log = disk.Open();
    CHECK(Committed(log, "g") == 77);
    REQUIRE(cut < 2000);
  }
}

TEST_CASE("if a power loss discards an unsynced commit, the previous commit remains", "[engine]") {
  Disk disk;
  Log log = disk.Open();
  REQUIRE(log.CreateTopic("t", {.durability = Durability::kProcess}).ok());
  Commit(&log, "g", 1);  // not fsynced, like its topic
  disk.Checkpoint(&log);
  Commit(&log, "g", 2);
  CHECK(Committed(log, "g") == 2);
  disk.CutPower(&log);
  log = disk.Open();
  CHECK(Committed(log, "g") == 1);
  Commit(&log, "g", 3);  // reuses the offset of the lost commit
  disk.Checkpoint(&log);
  disk.CutPower(&log);
  log = disk.Open();
  CHECK(Committed(log, "g") == 3);
}

TEST_CASE("a checkpoint excludes an unsynced offset commit that is made while it is running",
          "[engine][rule:R11]") {
  Disk disk;
  Log log = disk.Open();
  auto topic = log.CreateTopic("t", {.durability = Durability::kProcess});
  REQUIRE(topic->Append({.value = "v"}).ok());
  Commit(&log, "g", 1);
  bool committed = false;
  disk.files.Intercept([&](const FaultFileSystem::Call& call) {
    const bool segment =
        call.name == "SyncData" && call.path.find("segments/1-0") != std::string::npos;
    if (segment && !std::exchange(committed, true)) Commit(&log, "g", 2);
    return absl::OkStatus();
  });
  disk.Checkpoint(&log);
  disk.files.Heal();
  CHECK(committed);
  CHECK(Committed(log, "g") == 2);
  disk.CutPower(&log);
  log = disk.Open();
  CHECK(Committed(log, "g") == 1);
}

TEST_CASE("a failed DeleteTopic keeps the topic's committed offsets", "[engine]") {
  Disk disk;
  Log log = disk.Open();
  REQUIRE(log.CreateTopic("t").ok());
  Commit(&log, "g", 1);
  disk.files.Intercept([](const FaultFileSystem::Call& call) {
    const bool is_catalog = call.path.starts_with(CatalogPath("log"));
    return is_catalog ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call)
                      : absl::OkStatus();
  });
  CHECK(ReasonOf(log.DeleteTopic("t")) == ErrorReason::kDiskFull);
  disk.files.Heal();
  CHECK(Committed(log, "g") == 1);
  disk.CutPower(&log);
  log = disk.Open();
  CHECK(*log.ListTopics() == std::vector<std::string>{"t"});
  CHECK(Committed(log, "g") == 1);
}

TEST_CASE("a deleted group is removed from later checkpoints", "[engine]") {
  Disk disk;
  Log log = disk.Open();
  Commit(&log, "gone", 1, 5);
  Commit(&log, "kept", 2);
  disk.Checkpoint(&log);
  REQUIRE(log.DeleteGroup("gone").ok());
  disk.CutPower(&log);
  log = disk.Open();
  CHECK(*log.ListGroups() == std::vector<std::string>{"kept"});
  Commit(&log, "kept", 3);
  disk.Checkpoint(&log);
  const std::string bytes = *ReadWholeFile(&disk.memory, CheckpointPath("log"), 1 << 20);
  CHECK(bytes.find("kept") != std::string::npos);
  CHECK(bytes.find("gone") == std::string::npos);
}

TEST_CASE("a group's offsets expire after it was idle for offsets_retention",
          "[engine][promise:offsets-retention]") {
  using Groups = std::vector<std::string>;
  Disk disk;
  disk.tuning.offsets_retention = absl::Hours(24 * 7);
  Log log = disk.Open();
  REQUIRE(log.CreateTopic("t", {.partitions = 3}).ok());
  const auto groups_after = [&](absl::Duration time) {
    disk.clock.Advance(time);
    REQUIRE(log.RunMaintenance().ok());
    return *log.ListGroups();
  };
  Commit(&log, "gone", 1, 3);
  Commit(&log, "open", 2, 3);
  Commit(&log, "relay", 3);
  REQUIRE(log.CreateTopic("outbox", {.retain_for_groups = {"relay"}}).ok());
  Consumer consumer = *log.NewConsumer({.group = "open"});
  CHECK(groups_after(absl::Minutes(2)) ==
        Groups{"gone", "open", "relay"});  // this run notices that "gone" is idle
  CHECK(groups_after(absl::Hours(24 * 6)) == Groups{"gone", "open", "relay"});
  disk.clock.SetWall(disk.clock.Now() + absl::Hours(24 * 365));  // a wrong clock
  CHECK(groups_after(absl::Hours(1)) == Groups{"gone", "open", "relay"});
  disk.clock.SetWall(disk.clock.Now() - absl::Hours(24 * 365));
  CHECK(groups_after(absl::Minutes(6)) == Groups{"gone", "open", "relay"});
  REQUIRE(log.Close().ok());

  disk.clock.Advance(absl::Hours(24));
  log = disk.Open();
  CHECK(*log.ListGroups() == Groups{"gone", "open", "relay"});
  CHECK(groups_after(absl::Minutes(6)) == Groups{"open", "relay"});
  for (int i = 0; i < 3; ++i) groups_after(absl::Minutes(2));  // until no checkpoint is due
  consumer = *log.NewConsumer({.group = "open"});
  CHECK(groups_after(absl::Hours(24 * 100)) == Groups{"open", "relay"});
  disk.CutPower(&log);

  log = disk.Open();  // the group was active until the power loss
  CHECK(groups_after(absl::Minutes(6)) == Groups{"open", "relay"});
  CHECK(groups_after(absl::Hours(24 * 8)) == Groups{"relay"});
}

TEST_CASE("committed offsets that name an external source instead of a topic never expire",
          "[engine]") {
  Disk disk;
  disk.tuning.offsets_retention = absl::Hours(24);
  Log log = disk.Open();
  REQUIRE(log.CreateTopic("t").ok());
  WriteBatch cursor;
  REQUIRE(log.Write(cursor.CommitOffsets({.group = "relay"}, {{"postgres.outbox", 0, 4711}})).ok());
  Commit(&log, "gone", 1);
  for (int day = 0; day < 3; ++day) {
    disk.clock.Advance(absl::Hours(25));
    REQUIRE(log.RunMaintenance().ok());
  }
  CHECK(*log.ListGroups() == std::vector<std::string>{"relay"});
}

TEST_CASE("committed offsets never expire by default", "[engine][promise:offsets-retention]") {
  Disk disk;
  Log log = disk.Open();
  Commit(&log, "g", 1);
  disk.clock.Advance(absl::Hours(24 * 365 * 100));
  REQUIRE(log.RunMaintenance().ok());
  CHECK(Committed(log, "g") == 1);
}

TEST_CASE("committed offsets survive a journal failure", "[engine]") {
  Disk disk;
  Log log = disk.Open();
  Commit(&log, "g", 1);
  disk.files.Intercept([](const FaultFileSystem::Call& call) {
    const bool journal = call.name == "SyncData" && call.path.find("journal") != std::string::npos;
    return journal ? MakeError(absl::StatusCode::kInternal, "bad sector") : absl::OkStatus();
  });
  CHECK_FALSE(log.Write(WriteBatch().CommitOffsets({.group = "g"}, {{"t", 0, 2}})).ok());
  disk.files.Heal();
  REQUIRE(log.Reopen().ok());
  CHECK(Committed(log, "g") == 1);
  disk.memory.CutPower();
  static_cast<void>(log.Close());
  log = disk.Open();
  CHECK(Committed(log, "g") == 1);
  Commit(&log, "g", 3);
  disk.CutPower(&log);
  log = disk.Open();
  CHECK(Committed(log, "g") == 3);
}

TEST_CASE("checkpointed offsets survive corruption of __consumer_offsets",
          "[engine][promise:kept-offsets]") {
  Disk disk;
  {
    Log log = disk.Open();
    for (int i = 0; i < 10; ++i) Commit(&log, "g", i, 1000);
    REQUIRE(log.Close().ok());
  }
  const auto names = test::Must(disk.memory.List(disk.directory()));
  for (const std::string& name : names) {
    if (!ParseSegmentName(name).has_value()) continue;
    auto file = disk.memory.OpenFile(disk.directory() + "/" + name, FileSystem::Open::kExisting);
    REQUIRE((*file)->WriteAt(2000, {std::string_view("damage")}).ok());
    REQUIRE((*file)->SyncData().ok());
  }
  const RecoveryMode mode =
      GENERATE(RecoveryMode::kRefuse, RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  Log log = disk.Open(mode);
  CHECK(log.recovery_report().clean == (mode == RecoveryMode::kRefuse));
  CHECK(Committed(log, "g") == 9);
  CHECK(log.CommittedOffsets("g")->size() == 1000);
  for (int64_t offset = 100; offset < 104; ++offset) {
    Commit(&log, "g", offset);
    if (offset % 2 == 0) disk.Checkpoint(&log);
    disk.CutPower(&log);
    log = disk.Open();
    CHECK(Committed(log, "g") == offset);
    CHECK(log.CommittedOffsets("g")->size() == 1000);
  }
}

}  // namespace
}  // namespace eventlog::internal
