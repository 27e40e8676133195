#include "segment/segment_scan.h"

#include "base/error.h"
#include "core/segment/segment_fixture.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

using internal::kSegmentHeaderBytes;
using internal::ReadSegmentHeader;
using internal::ScanResult;
using internal::ScanSegment;
using internal::StoredBatch;

constexpr int32_t kMaxEpoch = 5;

ScanResult Scan(SegmentFixture* fixture, bool allow_gaps = false) {
  return Must(ScanSegment(fixture->OpenFile().get(), "the/file", fixture->seed, kSegmentHeaderBytes,
                          0, kMaxEpoch, allow_gaps));
}

SealedBatch OfEpoch(int64_t base_offset, int32_t leader_epoch) {
  return MakeBatch(TestIdentity(), {.base_offset = base_offset,
                                    .records = {{.value = "v", .timestamp_ms = 1}},
                                    .leader_epoch = leader_epoch});
}

TEST_CASE("ReadSegmentHeader returns the partition identity and rejects a corrupt header",
          "[segment]") {
  SegmentFixture fixture;
  fixture.WriteFile({});
  const auto header = Must(ReadSegmentHeader(fixture.OpenFile().get()));
  CHECK(header.identity == fixture.place.identity);
  CHECK(header.created_ms == 1);
  fixture.Flip(fixture.path, 30);
  CHECK(ReasonOf(ReadSegmentHeader(fixture.OpenFile().get()).status()) ==
        ErrorReason::kCorruptData);
  fixture.WriteBytes("short");
  CHECK(ReasonOf(ReadSegmentHeader(fixture.OpenFile().get()).status()) ==
        ErrorReason::kCorruptData);
}

TEST_CASE("ScanSegment visits every batch and ends at zeros or the end of the file", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(20, 5, 50);
  for (const std::size_t zeros :
       {std::size_t{0}, std::size_t{1}, std::size_t{95}, std::size_t{96}, std::size_t{100000}}) {
    const int64_t end = fixture.WriteFile(batches, zeros);
    std::size_t visited = 0;
    const auto result =
        ScanSegment(fixture.OpenFile().get(), "f", fixture.seed, kSegmentHeaderBytes, 0, kMaxEpoch,
                    false, [&](const StoredBatch& batch) {
                      CHECK(Same(batch, batches.at(visited), Positions(batches)[visited]));
                      ++visited;
                      return absl::OkStatus();
                    });
    REQUIRE(result.ok());
    CHECK(visited == batches.size());
    CHECK(result->end_position == end);
    CHECK(result->next_offset == 100);
    CHECK(result->stopped.ok());
    CHECK_FALSE(result->newer_format);
  }
}

TEST_CASE("ScanSegment fetches many batches with one read call", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(2000, 10, 100);
  const int64_t end = fixture.WriteFile(batches);
  const auto file = fixture.OpenFile();
  const auto result =
      Must(ScanSegment(file.get(), "f", fixture.seed, kSegmentHeaderBytes, 0, kMaxEpoch, false));
  CHECK(result.end_position == end);
  constexpr int64_t kGrowingReads = 8;  // from 8 KiB to 1 MiB
  CHECK(fixture.disk.Count("ReadAt") <= kGrowingReads + end / (1 << 20) + 1);
}

TEST_CASE("ScanSegment starts at the given position", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(4, 5);
  const int64_t end = fixture.WriteFile(batches, 10);
  int visited = 0;
  const auto result =
      ScanSegment(fixture.OpenFile().get(), "f", fixture.seed, Positions(batches)[2], 10, kMaxEpoch,
                  false, [&](const StoredBatch&) {
                    ++visited;
                    return absl::OkStatus();
                  });
  REQUIRE(result.ok());
  CHECK(visited == 2);
  CHECK(result->end_position == end);
}

TEST_CASE("ScanSegment stops before a torn batch and reports its file and position", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(3, 5, 100);
  const int64_t end = fixture.WriteFile(batches);
  const int64_t last = Positions(batches)[2];
  // Skip the last byte: it is zero, so a batch without it is still intact if zeros follow.
  for (int64_t cut = last + 1; cut < end - 1; ++cut) {
    for (const bool zeros : {false, true}) {
      fixture.WriteFile(batches);
      const auto file = fixture.OpenFile();
      REQUIRE(file->Truncate(cut).ok());
      if (zeros) REQUIRE(file->Truncate(end + 4096).ok());
      const ScanResult result = Scan(&fixture);
      REQUIRE(result.end_position == last);
      REQUIRE(result.next_offset == 10);
      REQUIRE(ReasonOf(result.stopped) == ErrorReason::kCorruptData);
      REQUIRE_THAT(Message(result.stopped),
                   Catch::Contains("the/file") && Catch::Contains(std::to_string(last)));
    }
  }
}

TEST_CASE("ScanSegment stops at the first corrupt batch even if valid batches follow",
          "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(3, 3);
  const auto positions = Positions(batches);
  fixture.WriteFile(batches, 200);
  for (int64_t flipped = positions[1]; flipped < positions[2]; ++flipped) {
    fixture.Flip(fixture.path, flipped);
    const ScanResult result = Scan(&fixture);
    REQUIRE(result.end_position == positions[1]);
    REQUIRE(result.next_offset == 3);
    REQUIRE(ReasonOf(result.stopped) == ErrorReason::kCorruptData);
    REQUIRE_FALSE(result.newer_format);
    fixture.Flip(fixture.path, flipped);
  }
}

TEST_CASE("ScanSegment stops at a hole of zeros even if a valid batch follows", "[segment]") {
  SegmentFixture fixture;
  auto batches = MakeCountedBatches(3, 5);
  batches[1].bytes.assign(batches[1].bytes.size(), '\0');
  fixture.WriteFile(batches);
  const ScanResult result = Scan(&fixture);
  CHECK(result.end_position == Positions(batches)[1]);
  CHECK(result.next_offset == 5);
  CHECK(result.stopped.ok());
}

TEST_CASE("ScanSegment stops at an offset overlap, and at a gap unless gaps are allowed",
          "[segment]") {
  SegmentFixture fixture;
  const std::vector<SealedBatch> gap = {MakeCountedBatch(TestIdentity(), 0, 5),
                                        MakeCountedBatch(TestIdentity(), 6, 5)};
  const int64_t end = fixture.WriteFile(gap);
  ScanResult result = Scan(&fixture);
  CHECK(result.end_position == Positions(gap)[1]);
  CHECK(ReasonOf(result.stopped) == ErrorReason::kCorruptData);
  result = Scan(&fixture, true);
  CHECK(result.stopped.ok());
  CHECK(result.end_position == end);
  CHECK(result.next_offset == 11);

  const std::vector<SealedBatch> overlap = {MakeCountedBatch(TestIdentity(), 0, 5),
                                            MakeCountedBatch(TestIdentity(), 4, 5)};
  fixture.WriteFile(overlap);
  for (const bool allow_gaps : {false, true}) {
    result = Scan(&fixture, allow_gaps);
    CHECK(result.end_position == Positions(overlap)[1]);
    CHECK(result.next_offset == 5);
    CHECK(ReasonOf(result.stopped) == ErrorReason::kCorruptData);
  }
}

TEST_CASE("ScanSegment stops at a leader epoch above max_epoch", "[segment]") {
  SegmentFixture fixture;
  const std::vector<SealedBatch> batches = {OfEpoch(0, kMaxEpoch), OfEpoch(1, kMaxEpoch + 1)};
  fixture.WriteFile(batches);
  const ScanResult result = Scan(&fixture);
  CHECK(result.end_position == Positions(batches)[1]);
  CHECK_THAT(Message(result.stopped), Catch::Contains("epoch 6"));
}

TEST_CASE("ScanSegment distinguishes a newer format from corruption", "[segment]") {
  SegmentFixture fixture;
  auto batches = MakeCountedBatches(2, 5);
  batches[1].bytes = OfNewerVersion(batches[1].bytes, fixture.seed);
  fixture.WriteFile(batches);
  const ScanResult result = Scan(&fixture);
  CHECK(result.newer_format);
  CHECK(ReasonOf(result.stopped) == ErrorReason::kNewerFormat);
  CHECK(result.end_position == Positions(batches)[1]);
}

TEST_CASE("ScanSegment stops at the first error from its visitor", "[segment]") {
  SegmentFixture fixture;
  fixture.WriteFile(MakeCountedBatches(5, 5));
  int visited = 0;
  const auto stopped =
      ScanSegment(fixture.OpenFile().get(), "f", fixture.seed, kSegmentHeaderBytes, 0, kMaxEpoch,
                  false, [&](const StoredBatch&) {
                    return ++visited == 2 ? absl::CancelledError("enough") : absl::OkStatus();
                  });
  CHECK(absl::IsCancelled(stopped.status()));
  CHECK(visited == 2);
}

TEST_CASE("ScanSegment returns the error of any failed file system call", "[segment]") {
  SegmentFixture fixture;
  // Four calls: the file size, the batches, the trailing zeros, and the check that they are zeros.
  fixture.WriteFile(MakeCountedBatches(5, 5), 200);
  const auto file = fixture.OpenFile();
  const auto scan = [&] {
    fixture.disk.ResetCounts();
    return ScanSegment(file.get(), "f", fixture.seed, kSegmentHeaderBytes, 0, kMaxEpoch, false);
  };
  REQUIRE(scan().ok());
  const int64_t calls = fixture.disk.Count();
  CHECK(calls == 4);
  for (int64_t failed = 1; failed <= calls; ++failed) {
    fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
      return call.number == failed ? absl::InternalError("EIO") : absl::OkStatus();
    });
    CHECK(absl::IsInternal(scan().status()));
  }
  fixture.disk.FailAll("ReadAt", FaultFileSystem::Fault::kIoError);
  CHECK(absl::IsInternal(ReadSegmentHeader(file.get()).status()));
}

}  // namespace
}  // namespace eventlog::test
