// Scripted crashes during recovery that random workloads rarely or never produce.

#include "support/catch.h"
#include "system/crash/staged_history.h"

namespace eventlog::test {
namespace {

const TopicPartition kOne = {"one", 0};
const TopicPartition kTwo = {"two", 0};
constexpr char kSegmentsOfOne[] = "log/segments/1-0";
constexpr char kSegmentsOfTwo[] = "log/segments/2-0";

void MakeTopics(StagedHistory* history, Durability durability) {
  for (const TopicPartition& place : {kOne, kTwo}) {
    REQUIRE(history->application().CreateTopic(place.topic, SmallTopic(durability)).ok());
  }
}

// A recovery writes segments from a journal whose end was never synced, and then loses power.
TEST_CASE("recovery syncs the journal before it writes segments from it", "[crash][rule:R14]") {
  StagedHistory history;
  MakeTopics(&history, Durability::kProcess);
  REQUIRE(history.application().Write({kOne, kTwo}, 600).ok());
  REQUIRE(history.CheckAfterCrash(Crash::kPowerLoss, NothingUnsynced(history.disk()),
                                  [](Application* recovered) {
                                    CHECK(recovered->MarksOf(kTwo).high_watermark == 0);
                                  }) == "");
  history.CrashNow(Crash::kKill, history.disk().AfterKill());
  history.StartAgain();
  int halves = 0;
  history.BeforeEach([&](const Call&) {
    for (const char* directory : {kSegmentsOfOne, kSegmentsOfTwo}) {
      if (FilesOf(history.disk(), directory, ".log").empty()) continue;
      auto left = PowerLossKeepingAllIn(history.disk(), directory);
      const auto other = directory == kSegmentsOfOne ? kSegmentsOfTwo : kSegmentsOfOne;
      halves += FilesOf(*left, other, ".log").empty() ? 1 : 0;
      CHECK(history.CheckAfterCrash(Crash::kPowerLoss, std::move(left)) == "");
    }
  });
  history.Recover();
  CHECK(halves > 0);
}

// A recovery finds a checkpoint that was renamed but whose directory was not synced, and then loses
// power.
TEST_CASE("recovery fsyncs the checkpoint's directory before it deletes files based on it",
          "[crash][rule:R14]") {
  StagedHistory history;
  Application& application = history.application();
  MakeTopics(&history, Durability::kDisk);
  for (int i = 0; i < 6; ++i) REQUIRE(application.Append(kOne, 25'000).ok());
  REQUIRE(application.Maintain(absl::Minutes(2)).ok());
  const std::string old = history.disk().Contents(StagedHistory::kCheckpoint);
  // The new checkpoint references none of the files, and the old one references the last.
  history.CrashBefore(
      [&](const Call&) { return history.disk().Contents(StagedHistory::kCheckpoint) != old; },
      Crash::kKill, AllThatWasWritten);
  CHECK_FALSE(application.DeleteRecords(kOne, 6).ok());
  REQUIRE(history.crashed());
  history.StartAgain();
  REQUIRE(history.disk().Contents(StagedHistory::kCheckpoint) != old);
  REQUIRE(NothingUnsynced(history.disk())->Contents(StagedHistory::kCheckpoint) == old);

  const std::size_t files = FilesOf(history.disk(), kSegmentsOfOne, ".log").size();
  int removals = 0;
  history.BeforeEach([&](const Call&) {
    auto left = PowerLossKeeping(history.disk(), {kSegmentsOfOne});
    removals += FilesOf(*left, kSegmentsOfOne, ".log").size() < files ? 1 : 0;
    CHECK(history.CheckAfterCrash(Crash::kPowerLoss, std::move(left)) == "");
  });
  history.Recover();
  CHECK(removals > 0);
  CHECK(application.MarksOf(kOne).log_start_offset == 6);
}

// Two consecutive recoveries are killed. Neither may make a new generation durable before it has
// replayed the journal.
TEST_CASE("journaled records survive two consecutive killed recoveries", "[crash][rule:R16]") {
  StagedHistory history;
  MakeTopics(&history, Durability::kDisk);
  for (int i = 0; i < 3; ++i) REQUIRE(history.application().Append(kOne, 600).ok());
  REQUIRE(history.application().Write({kOne, kTwo}, 600).ok());
  const auto all_there = [](Application* recovered) {
    CHECK(recovered->MarksOf(kOne).high_watermark == 4);
    CHECK(recovered->MarksOf(kTwo).high_watermark == 1);
  };
  history.CrashNow(Crash::kKill, history.disk().AfterKill());
  history.StartAgain();
  constexpr int kEvery = 5;  // tests one in 5 second kills, different ones for each first kill
  int kills = 0;
  history.BeforeEach([&](const Call&) {
    const auto kill_again = [&](const SimulatedDisk& disk) {
      if (++kills % kEvery != 0) return;
      CHECK(history.CheckAfterCrash(Crash::kKill, disk.AfterKill(), all_there) == "");
    };
    CHECK(history.CheckAfterCrash(Crash::kKill, history.disk().AfterKill(), all_there,
                                  kill_again) == "");
  });
  history.Recover();
  CHECK(kills > kEvery);
}

TEST_CASE("a log on a disk without free inodes can be recovered, read and emptied",
          "[crash][promise:inodes]") {
  constexpr int32_t kPartitions = 12;
  const Durability durability = GENERATE(Durability::kDisk, Durability::kProcess);
  StagedHistory history;
  Application& application = history.application();
  TopicOptions many = SmallTopic(durability);
  many.partitions = kPartitions;
  REQUIRE(application.CreateTopic("many", many).ok());
  history.disk().SetInodes(history.disk().Inodes() + kPartitions);
  int32_t accepted = 0;
  for (int32_t partition = 0; partition < kPartitions; ++partition) {
    const absl::Status appended = application.Append({"many", partition}, 600);
    accepted += appended.ok() ? 1 : 0;
    if (appended.ok()) continue;
    CHECK(ReasonOf(appended) == ErrorReason::kDiskFull);
    CHECK(appended.message().find("inode") != absl::string_view::npos);
  }
  CHECK(accepted > 3);
  CHECK(accepted < kPartitions);

  history.CrashNow(Crash::kKill, history.disk().AfterKill());
  history.StartAgain();
  history.disk().SetInodes(history.disk().Inodes());
  history.BeforeEach([&](const Call&) {
    CHECK(history.CheckAfterCrash(Crash::kKill, history.disk().AfterKill()) == "");
    CHECK(history.CheckAfterCrash(Crash::kPowerLoss, NothingUnsynced(history.disk())) == "");
    CHECK(history.CheckAfterCrash(Crash::kPowerLoss, Everything(history.disk())) == "");
  });
  history.Recover();
  REQUIRE(application.DeleteTopic("many").ok());
  REQUIRE(application.CreateTopic("next", SmallTopic(durability)).ok());
  CHECK(application.Append({"next", 0}, 600).ok());
  CHECK(history.Check() == "");
}

}  // namespace
}  // namespace eventlog::test
