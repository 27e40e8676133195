// Tests the write path of a segment: space reservation, appends, sealing, removal and index
// rebuilds.
#include "segment/segment.h"

#include "base/error.h"
#include "core/segment/segment_fixture.h"
#include "segment/segment_scan.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

using internal::kSegmentHeaderBytes;
using internal::OffsetIndexPath;
using internal::Segment;
using internal::StoredBatch;
using internal::TimeIndexPath;

absl::Status FullDisk(const FaultFileSystem::Call& call) {
  return call.name == "Allocate" ? internal::MakeError(ErrorReason::kDiskFull, "full")
                                 : absl::OkStatus();
}

int64_t FirstOffsetRead(Segment* segment, int64_t offset) {
  std::vector<StoredBatch> batches;
  REQUIRE(segment->Read(offset, -1, 1, &batches).ok());
  return batches.empty() ? -1 : batches[0].header.base_offset;
}

TEST_CASE("a new segment has its header and room for the first batch", "[segment]") {
  SegmentFixture fixture;
  fixture.place.name = 30;
  for (const auto& [first_bytes, file_bytes] : {std::pair<int64_t, int64_t>{0, 4 << 10},
                                                {65480, 64 << 10},
                                                {65481, 128 << 10},
                                                {10 << 20, 16 << 20},
                                                {20 << 20, (20 << 20) + kSegmentHeaderBytes}}) {
    const auto segment = Must(Segment::Create(&fixture.files, fixture.place, 1234, first_bytes));
    CHECK((segment)->path() == internal::SegmentPath("/p", 30));
    CHECK((segment)->base_offset() == 30);
    CHECK((segment)->next_offset() == 30);
    CHECK((segment)->end_position() == kSegmentHeaderBytes);
    const auto file = fixture.OpenFile((segment)->path());
    CHECK(file->Size().value() == file_bytes);
    const auto header = Must(internal::ReadSegmentHeader(file.get()));
    CHECK(header == internal::SegmentHeader{fixture.place.identity, 30, 1234});
    CHECK(fixture.files.IsDirty((segment)->path()));
    REQUIRE((segment)->Remove().ok());
  }
}

TEST_CASE("Segment::Create fails if the file already exists", "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Create(MakeCountedBatches(1, 5));
  CHECK(absl::IsAlreadyExists(Segment::Create(&fixture.files, fixture.place, 1, 0).status()));
  CHECK(FirstOffsetRead(segment.get(), 3) == 0);
}

TEST_CASE("Segment::Create on a full disk leaves no file", "[segment]") {
  SegmentFixture fixture;
  fixture.disk.Intercept(FullDisk);
  const auto segment = Segment::Create(&fixture.files, fixture.place, 1, 0);
  CHECK(ReasonOf(segment.status()) == ErrorReason::kDiskFull);
  CHECK_FALSE(fixture.Exists(fixture.path));
  CHECK(fixture.files.open_files() == 0);
  fixture.disk.Heal();
  CHECK(Segment::Create(&fixture.files, fixture.place, 1, 0).ok());
}

TEST_CASE("Segment::Reserve on a full disk changes nothing", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(2, 10);
  const auto segment =
      GENERATE(false, true) ? fixture.Create({batches[0]}) : fixture.Adopt({batches[0]}, false);
  const int64_t end = segment->end_position();
  fixture.disk.Intercept(FullDisk);
  for (int i = 0; i < 2; ++i) {
    const absl::Status status = segment->Reserve(200 << 10);
    CHECK(ReasonOf(status) == ErrorReason::kDiskFull);
    CHECK(absl::IsResourceExhausted(status));
  }
  CHECK(segment->end_position() == end);
  CHECK(segment->next_offset() == 10);
  CHECK(FirstOffsetRead(segment.get(), 3) == 0);
  fixture.disk.Heal();
  fixture.Append(segment.get(), batches[1]);
  CHECK(FirstOffsetRead(segment.get(), 13) == 10);
}

TEST_CASE("a segment allocates only the bytes it needs if preallocating more hits a full disk",
          "[segment]") {
  SegmentFixture fixture;
  fixture.disk.FailNext("Allocate", FaultFileSystem::Fault::kDiskFull);
  const auto segment = Must(Segment::Create(&fixture.files, fixture.place, 1, 500));
  CHECK(fixture.OpenFile()->Size().value() == kSegmentHeaderBytes + 500);
  fixture.disk.FailNext("Allocate", FaultFileSystem::Fault::kDiskFull);
  REQUIRE((segment)->Reserve(700).ok());
  CHECK(fixture.OpenFile()->Size().value() == kSegmentHeaderBytes + 700);
  REQUIRE((segment)->Reserve(701).ok());
  CHECK(fixture.OpenFile()->Size().value() > 4 << 10);
}

TEST_CASE("Segment::Reserve does not allocate space that is already reserved", "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Create({});
  fixture.disk.ResetCounts();
  REQUIRE(segment->Reserve((4 << 10) - kSegmentHeaderBytes).ok());
  CHECK(fixture.disk.Count("Allocate") == 0);
  REQUIRE(segment->Reserve(4 << 10).ok());
  CHECK(fixture.disk.Count("Allocate") == 1);
  CHECK(fixture.OpenFile()->Size().value() == 8 << 10);
}

TEST_CASE("segment preallocation steps double up to 16 MiB", "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Create({});
  const auto file = fixture.OpenFile();
  int64_t size = 4 << 10;
  while (size < 80 << 20) {
    REQUIRE(segment->Reserve(size).ok());  // exceeds the file by the header size
    const int64_t step = file->Size().value() - size;
    REQUIRE(step == std::min<int64_t>(size, 16 << 20));
    size += step;
  }
  REQUIRE(segment->Reserve(size + (30 << 20)).ok());
  CHECK(file->Size().value() == size + (30 << 20) + kSegmentHeaderBytes);
}

TEST_CASE("a segment opened from an existing file treats the whole file size as preallocated",
          "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(2, 10);
  int64_t end = fixture.WriteFile({batches[0]}, 100000);
  auto segment = Segment::Adopt(&fixture.files, fixture.place, end, 10, false);
  fixture.disk.ResetCounts();
  REQUIRE(segment->Reserve(100000).ok());
  CHECK(fixture.disk.Count("Allocate") == 0);
  REQUIRE(segment->Reserve(100001).ok());
  CHECK(fixture.disk.Count("Allocate") == 1);

  end = fixture.WriteFile({batches[0]});
  segment = Segment::Adopt(&fixture.files, fixture.place, end + 1, 10, false);
  CHECK(ReasonOf(segment->Reserve(1)) == ErrorReason::kCorruptData);
}

TEST_CASE("Segment::Adopt does not access the segment's file", "[segment]") {
  SegmentFixture fixture;
  const int64_t end = fixture.WriteFile(MakeCountedBatches(2, 10));
  fixture.disk.ResetCounts();
  const auto segment = Segment::Adopt(&fixture.files, fixture.place, end, 20, true);
  CHECK(segment->end_position() == end);
  CHECK(segment->next_offset() == 20);
  CHECK(fixture.disk.Count("OpenFile") == 0);
}

TEST_CASE("Segment::CreatedMs rejects the header of another segment", "[segment]") {
  SegmentFixture fixture;
  const auto age = [&] {
    return internal::Segment::Adopt(&fixture.files, fixture.place, internal::kSegmentHeaderBytes, 0,
                                    true)
        ->CreatedMs();
  };
  internal::SegmentHeader header = {fixture.place.identity, 0, 5};
  fixture.WriteBytes(internal::EncodeSegmentHeader(header));
  CHECK(age().value() == 5);
  if (GENERATE(true, false)) {
    header.base_offset = 7;
  } else {
    ++header.identity.partition;
  }
  fixture.WriteBytes(internal::EncodeSegmentHeader(header));
  CHECK(ReasonOf(age().status()) == ErrorReason::kCorruptData);
}

TEST_CASE("a segment is dirty until it is synced, and its batches then survive a power loss",
          "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(4, 10);
  const auto segment = fixture.Create({batches[0], batches[1], batches[2]});
  REQUIRE(fixture.memory.SyncDirectory("/").ok());
  REQUIRE(fixture.memory.SyncDirectory("/p").ok());
  CHECK(fixture.files.IsDirty(fixture.path));
  REQUIRE(segment->Sync().ok());
  CHECK_FALSE(fixture.files.IsDirty(fixture.path));
  fixture.disk.ResetCounts();
  REQUIRE(segment->Sync().ok());
  CHECK(fixture.disk.Count("SyncData") == 0);
  fixture.Append(segment.get(), batches[3]);  // into already reserved space
  CHECK(fixture.disk.Count("Allocate") == 0);
  CHECK(fixture.files.IsDirty(fixture.path));
  REQUIRE(segment->Sync().ok());
  fixture.files.ForgetAll();
  fixture.memory.CutPower();
  CHECK(FirstOffsetRead(segment.get(), 25) == 20);
  CHECK(FirstOffsetRead(segment.get(), 35) == 30);
}

TEST_CASE("a failed segment write exposes no batches to readers", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(2, 10);
  const auto segment = fixture.Create({batches[0]});
  const int64_t end = segment->end_position();
  REQUIRE(segment->Reserve(batches[1].header.batch_bytes()).ok());
  fixture.disk.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "WriteAt" ? absl::InternalError("EIO") : absl::OkStatus();
  });
  const auto second = internal::AsSealedBatch(batches[1].header, batches[1].bytes);
  CHECK(absl::IsInternal(segment->Append({&second, 1})));
  CHECK(segment->end_position() == end);
  CHECK(FirstOffsetRead(segment.get(), 10) == -1);
}

TEST_CASE("a segment write that fails on a full disk leaves no batch for recovery to find",
          "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(3, 10);
  const int64_t end = fixture.WriteFile({batches[0]});
  // The failed write has left either its whole first batch or only a part of it.
  const bool whole = GENERATE(true, false);
  const auto left = whole ? batches[1].bytes : batches[1].bytes.substr(0, 100);
  auto file = fixture.OpenFile();
  REQUIRE(file->WriteAt(end, {left}).ok());
  REQUIRE(file->SyncData().ok());
  const auto segment = Segment::Adopt(&fixture.files, fixture.place, end, 10, false);
  REQUIRE(segment->Reserve(2 * batches[1].header.batch_bytes()).ok());
  fixture.disk.ResetCounts();
  fixture.disk.FailNext("WriteAt", FaultFileSystem::Fault::kDiskFull);
  const internal::SealedBatch refused[] = {
      internal::AsSealedBatch(batches[1].header, batches[1].bytes),
      internal::AsSealedBatch(batches[2].header, batches[2].bytes)};
  CHECK(ReasonOf(segment->Append(refused)) == ErrorReason::kDiskFull);
  CHECK(segment->end_position() == end);
  if (whole) CHECK(file->Size().value() == end);
  CHECK((fixture.disk.Count("SyncData") > 0) == whole);

  fixture.Append(segment.get(), batches[1]);
  CHECK(FirstOffsetRead(segment.get(), 15) == 10);
}

TEST_CASE("Segment::Trim removes preallocated space, and Reserve allocates it again", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(2, 10);
  const auto segment = fixture.Create({batches[0]});
  REQUIRE(segment->Sync().ok());
  REQUIRE(segment->Trim().ok());
  CHECK(fixture.OpenFile()->Size().value() == segment->end_position());
  CHECK(fixture.files.IsDirty(fixture.path));
  fixture.Append(segment.get(), batches[1]);
  CHECK(FirstOffsetRead(segment.get(), 15) == 10);
}

TEST_CASE("Segment::Seal writes index files that are used when the segment is opened again",
          "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(500, 10, 100);
  const auto segment =
      GENERATE(false, true) ? fixture.Create(batches) : fixture.Adopt(batches, false);
  REQUIRE(segment->Trim().ok());
  segment->Seal();
  REQUIRE(fixture.Exists(OffsetIndexPath("/p", 0)));
  REQUIRE(fixture.Exists(TimeIndexPath("/p", 0)));
  const auto adopted =
      Segment::Adopt(&fixture.files, fixture.place, segment->end_position(), 5000, true);
  fixture.disk.ResetCounts();
  CHECK(FirstOffsetRead(adopted.get(), 4321) == 4320);
  CHECK(fixture.disk.Count("ReadAt") <= 5);  // two index files, headers, the batch in two steps
  CHECK(adopted->MaxTimestamp().value() == 4999);
  CHECK(adopted->FindTimestamp(4322, 0).value() == 4322);
  CHECK(FirstOffsetRead(segment.get(), 4321) == 4320);
  CHECK(segment->MaxTimestamp().value() == 4999);
}

TEST_CASE("a stale, corrupt or missing segment index is rebuilt", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(300, 10, 100);
  const auto segment = fixture.Create(batches);
  const int64_t end = segment->end_position();
  segment->Seal();
  const std::string index_path =
      GENERATE(0, 1) == 0 ? OffsetIndexPath("/p", 0) : TimeIndexPath("/p", 0);
  const int corruption = GENERATE(0, 1, 2);
  if (corruption == 0) fixture.Flip(index_path, 60);
  if (corruption == 1) REQUIRE(fixture.memory.Remove(index_path).ok());
  if (corruption == 2) {
    REQUIRE(internal::SegmentIndex(0).Save(&fixture.memory, "/p", end - 1, fixture.seed).ok());
  }
  const auto adopted = Segment::Adopt(&fixture.files, fixture.place, end, 3000, true);
  for (int64_t offset = 0; offset < 3000; offset += 97) {
    REQUIRE(FirstOffsetRead(adopted.get(), offset) == offset / 10 * 10);
    REQUIRE(adopted->FindTimestamp(offset, 0).value() == offset);
  }
  CHECK(adopted->MaxTimestamp().value() == 2999);
}

TEST_CASE("reads return the correct batch even if the index has wrong positions",
          "[segment][promise:untrusted-index]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(300, 10, 100);
  const auto positions = Positions(batches);
  const int64_t end = fixture.WriteFile(batches);
  const int64_t shift = GENERATE(0, 1, -1, 5);
  internal::SegmentIndex lying(0);
  for (std::size_t i = 0; i + 1 < batches.size(); ++i) {
    // Points either into the middle of a batch or at the following batch.
    lying.Add(batches[i].header, shift != 0 ? positions[i] + shift : positions[i + 1]);
  }
  REQUIRE(lying.Save(&fixture.memory, "/p", end, fixture.seed).ok());
  const auto segment = Segment::Adopt(&fixture.files, fixture.place, end, 3000, true);
  for (int64_t offset = 0; offset < 3000; offset += 97) {
    REQUIRE(FirstOffsetRead(segment.get(), offset) == offset / 10 * 10);
  }
}

TEST_CASE("a lazily loaded segment index covers batches appended before and after loading",
          "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(300, 10, 100);
  const std::vector<SealedBatch> old(batches.begin(), batches.begin() + 100);
  const auto segment = fixture.Adopt(old, false);
  for (std::size_t i = 100; i < 200; ++i) fixture.Append(segment.get(), batches[i]);
  CHECK(segment->MaxTimestamp().value() == 1999);
  for (std::size_t i = 200; i < 300; ++i) fixture.Append(segment.get(), batches[i]);
  CHECK(segment->MaxTimestamp().value() == 2999);
  for (int64_t offset = 0; offset < 3000; offset += 97) {
    fixture.disk.ResetCounts();
    REQUIRE(FirstOffsetRead(segment.get(), offset) == offset / 10 * 10);
    REQUIRE(fixture.disk.Count("ReadAt") <= 3);
    REQUIRE(segment->FindTimestamp(offset, 0).value() == offset);
  }
}

TEST_CASE("the first seek in a reopened active segment uses its saved index", "[segment]") {
  SegmentFixture fixture;
  const auto batches = MakeCountedBatches(1000, 10, 1000);
  auto segment = fixture.Create({batches.begin(), batches.begin() + 500});
  segment->SaveIndex();
  // The next process only appends.
  segment = Segment::Adopt(&fixture.files, fixture.place, segment->end_position(), 5000, false);
  for (std::size_t i = 500; i < 1000; ++i) {
    fixture.Append(segment.get(), batches[i]);
    if (i < 990) segment->SaveIndex();
  }
  segment = Segment::Adopt(&fixture.files, fixture.place, segment->end_position(), 10000, false);
  REQUIRE(segment->end_position() > 10'000'000);
  fixture.disk.ResetCounts();
  const int64_t offset = GENERATE(15, 4321, 9999);
  CHECK(FirstOffsetRead(segment.get(), offset) == offset / 10 * 10);
  CHECK(segment->MaxTimestamp().value() == 9999);
  CHECK(fixture.disk.Count("ReadAt") <= 8);  // a scan reads 1 MiB at a time
  CHECK(segment->FindTimestamp(offset, 0).value() == offset);
}

TEST_CASE("the saved index of an active segment that was rewritten changes no result",
          "[segment][promise:untrusted-index]") {
  SegmentFixture fixture;
  fixture.Create(MakeCountedBatches(600, 10, 100))->SaveIndex();
  REQUIRE(fixture.Exists(OffsetIndexPath("/p", 0)));
  if (GENERATE(false, true)) fixture.Flip(OffsetIndexPath("/p", 0), 60);
  const int count = GENERATE(300, 900);
  const int32_t records = GENERATE(9, 10);
  const auto segment = fixture.Adopt(MakeCountedBatches(count, records, 100), false);
  for (int64_t offset = 1; offset < count * records; offset += 97) {
    REQUIRE(FirstOffsetRead(segment.get(), offset) == offset / records * records);
  }
  segment->Seal();
  CHECK(segment->MaxTimestamp().value() == count * records - 1);
  CHECK(segment->FindTimestamp(123, 0).value() == 123);
}

TEST_CASE("the saved index of an active segment does not apply to batches of a later leader epoch",
          "[segment][promise:untrusted-index]") {
  SegmentFixture fixture;
  // Both have the same offsets and positions, but different timestamps.
  const auto batches_of = [](int32_t epoch) {
    std::vector<SealedBatch> batches;
    for (int64_t offset = 0; offset < 600; ++offset) {
      const SimpleRecord record = {.value = std::string(1000, 'v'), .timestamp_ms = epoch * offset};
      batches.push_back(MakeBatch(
          TestIdentity(), {.base_offset = offset, .records = {record}, .leader_epoch = epoch}));
    }
    return batches;
  };
  fixture.Create(batches_of(1))->SaveIndex();
  CHECK(fixture.Adopt(batches_of(2), false)->MaxTimestamp().value() == 2 * 599);
}

TEST_CASE("Segment::Seal succeeds even if its index cannot be written", "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Create(MakeCountedBatches(300, 10, 100));
  fixture.disk.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "Rename" ? absl::InternalError("EIO") : absl::OkStatus();
  });
  segment->Seal();
  CHECK_FALSE(fixture.Exists(OffsetIndexPath("/p", 0)));
  CHECK(FirstOffsetRead(segment.get(), 2345) == 2340);
  CHECK(segment->MaxTimestamp().value() == 2999);
}

TEST_CASE("Segment::Remove deletes the data and index files", "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Create(MakeCountedBatches(3, 10));
  segment->Seal();
  std::vector<StoredBatch> read;
  REQUIRE(segment->Read(5, -1, 1, &read).ok());
  const auto held = fixture.files.Open(fixture.path).value();
  REQUIRE(segment->Remove().ok());
  CHECK(fixture.memory.List("/p").value().empty());
  CHECK(fixture.files.open_files() == 0);
  char byte = 0;
  CHECK(held->ReadAt(0, absl::MakeSpan(&byte, 1)).value() == 1);
  CHECK(Same(read[0], MakeCountedBatches(1, 10)[0], kSegmentHeaderBytes));
  CHECK(absl::IsNotFound(segment->Read(5, -1, 1, &read)));
  CHECK(segment->Remove().ok());
}

TEST_CASE("the data of a segment is removed after its indexes", "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Create(MakeCountedBatches(3, 10));
  segment->Seal();
  std::vector<std::string> removed;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "Remove") removed.push_back(call.path);
    return absl::OkStatus();
  });
  REQUIRE(segment->Remove().ok());
  REQUIRE(removed.size() == 6);
  CHECK(removed.back() == fixture.path);
}

}  // namespace
}  // namespace eventlog::test
