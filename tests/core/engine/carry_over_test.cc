// Tests checkpoints that free journal space by carrying over partitions with little unsealed data.
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/polling.h"

namespace eventlog::internal {
namespace {

constexpr int32_t kPartitions = 8;
// Each fsynced append uses one block, so this many appends fill more than half of the journal.
constexpr int kHalfJournal = 140;

struct CrowdedLog {
  CrowdedLog() {
    auto opened = test::Must(Log::Open(Options()));
    log = std::move(opened);
    topic = *log.OpenTopic("t", {.partitions = kPartitions, .durability = Durability::kDisk});
  }
  LogOptions Options() {
    LogOptions options = {
        .directory = "log", .max_write_bytes = 512 << 10, .clock = &clock, .file_system = &files};
    options.max_record_bytes = 256 << 10;
    options.tuning.journal_bytes = 1 << 20;
    return options;
  }
  void Append(int count) {
    for (int i = 0; i < count; ++i, ++appended) {
      REQUIRE(topic.Append({.value = ValueOf(appended), .partition = Of(appended)}).ok());
    }
  }
  std::string ValueOf(int record) const {
    return std::to_string(record) + std::string(padding, '.');
  }
  static int32_t Of(int record) { return record % kPartitions; }
  int64_t BytesInSegments(std::size_t partition) {
    return log.DescribeTopic("t")->partitions[partition].bytes;
  }
  int SealedPartitions() {
    int sealed = 0;
    for (std::size_t i = 0; i < kPartitions; ++i) sealed += BytesInSegments(i) > 0 ? 1 : 0;
    return sealed;
  }
  int64_t JournalBytes() {
    int64_t bytes = 0;
    const auto names = test::Must(memory.List("log/journal"));
    for (const std::string& name : names) {
      if (!name.ends_with(".journal")) continue;
      auto file = memory.OpenFile("log/journal/" + name, FileSystem::Open::kReadOnly);
      bytes += *(*file)->Size();
    }
    return bytes;
  }
  // Checks that exactly the appended records survive a power loss.
  void CheckAfterPowerCut() {
    files.Heal();
    memory.CutPower();
    log = Log();
    auto opened = test::Must(Log::Open(Options()));
    log = std::move(opened);
    topic = *log.OpenTopic("t");
    std::vector<std::vector<std::string>> found(kPartitions);
    auto consumer = log.NewConsumer({.topics = {"t"}});
    test::Drain(*consumer, [&](const RecordView& record) {
      found[static_cast<std::size_t>(record.partition())].emplace_back(record.value());
    });
    std::vector<std::vector<std::string>> expected(kPartitions);
    for (int i = 0; i < appended; ++i) {
      expected[static_cast<std::size_t>(Of(i))].push_back(ValueOf(i));
    }
    CHECK(found == expected);
  }

  ManualClock clock;
  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  Log log;
  Topic topic;
  int appended = 0;
  std::size_t padding = 0;  // bytes added to every value
};

TEST_CASE("a checkpoint made to free journal space does not seal partitions with little data",
          "[engine]") {
  CrowdedLog crowded;
  for (int round = 0; round < 6; ++round) {
    crowded.Append(kHalfJournal);
    crowded.files.ResetCounts();
    REQUIRE(crowded.log.RunMaintenance().ok());
    CHECK(crowded.files.Count("Rename") > 0);  // a checkpoint was made
  }
  CHECK(crowded.SealedPartitions() == 0);
  crowded.CheckAfterPowerCut();
}

TEST_CASE("the journal stays within its size limit when checkpoints re-journal all records",
          "[engine]") {
  CrowdedLog crowded;
  crowded.Append(8 * kHalfJournal);
  CHECK(crowded.JournalBytes() <= 3 << 19);
  CHECK(crowded.SealedPartitions() == 0);
}

TEST_CASE("the journal shrinks back after a write burst, even if the topic is deleted",
          "[engine][promise:journal-bound]") {
  CrowdedLog crowded;
  const bool deleted = GENERATE(false, true);
  constexpr int32_t kMany = 60;
  REQUIRE(crowded.log.OpenTopic("burst", {.partitions = kMany}).ok());
  auto producer = test::Must(crowded.log.NewProducer());
  const std::string value(200 << 10, 'v');
  auto burst = crowded.log.OpenTopic("burst");
  for (int32_t i = 0; i < kMany; ++i) {
    REQUIRE(producer.Send(*burst, {.value = value, .partition = i}).ok());
  }
  REQUIRE(producer.Flush().ok());
  CHECK(crowded.JournalBytes() > 8 << 20);
  if (deleted) REQUIRE(crowded.log.DeleteTopic("burst").ok());
  crowded.clock.Advance(absl::Minutes(1));
  REQUIRE(crowded.log.RunMaintenance().ok());
  CHECK(crowded.JournalBytes() <= 1 << 20);
  crowded.Append(1);
  if (deleted) crowded.CheckAfterPowerCut();
}

TEST_CASE("records that a checkpoint re-journals survive a power loss at any file system call",
          "[engine][rule:R11]") {
  int cut_after = 0;
  for (bool cut = true; cut; ++cut_after) {
    CrowdedLog crowded;
    crowded.Append(kHalfJournal);
    int calls = 0;
    crowded.files.Intercept([&](const FaultFileSystem::Call&) {
      cut = calls++ >= cut_after;
      return cut ? absl::InternalError("cut") : absl::OkStatus();
    });
    cut = false;
    static_cast<void>(crowded.log.RunMaintenance());
    const bool done = !cut;
    crowded.files.Heal();
    if (done) crowded.Append(3);
    INFO(cut_after);
    crowded.CheckAfterPowerCut();
    cut = !done;
  }
  CHECK(cut_after > 8);
}

TEST_CASE("records appended while a checkpoint re-journals older ones survive a power loss",
          "[engine]") {
  CrowdedLog crowded;
  crowded.Append(kHalfJournal);
  bool met = false;
  crowded.files.Intercept([&](const FaultFileSystem::Call& call) {
    // The checkpoint is renamed after its mark is in the journal.
    const bool replaced =
        call.name == "Rename" && call.path.find("checkpoint") != std::string::npos;
    if (replaced && !std::exchange(met, true)) crowded.Append(5);
    return absl::OkStatus();
  });
  REQUIRE(crowded.log.RunMaintenance().ok());
  REQUIRE(met);
  crowded.CheckAfterPowerCut();
}

TEST_CASE("a checkpoint seals the largest partitions and re-journals the records of the others",
          "[engine]") {
  CrowdedLog crowded;
  for (int32_t partition = 1; partition < 7; ++partition) {  // slightly over the limit in total
    const std::size_t bytes = partition == 4 ? 63'000 : 40'000;
    REQUIRE(crowded.topic.Append({.value = std::string(bytes, 'x'), .partition = partition}).ok());
  }
  for (int i = 0; i < 80; ++i) {
    REQUIRE(crowded.topic.Append({.value = "v", .partition = 0}).ok());
  }
  REQUIRE(crowded.SealedPartitions() == 0);
  REQUIRE(crowded.log.RunMaintenance().ok());
  CHECK(crowded.SealedPartitions() == 1);
  CHECK(crowded.BytesInSegments(4) > 0);
}

TEST_CASE("a checkpoint seals records if the journal has no room to store them again", "[engine]") {
  CrowdedLog crowded;
  crowded.padding = 1000;
  crowded.Append(188);  // nearly to the end of the third file
  crowded.files.Intercept([](const FaultFileSystem::Call& call) {
    const bool another = call.name == "Allocate" && call.path.find("journal/") != std::string::npos;
    return another ? MakeError(ErrorReason::kDiskFull, "full") : absl::OkStatus();
  });
  REQUIRE(crowded.log.RunMaintenance().ok());
  CHECK(crowded.SealedPartitions() == kPartitions);
  crowded.CheckAfterPowerCut();
}

// A write must be in all of its partitions or in none, regardless of which were carried over.
TEST_CASE("an atomic write stays atomic after a checkpoint has re-journaled its records",
          "[engine]") {
  CrowdedLog crowded;
  for (int i = 0; i < kHalfJournal; ++i) {
    WriteBatch batch;
    for (int32_t partition = 0; partition < kPartitions; ++partition) {
      batch.Append(crowded.topic,
                   {.value = std::to_string(crowded.appended++), .partition = partition});
    }
    REQUIRE(crowded.log.Write(batch).ok());
  }
  REQUIRE(crowded.log.RunMaintenance().ok());
  CHECK(crowded.SealedPartitions() == 0);
  crowded.CheckAfterPowerCut();
}

}  // namespace
}  // namespace eventlog::internal
