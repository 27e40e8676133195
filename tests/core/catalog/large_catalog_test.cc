// Tests a catalog that is large enough for changes to be appended, on a disk with injected faults.
//
// All tests here cover [promise:whole-checkpoint].
#include <memory>
#include <string>
#include <vector>

#include "base/error.h"
#include "catalog/topic_catalog.h"
#include "eventlog/testing/fault_file_system.h"
#include "support/catch.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::internal {
namespace {

using test::SimulatedDisk;
using Survival = SimulatedDisk::Survival;
using Topics = std::vector<CatalogTopic>;

// Adds topics with long names, which quickly fill the reserved space.
absl::Status AddTopics(TopicCatalog* catalog, int count) {
  Topics drafts;
  for (int i = 0; i < count; ++i) {
    const std::string name = std::string(200, 'n') + std::to_string(catalog->next_topic_id() + i);
    catalog->Draft(name, {}, 1234, Random::System(), &drafts);
  }
  return catalog->Put(drafts);
}

absl::Status ChangeSomehow(TopicCatalog* catalog, int step) {
  const int32_t id = catalog->topics()[static_cast<std::size_t>(step)].id;
  if (step % 3 == 0) return AddTopics(catalog, 1 + step % 7);
  if (step % 3 == 1) return catalog->Remove(id);
  TopicConfig config;
  config.partitions = 2 + step;
  return catalog->Put({catalog->Altered(id, config).value()});
}

// Returns the topics that a writer finds during recovery.
Topics Recovered(FileSystem* files) {
  TopicCatalog catalog(files, "log");
  REQUIRE(catalog.Load().ToString() == "OK");
  REQUIRE(catalog.Settle().ok());
  return catalog.topics();
}

struct LargeCatalog {
  explicit LargeCatalog(int topics = 150) {
    REQUIRE(disk.CreateDirectory("log").ok());
    REQUIRE(disk.SyncDirectory(".").ok());
    REQUIRE(catalog.Create(Uuid::Generate(Random::System())).ok());
    REQUIRE(AddTopics(&catalog, topics).ok());
  }
  SimulatedDisk disk;
  FaultFileSystem files{&disk};
  TopicCatalog catalog{&files, "log"};
};

TEST_CASE("a change to a large catalog is atomic across a crash at any point",
          "[catalog][rule:R14]") {
  LargeCatalog large;
  std::vector<std::unique_ptr<SimulatedDisk>> killed;
  int renames = 0;
  large.files.Intercept([&](const FaultFileSystem::Call& call) {
    killed.push_back(large.disk.AfterKill());
    renames += call.name == "Rename" ? 1 : 0;
    return absl::OkStatus();
  });
  uint64_t seed = 0;
  for (int step = 0; step < 60; ++step) {
    const Topics before = large.catalog.topics();
    killed.clear();
    REQUIRE(ChangeSomehow(&large.catalog, step).ok());
    const Topics after = large.catalog.topics();
    for (const auto& disk : killed) {
      for (int cut = 0; cut < 4; ++cut) {
        const auto torn = disk->AfterPowerLoss(Survival::kSome, ++seed);
        TopicCatalog next(torn.get(), "log");
        REQUIRE(next.Load().ToString() == "OK");
        REQUIRE((next.topics() == before || next.topics() == after));
        REQUIRE((next.Settle().ok() && AddTopics(&next, 1).ok()));
        REQUIRE((Recovered(torn->AfterPowerLoss(Survival::kNothing, 0).get()) == next.topics()));
      }
      // The state that the next process recovers must survive power loss.
      REQUIRE(disk->SyncDirectory("log").ok());
      const Topics found = Recovered(disk.get());
      REQUIRE((Recovered(disk->AfterPowerLoss(Survival::kNothing, 0).get()) == found));
    }
    REQUIRE((Recovered(large.disk.AfterPowerLoss(Survival::kNothing, 0).get()) == after));
  }
  CHECK(renames > 0);  // the reserved space filled up
  CHECK(renames < 10);
}

TEST_CASE("a catalog change that recovery loads is made durable, even if its first fsync failed",
          "[catalog]") {
  LargeCatalog large;
  large.disk.FailNextSync(Survival::kNothing, 0);
  const absl::Status failed = AddTopics(&large.catalog, 1);
  CHECK_FALSE((failed.ok() || IsRefusal(failed)));
  CHECK(large.catalog.topics().size() == 150);
  CHECK(Recovered(&large.disk).size() == 151);
  CHECK(Recovered(large.disk.AfterPowerLoss(Survival::kNothing, 0).get()).size() == 151);
}

TEST_CASE("corruption of an acknowledged change to a large catalog is detected", "[catalog]") {
  LargeCatalog large;
  REQUIRE(AddTopics(&large.catalog, 1).ok());
  const auto disk = large.disk.AfterPowerLoss(Survival::kNothing, 0);
  const auto name = static_cast<int64_t>(disk->Contents("/log/catalog").rfind("nnn151"));
  disk->FlipBit("/log/catalog", 8 * name);
  CHECK(ReasonOf(TopicCatalog(disk.get(), "log").Load()) == ErrorReason::kCorruptData);
}

TEST_CASE("all topics of a large catalog can be deleted on a full disk", "[catalog]") {
  LargeCatalog large;
  large.disk.SetCapacity(large.disk.Bytes());
  absl::Status added;
  while (added.ok()) added = AddTopics(&large.catalog, 1);
  CHECK(IsDiskFull(added));
  CHECK((Recovered(large.disk.AfterKill().get()) == large.catalog.topics()));
  for (const CatalogTopic& topic : large.catalog.topics()) {
    large.disk.SetCapacity(large.disk.Bytes());
    REQUIRE(large.catalog.Remove(topic.id).ToString() == "OK");
  }
  CHECK(Recovered(&large.disk).empty());
}

TEST_CASE("the catalog file is replaced if appending a change fails with a full disk",
          "[catalog]") {
  LargeCatalog large;
  large.files.Intercept([](const FaultFileSystem::Call& call) {
    const bool is_in_place = call.name == "WriteAt" && call.path == "log/catalog";
    return is_in_place ? MakeError(ErrorReason::kDiskFull, "full") : absl::OkStatus();
  });
  REQUIRE(AddTopics(&large.catalog, 1).ok());
  CHECK(Recovered(&large.disk).size() == 151);
}

TEST_CASE("a catalog uses format version 3 only if it is large and no hand-over has begun",
          "[catalog]") {
  const auto version = [](const LargeCatalog& of) { return of.disk.Contents("/log/catalog")[4]; };
  CHECK(version(LargeCatalog(10)) == 1);
  LargeCatalog large;
  CHECK(version(large) == 3);
  REQUIRE(large.catalog.SetHandOver(HandOver::kBegun).ok());
  CHECK(version(large) == 2);
}

}  // namespace
}  // namespace eventlog::internal
