
#include "format/segment_header.h"
#include "partition/segment_maintenance.h"
#include "support/catch.h"
#include "support/compaction.h"
#include "support/must.h"
#include "support/partition_fixture.h"

namespace eventlog::test {
namespace {

using internal::FetchCursor;
using internal::Partition;
using internal::Segment;
using internal::StoredBatch;
using Segments = std::vector<std::shared_ptr<Segment>>;

bool IsOdd(int64_t offset) { return offset % 2 == 1; }

// Five segments of ten records each; the last one is active. A value's first letter identifies its
// offset, and each record is one second later than the previous one.
struct ReplaceFixture : PartitionFixture {
  ReplaceFixture() {
    config.segment_bytes = 1000;
    partition = Make(0, config);
    for (int i = 0; i < 50; i += 10) {
      for (int j = i; j < i + 10; ++j) {
        EVENTLOG_ASSERT(Append(partition, Values(1, 60, j)).ok());
        clock.Advance(absl::Seconds(1));
      }
      EVENTLOG_ASSERT(partition->SealAll().ok());
    }
    Checkpoint();
  }

  internal::PartitionConfig config;
  std::shared_ptr<Partition> partition;
  internal::PartitionCheckpoint checkpoint;

  void Checkpoint() {
    checkpoint = *partition->maintenance().SyncForCheckpoint(0);
    partition->maintenance().NoteCheckpoint(checkpoint);
  }
  // Replaces these segments with one that omits the records at odd offsets.
  absl::Status Replace(const Segments& old) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto replacement, RewriteWithout(&files, old, IsOdd));
    return partition->maintenance().ReplaceSegments(old, replacement);
  }
  std::vector<std::string> FileNames() {
    std::vector<std::string> names = *memory.List(Name(0).directory);
    std::sort(names.begin(), names.end());
    return names;
  }
};

// Returns all values except those at odd offsets in [from, to).
std::vector<std::string> ValuesWithout(int from, int to) {
  std::vector<std::string> values;
  for (int i = 0; i < 50; ++i) {
    if (i < from || i >= to || !IsOdd(i)) values.push_back(Values(1, 60, i)[0]);
  }
  return values;
}

TEST_CASE("ReplaceSegments replaces consecutive segments with one compacted segment",
          "[partition]") {
  ReplaceFixture fixture;
  const Segments segments = fixture.partition->maintenance().ReplaceableSegments();
  REQUIRE(segments.size() == 4);
  REQUIRE(fixture.Replace({segments[1], segments[2]}).ok());
  CHECK(fixture.Read(fixture.partition.get()) == ValuesWithout(10, 30));
  const std::string stem = "00000000000000000010-00000000000000000030-1";
  CHECK(fixture.FileNames() ==
        std::vector<std::string>{"00000000000000000000.index", "00000000000000000000.log",
                                 "00000000000000000000.timeindex", stem + ".index", stem + ".log",
                                 stem + ".timeindex", "00000000000000000030.index",
                                 "00000000000000000030.log", "00000000000000000030.timeindex",
                                 "00000000000000000040.log"});
  const Segments now = fixture.partition->maintenance().ReplaceableSegments();
  REQUIRE(now.size() == 3);
  REQUIRE(fixture.Replace(now).ok());
  CHECK(fixture.Read(fixture.partition.get()) == ValuesWithout(0, 40));
  CHECK(fixture.FileNames().size() == 4);
}

TEST_CASE("a reader with a cursor continues after its segment is replaced", "[partition]") {
  ReplaceFixture fixture;
  const int64_t position = GENERATE(0, 5, 9, 10, 17, 30, 39);
  FetchCursor cursor;
  std::vector<StoredBatch> batches;
  for (int64_t offset = 0; offset < position; offset = batches.back().header.next_offset()) {
    REQUIRE(fixture.partition->Read(offset, 1, &cursor, &batches).ok());
  }
  REQUIRE(fixture.Replace(fixture.partition->maintenance().ReplaceableSegments()).ok());
  batches.clear();
  REQUIRE(fixture.partition->Read(position, 1, &cursor, &batches).ok());
  CHECK(batches.front().header.base_offset <= position);
  CHECK(batches.front().header.next_offset() > position);
}

TEST_CASE("a read retries in the new segment if the old one is replaced concurrently",
          "[partition]") {
  ReplaceFixture fixture;
  const Segments old = fixture.partition->maintenance().ReplaceableSegments();
  const auto replacement = Must(RewriteWithout(&fixture.files, old, IsOdd));
  internal::SegmentSet set(&fixture.files, {fixture.Name(0).directory, TestIdentity()});
  set.Adopt(fixture.partition->maintenance().retention_view().segments);
  // The second segment is replaced and removed just after a reader has chosen it.
  bool replaced = false;
  fixture.files.ForgetAll();
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) -> absl::Status {
    if (replaced || call.name != "OpenFile" || call.path != old[1]->path()) return absl::OkStatus();
    replaced = true;
    EVENTLOG_RETURN_IF_ERROR(set.Replace(old, replacement));
    return absl::NotFoundError("removed");
  });
  SECTION("by offset") {
    std::vector<StoredBatch> batches;
    REQUIRE(set.Read(14, -1, 1, &batches).ok());
    REQUIRE(batches.size() == 1);
    CHECK(batches[0].header.base_offset <= 14);
    CHECK(batches[0].header.next_offset() > 20);
  }
  SECTION("by time") {
    const int64_t timestamp_ms = absl::ToUnixMillis(fixture.clock.Now()) - 35'000;
    CHECK(set.FindTimestamp(timestamp_ms, 0).value() == 16);
  }
  CHECK(replaced);
}

TEST_CASE("a timestamp lookup is correct after segments are replaced", "[partition]") {
  ReplaceFixture fixture;
  const int64_t end_ms = absl::ToUnixMillis(fixture.clock.Now());
  const auto find = [&](int64_t offset) {
    return *fixture.partition->OffsetForTimestamp(end_ms - 50'000 + 1000 * offset);
  };
  CHECK(find(15) == 15);
  REQUIRE(fixture.Replace(fixture.partition->maintenance().ReplaceableSegments()).ok());
  CHECK(find(0) == 0);
  CHECK(find(15) == 16);
  CHECK(find(39) == 40);
  CHECK(find(50) == 50);
}

TEST_CASE("only segments older than the one that the checkpoint references can be replaced",
          "[partition][rule:R21]") {
  ReplaceFixture fixture;
  REQUIRE(fixture.Append(fixture.partition, Values(40, 60, 50)).ok());
  REQUIRE(fixture.partition->SealAll().ok());
  CHECK(fixture.partition->maintenance().ReplaceableSegments().size() == 4);
  fixture.Checkpoint();
  CHECK(fixture.partition->maintenance().ReplaceableSegments().size() > 4);
}

TEST_CASE("ReplaceSegments fails if retention has deleted one of the segments", "[partition]") {
  ReplaceFixture fixture;
  const Segments old = fixture.partition->maintenance().ReplaceableSegments();
  const auto replacement = Must(RewriteWithout(&fixture.files, old, IsOdd));
  fixture.partition->SetLogStart(10);
  REQUIRE(fixture.partition->maintenance().RemoveBelowLogStart().ok());
  const auto before = fixture.Read(fixture.partition.get(), 10);
  CHECK(absl::IsNotFound(fixture.partition->maintenance().ReplaceSegments(old, replacement)));
  CHECK(fixture.Read(fixture.partition.get(), 10) == before);
  for (const std::string& name : fixture.FileNames()) CHECK(name.find('-') == std::string::npos);
}

TEST_CASE("in ReplaceSegments, a failed rename changes nothing and a failed fsync poisons the log",
          "[partition]") {
  ReplaceFixture fixture;
  const Segments old = fixture.partition->maintenance().ReplaceableSegments();
  const auto replacement = Must(RewriteWithout(&fixture.files, old, IsOdd));
  SECTION("the rename is rejected") {
    fixture.disk.Intercept(DiskFullOn("Rename", ".log"));
    CHECK(internal::IsDiskFull(fixture.partition->maintenance().ReplaceSegments(old, replacement)));
    CHECK_FALSE(fixture.health.poisoned());
    for (const std::string& name : fixture.FileNames()) CHECK(name.find('-') == std::string::npos);
  }
  SECTION("the fsync fails") {
    fixture.disk.Intercept(DiskFullOn("SyncDirectory", ""));
    CHECK(ReasonOf(fixture.partition->maintenance().ReplaceSegments(old, replacement)) ==
          ErrorReason::kPoisoned);
  }
  fixture.disk.Heal();
  CHECK(fixture.Read(fixture.partition.get()) == ValuesWithout(0, 0));
}

TEST_CASE("recovery uses a replacement segment and removes the segments that it replaced",
          "[partition][rule:R21]") {
  ReplaceFixture fixture;
  const auto old_files = fixture.Snapshot(0);
  REQUIRE(fixture.Replace(fixture.partition->maintenance().ReplaceableSegments()).ok());
  fixture.partition = nullptr;
  const auto clean_files = fixture.FileNames();
  // Restore some of the old files.
  const int which = GENERATE(1, 2, 5, 8, 15);
  for (int i = 0; i < 4; ++i) {
    if ((which >> i & 1) == 0) continue;
    for (const std::string& path : {fixture.SegmentFile(0, 10 * i),
                                    internal::OffsetIndexPath(fixture.Name(0).directory, 10 * i)}) {
      fixture.WriteFile(path, 0, old_files.at(path.substr(path.rfind('/') + 1)));
    }
  }
  internal::PartitionRecoveryInput input = fixture.RecoveryInput(0, fixture.config);
  input.checkpoint = fixture.checkpoint;
  input.mode = GENERATE(RecoveryMode::kRefuse, RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  auto result = Must(internal::RecoverPartition(input));
  CHECK(result.notes.empty());
  CHECK(fixture.ReadRecovered(0, std::move(result), fixture.config) == ValuesWithout(0, 40));
  CHECK(fixture.FileNames() == clean_files);
}

}  // namespace
}  // namespace eventlog::test
