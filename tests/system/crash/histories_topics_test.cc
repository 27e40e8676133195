// Scripted crashes involving groups, deletion and topics that random workloads rarely or never
// produce.
#include <algorithm>
#include <string>

#include "base/error.h"
#include "support/catch.h"
#include "support/must.h"
#include "system/crash/staged_history.h"

namespace eventlog::test {
namespace {

const TopicPartition kPartition = {"topic", 0};
const TopicPartition kDisk = {"disk", 0};
constexpr char kSegments[] = "log/segments/1-0";

// All unsynced data is lost, so the disk looks clean, but a group's committed offset lies beyond
// the end of the partition.
TEST_CASE("a group that consumed records lost in a power loss always gets kLogTruncated",
          "[crash][rule:R17]") {
  StagedHistory history;
  Application& application = history.application();
  REQUIRE(application.CreateTopic(kPartition.topic, SmallTopic(Durability::kProcess)).ok());
  REQUIRE(application.CreateTopic(kDisk.topic, SmallTopic(Durability::kDisk)).ok());
  constexpr int kRecords = 40;
  REQUIRE(application.AppendAll(kPartition, kRecords, 8 << 10).ok());  // bypasses the journal
  REQUIRE(application.Consume("readers", kPartition.topic).ok());
  REQUIRE(application.Append(kDisk, 100).ok());  // makes the commit durable
  history.CrashNow(Crash::kPowerLoss, NothingUnsynced(history.disk()));
  history.StartAgain();
  REQUIRE(FilesOf(history.disk(), kSegments, "").empty());  // no trace is left
  history.Recover();
  REQUIRE(application.MarksOf(kPartition).high_watermark == 0);

  const auto told = [&](Log* log) {
    const auto committed = Must(log->CommittedOffsets("readers"));
    REQUIRE(committed.size() == 1);
    CHECK(committed.front().offset == kRecords);
    auto consumer = Must(log->NewConsumer({.group = "readers", .topics = {kPartition.topic}}));
    ConsumerRecords records;
    const absl::Status polled = consumer.Poll(absl::ZeroDuration(), &records);
    CHECK(ReasonOf(polled) == ErrorReason::kLogTruncated);
    CHECK(ActualOffset(polled) == 0);
  };
  told(&history.log());
  REQUIRE(application.AppendAll(kPartition, kRecords + 5, 8 << 10).ok());  // reuses the offsets
  CHECK(history.Check() == "");
  told(&history.log());
  REQUIRE(application.Restart().ok());
  told(&history.log());
}

// Retention advances past the segment that the checkpoint references.
TEST_CASE("retention never deletes the segment that the durable checkpoint references",
          "[crash][rule:R12]") {
  StagedHistory history;
  Application& application = history.application();
  TopicOptions options = SmallTopic(Durability::kDisk);
  options.retention_bytes = 100 << 10;
  REQUIRE(application.CreateTopic(kPartition.topic, options).ok());
  REQUIRE(application.AppendAll(kPartition, 8, 15'000).ok());
  REQUIRE(application.Maintain(absl::Minutes(2)).ok());
  const std::string named = FilesOf(history.disk(), kSegments, ".log").back();
  const std::string checkpoint = history.disk().Contents(StagedHistory::kCheckpoint);
  for (int i = 0; i < 3; ++i) REQUIRE(application.AppendAll(kPartition, 8, 15'000).ok());
  const auto is_there = [&](const SimulatedDisk& disk) {
    const auto files = FilesOf(disk, kSegments, ".log");
    return std::find(files.begin(), files.end(), named) != files.end();
  };
  REQUIRE(is_there(history.disk()));
  REQUIRE(history.disk().Contents(StagedHistory::kCheckpoint) == checkpoint);

  int removals = 0;
  history.BeforeEach([&](const Call&) {
    auto left = PowerLossKeeping(history.disk(), {kSegments});
    removals += is_there(*left) ? 0 : 1;
    CHECK(history.CheckAfterCrash(Crash::kPowerLoss, std::move(left)) == "");
    CHECK(history.CheckAfterCrash(Crash::kPowerLoss, NothingUnsynced(history.disk())) == "");
  });
  REQUIRE(application.Maintain(absl::Seconds(2)).ok());  // soon after a segment was rolled
  CHECK(removals > 0);
}

// A topic is deleted and recreated.
TEST_CASE("a recreated topic recovers no records of the deleted topic", "[crash][rule:R13]") {
  StagedHistory history;
  Application& application = history.application();
  const auto make = [&] {
    REQUIRE(application.CreateTopic(kPartition.topic, SmallTopic(Durability::kDisk)).ok());
  };
  make();
  for (int i = 0; i < 4; ++i) REQUIRE(application.Append(kPartition, 3000).ok());
  REQUIRE(FilesOf(history.disk(), kSegments, ".log").size() == 1);

  SECTION("the deleted topic's frames are still in the journal") {
    history.BlockErasure();
    REQUIRE(application.DeleteTopic(kPartition.topic).ok());
    make();
    REQUIRE(application.Append(kPartition, 3000).ok());
    REQUIRE(PositionsOf(history.disk().Contents(StagedHistory::kJournal), "ELJG").size() >= 7);
    const auto claim = [](Application* recovered) {
      CHECK(recovered->log()->recovery_report().records_replayed == 1);
      CHECK(recovered->MarksOf(kPartition).high_watermark == 1);
    };
    for (const auto& outcome : {NothingUnsynced, Everything}) {
      CHECK(history.CheckAfterCrash(Crash::kPowerLoss, outcome(history.disk()), claim) == "");
    }
  }
  SECTION("a power loss restores the deleted topic's files") {
    REQUIRE(application.Maintain(absl::Minutes(2)).ok());  // makes the files durable
    history.CrashBefore(
        [](const Call& call) {
          return call.name == "SyncDirectory" && call.path == "log/segments";
        },
        Crash::kPowerLoss, NothingUnsynced);
    CHECK_FALSE(application.DeleteTopic(kPartition.topic).ok());
    REQUIRE(history.crashed());
    history.StartAgain();
    REQUIRE(FilesOf(history.disk(), kSegments, ".log").size() == 1);
    history.BeforeEach([&](const Call&) {
      CHECK(history.CheckAfterCrash(Crash::kPowerLoss, NothingUnsynced(history.disk())) == "");
    });
    history.Recover();
    CHECK(history.log().ListTopics()->empty());
    CHECK(FilesOf(history.disk(), kSegments, "").empty());
    make();
    REQUIRE(application.Append(kPartition, 3000).ok());
    CHECK(history.CheckAfterCrash(Crash::kPowerLoss, NothingUnsynced(history.disk()),
                                  [](Application* recovered) {
                                    CHECK(recovered->MarksOf(kPartition).high_watermark == 1);
                                  }) == "");
  }
}

}  // namespace
}  // namespace eventlog::test
