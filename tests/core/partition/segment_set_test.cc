#include "partition/segment_set.h"

#include "format/segment_header.h"
#include "segment/segment.h"
#include "support/catch.h"
#include "support/partition_fixture.h"

namespace eventlog::test {
namespace {

using internal::PartitionConfig;
using internal::SegmentSet;

struct SetFixture : PartitionFixture {
  SegmentSet set{&files, {Name(0).directory, TestIdentity()}};
  PartitionConfig config;
  int64_t now_ms = 1000;
  int rolls = 0;

  absl::Status Append(int64_t base_offset, int32_t count, std::size_t value_bytes = 20) {
    const SealedBatch batch = MakeCountedBatch(TestIdentity(), base_offset, count, value_bytes);
    int64_t rolled_bytes = 0;
    EVENTLOG_RETURN_IF_ERROR(
        set.Reserve(batch.header.batch_bytes(), base_offset, now_ms, config, &rolled_bytes));
    rolls += rolled_bytes > 0 ? 1 : 0;
    const auto sealed = internal::AsSealedBatch(batch.header, batch.bytes);
    return set.Append({&sealed, 1});
  }
  std::vector<int64_t> Bases(int64_t offset, int64_t max_bytes = 1 << 20) {
    std::vector<internal::StoredBatch> batches;
    EVENTLOG_ASSERT(set.Read(offset, -1, max_bytes, &batches).ok());
    std::vector<int64_t> bases;
    for (const auto& batch : batches) bases.push_back(batch.header.base_offset);
    return bases;
  }
};

TEST_CASE("a SegmentSet has no file before its first batch", "[partition]") {
  SetFixture fixture;
  CHECK(fixture.Snapshot(0).empty());
  CHECK(fixture.Bases(0).empty());
  CHECK(fixture.set.bytes() == 0);
  CHECK_FALSE(fixture.set.unsynced());
  internal::PartitionCheckpoint entry;
  fixture.set.Describe(&entry);
  CHECK(entry.segment_base_offset == -1);
}

TEST_CASE("SegmentSet::Sync succeeds when a full disk has left the partition without any file",
          "[partition]") {
  SetFixture fixture;
  REQUIRE(fixture.Append(0, 3).ok());
  fixture.set.FinishBelow(3);
  REQUIRE(fixture.set.Sync().ok());
  REQUIRE(fixture.set.RemoveBelow(3).size() == 1);
  REQUIRE(fixture.set.DeleteRemoved().ok());
  fixture.disk.FailNext("OpenFile", FaultFileSystem::Fault::kDiskFull);
  CHECK(ReasonOf(fixture.set.EnsureSegmentFile()) == ErrorReason::kDiskFull);
  CHECK(fixture.set.Sync().ok());
}

TEST_CASE("EnsureSegmentFile creates a placeholder, which the first segment replaces",
          "[partition]") {
  SetFixture fixture;
  const std::string directory = fixture.Name(0).directory;
  fixture.disk.FailNext("OpenFile", FaultFileSystem::Fault::kDiskFull);
  CHECK(ReasonOf(fixture.set.EnsureSegmentFile()) == ErrorReason::kDiskFull);
  CHECK(absl::IsNotFound(fixture.memory.List(directory).status()));
  fixture.disk.FailNext("Allocate", FaultFileSystem::Fault::kDiskFull);
  REQUIRE(fixture.set.EnsureSegmentFile().ok());  // the journal may still have room
  REQUIRE(fixture.set.EnsureSegmentFile().ok());
  CHECK(fixture.memory.List(directory)->size() == 1);
  CHECK_FALSE(fixture.set.unsynced());
  CHECK(fixture.Bases(0).empty());

  fixture.disk.FailNext("OpenFile", FaultFileSystem::Fault::kDiskFull);
  CHECK_FALSE(fixture.Append(0, 10).ok());
  CHECK(fixture.memory.List(directory)->size() == 1);  // for the next attempt
  REQUIRE(fixture.Append(0, 10).ok());
  CHECK(fixture.memory.List(directory)->size() == 1);
  REQUIRE(fixture.set.EnsureSegmentFile().ok());
  CHECK(fixture.memory.List(directory)->size() == 1);
}

TEST_CASE("a segment that would grow beyond segment_bytes is rolled", "[partition]") {
  SetFixture fixture;
  fixture.config.segment_bytes = 2000;
  for (int64_t i = 0; i < 6; ++i) REQUIRE(fixture.Append(i * 10, 10, 60).ok());
  CHECK(fixture.rolls == 2);
  CHECK(fixture.Bases(0) == std::vector<int64_t>{0, 10});
  CHECK(fixture.Bases(25) == std::vector<int64_t>{20, 30});
  CHECK(fixture.Bases(59) == std::vector<int64_t>{50});
  CHECK(fixture.Bases(60).empty());
}

TEST_CASE("a batch larger than segment_bytes gets its own segment", "[partition]") {
  SetFixture fixture;
  fixture.config.segment_bytes = 1000;
  REQUIRE(fixture.Append(0, 1, 5000).ok());
  REQUIRE(fixture.Append(1, 1, 5000).ok());
  CHECK(fixture.rolls == 1);
}

TEST_CASE("a segment with a key index is rolled at kMaxKeyedOffsets offsets", "[partition]") {
  for (const bool has_keys : {false, true}) {
    SetFixture fixture;
    fixture.config.has_keys = has_keys;
    REQUIRE(fixture.Append(5, 1).ok());
    REQUIRE(fixture.Append(internal::kMaxKeyedOffsets + 4, 1).ok());
    CHECK(fixture.rolls == 0);
    REQUIRE(fixture.Append(internal::kMaxKeyedOffsets + 5, 1).ok());
    CHECK(fixture.rolls == (has_keys ? 1 : 0));
  }
}

TEST_CASE("a segment rolls after segment_ms, but IsDue is false for empty or recovered segments",
          "[partition]") {
  SetFixture fixture;
  fixture.config.segment_ms = 100;
  CHECK_FALSE(fixture.set.IsDue(fixture.now_ms, fixture.config));
  REQUIRE(fixture.Append(0, 1).ok());
  CHECK_FALSE(fixture.set.IsDue(fixture.now_ms + 99, fixture.config));
  CHECK(fixture.set.IsDue(fixture.now_ms + 100, fixture.config));
  fixture.set.Adopt(fixture.set.segments());
  CHECK_FALSE(fixture.set.IsDue(fixture.now_ms + 100, fixture.config));
  REQUIRE(fixture.Append(1, 1).ok());
  fixture.now_ms += 100;
  REQUIRE(fixture.Append(2, 1).ok());
  CHECK(fixture.rolls == 1);
}

TEST_CASE("SegmentSet::Sync covers rolled segments, the active segment and the directory",
          "[partition][rule:R10]") {
  SetFixture fixture;
  fixture.config.segment_bytes = 1000;
  for (int64_t i = 0; i < 4; ++i) REQUIRE(fixture.Append(i * 10, 10, 60).ok());
  CHECK(fixture.set.unsynced());
  REQUIRE(fixture.set.Sync().ok());
  CHECK_FALSE(fixture.set.unsynced());
  internal::PartitionCheckpoint entry;
  fixture.set.Describe(&entry);
  CHECK(entry.segment_base_offset == 30);
  CHECK(entry.end_offset == 40);
  const auto before = fixture.set.bytes();
  fixture.memory.CutPower();
  fixture.files.ForgetAll();
  CHECK(fixture.Bases(0) == std::vector<int64_t>{0});
  CHECK(fixture.Bases(30) == std::vector<int64_t>{30});
  CHECK(fixture.set.bytes() == before);
}

TEST_CASE("SegmentSet::Sync covers the batches appended since the previous sync", "[partition]") {
  SetFixture fixture;
  for (int64_t offset = 0; offset < 3; ++offset) {
    REQUIRE(fixture.Append(offset, 1).ok());
    CHECK(fixture.set.unsynced());
    REQUIRE(fixture.set.Sync().ok());
  }
  fixture.memory.CutPower();
  fixture.files.ForgetAll();
  CHECK(fixture.Bases(2) == std::vector<int64_t>{2});
}

TEST_CASE("an append to a SegmentSet on a full disk changes no file", "[partition]") {
  SetFixture fixture;
  fixture.config.segment_bytes = 1000;
  REQUIRE(fixture.Append(0, 10, 60).ok());
  const auto before = fixture.Snapshot(0);
  fixture.disk.Intercept(DiskFullOn("Allocate", "/segments/"));
  CHECK(internal::IsDiskFull(fixture.Append(10, 10, 60'000)));
  CHECK((fixture.Snapshot(0) == before));
  CHECK(fixture.set.segments().size() == 1);
  fixture.disk.Heal();
  REQUIRE(fixture.Append(10, 10, 60'000).ok());
  CHECK(fixture.Bases(10) == std::vector<int64_t>{10});
}

TEST_CASE("the active segment grows beyond segment_bytes while no new file can be created",
          "[partition]") {
  SetFixture fixture;
  fixture.config.segment_bytes = 1000;
  REQUIRE(fixture.Append(0, 10, 60).ok());
  fixture.disk.FailAll("OpenFile", FaultFileSystem::Fault::kDiskFull);
  REQUIRE(fixture.Append(10, 10, 60).ok());
  CHECK(fixture.set.segments().size() == 1);
  fixture.disk.Heal();
  REQUIRE(fixture.Append(20, 10, 60).ok());
  CHECK(fixture.set.segments().size() == 2);
  CHECK(fixture.Bases(0) == std::vector<int64_t>{0, 10});
}

TEST_CASE("a rolled segment that cannot be trimmed on a full disk is trimmed by a later sync",
          "[partition]") {
  SetFixture fixture;
  fixture.config.segment_bytes = 1000;
  for (int64_t i = 0; i < 2; ++i) REQUIRE(fixture.Append(i * 10, 10, 60).ok());
  const auto finished = fixture.set.segments().front();
  const auto file = fixture.files.Open(finished->path());
  fixture.disk.FailAll("Truncate", FaultFileSystem::Fault::kDiskFull);
  REQUIRE(fixture.set.Sync().ok());
  CHECK(internal::IsDiskFull(fixture.set.SyncAndTrim()));
  fixture.disk.Heal();
  REQUIRE(fixture.set.SyncAndTrim().ok());
  CHECK_FALSE(fixture.set.unsynced());
  CHECK((*file)->Size().value() == finished->end_position());
}

TEST_CASE("reading an offset in a gap between segments returns no batches", "[partition]") {
  SetFixture fixture;
  REQUIRE(fixture.Append(5, 5).ok());
  fixture.set.Roll();
  REQUIRE(fixture.Append(20, 5).ok());
  std::vector<internal::StoredBatch> batches;
  REQUIRE(fixture.set.Read(12, -1, 1000, &batches).ok());
  CHECK(batches.empty());
  REQUIRE(fixture.set.Read(3, -1, 1000, &batches).ok());
  CHECK(batches.empty());
}

TEST_CASE("an offset gap between batches is reported as corruption", "[partition]") {
  SetFixture fixture;
  REQUIRE(fixture.Append(5, 5).ok());
  REQUIRE(fixture.Append(20, 5).ok());
  std::vector<internal::StoredBatch> batches;
  CHECK(ReasonOf(fixture.set.Read(12, -1, 1000, &batches)) == ErrorReason::kCorruptData);
  CHECK(batches.empty());
  REQUIRE(fixture.set.Read(5, -1, 1000, &batches).ok());  // the valid batch is returned first
  CHECK(batches.size() == 1);
}

TEST_CASE("a batch overwritten with one from another segment is reported as corruption",
          "[partition]") {
  SetFixture fixture;
  REQUIRE(fixture.Append(5, 5).ok());
  fixture.set.Roll();
  REQUIRE(fixture.Append(10, 5).ok());
  const SealedBatch strange = MakeCountedBatch(TestIdentity(), 5, 5);
  const auto file = fixture.files.Open(fixture.set.segments().back()->path());
  REQUIRE((*file)->WriteAt(internal::kSegmentHeaderBytes, {strange.bytes}).ok());
  std::vector<internal::StoredBatch> batches;
  const absl::Status read = fixture.set.Read(10, -1, 1000, &batches);
  CHECK(ReasonOf(read) == ErrorReason::kCorruptData);
  CHECK_THAT(std::string(read.message()),
             Catch::Contains("last offset is 9, expected it to contain offset 10"));
  CHECK(batches.empty());
}

TEST_CASE("SegmentSet::Remove deletes all files and the directory", "[partition]") {
  SetFixture fixture;
  fixture.config.segment_bytes = 1000;
  for (int64_t i = 0; i < 4; ++i) REQUIRE(fixture.Append(i * 10, 10, 60).ok());
  REQUIRE(fixture.set.Sync().ok());
  bool sync_failed = true;
  REQUIRE(fixture.set.Remove(&sync_failed).ok());
  CHECK_FALSE(sync_failed);
  CHECK(absl::IsNotFound(fixture.memory.List(fixture.Name(0).directory).status()));
  CHECK(fixture.set.segments().empty());
  REQUIRE(fixture.set.Remove(&sync_failed).ok());
}

TEST_CASE("SegmentSet::FindTimestamp returns the match in the first segment that has one",
          "[partition]") {
  SetFixture fixture;
  fixture.config.segment_bytes = 1000;
  for (int64_t i = 0; i < 4; ++i) REQUIRE(fixture.Append(i * 10, 10, 60).ok());
  CHECK(fixture.set.FindTimestamp(17, 0).value() == 17);
  CHECK(fixture.set.FindTimestamp(39, 0).value() == 39);
  CHECK_FALSE(fixture.set.FindTimestamp(40, 0).value().has_value());
}

TEST_CASE("SegmentSet::Trim removes preallocated space from the active segment", "[partition]") {
  SetFixture fixture;
  REQUIRE(fixture.set.Trim().ok());
  REQUIRE(fixture.Append(0, 10).ok());
  REQUIRE(fixture.set.Trim().ok());
  CHECK(static_cast<int64_t>(fixture.Bytes(fixture.SegmentFile(0, 0)).size()) ==
        fixture.set.bytes());
  CHECK(fixture.set.unsynced());
  REQUIRE(fixture.Append(10, 10).ok());
  CHECK(fixture.Bases(10) == std::vector<int64_t>{10});
}

TEST_CASE("a rolled segment is trimmed by SyncAndTrim, not by the append that rolls it",
          "[partition]") {
  SetFixture fixture;
  fixture.config.segment_bytes = 1000;
  REQUIRE(fixture.Append(0, 10, 60).ok());
  fixture.disk.ResetCounts();
  REQUIRE(fixture.Append(10, 10, 60).ok());
  REQUIRE(fixture.set.segments().size() == 2);
  CHECK(fixture.disk.Count("Truncate") == 0);
  CHECK(fixture.disk.Count("SyncDirectory") == 0);
  REQUIRE(fixture.set.SyncAndTrim().ok());
  CHECK(static_cast<int64_t>(fixture.Bytes(fixture.SegmentFile(0, 0)).size()) ==
        fixture.set.segments().front()->end_position());
  fixture.disk.ResetCounts();
  REQUIRE(fixture.set.Sync().ok());
  CHECK(fixture.disk.Count("Truncate") == 0);
}

TEST_CASE("after recovery, a segment's age for rolling is computed from the time in its header",
          "[partition]") {
  SetFixture fixture;
  fixture.config.segment_ms = 100;
  REQUIRE(fixture.Append(0, 1).ok());
  REQUIRE(fixture.set.Sync().ok());
  const auto adopt = [&] {
    const int64_t end = fixture.set.segments().front()->end_position();
    fixture.set.Adopt({internal::Segment::Adopt(
        &fixture.files, {fixture.Name(0).directory, TestIdentity(), 0}, end, 1, false)});
  };
  adopt();
  SECTION("it rolls with the first batch after segment_ms") {
    fixture.now_ms += 100;
    REQUIRE(fixture.Append(1, 1).ok());
    CHECK(fixture.rolls == 1);
  }
  SECTION("it does not roll earlier") {
    fixture.now_ms += 99;
    REQUIRE(fixture.Append(1, 1).ok());
    CHECK(fixture.rolls == 0);
    CHECK(fixture.set.IsDue(fixture.now_ms + 1, fixture.config));
  }
  SECTION("a creation time in the future counts as now") {
    fixture.now_ms -= 500;
    REQUIRE(fixture.Append(1, 1).ok());
    CHECK_FALSE(fixture.set.IsDue(fixture.now_ms + 99, fixture.config));
    CHECK(fixture.set.IsDue(fixture.now_ms + 100, fixture.config));
  }
  SECTION("the age counts from now if the header is corrupt") {
    fixture.WriteFile(fixture.SegmentFile(0, 0), 40, "x");
    fixture.now_ms += 1000;
    REQUIRE(fixture.Append(1, 1).ok());
    CHECK(fixture.rolls == 0);
    CHECK(fixture.set.IsDue(fixture.now_ms + 100, fixture.config));
  }
}

TEST_CASE("a removed segment is neither synced nor indexed afterwards", "[partition]") {
  SetFixture fixture;
  fixture.config.segment_bytes = 1000;
  for (int64_t i = 0; i < 3; ++i) REQUIRE(fixture.Append(i, 1, 900).ok());
  CHECK(fixture.set.RemoveBelow(2).size() == 2);
  CHECK(fixture.set.RemoveBelow(2).empty());
  REQUIRE(fixture.set.DeleteRemoved().ok());
  CHECK(fixture.set.unsynced());
  REQUIRE(fixture.set.SyncAndTrim().ok());
  CHECK(fixture.Snapshot(0).size() == 1);
  fixture.memory.CutPower();
  CHECK(fixture.Snapshot(0).size() == 1);
}

TEST_CASE("a leftover temporary file does not prevent removing a partition's directory",
          "[partition]") {
  SetFixture fixture;
  REQUIRE(fixture.Append(0, 1).ok());
  fixture.WriteFile(fixture.SegmentFile(0, 0) + ".tmp", 0, "half");
  bool sync_failed = true;
  fixture.disk.FailNext("List", FaultFileSystem::Fault::kTooManyOpenFiles);
  CHECK(absl::IsResourceExhausted(fixture.set.Remove(&sync_failed)));  // the cause, not "not empty"
  REQUIRE(fixture.set.Remove(&sync_failed).ok());
  CHECK(absl::IsNotFound(fixture.memory.List(fixture.Name(0).directory).status()));
}

}  // namespace
}  // namespace eventlog::test
