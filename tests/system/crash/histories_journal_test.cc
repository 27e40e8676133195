// Scripted crashes of the journal that random workloads rarely or never produce.

#include "support/catch.h"
#include "support/lab/labelled_record.h"
#include "system/crash/staged_history.h"

namespace eventlog::test {
namespace {

const TopicPartition kDisk = {"disk", 0};
const TopicPartition kProcess = {"process", 0};

void MakeTopics(StagedHistory* history) {
  Application& application = history->application();
  REQUIRE(application.CreateTopic(kDisk.topic, SmallTopic(Durability::kDisk)).ok());
  REQUIRE(application.CreateTopic(kProcess.topic, SmallTopic(Durability::kProcess)).ok());
}

// A power loss leaves groups of an earlier generation that continue the new generation's groups in
// position, sequence number and offset. A second crash follows.
TEST_CASE("stale journal groups left by a power loss are not replayed after the next crash",
          "[crash][rule:R2][rule:R17]") {
  StagedHistory history;
  // The batch never fills up. Otherwise the atomic writes' groups would be synced before sealing.
  REQUIRE(
      history.application().CreateTopic(kProcess.topic, {.durability = Durability::kProcess}).ok());
  for (int i = 0; i < 5; ++i) REQUIRE(history.application().Write({kProcess}, 600).ok());
  const std::string written = history.disk().Contents(StagedHistory::kJournal);
  const auto groups = PositionsOf(written, "ELJG");  // Open wrote the first one
  REQUIRE(groups.size() == 6);
  auto left = groups;
  left.erase(left.begin() + 1);
  const auto stale = [&](const SimulatedDisk& disk) {
    return disk.Contents(StagedHistory::kJournal).substr(groups[2]) == written.substr(groups[2]);
  };
  history.CrashNow(
      Crash::kPowerLoss, PowerLossWhere(history.disk(), [&](const SimulatedDisk& disk) {
        return stale(disk) && PositionsOf(disk.Contents(StagedHistory::kJournal), "ELJG") == left;
      }));
  history.StartAgain();
  history.Recover();
  REQUIRE(history.application().MarksOf(kProcess).high_watermark == 0);

  history.application().NumberFrom(LabelledRecord::kShapes);  // a different record of equal size
  REQUIRE(history.application().Write({kProcess}, 600).ok());
  REQUIRE(PositionsOf(history.disk().Contents(StagedHistory::kJournal), "ELJG") == groups);
  REQUIRE(stale(history.disk()));
  const auto claim = [](Application* recovered) {
    CHECK(recovered->MarksOf(kProcess).high_watermark == 1);
  };
  CHECK(history.CheckAfterCrash(Crash::kPowerLoss, Everything(history.disk()), claim) == "");
  CHECK(history.CheckAfterCrash(Crash::kKill, history.disk().AfterKill(), claim) == "");
}

// The same test for arena chunks. The records before them are lost, so recovery ignores them. Then
// as many new records are appended, so that the stale chunks continue them in offset and epoch.
TEST_CASE("stale arena chunks left by a power loss are not replayed after the next crash",
          "[crash][rule:R17][rule:R18]") {
  StagedHistory history;
  MakeTopics(&history);
  Application& application = history.application();
  for (int i = 0; i < 5; ++i) REQUIRE(application.Append(kProcess, 600).ok());
  REQUIRE(application.Maintain(absl::Seconds(11)).ok());  // seals into an unsynced segment
  for (int i = 0; i < 5; ++i) REQUIRE(application.Append(kProcess, 600).ok());
  history.CrashNow(Crash::kPowerLoss, PowerLossKeepingAllIn(history.disk(), "log/arena"));
  history.StartAgain();
  history.Recover();
  REQUIRE(history.application().MarksOf(kProcess).high_watermark == 0);

  // These all fit in the first chunk, so the stale chunks from offset 6 on are unchanged.
  REQUIRE(history.application().AppendAll(kProcess, 6, 10).ok());
  const std::string arena = history.disk().Contents("log/arena/00000000.arena");
  REQUIRE(PositionsOf(arena, "ELAC").size() == 5);
  CHECK(
      history.CheckAfterCrash(Crash::kKill, history.disk().AfterKill(), [](Application* recovered) {
        CHECK(recovered->MarksOf(kProcess).high_watermark == 6);
      }) == "");
}

TEST_CASE("the recovery report lists records lost in a corrupt arena chunk", "[crash][rule:R18]") {
  StagedHistory history;
  MakeTopics(&history);
  for (int i = 0; i < 3; ++i) REQUIRE(history.application().Append(kProcess, 100).ok());
  const auto left = history.disk().AfterKill();
  left->Overwrite("log/arena/00000000.arena", 4096 + 50, "damaged");
  ManualClock clock;
  const auto log = Log::Open({.directory = "log", .clock = &clock, .file_system = left.get()});
  REQUIRE(log.ok());
  const RecoveryReport report = log->recovery_report();
  CHECK_FALSE(report.clean);
  REQUIRE(report.cut.size() == 1);
  CHECK(report.cut[0].topic == kProcess.topic);
  CHECK(report.cut[0].offset == 0);
  CHECK_THAT(report.text, Catch::Contains("00000000.arena: slot 0"));
}

// Writing moves to another journal file while the old one has unsynced groups.
TEST_CASE("switching journal files while the old one has unsynced writes loses no later records",
          "[crash][rule:R3]") {
  StagedHistory history;
  Application& application = history.application();
  MakeTopics(&history);
  REQUIRE(application.Append(kDisk, 100).ok());
  bool left_unsynced = false;
  history.BeforeEach([&](const Call& call) {
    left_unsynced |= call.name == "SyncData" && call.path == StagedHistory::kJournal &&
                     NothingUnsynced(history.disk())->Contents(StagedHistory::kJournal) !=
                         history.disk().Contents(StagedHistory::kJournal);
  });
  const auto is_used = [&] {
    const auto files = FilesOf(history.disk(), "log/journal", "00000001.journal");
    return !files.empty() && history.disk().Contents(files[0]).starts_with("ELJG");
  };
  for (int i = 0; i < 20 && !is_used(); ++i) REQUIRE(application.Write({kProcess}, 20'000).ok());
  REQUIRE(is_used());
  REQUIRE(left_unsynced);
  REQUIRE(application.Append(kDisk, 100).ok());
  const int64_t end = application.MarksOf(kProcess).high_watermark;
  CHECK(history.CheckAfterCrash(Crash::kPowerLoss, NothingUnsynced(history.disk()),
                                [&](Application* recovered) {
                                  CHECK(recovered->MarksOf(kDisk).high_watermark == 2);
                                  CHECK(recovered->MarksOf(kProcess).high_watermark == end);
                                }) == "");
}

// A power loss leaves garbage next to an acknowledged group. A sector may be as large as a page.
TEST_CASE("a power loss that garbles unsynced journal blocks does not corrupt earlier synced data",
          "[crash]") {
  constexpr std::size_t kBlockBytes = 4096;
  StagedHistory history;
  Application& application = history.application();
  MakeTopics(&history);
  REQUIRE(application.Append(kDisk, 100).ok());
  REQUIRE(application.Append(kProcess, 100).ok());
  int judged = 0;
  history.BeforeEach([&](const Call& call) {
    if (call.name != "SyncData" || call.path != StagedHistory::kJournal) return;
    const std::string synced = NothingUnsynced(history.disk())->Contents(StagedHistory::kJournal);
    const std::string written = history.disk().Contents(StagedHistory::kJournal);
    REQUIRE(synced.size() == written.size());
    auto left = Everything(history.disk());
    for (std::size_t at = 0; at < written.size(); at += kBlockBytes) {
      if (synced.compare(at, kBlockBytes, written, at, kBlockBytes) == 0) continue;
      left->Overwrite(StagedHistory::kJournal, static_cast<int64_t>(at),
                      std::string(kBlockBytes, 'g'));
      ++judged;
    }
    CHECK(history.CheckAfterCrash(Crash::kPowerLoss, std::move(left)) == "");
  });
  for (int i = 0; i < 3; ++i) REQUIRE(application.Append(kDisk, 100).ok());
  CHECK(judged == 3);  // one block per group
}

}  // namespace
}  // namespace eventlog::test
