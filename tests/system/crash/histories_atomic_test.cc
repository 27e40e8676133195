// Scripted crashes of atomic writes that random workloads rarely or never produce.
#include <utility>

#include "support/catch.h"
#include "system/crash/staged_history.h"

namespace eventlog::test {
namespace {

using Survival = SimulatedDisk::Survival;

const TopicPartition kProcess = {"process", 0};
const TopicPartition kOther = {"other", 0};

void MakeTopics(StagedHistory* history, Durability of_other) {
  Application& application = history->application();
  REQUIRE(application.CreateTopic(kProcess.topic, SmallTopic(Durability::kProcess)).ok());
  REQUIRE(application.CreateTopic(kOther.topic, SmallTopic(of_other)).ok());
}

// An atomic write is acknowledged without an fsync. Then one partition's batch fills up and is
// sealed, and the kernel writes back that segment but not the journal. A kill follows, or a power
// loss that keeps only that segment.
TEST_CASE("an unsynced atomic write stays atomic if a power loss keeps only one of its segments",
          "[crash][rule:R8]") {
  StagedHistory history;
  MakeTopics(&history, Durability::kProcess);
  REQUIRE(history.application().Write({kProcess, kOther}, 10).ok());
  const std::string synced = NothingUnsynced(history.disk())->Contents(StagedHistory::kJournal);
  REQUIRE(PositionsOf(synced, "ELJG").size() == 1);  // the empty group written by Open
  for (int i = 0; i < 3; ++i) REQUIRE(history.application().Append(kProcess, 1000).ok());
  REQUIRE(history.application().MarksOf(kOther).high_watermark == 1);

  auto left = PowerLossKeepingAllIn(history.disk(), "log/segments/1-0");
  REQUIRE(FilesOf(*left, "log/segments/1-0", ".log").size() == 1);
  REQUIRE(FilesOf(*left, "log/segments/2-0", ".log").empty());
  CHECK(history.CheckAfterCrash(Crash::kPowerLoss, std::move(left)) == "");
  CHECK(history.CheckAfterCrash(Crash::kKill, history.disk().AfterKill()) == "");
}

// The arena is a shared mapping. Any part of an atomic write in it would survive a power loss
// whenever the kernel has written it back.
TEST_CASE("no part of an atomic write is in the arena before its journal group is synced",
          "[crash][rule:R18]") {
  StagedHistory history;
  Application& application = history.application();
  MakeTopics(&history, Durability::kDisk);
  for (int i = 0; i < 3; ++i) REQUIRE(application.Append(kProcess, 100).ok());
  int looked = 0;
  history.BeforeEach([&](const Call& call) {
    if (call.name != "SyncData" || call.path != StagedHistory::kJournal) return;
    ++looked;
    auto left = PowerLossKeepingAllIn(history.disk(), "log/arena");
    CHECK(history.CheckAfterCrash(Crash::kPowerLoss, std::move(left), [](Application* recovered) {
      CHECK(recovered->MarksOf(kProcess).high_watermark == 3);
      CHECK(recovered->MarksOf(kOther).high_watermark == 0);
    }) == "");
  });
  REQUIRE(application.Write({kProcess, kOther}, 100).ok());
  CHECK(looked == 1);
  REQUIRE(application.Append(kProcess, 100).ok());  // later appends use the arena again
  CHECK(
      history.CheckAfterCrash(Crash::kKill, history.disk().AfterKill(), [](Application* recovered) {
        CHECK(recovered->MarksOf(kProcess).high_watermark == 5);
      }) == "");
}

TEST_CASE("an unsynced atomic write is dropped entirely if a power loss keeps only the arena",
          "[crash][rule:R18]") {
  StagedHistory history;
  Application& application = history.application();
  MakeTopics(&history, Durability::kProcess);
  REQUIRE(application.Append(kProcess, 100).ok());
  REQUIRE(application.Write({kProcess, kOther}, 100).ok());
  auto left = PowerLossKeepingAllIn(history.disk(), "log/arena");
  CHECK(history.CheckAfterCrash(Crash::kPowerLoss, std::move(left), [](Application* recovered) {
    CHECK(recovered->MarksOf(kProcess).high_watermark == 1);
    CHECK(recovered->MarksOf(kOther).high_watermark == 0);
  }) == "");
}

TEST_CASE("a synced atomic write also makes earlier arena records durable", "[crash][rule:R7]") {
  StagedHistory history;
  Application& application = history.application();
  MakeTopics(&history, Durability::kDisk);
  for (int i = 0; i < 3; ++i) REQUIRE(application.Append(kProcess, 500).ok());
  REQUIRE(application.Maintain(absl::Seconds(11)).ok());  // seals into an unsynced segment
  for (int i = 0; i < 3; ++i) REQUIRE(application.Append(kProcess, 500).ok());
  REQUIRE(application.Write({kProcess, kOther}, 100).ok());
  CHECK(history.CheckAfterCrash(Crash::kPowerLoss, NothingUnsynced(history.disk()),
                                [](Application* recovered) {
                                  CHECK(recovered->MarksOf(kProcess).high_watermark == 7);
                                }) == "");
}

// The records that the rejected group had collected are in no journal group.
TEST_CASE("an atomic write makes earlier records durable even if the previous one hit a full disk",
          "[crash]") {
  StagedHistory history;
  Application& application = history.application();
  MakeTopics(&history, Durability::kDisk);
  for (int i = 0; i < 3; ++i) REQUIRE(application.Append(kProcess, 500).ok());
  std::vector<TopicPartition> places(15, kProcess);  // more than fits in a journal file
  places.push_back(kOther);
  history.disk().SetCapacity(history.disk().Bytes());
  REQUIRE(ReasonOf(application.Write(places, 30 << 10)) == ErrorReason::kDiskFull);
  history.disk().SetCapacity(SimulatedDisk::kNoCapacity);
  REQUIRE(application.Write({kProcess, kOther}, 100).ok());
  CHECK(history.CheckAfterCrash(Crash::kPowerLoss, NothingUnsynced(history.disk()),
                                [](Application* recovered) {
                                  CHECK(recovered->MarksOf(kProcess).high_watermark == 4);
                                  CHECK(recovered->MarksOf(kOther).high_watermark == 1);
                                }) == "");
}

// An atomic write to a `process` partition follows appends that are not durable yet.
TEST_CASE("a synced atomic write also makes earlier unsynced appends durable", "[crash][rule:R7]") {
  for (const bool bulk : {false, true}) {
    StagedHistory history;
    Application& application = history.application();
    MakeTopics(&history, Durability::kDisk);
    for (int i = 0; i < 3; ++i) REQUIRE(application.Append(kProcess, 500).ok());
    // Bypasses the journal and the arena, and goes to an unsynced segment.
    if (bulk) REQUIRE(application.AppendAll(kProcess, 40, 8 << 10).ok());
    REQUIRE(application.Append(kProcess, 500).ok());
    CHECK(history.CheckAfterCrash(Crash::kPowerLoss, NothingUnsynced(history.disk()),
                                  [](Application* recovered) {
                                    CHECK(recovered->MarksOf(kProcess).high_watermark == 0);
                                  }) == "");

    REQUIRE(application.Write({kProcess, kOther}, 100).ok());
    CHECK(history.CheckAfterCrash(
              Crash::kPowerLoss, NothingUnsynced(history.disk()), [&](Application* recovered) {
                CHECK(recovered->MarksOf(kProcess).high_watermark == (bulk ? 45 : 5));
              }) == "");
  }
}

// An fsync fails while atomic writes wait for it, and the log is reopened.
TEST_CASE("Reopen permanently drops the records of an atomic write whose fsync failed",
          "[crash][rule:R19]") {
  for (const Survival survival : {Survival::kNothing, Survival::kEverything, Survival::kSome}) {
    StagedHistory history;
    Application& application = history.application();
    MakeTopics(&history, Durability::kDisk);
    REQUIRE(application.Append(kProcess, 500).ok());
    REQUIRE(application.Write({kProcess, kOther}, 600).ok());
    history.disk().FailNextSync(survival, /*seed=*/7);
    REQUIRE(ReasonOf(application.Write({kProcess, kOther}, 700)) == ErrorReason::kPoisoned);
    const std::string device = NothingUnsynced(history.disk())->Contents(StagedHistory::kJournal);
    if (survival == Survival::kEverything) REQUIRE(PositionsOf(device, "ELJG").size() == 3);

    REQUIRE(application.Reopen().ok());
    REQUIRE(history.Check() == "");
    CHECK(application.MarksOf(kProcess).high_watermark == 2);
    CHECK(application.MarksOf(kOther).high_watermark == 1);
    const auto still_away = [](Application* recovered) {
      CHECK(recovered->MarksOf(kProcess).high_watermark == 2);
      CHECK(recovered->MarksOf(kOther).high_watermark == 1);
    };
    for (const auto& outcome : {NothingUnsynced, Everything}) {
      CHECK(history.CheckAfterCrash(Crash::kPowerLoss, outcome(history.disk()), still_away) == "");
    }
    CHECK(history.CheckAfterCrash(Crash::kKill, history.disk().AfterKill(), still_away) == "");
    REQUIRE(application.Write({kProcess, kOther}, 700).ok());
    CHECK(history.CheckAfterCrash(Crash::kPowerLoss, NothingUnsynced(history.disk())) == "");
  }
}

}  // namespace
}  // namespace eventlog::test
