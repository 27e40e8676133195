#include "partition/segment_repair.h"

#include "base/error.h"
#include "format/preamble.h"
#include "format/segment_header.h"
#include "support/catch.h"
#include "support/must.h"
#include "support/partition_fixture.h"

namespace eventlog::test {
namespace {

using internal::PartitionCheckpoint;

// Three segments with two batches of ten records each, all covered by the checkpoint.
struct RepairFixture : PartitionFixture {
  RepairFixture() {
    for (int64_t base = 0; base < 60; base += 20) {
      const SealedBatch first = MakeCountedBatch(TestIdentity(), base, 10);
      const SealedBatch second = MakeCountedBatch(TestIdentity(), base + 10, 10);
      const std::string bytes =
          internal::EncodeSegmentHeader({TestIdentity(), base, 1}) + first.bytes + second.bytes;
      WriteFile(SegmentFile(0, base), 0, bytes);
      batch_bytes = first.bytes.size();
      proven = {kTopicId, 0, 0, base, static_cast<int64_t>(bytes.size()), base + 20};
    }
  }

  PartitionCheckpoint proven;
  internal::RepairFindings findings;
  std::size_t batch_bytes = 0;  // size of the last file's first batch; the others are similar

  // Makes this file system call fail, counted from now. 0 means no failure.
  void FailCall(int64_t number) {
    disk.ResetCounts();
    if (number == 0) return;
    disk.Intercept([number](const FaultFileSystem::Call& call) {
      return call.number == number ? absl::InternalError("EIO") : absl::OkStatus();
    });
  }
  absl::Status Repair(RecoveryMode mode, int64_t failed_call = 0) {
    internal::FileCache uncached(&disk, 0, 0);  // reopens every file on each use
    const internal::RepairInput input = {&uncached, Name(0), {}, Frames(0), mode, NowMs()};
    FailCall(failed_call);
    const absl::Status status = internal::RepairSegments(input, &proven, &findings);
    disk.Heal();
    return status;
  }
  void Damage(int64_t base_offset, int64_t position) {
    WriteFile(SegmentFile(0, base_offset), position, "damaged");
  }
  void RemoveFile(int64_t base_offset) {
    EVENTLOG_ASSERT(memory.Remove(SegmentFile(0, base_offset)).ok());
  }
  // Truncates the segment's file before its second batch.
  void CutOff(int64_t base_offset) {
    auto file = memory.OpenFile(SegmentFile(0, base_offset), FileSystem::Open::kExisting);
    EVENTLOG_ASSERT(file.ok());
    EVENTLOG_ASSERT((*file)->Truncate(SecondBatch()).ok());
  }
  // Adds records without keys to the journal, four per frame.
  void Journal(int64_t first_offset, int count, std::size_t value_bytes = 10) {
    internal::RecoveredPartition recovered;
    recovered.log_start_offset = first_offset;
    recovered.end_offset = first_offset;
    const auto partition = Make(0, {}, std::move(recovered), 1);
    for (; count > 0; count -= 4) {
      EVENTLOG_ASSERT(Append(partition, Values(std::min(count, 4), value_bytes)).ok());
    }
  }
  int64_t SecondBatch() const {
    return internal::kSegmentHeaderBytes + static_cast<int64_t>(batch_bytes);
  }
  // Recovers from the current `proven` checkpoint entry.
  absl::StatusOr<internal::PartitionRecoveryResult> Recover(
      RecoveryMode mode = RecoveryMode::kRefuse, int64_t failed_call = 0) {
    internal::PartitionRecoveryInput input = RecoveryInput(0);
    input.mode = mode;
    input.checkpoint = proven;
    FailCall(failed_call);
    return internal::RecoverPartition(input);
  }
  // Recovers the partition and returns the keys of its records.
  std::vector<std::string> Keys(RecoveryMode mode = RecoveryMode::kRefuse) {
    auto result = Recover(mode);
    EVENTLOG_ASSERT(result.ok());
    end_offset = result->partition.end_offset;
    const auto partition = Make(0, {}, std::move(result->partition), 2);
    std::vector<std::string> keys;
    internal::FetchCursor cursor;
    for (int64_t offset = 0; offset < end_offset;) {
      std::vector<internal::StoredBatch> batches;
      EVENTLOG_ASSERT(partition->Read(offset, 1000, &cursor, &batches).ok());
      for (const auto& batch : batches) {
        std::string_view section = batch.records;
        while (!section.empty()) {
          internal::EncodedRecord record;
          EVENTLOG_ASSERT(internal::DecodeRecord(&section, &record).ok());
          keys.emplace_back(record.key, record.key_size);
        }
        offset = batch.header.next_offset();
      }
    }
    return keys;
  }
  static std::vector<std::string> Range(int from, int to, int without_from = 0,
                                        int without_to = 0) {
    std::vector<std::string> keys;
    for (int i = from; i < to; ++i) {
      if (i < without_from || i >= without_to) keys.push_back(std::to_string(i));
    }
    return keys;
  }
  int64_t end_offset = 0;
};

TEST_CASE("neither repair mode modifies intact segments", "[partition]") {
  RepairFixture fixture;
  const auto mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  const auto before = fixture.Snapshot(0);
  const PartitionCheckpoint proven = fixture.proven;
  REQUIRE(fixture.Repair(mode).ok());
  CHECK(fixture.findings.notes.empty());
  CHECK((fixture.Snapshot(0) == before));
  CHECK((fixture.proven == proven));
}

TEST_CASE("kSkipDamaged replaces a corrupt batch with an empty batch that covers its offsets",
          "[partition]") {
  RepairFixture fixture;
  fixture.Damage(20, internal::kSegmentHeaderBytes + 120);
  REQUIRE(fixture.Repair(RecoveryMode::kSkipDamaged).ok());
  CHECK(fixture.findings.notes.size() == 1);
  CHECK(fixture.findings.bytes_cut > 0);
  CHECK(fixture.Keys() == RepairFixture::Range(0, 60, 20, 30));
  CHECK(fixture.end_offset == 60);
  fixture.findings.notes.clear();
  REQUIRE(fixture.Repair(RecoveryMode::kSkipDamaged).ok());
  CHECK(fixture.findings.notes.empty());
}

TEST_CASE("kSkipDamaged keeps the end offset when the last segment's end is corrupt",
          "[partition]") {
  RepairFixture fixture;
  fixture.Damage(40, fixture.proven.position - 20);
  REQUIRE(fixture.Repair(RecoveryMode::kSkipDamaged).ok());
  CHECK(fixture.Keys() == RepairFixture::Range(0, 50));
  CHECK(fixture.end_offset == 60);  // the lost offsets are not reused
}

TEST_CASE("kSkipDamaged keeps the batches of a segment whose header is corrupt", "[partition]") {
  RepairFixture fixture;
  fixture.Damage(20, 10);
  REQUIRE(fixture.Repair(RecoveryMode::kSkipDamaged).ok());
  CHECK(fixture.Keys() == RepairFixture::Range(0, 60));
}

TEST_CASE("kSkipDamaged replaces a missing segment with empty batches that cover its offsets",
          "[partition]") {
  RepairFixture fixture;
  REQUIRE(fixture.memory.Remove(fixture.SegmentFile(0, 20)).ok());
  REQUIRE(fixture.Repair(RecoveryMode::kSkipDamaged).ok());
  CHECK_FALSE(fixture.findings.notes.empty());
  CHECK(fixture.Keys() == RepairFixture::Range(0, 60, 20, 40));
}

TEST_CASE("both repair modes handle a missing first segment", "[partition]") {
  RepairFixture fixture;
  fixture.RemoveFile(0);
  SECTION("kSkipDamaged replaces it with fillers") {
    REQUIRE(fixture.Repair(RecoveryMode::kSkipDamaged).ok());
    CHECK_THAT(fixture.findings.notes.at(0), Catch::Contains("offsets 0 to 19 are lost"));
    CHECK(fixture.Keys() == RepairFixture::Range(20, 60));
  }
  SECTION("kTruncate removes all later segments") {
    REQUIRE(fixture.Repair(RecoveryMode::kTruncate).ok());
    CHECK(fixture.proven.segment_base_offset == -1);
    CHECK(fixture.Keys().empty());
    CHECK(fixture.end_offset == 0);
  }
}

TEST_CASE("both repair modes handle a last segment that is missing checkpointed records",
          "[partition]") {
  RepairFixture fixture;
  fixture.CutOff(40);
  SECTION("kSkipDamaged appends a filler") {
    REQUIRE(fixture.Repair(RecoveryMode::kSkipDamaged).ok());
    CHECK(fixture.Keys() == RepairFixture::Range(0, 50));
    CHECK(fixture.end_offset == 60);
  }
  SECTION("kTruncate lowers the end offset") {
    REQUIRE(fixture.Repair(RecoveryMode::kTruncate).ok());
    CHECK(fixture.Keys() == RepairFixture::Range(0, 50));
    CHECK(fixture.end_offset == 50);
  }
}

TEST_CASE("a repair leaves corruption in uncheckpointed segments to the normal recovery",
          "[partition]") {
  RepairFixture fixture;
  fixture.proven = {kTopicId, 0, 0, 20, fixture.proven.position, 40};
  fixture.Damage(40, fixture.SecondBatch() + 20);
  const auto before = fixture.Snapshot(0);
  const auto mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  REQUIRE(fixture.Repair(mode).ok());
  CHECK(fixture.findings.notes.empty());
  CHECK((fixture.Snapshot(0) == before));
  CHECK(fixture.Keys() == RepairFixture::Range(0, 50));
}

TEST_CASE("a repair treats a segment with another segment's header as corrupt", "[partition]") {
  RepairFixture fixture;
  const auto header = GENERATE(internal::SegmentHeader{TestIdentity(1), 20, 1},
                               internal::SegmentHeader{TestIdentity(), 21, 1});
  fixture.WriteFile(fixture.SegmentFile(0, 20), 0, internal::EncodeSegmentHeader(header));
  SECTION("kSkipDamaged keeps its batches") {
    REQUIRE(fixture.Repair(RecoveryMode::kSkipDamaged).ok());
    CHECK(fixture.Keys() == RepairFixture::Range(0, 60));
  }
  SECTION("kTruncate removes it") {
    REQUIRE(fixture.Repair(RecoveryMode::kTruncate).ok());
    CHECK(fixture.Keys() == RepairFixture::Range(0, 20));
  }
}

TEST_CASE("a repair fails without changes on a segment of a newer format", "[partition]") {
  RepairFixture fixture;
  internal::HeaderFormat newer = internal::kSegmentFormat;
  ++newer.version;
  std::string header = fixture.Bytes(fixture.SegmentFile(0, 20));
  internal::FinishHeader(header.data(), newer, 0);
  fixture.WriteFile(fixture.SegmentFile(0, 20), 0, header);
  const auto before = fixture.Snapshot(0);
  const auto mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  CHECK(ReasonOf(fixture.Repair(mode)) == ErrorReason::kNewerFormat);
  CHECK((fixture.Snapshot(0) == before));
}

TEST_CASE("ReplayFrame rejects a frame whose records do not match its header", "[partition]") {
  const SealedBatch batch = MakeCountedBatch(TestIdentity(), 0, 3);
  internal::JournalFrame frame;
  frame.record_count = 3;
  frame.records = batch.records;
  const auto replay = [&] {
    internal::Tail tail;
    return internal::ReplayFrame(frame, 0, 3, 1000, 1, &tail);
  };
  CHECK(replay().value() == 3);
  frame.first_offset = 1;
  CHECK(ReasonOf(replay().status()) == ErrorReason::kCorruptData);
  frame.first_offset = 0;
  frame.records.remove_suffix(1);
  CHECK(ReasonOf(replay().status()) == ErrorReason::kCorruptData);
}

TEST_CASE("ReplayFrame replays only the requested part of a Kafka client's batch", "[partition]") {
  const SealedBatch batch = MakeCountedBatch(TestIdentity(), 0, 3);
  internal::JournalFrame frame;
  frame.writer = {7, 0};
  frame.record_count = 3;
  frame.records = batch.records;
  const int64_t from = GENERATE(0, 1);
  internal::Tail tail;
  CHECK(internal::ReplayFrame(frame, from, from + 2, 1000, 1, &tail).value() == 2);
  tail.CloseOpenBatch();
  const auto replayed = tail.ClosedBelow(3);
  REQUIRE(replayed.size() == 1);
  CHECK(replayed[0]->base_offset() == from);
  CHECK(replayed[0]->end_offset() == from + 2);
}

TEST_CASE("kSkipDamaged keeps the end offset when every segment is missing", "[partition]") {
  RepairFixture fixture;
  for (const int64_t base : {0, 20, 40}) fixture.RemoveFile(base);
  REQUIRE(fixture.Repair(RecoveryMode::kSkipDamaged).ok());
  CHECK(fixture.Keys().empty());
  CHECK(fixture.end_offset == 60);
}

TEST_CASE("kSkipDamaged restores the records of a corrupt range from the journal", "[partition]") {
  RepairFixture fixture;
  const int64_t from = GENERATE(0, 30, 33);  // 33 needs a filler before it
  fixture.Journal(from, static_cast<int>(37 - from));
  fixture.Damage(20, fixture.proven.position - 20);  // offsets 30 to 39
  REQUIRE(fixture.Repair(RecoveryMode::kSkipDamaged).ok());
  const std::vector<std::string> keys = fixture.Keys();
  const int64_t replayed = 37 - std::max<int64_t>(from, 30);
  CHECK(std::ssize(keys) == 50 + replayed);
  CHECK(std::count(keys.begin(), keys.end(), "") == replayed);
  CHECK(fixture.findings.records_replayed == replayed);
  CHECK(fixture.end_offset == 60);
}

TEST_CASE("a repair fails on an inconsistent journal frame", "[partition]") {
  RepairFixture fixture;
  fixture.Damage(20, fixture.SecondBatch() + 20);
  const SealedBatch batch = MakeCountedBatch(TestIdentity(), 30, 10);
  internal::JournalFrame frame;
  frame.batch_base_offset = 30;
  frame.first_offset = 30;
  frame.record_count = 10;
  frame.records = std::string_view(batch.records).substr(1);
  const internal::RepairInput input = {
      &fixture.files, fixture.Name(0), {}, {&frame}, RecoveryMode::kSkipDamaged, fixture.NowMs()};
  CHECK(ReasonOf(RepairSegments(input, &fixture.proven, &fixture.findings)) ==
        ErrorReason::kCorruptData);
}

TEST_CASE("a repair checks the first segment even if the checkpoint does not cover it",
          "[partition]") {
  RepairFixture fixture;
  fixture.proven = {kTopicId, 0};
  fixture.Damage(0, fixture.SecondBatch() + 20);
  REQUIRE(fixture.Repair(RecoveryMode::kSkipDamaged).ok());
  CHECK(fixture.Keys() == RepairFixture::Range(0, 60, 10, 20));
}

TEST_CASE("a repair truncates bytes after a segment's last batch without losing records",
          "[partition]") {
  RepairFixture fixture;
  const auto mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  const std::string path = fixture.SegmentFile(0, 20);
  const auto size = static_cast<int64_t>(fixture.Bytes(path).size());
  fixture.Damage(20, size);
  REQUIRE(fixture.Repair(mode).ok());
  CHECK(fixture.findings.notes.size() == 1);
  CHECK(fixture.findings.bytes_cut == 7);
  fixture.memory.CutPower();
  CHECK(std::ssize(fixture.Bytes(path)) == size);
  CHECK(fixture.Keys() == RepairFixture::Range(0, 60));
}

TEST_CASE("kTruncate truncates at the first corruption and removes later segments", "[partition]") {
  RepairFixture fixture;
  fixture.Damage(20, fixture.proven.position - 20);
  REQUIRE(fixture.Repair(RecoveryMode::kTruncate).ok());
  CHECK(fixture.findings.notes.size() == 1);
  CHECK_FALSE(fixture.Exists(fixture.SegmentFile(0, 40)));
  fixture.memory.CutPower();
  CHECK(fixture.Keys() == RepairFixture::Range(0, 30));
  CHECK(fixture.end_offset == 30);
}

TEST_CASE("kTruncate removes a segment whose header is corrupt", "[partition]") {
  RepairFixture fixture;
  fixture.Damage(20, 10);
  REQUIRE(fixture.Repair(RecoveryMode::kTruncate).ok());
  CHECK(fixture.Keys() == RepairFixture::Range(0, 20));
}

TEST_CASE("filler batches cover their offsets and contain no records", "[partition]") {
  PartitionFixture fixture;
  internal::SegmentSet set(&fixture.files, {fixture.Name(0).directory, TestIdentity()});
  REQUIRE(internal::AppendFiller(&set, 5, 5, {}, TestIdentity().Seed(), 1).ok());
  CHECK(set.segments().empty());
  REQUIRE(internal::AppendFiller(&set, 5, 9, {}, TestIdentity().Seed(), 1).ok());
  std::vector<internal::StoredBatch> batches;
  REQUIRE(set.Read(7, -1, 1000, &batches).ok());
  REQUIRE(batches.size() == 1);
  CHECK(batches[0].header.base_offset == 5);
  CHECK(batches[0].header.next_offset() == 9);
  CHECK(batches[0].header.record_count == 0);
  CHECK(batches[0].records.empty());
}

TEST_CASE("a repair that truncates above the log start offset keeps the earlier records",
          "[partition]") {
  RepairFixture fixture;
  fixture.proven.log_start_offset = 5;
  fixture.Damage(0, fixture.SecondBatch() + 20);
  REQUIRE(fixture.Repair(RecoveryMode::kTruncate).ok());
  CHECK(fixture.proven.segment_base_offset == 0);
  CHECK(fixture.proven.end_offset == 10);
  const auto result = Must(fixture.Recover());
  CHECK(result.partition.log_start_offset == 5);
  CHECK(result.partition.end_offset == 10);
}

TEST_CASE("if a repair truncates below the log start offset, the partition resumes at log start",
          "[partition]") {
  RepairFixture fixture;
  fixture.proven.log_start_offset = 15;
  fixture.Damage(0, internal::kSegmentHeaderBytes + static_cast<int64_t>(fixture.batch_bytes) + 20);
  REQUIRE(fixture.Repair(RecoveryMode::kTruncate).ok());
  CHECK(fixture.proven.segment_base_offset == -1);
  CHECK(fixture.proven.end_offset == 15);
  const auto result = Must(fixture.Recover());
  CHECK(result.partition.log_start_offset == 15);
  CHECK(result.partition.segments.empty());
  CHECK_FALSE(fixture.Exists(fixture.SegmentFile(0, 0)));
}

TEST_CASE("the result of a repair survives a power loss", "[partition]") {
  RepairFixture fixture;
  fixture.Damage(20, fixture.proven.position - 20);
  const auto mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  REQUIRE(fixture.Repair(mode).ok());
  const auto repaired = fixture.Snapshot(0);
  fixture.memory.CutPower();
  CHECK((fixture.Snapshot(0) == repaired));
}

TEST_CASE("a repair that fails at any file system call can be retried with the same result",
          "[partition][promise:io-error]") {
  using Corruption = void (*)(RepairFixture*);
  const Corruption corruptions[] = {
      [](RepairFixture* of) { of->Damage(20, internal::kSegmentHeaderBytes + 20); },
      [](RepairFixture* of) { of->Damage(20, of->SecondBatch() + 20); },
      [](RepairFixture* of) { of->Damage(0, of->SecondBatch() + 20); },
      [](RepairFixture* of) { of->Damage(40, of->SecondBatch() + 20); },
      [](RepairFixture* of) { of->Damage(0, 10); },                    // the header
      [](RepairFixture* of) { of->Damage(20, 10); },                   // the header
      [](RepairFixture* of) { of->Damage(20, of->proven.position); },  // after the last batch
      [](RepairFixture* of) { of->RemoveFile(0); },
      [](RepairFixture* of) { of->RemoveFile(20); },
      [](RepairFixture* of) {  // the active segment was empty, and is missing
        of->proven = {kTopicId, 0, 0, 60, internal::kSegmentHeaderBytes, 60};
      },
      [](RepairFixture* of) {
        for (const int64_t base : {0, 20, 40}) of->RemoveFile(base);
        EVENTLOG_ASSERT(of->memory.Remove(of->Name(0).directory).ok());
      },
      [](RepairFixture* of) {
        of->Journal(33, 4);
        of->Damage(20, of->SecondBatch() + 20);
      },
  };
  const auto mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  for (std::size_t corruption = 0; corruption < std::size(corruptions); ++corruption) {
    std::vector<std::string> keys;
    int64_t calls = 0;
    for (int64_t failed_call = 0; failed_call <= calls; ++failed_call) {
      RepairFixture fixture;
      corruptions[corruption](&fixture);
      const PartitionCheckpoint proven = fixture.proven;
      INFO("corruption " << corruption << ", call " << failed_call);
      const absl::Status status = fixture.Repair(mode, failed_call);
      if (failed_call == 0) {
        REQUIRE(status.ok());
        calls = fixture.disk.Count();
        keys = fixture.Keys(mode);
        continue;
      }
      CHECK(absl::IsInternal(status));
      fixture.proven = proven;
      REQUIRE(fixture.Repair(mode).ok());
      CHECK(fixture.Keys(mode) == keys);
    }
    CHECK(calls > 0);
  }
}

// A small segment is buffered, and written with one call at the end.
TEST_CASE("a repair keeps the old segment if a write to its large replacement fails",
          "[partition][promise:io-error]") {
  RepairFixture fixture;
  const std::string last = fixture.SegmentFile(0, 40);
  const auto append = [&](const SealedBatch& batch) {
    fixture.WriteFile(last, fixture.proven.position, batch.bytes);
    fixture.proven.position += std::ssize(batch.bytes);
    fixture.proven.end_offset = batch.header.next_offset();
  };
  SECTION("an intact batch") {
    append(MakeCountedBatch(TestIdentity(), 60, 1, 300'000));
    fixture.Damage(40, 10);
  }
  SECTION("records from the journal") {
    fixture.RemoveFile(0);
    fixture.Journal(0, 20, 15'000);
    fixture.RemoveFile(0);  // which the appends have created again
  }
  SECTION("thousands of fillers") {
    constexpr int64_t kAfterGap = int64_t{1} << 43;
    fixture.Journal(kAfterGap, 1);
    append(MakeCountedBatch(TestIdentity(), kAfterGap + 1, 1));
  }
  const auto segments = [&] {
    auto files = fixture.Snapshot(0);
    std::erase_if(files, [](const auto& file) { return !file.first.ends_with(".log"); });
    return files;
  };
  const auto before = segments();
  fixture.disk.Intercept([writes = 0](const FaultFileSystem::Call& call) mutable {
    return call.name == "WriteAt" && ++writes == 1 ? absl::InternalError("EIO") : absl::OkStatus();
  });
  CHECK(absl::IsInternal(fixture.Repair(RecoveryMode::kSkipDamaged)));
  CHECK((segments() == before));
}

// Merges the first two segments into one, named as if compaction had written it.
struct CompactedRepairFixture : RepairFixture {
  CompactedRepairFixture() {
    const std::string first = Bytes(SegmentFile(0, 0));
    const std::string second = Bytes(SegmentFile(0, 20));
    WriteFile(path, 0, first + second.substr(internal::kSegmentHeaderBytes));
    RemoveFile(0);
    RemoveFile(20);
  }
  const std::string path = internal::SegmentPath(Name(0).directory, {0, 40, 1});
};

TEST_CASE("a compacted segment gets a regular file name if a repair makes it the last segment",
          "[partition]") {
  CompactedRepairFixture fixture;
  auto mode = RecoveryMode::kTruncate;
  int kept = 40;
  SECTION("the next segment is missing") {
    mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
    fixture.RemoveFile(40);
  }
  SECTION("the next segment is entirely corrupt") {
    fixture.WriteFile(fixture.SegmentFile(0, 40), 0, std::string(2000, 'x'));
  }
  SECTION("the compacted segment itself is corrupt") {
    fixture.WriteFile(fixture.path, fixture.SecondBatch() + 100, "damaged");
    kept = 10;
  }
  CHECK(fixture.Keys(mode) == RepairFixture::Range(0, kept));
  CHECK(fixture.end_offset == (mode == RecoveryMode::kTruncate ? kept : 60));
  CHECK_FALSE(fixture.Exists(fixture.path));
  CHECK(fixture.Exists(fixture.SegmentFile(0, 0)));
}

TEST_CASE("a repair that renames a compacted segment can be retried after any failed call",
          "[partition][promise:io-error]") {
  int64_t calls = 0;
  for (int64_t failed_call = 0; failed_call <= calls; ++failed_call) {
    CAPTURE(failed_call);
    CompactedRepairFixture fixture;
    fixture.Damage(40, 10);
    fixture.WriteFile(internal::OffsetIndexPath(fixture.Name(0).directory, 40), 0, "index");
    const absl::Status status = fixture.Recover(RecoveryMode::kTruncate, failed_call).status();
    fixture.disk.Heal();
    if (failed_call == 0) calls = fixture.disk.Count();
    CHECK(status.code() ==
          (failed_call == 0 ? absl::StatusCode::kOk : absl::StatusCode::kInternal));
    fixture.memory.CutPower();
    fixture.files.ForgetAll();
    CHECK(fixture.Keys(RecoveryMode::kTruncate) == RepairFixture::Range(0, 40));
    CHECK_FALSE(fixture.Exists(fixture.path));
  }
}

TEST_CASE("kSkipDamaged repairs a compacted segment without renaming it", "[partition]") {
  CompactedRepairFixture fixture;
  fixture.WriteFile(fixture.path, fixture.SecondBatch() + 100, "damaged");
  CHECK(fixture.Keys(RecoveryMode::kSkipDamaged) == RepairFixture::Range(0, 60, 10, 20));
  CHECK(fixture.Exists(fixture.path));
}

}  // namespace
}  // namespace eventlog::test
