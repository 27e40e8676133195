// Tests a partition that another process writes, as a guest or a read-only log sees it.
#include <atomic>
#include <limits>
#include <thread>

#include "partition/external_writes.h"
#include "partition/segment_maintenance.h"
#include "segment/segment.h"
#include "support/catch.h"
#include "support/partition_fixture.h"

namespace eventlog::test {
namespace {

using internal::WrittenPartition;

TEST_CASE("a visible record stays readable while a guest learns of the new owner's recovery",
          "[partition]") {
  // The guest has seen one record. The recovery has put it into a batch with a second one.
  PartitionFixture fixture;
  const auto owner = fixture.Make(0);
  REQUIRE(fixture.Append(owner, {"seen"}).ok());
  const WrittenPartition before = {
      .leader_epoch = 1, .end_offset = 1, .frames = {*fixture.Frames(0).at(0)}};
  REQUIRE(fixture.Append(owner, {"not seen"}).ok());
  REQUIRE(owner->SealAll().ok());
  const auto segment = owner->segments().at(0);
  WrittenPartition after = {
      .segments = {{segment->name(), segment->next_offset(), segment->end_position()}},
      .leader_epoch = 2,
      .recovered_upto = std::numeric_limits<int64_t>::max()};
  // Many later records make the update long enough for a read to overlap it.
  for (int i = 0; i < 50; ++i) REQUIRE(fixture.Append(owner, Values(1000, 1)).ok());
  for (const auto* const frame : fixture.Frames(0)) after.frames.push_back(*frame);
  after.end_offset = owner->high_watermark();

  for (int round = 0; round < 20; ++round) {
    const auto guest = fixture.Make(0);
    guest->external().PublishWritten(before);
    std::atomic<bool> is_reading = false;
    absl::Status read;
    std::thread reader([&] {
      while (read.ok() && guest->high_watermark() == 1) {
        internal::FetchCursor cursor;
        std::vector<internal::StoredBatch> batches;
        read = guest->Read(0, 1 << 20, &cursor, &batches);
        is_reading = true;
      }
    });
    while (!is_reading) std::this_thread::yield();
    guest->external().PublishWritten(after);
    reader.join();
    REQUIRE(read.ToString() == "OK");
    CHECK(guest->high_watermark() == owner->high_watermark());
  }
}

TEST_CASE("a guest reads the records of a rolled segment from its file", "[partition]") {
  // An erasure or a compaction rewrites that file, but not the guest's copy of the records.
  PartitionFixture fixture;
  const auto owner = fixture.Make(0);
  REQUIRE(fixture.Append(owner, {"rolled"}).ok());
  REQUIRE(owner->maintenance().BeginSegment().ok());
  REQUIRE(fixture.Append(owner, {"in the tail"}).ok());
  const auto guest = fixture.Make(0);
  WrittenPartition written = {.leader_epoch = 1, .end_offset = 2};
  for (const auto* const frame : fixture.Frames(0)) written.frames.push_back(*frame);
  guest->external().PublishWritten(
      written);  // both records are now in one batch of the guest's tail

  for (const auto& segment : owner->segments()) {
    written.segments.push_back({segment->name(), segment->next_offset(), segment->end_position()});
  }
  guest->external().PublishWritten(written);
  internal::FetchCursor cursor;
  std::vector<internal::StoredBatch> batches;
  REQUIRE(guest->Read(0, 1 << 20, &cursor, &batches).ok());
  CHECK_FALSE(batches.at(0).stored.empty());
  CHECK(PartitionFixture::Read(guest.get()) == std::vector<std::string>{"rolled", "in the tail"});
}

TEST_CASE("a guest returns no cached record that a recovery has replaced", "[partition]") {
  PartitionFixture fixture;
  const auto guest = fixture.Make(0);
  int32_t leader_epoch = 0;
  for (const std::string value : {"old", "new"}) {
    const auto owner = fixture.Make(0, {}, {}, ++leader_epoch);
    REQUIRE(fixture.Append(owner, {value}).ok());
    REQUIRE(owner->SealAll().ok());
    const auto segment = owner->segments().at(0);
    guest->external().PublishWritten({.segments = {{segment->name(), 1, segment->end_position()}},
                                      .leader_epoch = leader_epoch,
                                      .end_offset = 1,
                                      .recovered_upto = 0});
    for (int read = 0; read < 3; ++read) {
      CHECK(PartitionFixture::Read(guest.get()) == std::vector{value});
    }
    REQUIRE(segment->Remove().ok());
  }
}

}  // namespace
}  // namespace eventlog::test
