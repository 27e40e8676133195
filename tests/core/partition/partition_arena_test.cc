// Tests partitions with `process` durability, whose records go to the arena.
#include <thread>

#include "format/segment_header.h"
#include "journal/arena_reader.h"
#include "support/catch.h"
#include "support/mappable_temp_dir.h"
#include "support/partition_fixture.h"

namespace eventlog::test {
namespace {

using internal::Acknowledgement;
using internal::Partition;

constexpr std::size_t kTooLargeForAChunk = 70'000;

struct MappedFixture : PartitionFixture {
  MappedFixture() {
    mapped.Start(log_id, 1);
    arena = &mapped;
  }

  MappableTempDir directory;  // the arena cannot be mapped from an in-memory file system
  internal::Arena mapped{FileSystem::Posix(), directory.path()};
  internal::PartitionConfig config = Config(Acknowledgement::kProcess);

  int64_t CountCalls() {
    int64_t calls = 0;
    for (const char* call : {"OpenFile", "WriteAt", "Allocate", "SyncData", "SyncDirectory"}) {
      calls += disk.Count(call);
    }
    return calls;
  }
  // Recovers as after a kill, which preserves everything written to a file or the arena.
  std::vector<std::string> RecoveredWithArena(int32_t number) {
    auto input = RecoveryInput(number, config);
    internal::Checkpoint checkpoint;
    checkpoint.log_id = log_id;
    checkpoint.generation = 1;
    const auto contents = internal::ReadArena(FileSystem::Posix(), directory.path(), checkpoint);
    EVENTLOG_ASSERT(contents.ok());
    for (const auto& chunk : contents->frames) {
      if (chunk.partition == number) input.chunks.push_back(&chunk);
    }
    auto result = internal::RecoverPartition(input);
    EVENTLOG_ASSERT(result.ok());
    return ReadRecovered(number, *std::move(result), config);
  }
};

TEST_CASE("an arena record is visible immediately, without a file system call", "[partition]") {
  MappedFixture fixture;
  const auto partition = fixture.Make(0, fixture.config);
  REQUIRE(fixture.Append(partition, Values(1)).ok());
  fixture.disk.ResetCounts();
  for (int i = 1; i < 100; ++i) {
    const auto staged = fixture.StartAppend(partition, Values(1, 10, i));
    REQUIRE(staged.ok());
    CHECK(partition->IsAcknowledged(staged->appended));
    REQUIRE(fixture.Await(*staged).ok());
  }
  CHECK(fixture.CountCalls() == 0);
  CHECK(fixture.Read(partition.get()) == Values(100));
  CHECK(fixture.Frames(0).empty());
}

TEST_CASE("records that are only in the arena survive a kill", "[partition][rule:R18]") {
  MappedFixture fixture;
  const auto partition = fixture.Make(0, fixture.config);
  REQUIRE(fixture.Append(partition, Values(30)).ok());
  REQUIRE(partition->SealAll().ok());
  REQUIRE(fixture.Append(partition, Values(12, 10, 30)).ok());
  CHECK(fixture.Recovered(0, fixture.config) == Values(30));  // without the arena, 12 are lost
  CHECK(fixture.RecoveredWithArena(0) == Values(42));
}

TEST_CASE("full arena batches are written to the segment together", "[partition]") {
  MappedFixture fixture;
  const auto partition = fixture.Make(0, fixture.config);
  REQUIRE(fixture.Append(partition, Values(1, 1000)).ok());
  fixture.disk.ResetCounts();
  std::size_t count = 1;
  while (fixture.disk.Count("WriteAt") == 0) {
    REQUIRE(fixture.Append(partition, Values(1, 1000, static_cast<int>(count++))).ok());
  }
  CHECK(count > 190);  // 192 KiB
  CHECK(count < 270);
  CHECK(fixture.Read(partition.get()) == Values(static_cast<int>(count), 1000));
}

TEST_CASE("small arena batches share a segment that is no larger than batch_bytes", "[partition]") {
  MappedFixture fixture;
  fixture.config.segment_bytes = fixture.config.batch_bytes;
  const auto partition = fixture.Make(0, fixture.config);
  for (int i = 0; i < 20; ++i) {
    REQUIRE(fixture.Append(partition, Values(1, 10, i)).ok());
    REQUIRE(partition->SealAll().ok());
  }
  CHECK(partition->segments().size() == 1);
}

TEST_CASE("a record too large for an arena chunk bypasses the arena and stays in order",
          "[partition]") {
  MappedFixture fixture;
  const auto partition = fixture.Make(0, fixture.config);
  std::vector<std::string> expected;
  for (int i = 0; i < 10; ++i) {
    expected.emplace_back(i % 3 == 2 ? kTooLargeForAChunk : 100, static_cast<char>('a' + i));
    REQUIRE(fixture.Append(partition, {expected.back()}).ok());
  }
  CHECK(fixture.Read(partition.get()) == expected);
  CHECK(fixture.Frames(0).empty());  // it is written directly to the segment
  CHECK(fixture.RecoveredWithArena(0) == expected);
}

TEST_CASE("an arena append does not overtake a record that is waiting for the journal",
          "[partition]") {
  MappedFixture fixture;
  const auto partition = fixture.Make(0, fixture.config);
  REQUIRE(fixture.Append(partition, Values(1)).ok());
  const auto large = fixture.StartAppend(partition, {std::string(kTooLargeForAChunk, 'b')});
  const auto small = fixture.StartAppend(partition, {"c"});
  REQUIRE((large.ok() && small.ok()));
  CHECK_FALSE(partition->IsAcknowledged(small->appended));
  CHECK(partition->high_watermark() == 1);
  REQUIRE(fixture.Await(*large).ok());
  REQUIRE(fixture.Await(*small).ok());
  CHECK(partition->high_watermark() == 3);
  CHECK(fixture.RecoveredWithArena(0).size() == 3);
}

TEST_CASE("an append uses the journal instead of the arena if segment space cannot be reserved",
          "[partition]") {
  MappedFixture fixture;
  const auto partition = fixture.Make(0, fixture.config);
  fixture.disk.FailNext("Allocate", FaultFileSystem::Fault::kDiskFull);
  fixture.disk.FailNext("Allocate", FaultFileSystem::Fault::kDiskFull);
  REQUIRE(fixture.Append(partition, Values(1)).ok());
  CHECK(fixture.Frames(0).size() == 1);  // the journal's space is preallocated
  REQUIRE(fixture.Append(partition, Values(1, 10, 1)).ok());
  CHECK(fixture.Frames(0).size() == 1);
  CHECK(fixture.Read(partition.get()) == Values(2));
}

TEST_CASE("arena batches are not sealed while an atomic write to their partition is in progress",
          "[partition][rule:R7]") {
  MappedFixture fixture;
  fixture.config.batch_bytes = 1000;
  const auto partition = fixture.Make(0, fixture.config);
  for (int i = 0; i < 5; ++i) REQUIRE(fixture.Append(partition, Values(1, 600, i)).ok());
  bool held = false;
  REQUIRE(partition->HoldForAtomicWrite(true, &held).ok());
  REQUIRE(held);
  const int64_t before = partition->bytes();
  REQUIRE(partition->WriteClosedBatches(/*wait=*/true).ok());
  CHECK(partition->bytes() == before);
  partition->ReleaseHold();
  REQUIRE(partition->WriteClosedBatches(/*wait=*/true).ok());
  CHECK(partition->bytes() > before);
}

TEST_CASE("TryAppend declines if the batch is full, an atomic write runs or the log is poisoned",
          "[partition]") {
  MappedFixture fixture;
  const auto partition = fixture.Make(0, fixture.config);
  const auto try_append = [&](std::size_t bytes = 1) {
    const std::string value(bytes, 'v');
    const ProducerRecord record = {.value = value};
    internal::LogMoment now;
    return partition->TryAppend({&record, 1}, &now);
  };
  CHECK(try_append() == -1);
  REQUIRE(fixture.Append(partition, Values(1)).ok());
  CHECK(try_append() == 1);
  CHECK(partition->high_watermark() == 2);
  CHECK(try_append(internal::Arena::kLargeChunkBytes) == -1);
  bool held = false;
  REQUIRE(partition->HoldForAtomicWrite(true, &held).ok());
  CHECK(try_append() == -1);
  partition->ReleaseHold();
  CHECK(try_append() == 2);
  partition->CloseOpenBatch();
  CHECK(try_append() == -1);
  REQUIRE(fixture.Append(partition, Values(1)).ok());
  CHECK(try_append() == 4);
  static_cast<void>(
      fixture.health.Poison(internal::Health::Failure::kJournal, absl::InternalError("broken")));
  CHECK(try_append() == -1);
  CHECK(partition->high_watermark() == 5);
}

TEST_CASE("switching a partition to disk durability makes its existing records durable",
          "[partition]") {
  MappedFixture fixture;
  const auto partition = fixture.Make(0, fixture.config);
  REQUIRE(fixture.Append(partition, Values(3)).ok());
  REQUIRE(partition->SealAll().ok());
  REQUIRE(fixture.Append(partition, Values(2, 10, 3)).ok());
  fixture.config.acknowledgement = Acknowledgement::kDisk;
  REQUIRE(partition->SwitchToDisk(fixture.config).ok());
  REQUIRE(fixture.Append(partition, Values(1, 10, 5)).ok());
  fixture.memory.CutPower();
  CHECK(fixture.Recovered(0, fixture.config) == Values(6));
}

TEST_CASE("when no arena chunk is free, the partition with the oldest chunk releases it",
          "[partition]") {
  MappedFixture fixture;
  constexpr int kPartitions = 1200;  // more than there are chunks
  std::vector<std::shared_ptr<Partition>> partitions;
  for (int i = 0; i < kPartitions; ++i) {
    partitions.push_back(fixture.Make(i, fixture.config));
    REQUIRE(fixture.Append(partitions.back(), Values(1, 10, i)).ok());
  }
  CHECK(fixture.Frames(0).empty());
  CHECK(partitions.front()->bytes() > internal::kSegmentHeaderBytes);
  for (int i = 0; i < kPartitions; ++i) {
    CHECK(fixture.Read(partitions[static_cast<std::size_t>(i)].get()) == Values(1, 10, i));
  }
}

TEST_CASE("a reader that retains its batches does not keep arena chunks in use", "[partition]") {
  MappedFixture fixture;
  const auto partition = fixture.Make(0, fixture.config);
  constexpr int kTimes = 1200;  // more than there are chunks
  std::vector<internal::StoredBatch> kept;
  internal::FetchCursor cursor;
  for (int i = 0; i < kTimes; ++i) {
    REQUIRE(fixture.Append(partition, Values(1, 10, i)).ok());
    REQUIRE(partition->Read(i, 1 << 10, &cursor, &kept).ok());
    REQUIRE(partition->SealAll().ok());
  }
  CHECK(fixture.Frames(0).empty());
  for (int i = 0; i < kTimes; ++i) {
    CHECK(ValuesOf(kept[static_cast<std::size_t>(i)].records) == Values(1, 10, i));
  }
}

TEST_CASE("a reader concurrent with arena appends sees every record once and in order",
          "[partition]") {
  MappedFixture fixture;
  const auto partition = fixture.Make(0, fixture.config);
  constexpr int kRecords = 20'000;
  std::thread writer([&] {
    for (int i = 0; i < kRecords; ++i) {
      EVENTLOG_ASSERT(fixture.Append(partition, Values(1, 50, i)).ok());
    }
  });
  std::vector<std::string> seen;
  while (seen.size() < kRecords) {
    const auto more = fixture.Read(partition.get(), static_cast<int64_t>(seen.size()));
    seen.insert(seen.end(), more.begin(), more.end());
  }
  writer.join();
  CHECK((seen == Values(kRecords, 50)));
}

}  // namespace
}  // namespace eventlog::test
