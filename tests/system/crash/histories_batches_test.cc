// Scripted crashes during sealing that random workloads rarely or never produce.
#include <algorithm>

#include "support/catch.h"
#include "system/crash/staged_history.h"

namespace eventlog::test {
namespace {

constexpr char kSegments[] = "log/segments/1-0";
constexpr char kSegment[] = "log/segments/1-0/00000000000000000000.log";
const TopicPartition kPartition = {"topic", 0};

std::size_t BytesOf(StagedHistory* history) {
  const auto described = history->log().DescribeTopic(kPartition.topic);
  REQUIRE(described.ok());
  return static_cast<std::size_t>(described->partitions[0].bytes);
}

// Appends one record in its own journal group, and seals it into its own batch.
void AppendAndSeal(StagedHistory* history) {
  REQUIRE(history->application().Append(kPartition, 1500).ok());
  REQUIRE(history->application().Maintain(absl::Seconds(15)).ok());
}

// A batch is sealed, a group is written, and the next batch is sealed. A power loss then keeps the
// second batch and drops the first.
TEST_CASE("if a power loss drops a batch but keeps the next one, recovery reports no data loss",
          "[crash][rule:R15]") {
  for (const Durability durability : {Durability::kDisk, Durability::kProcess}) {
    StagedHistory history;
    REQUIRE(history.application().CreateTopic(kPartition.topic, SmallTopic(durability)).ok());
    AppendAndSeal(&history);
    REQUIRE(history.application().Maintain(absl::Minutes(2)).ok());  // a checkpoint
    const std::size_t start = BytesOf(&history);
    AppendAndSeal(&history);
    const std::size_t middle = BytesOf(&history);
    AppendAndSeal(&history);
    const std::size_t end = BytesOf(&history);
    REQUIRE((start < middle && middle < end));

    const std::string sealed = history.disk().Contents(kSegment);
    const std::string journal = NothingUnsynced(history.disk())->Contents(StagedHistory::kJournal);
    const auto left = PowerLossWhere(history.disk(), [&](const SimulatedDisk& disk) {
      const std::string bytes = disk.Contents(kSegment);
      const bool first_lost =
          bytes.substr(start, middle - start) == std::string(middle - start, '\0');
      return first_lost &&
             bytes.substr(middle, end - middle) == sealed.substr(middle, end - middle) &&
             disk.Contents(StagedHistory::kJournal) == journal;
    });
    const int64_t kept = durability == Durability::kDisk ? 3 : 1;
    CHECK(
        history.CheckAfterCrash(Crash::kPowerLoss, left->AfterKill(), [&](Application* recovered) {
          CHECK(recovered->MarksOf(kPartition).high_watermark == kept);
        }) == "");
  }
}

// A bulk write follows a roll whose previous segment is not synced.
TEST_CASE("a bulk write that rolls the segment fsyncs the old segment before it is acknowledged",
          "[crash][rule:R10]") {
  StagedHistory history;
  Application& application = history.application();
  REQUIRE(application.CreateTopic(kPartition.topic, SmallTopic(Durability::kDisk)).ok());
  for (int i = 0; i < 3; ++i) REQUIRE(application.Append(kPartition, 20'000).ok());
  REQUIRE(application.Maintain(absl::Seconds(15)).ok());
  REQUIRE(FilesOf(history.disk(), kSegments, ".log").size() == 1);
  REQUIRE(FilesOf(*NothingUnsynced(history.disk()), kSegments, ".log").empty());

  REQUIRE(application.AppendAll(kPartition, 40, 8 << 10).ok());
  REQUIRE(PositionsOf(history.disk().Contents(StagedHistory::kJournal), "ELJG").size() ==
          4);  // the group written by Open and the three appends
  REQUIRE(FilesOf(history.disk(), kSegments, ".log").size() == 2);
  CHECK(history.CheckAfterCrash(Crash::kPowerLoss, NothingUnsynced(history.disk()),
                                [](Application* recovered) {
                                  CHECK(recovered->MarksOf(kPartition).high_watermark == 43);
                                }) == "");
}

// Journal frames overlap batches that an earlier recovery wrote with different boundaries.
TEST_CASE("journal replay resumes mid-frame if a killed recovery wrote only part of the frame",
          "[crash][rule:R5]") {
  StagedHistory history;
  Application& application = history.application();
  TopicOptions options = SmallTopic(Durability::kDisk);
  options.batch_bytes = 32 << 10;
  REQUIRE(application.CreateTopic(kPartition.topic, options).ok());
  constexpr int kRecords = 8;
  REQUIRE(application.AppendAll(kPartition, kRecords, 1500).ok());  // one frame
  options = {};
  options.batch_bytes = 1 << 10;
  REQUIRE(history.log().AlterTopic(kPartition.topic, options).ok());
  REQUIRE(FilesOf(history.disk(), kSegments, ".log").empty());

  history.CrashNow(Crash::kKill, history.disk().AfterKill());
  history.StartAgain();
  int64_t least_replayed = kRecords;
  history.BeforeEach([&](const Call&) {
    if (FilesOf(history.disk(), kSegments, ".log").empty()) return;
    const auto look = [&](Application* recovered) {
      const int64_t replayed = recovered->log()->recovery_report().records_replayed;
      if (replayed > 0) least_replayed = std::min(least_replayed, replayed);
    };
    CHECK(history.CheckAfterCrash(Crash::kPowerLoss,
                                  PowerLossKeepingAllIn(history.disk(), kSegments), look) == "");
    CHECK(history.CheckAfterCrash(Crash::kKill, history.disk().AfterKill(), look) == "");
  });
  history.Recover();
  CHECK(least_replayed < kRecords);
}

}  // namespace
}  // namespace eventlog::test
