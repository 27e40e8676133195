// Tests the read path of a segment: offsets, hints, timestamps and corruption.
#include <atomic>
#include <thread>

#include "base/error.h"
#include "core/segment/segment_fixture.h"
#include "segment/segment.h"
#include "support/catch.h"
#include "support/sealed_bytes.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

using internal::FileCache;
using internal::kSegmentHeaderBytes;
using internal::Segment;
using internal::StoredBatch;

// The offsets [first, last] of the batches that a read returns.
struct Span {
  int64_t first = -1;
  int64_t last = -1;
  friend bool operator==(const Span&, const Span&) = default;
};
Span ReadSpan(Segment* segment, int64_t offset, int64_t hint = -1, int64_t max_bytes = 1) {
  std::vector<StoredBatch> batches;
  const absl::Status status = segment->Read(offset, hint, max_bytes, &batches);
  REQUIRE(status.ok());
  if (batches.empty()) return {};
  return {batches.front().header.base_offset, batches.back().header.last_offset()};
}

TEST_CASE("Segment::Read returns the batch that contains each offset", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(200, 7, 100);
  const int kind = GENERATE(0, 1, 2);
  const auto segment = kind == 0 ? fixture.Create(batches) : fixture.Adopt(batches, kind == 1);
  for (int64_t offset = 0; offset < 1400; ++offset) {
    REQUIRE(ReadSpan(segment.get(), offset) == Span{offset / 7 * 7, offset / 7 * 7 + 6});
  }
  CHECK(ReadSpan(segment.get(), 1395, -1, 1 << 20) == Span{1393, 1399});
  CHECK(ReadSpan(segment.get(), 0, -1, 1 << 20) == Span{0, 1399});
  CHECK(ReadSpan(segment.get(), 1400) == Span{});
  CHECK(ReadSpan(segment.get(), 5000) == Span{});
}

TEST_CASE("Segment::Read appends to the caller's existing batches", "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Create(MakeCountedBatches(5, 10));
  std::vector<StoredBatch> batches;
  const int64_t second = Positions(MakeCountedBatches(5, 10))[1];
  for (const int64_t hint : {int64_t{-1}, int64_t{kSegmentHeaderBytes}, second, second + 1}) {
    batches.assign(1, StoredBatch{.header = {.base_offset = 777}});
    REQUIRE(segment->Read(15, hint, 1 << 20, &batches).ok());
    REQUIRE(batches.size() == 5);
    CHECK(batches[0].header.base_offset == 777);
    CHECK(batches[1].header.base_offset == 10);
  }
}

TEST_CASE("a wrong position hint never changes the result of Segment::Read", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(8, 3);
  const auto segment = fixture.Create(batches);
  for (int64_t hint = -1; hint < segment->end_position() + 200; ++hint) {
    for (const int64_t offset : {int64_t{0}, int64_t{10}, int64_t{23}}) {
      REQUIRE(ReadSpan(segment.get(), offset, hint) == Span{offset / 3 * 3, offset / 3 * 3 + 2});
    }
    REQUIRE(ReadSpan(segment.get(), 24, hint) == Span{});
  }
}

TEST_CASE("Segment::Read with a correct position hint needs one read call", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(1000, 10, 100);
  const auto segment = fixture.Adopt(batches, false);
  fixture.disk.ResetCounts();
  for (const std::size_t i : {std::size_t{0}, std::size_t{500}, std::size_t{900}}) {
    const auto first = static_cast<int64_t>(i) * 10;
    CHECK(ReadSpan(segment.get(), first + 5, Positions(batches)[i], 64 << 10).first == first);
  }
  CHECK(fixture.disk.Count("ReadAt") == 3);
}

TEST_CASE("Segment::Read without a hint needs at most two read calls in a large segment",
          "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Create(MakeCountedBatches(1000, 10, 100));
  REQUIRE(segment->end_position() > 1'000'000);
  for (int64_t offset = 9; offset < 10000; offset += 777) {
    fixture.disk.ResetCounts();
    CHECK(ReadSpan(segment.get(), offset, -1, 64 << 10).first == offset / 10 * 10);
    CHECK(fixture.disk.Count("ReadAt") <= 2);
  }
}

TEST_CASE("a failed Segment::Read returns no cached batches", "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Adopt(MakeCountedBatches(3, 10), /*sealed=*/true);
  internal::BatchCache cache(1 << 20);
  std::vector<internal::StoredBatch> batches;
  REQUIRE(segment->Read(0, internal::kSegmentHeaderBytes, 1, &batches, &cache).ok());
  REQUIRE(batches.size() == 1);
  REQUIRE(segment->Read(20, -1, 1, &batches).ok());  // now the index is in memory
  batches.clear();
  fixture.files.ForgetAll();
  REQUIRE(fixture.memory.Remove(fixture.path).ok());
  CHECK(absl::IsNotFound(segment->Read(20, -1, 1, &batches, &cache)));
  CHECK(batches.empty());
}

TEST_CASE("reading an offset in a gap returns the first batch after it", "[segment]") {
  SegmentFixture fixture;
  fixture.place.name = 0;
  const std::vector<SealedBatch> batches = {MakeCountedBatch(TestIdentity(), 5, 5),
                                            MakeCountedBatch(TestIdentity(), 50, 5),
                                            MakeCountedBatch(TestIdentity(), 60, 5)};
  const auto segment = fixture.Create(batches);
  for (const int64_t position : Positions(batches)) {
    for (const int64_t hint : {int64_t{-1}, position}) {
      CHECK(ReadSpan(segment.get(), 0, hint) == Span{5, 9});
      CHECK(ReadSpan(segment.get(), 10, hint) == Span{50, 54});
      CHECK(ReadSpan(segment.get(), 49, hint) == Span{50, 54});
      CHECK(ReadSpan(segment.get(), 55, hint) == Span{60, 64});
    }
  }
}

TEST_CASE("a flipped byte makes only its own batch unreadable", "[segment][promise:damage]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(5, 2, 5);
  const auto positions = Positions(batches);
  const int64_t end = fixture.WriteFile(batches);
  for (int64_t flipped = kSegmentHeaderBytes; flipped < end; ++flipped) {
    fixture.Flip(fixture.path, flipped);
    const auto segment = Segment::Adopt(&fixture.files, fixture.place, end, 10, false);
    for (std::size_t i = 0; i < batches.size(); ++i) {
      const bool damaged =
          flipped >= positions[i] && flipped < positions[i] + batches[i].header.batch_bytes();
      const auto offset = static_cast<int64_t>(2 * i + 1);
      for (const int64_t hint : {int64_t{-1}, positions[i]}) {
        std::vector<StoredBatch> read;
        const absl::Status status = segment->Read(offset, hint, 1, &read);
        REQUIRE(status.ok() == !damaged);
        if (!damaged) {
          REQUIRE(read.size() == 1);
          REQUIRE(Same(read[0], batches[i], positions[i]));
          continue;
        }
        REQUIRE(read.empty());
        REQUIRE(ReasonOf(status) == ErrorReason::kCorruptData);
        REQUIRE_THAT(Message(status), Catch::Contains(fixture.path) &&
                                          Catch::Contains(std::to_string(positions[i])));
      }
    }
    fixture.Flip(fixture.path, flipped);
  }
}

TEST_CASE("a batch that is overwritten with an earlier one is corrupt",
          "[segment][promise:damage]") {
  SegmentFixture fixture;
  auto batches = MakeCountedBatches(5, 2, 5);
  const auto overwritten = GENERATE(std::size_t{2}, std::size_t{4});
  batches[overwritten] = batches[0];
  const int64_t position = Positions(batches)[overwritten];
  const int64_t end = fixture.WriteFile(batches);
  const auto segment = Segment::Adopt(&fixture.files, fixture.place, end, 10, false);
  for (const int64_t hint : {int64_t{-1}, position}) {
    std::vector<StoredBatch> read;
    const absl::Status status =
        segment->Read(2 * static_cast<int64_t>(overwritten), hint, 1, &read);
    CHECK(read.empty());
    CHECK(ReasonOf(status) == ErrorReason::kCorruptData);
    CHECK_THAT(Message(status),
               Catch::Contains(fixture.path) && Catch::Contains(std::to_string(position)));
    CHECK(ReadSpan(segment.get(), 6, hint) == Span{6, 7});
  }
}

TEST_CASE("Segment::Read returns the valid batches before it reports corruption", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(5, 10);
  const auto segment = fixture.Adopt(batches, true);
  fixture.Flip(fixture.path, Positions(batches)[3] + 150);
  CHECK(ReadSpan(segment.get(), 3, -1, 1 << 20) == Span{0, 29});
  std::vector<StoredBatch> read;
  CHECK(ReasonOf(segment->Read(30, -1, 1 << 20, &read)) == ErrorReason::kCorruptData);
  CHECK(ReadSpan(segment.get(), 40, -1, 1 << 20) == Span{40, 49});
}

TEST_CASE("Segment::FindTimestamp returns the first record at or after the timestamp",
          "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(300, 7, 100);
  const auto segment =
      GENERATE(false, true) ? fixture.Create(batches) : fixture.Adopt(batches, true);
  CHECK(segment->MaxTimestamp().value() == 2099);
  for (int64_t timestamp_ms = -1; timestamp_ms < 2100; timestamp_ms += 13) {
    const auto found = segment->FindTimestamp(timestamp_ms, 0);
    REQUIRE(found.ok());
    REQUIRE(*found == std::max<int64_t>(timestamp_ms, 0));
  }
  CHECK(segment->FindTimestamp(2100, 0).value() == std::nullopt);
}

TEST_CASE("Segment::FindTimestamp returns the lowest matching offset for unordered timestamps",
          "[segment]") {
  SegmentFixture fixture;
  std::vector<SealedBatch> batches;
  std::vector<int64_t> timestamps_ms;
  for (int64_t base = 0; base < 2000; base += 5) {
    BatchSpec spec = {.base_offset = base};
    for (int64_t i = base; i < base + 5; ++i) {
      timestamps_ms.push_back((i * 7919) % 1009 + i / 4);
      spec.records.push_back({.value = std::string(80, 'v'), .timestamp_ms = timestamps_ms.back()});
    }
    batches.push_back(MakeBatch(TestIdentity(), spec));
  }
  for (const bool sealed : {false, true}) {
    const auto segment = fixture.Adopt(batches, sealed);
    for (int64_t wanted_ms = 0; wanted_ms < 1700; wanted_ms += 7) {
      std::optional<int64_t> first;
      for (std::size_t i = 0; i < timestamps_ms.size() && !first.has_value(); ++i) {
        if (timestamps_ms[i] >= wanted_ms) first = static_cast<int64_t>(i);
      }
      REQUIRE(segment->FindTimestamp(wanted_ms, 0).value() == first);
    }
  }
}

TEST_CASE("Segment::FindTimestamp handles offset gaps left by compaction", "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Create({MakeBatch(
      TestIdentity(), {.base_offset = 10,
                       .records = {{.value = "a", .timestamp_ms = 5, .offset_delta = 2},
                                   {.value = "b", .timestamp_ms = 9, .offset_delta = 7}}})});
  CHECK(segment->FindTimestamp(1, 0).value() == 12);
  CHECK(segment->FindTimestamp(6, 0).value() == 17);
}

TEST_CASE("Segment::FindTimestamp ignores matches before from_offset", "[segment]") {
  SegmentFixture fixture;
  std::vector<SealedBatch> batches = MakeCountedBatches(60, 10, 5000);  // more than one read
  batches.insert(
      batches.begin(),
      MakeBatch(TestIdentity(), {.records = {{.timestamp_ms = 9000}, {.timestamp_ms = 8000}}}));
  for (std::size_t i = 1; i < batches.size(); ++i) {
    batches[i] = MakeCountedBatch(TestIdentity(), static_cast<int64_t>(i) * 10, 10, 5000);
  }
  const auto segment =
      GENERATE(false, true) ? fixture.Create(batches) : fixture.Adopt(batches, true);
  CHECK(segment->FindTimestamp(9000, 0).value() == 0);
  CHECK(segment->FindTimestamp(8000, 1).value() == 1);
  CHECK(segment->FindTimestamp(9000, 1).value() == std::nullopt);
}

// The checksum is valid, but the records are malformed. A timestamp search decodes them.
TEST_CASE("Segment::FindTimestamp reports records that contradict their batch header as corrupt",
          "[segment]") {
  SegmentFixture fixture;
  SealedBatch batch =
      MakeBatch(TestIdentity(), {.records = {{.timestamp_ms = 1, .offset_delta = 5},
                                             {.timestamp_ms = 9, .offset_delta = 1}}});
  SECTION("an offset is out of range") {}
  SECTION("a length is wrong") {
    batch = MakeCountedBatch(TestIdentity(), 0, 2);
    batch.records[0] = static_cast<char>(batch.records[0] + 100);
    batch.bytes =
        internal::SealedBytes(&batch.header, batch.records, CompressionType::kNone, fixture.seed);
  }
  const auto segment = fixture.Adopt({batch}, true);
  const absl::Status status = segment->FindTimestamp(1, 0).status();
  CHECK(ReasonOf(status) == ErrorReason::kCorruptData);
  CHECK_THAT(Message(status), Catch::Contains(fixture.path));
}

TEST_CASE("an empty segment has no batch and no timestamp", "[segment]") {
  SegmentFixture fixture;
  const auto segment = GENERATE(false, true) ? fixture.Create({}) : fixture.Adopt({}, true);
  CHECK(ReadSpan(segment.get(), 0) == Span{});
  CHECK(ReadSpan(segment.get(), 3, kSegmentHeaderBytes) == Span{});
  CHECK(segment->MaxTimestamp().value() == INT64_MIN);
  CHECK(segment->FindTimestamp(0, 0).value() == std::nullopt);
}

TEST_CASE("a segment does not report an I/O error as corruption", "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Adopt(MakeCountedBatches(5, 10), true);
  fixture.disk.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "ReadAt" ? absl::InternalError("EIO") : absl::OkStatus();
  });
  std::vector<StoredBatch> read;
  CHECK(absl::IsInternal(segment->Read(12, -1, 1, &read)));
  CHECK(absl::IsInternal(segment->Read(12, kSegmentHeaderBytes, 1, &read)));
  CHECK(absl::IsInternal(segment->FindTimestamp(12, 0).status()));
  CHECK(absl::IsInternal(segment->MaxTimestamp().status()));
  fixture.disk.Heal();
  CHECK(ReadSpan(segment.get(), 12) == Span{10, 19});
}

// Tails a writer until `records` records were read. Returns whether all were at the right offsets.
bool FollowsTo(Segment* segment, int64_t records, bool with_hints) {
  int64_t offset = 0;
  int64_t hint = -1;
  while (offset < records) {
    std::vector<StoredBatch> batches;
    if (!segment->Read(offset, with_hints ? hint : -1, 8 << 10, &batches).ok()) return false;
    for (const StoredBatch& batch : batches) {
      if (batch.header.base_offset != offset) return false;
      offset = batch.header.next_offset();
      hint = batch.position + batch.header.batch_bytes();
    }
    if (offset == 0) continue;
    const auto max_timestamp_ms = segment->MaxTimestamp();
    if (!max_timestamp_ms.ok() || *max_timestamp_ms < offset - 1) return false;
    const auto found = segment->FindTimestamp(offset - 1, 0);
    if (!found.ok() || *found != offset - 1) return false;
  }
  return true;
}

TEST_CASE("segment readers concurrent with the writer see only complete batches", "[segment]") {
  const bool in_memory = GENERATE(true, false);
  const bool adopted = GENERATE(true, false);
  SegmentFixture fixture;
  const TempDir directory;
  FileCache posix_files(FileSystem::Posix(), 10, 10);
  if (!in_memory) fixture.place.partition_directory = directory.path();
  FileCache* const files = in_memory ? &fixture.files : &posix_files;
  auto segment = Segment::Create(files, fixture.place, 1, 0).value();
  const auto batches = MakeCountedBatches(400, 5, 100);
  if (adopted) {
    fixture.Append(segment.get(), batches[0]);
    segment = Segment::Adopt(files, fixture.place, segment->end_position(), 5, false);
  }
  std::atomic<int> failures = 0;
  std::vector<std::thread> readers;
  for (int i = 0; i < 3; ++i) {
    readers.emplace_back(
        [&, i] { failures += FollowsTo(segment.get(), 2000, i % 2 == 0) ? 0 : 1; });
  }
  for (std::size_t i = adopted ? 1 : 0; i < batches.size(); ++i) {
    fixture.Append(segment.get(), batches[i]);
  }
  for (std::thread& reader : readers) reader.join();
  CHECK(failures == 0);
}

}  // namespace
}  // namespace eventlog::test
