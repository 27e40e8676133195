#include "partition/partition_recovery.h"

#include "base/error.h"
#include "format/preamble.h"
#include "format/segment_header.h"
#include "partition/segment_maintenance.h"
#include "support/catch.h"
#include "support/must.h"
#include "support/partition_fixture.h"

namespace eventlog::test {
namespace {

using internal::Acknowledgement;
using internal::PartitionConfig;
using internal::PartitionRecoveryInput;
using internal::RecoverPartition;

std::string Message(const absl::Status& status) { return std::string(status.message()); }

// Returns the bytes of a segment file that contains these batches.
std::string SegmentBytes(int64_t base_offset, const std::vector<SealedBatch>& batches) {
  std::string bytes = internal::EncodeSegmentHeader({TestIdentity(), base_offset, 1});
  for (const SealedBatch& batch : batches) bytes += batch.bytes;
  return bytes;
}
SealedBatch Ten(int64_t base_offset) { return MakeCountedBatch(TestIdentity(), base_offset, 10); }

// Returns a checkpoint entry that covers this file up to its end.
internal::PartitionCheckpoint Covering(int64_t base_offset, const std::string& bytes,
                                       int64_t end_offset) {
  return {kTopicId, 0, 0, base_offset, static_cast<int64_t>(bytes.size()), end_offset};
}

TEST_CASE("recovery removes the placeholder file and directory of an empty partition",
          "[partition]") {
  PartitionFixture fixture;
  const std::string directory = fixture.Name(0).directory;
  REQUIRE(fixture.Make(0)->EnsureSegmentFile().ok());
  REQUIRE(fixture.memory.List(directory)->size() == 1);
  REQUIRE(RecoverPartition(fixture.RecoveryInput(0)).ok());
  CHECK(absl::IsNotFound(fixture.memory.List(directory).status()));
}

TEST_CASE("a partition without files is recovered as empty", "[partition]") {
  PartitionFixture fixture;
  const auto result = Must(RecoverPartition(fixture.RecoveryInput(0)));
  CHECK(result.partition.end_offset == 0);
  CHECK(result.notes.empty());
  CHECK(fixture.Snapshot(0).empty());
}

TEST_CASE("recovery writes journal frames to segments durably", "[partition][rule:R16]") {
  PartitionFixture fixture;
  const auto partition = fixture.Make(0);
  for (int i = 0; i < 5; ++i) REQUIRE(fixture.Append(partition, Values(3, 10, 3 * i)).ok());
  auto result = Must(RecoverPartition(fixture.RecoveryInput(0)));
  CHECK(result.records_replayed == 15);
  CHECK(result.checkpoint.end_offset == 15);
  CHECK(result.checkpoint.segment_base_offset == 0);
  CHECK(result.notes.empty());
  fixture.memory.CutPower();
  fixture.files.ForgetAll();
  CHECK(fixture.ReadRecovered(0, std::move(result)) == Values(15));
}

TEST_CASE("recovery restores all records from the journal wherever the segment was truncated",
          "[partition][rule:R5]") {
  PartitionFixture fixture;
  PartitionConfig config;
  config.batch_bytes = 100;
  const auto partition = fixture.Make(0, config);
  for (const int count : {3, 1, 7, 2}) {
    REQUIRE(
        fixture.Append(partition, Values(count, 10, static_cast<int>(partition->high_watermark())))
            .ok());
  }
  REQUIRE(partition->SealAll().ok());
  const std::string path = fixture.SegmentFile(0, 0);
  const std::string whole = fixture.Bytes(path);
  const auto end = static_cast<std::size_t>(partition->bytes());
  for (std::size_t cut = 0; cut <= end; cut += 7) {
    REQUIRE(fixture.memory.Remove(path).ok());
    fixture.WriteFile(path, 0, std::string_view(whole).substr(0, cut));
    auto result = Must(RecoverPartition(fixture.RecoveryInput(0, config)));
    REQUIRE(fixture.ReadRecovered(0, std::move(result), config) == Values(13));
  }
}

TEST_CASE("a second recovery of a partition changes nothing", "[partition]") {
  PartitionFixture fixture;
  const auto partition = fixture.Make(0);
  REQUIRE(fixture.Append(partition, Values(9)).ok());
  auto first = Must(RecoverPartition(fixture.RecoveryInput(0)));
  const auto before = fixture.Snapshot(0);
  PartitionRecoveryInput again = fixture.RecoveryInput(0);
  SECTION("from the old checkpoint") {}
  SECTION("from the new checkpoint") {
    again.checkpoint = first.checkpoint;
    again.frames.clear();
  }
  const auto second = Must(RecoverPartition(again));
  CHECK(second.records_replayed == 0);
  CHECK(second.checkpoint.end_offset == 9);
  CHECK(second.notes.empty());
  CHECK(fixture.Bytes(fixture.SegmentFile(0, 0))
            .substr(0, static_cast<std::size_t>(second.checkpoint.position)) ==
        before.begin()->second.substr(0, static_cast<std::size_t>(first.checkpoint.position)));
}

TEST_CASE("recovery truncates and reports a torn segment tail", "[partition][rule:R15]") {
  PartitionFixture fixture;
  const std::string good = SegmentBytes(0, {Ten(0)});
  const std::string path = fixture.SegmentFile(0, 0);
  fixture.WriteFile(path, 0, good + Ten(10).bytes.substr(0, 150));
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  const auto result = Must(RecoverPartition(input));
  CHECK(result.partition.end_offset == 10);
  CHECK(result.bytes_cut == 150);
  CHECK(result.checkpoint.end_offset == 10);
  CHECK(fixture.Bytes(path) == good);
  fixture.memory.CutPower();
  CHECK(fixture.Bytes(path) == good);
}

TEST_CASE("recovery trims preallocated zeros without reporting a loss", "[partition][rule:R15]") {
  PartitionFixture fixture;
  const std::string good = SegmentBytes(0, {Ten(0)});
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, good + std::string(5000, '\0'));
  const auto result = Must(RecoverPartition(fixture.RecoveryInput(0)));
  CHECK(result.bytes_cut == 0);
  CHECK(result.notes.empty());
}

TEST_CASE("recovery fails without changing files if records known to be durable are missing",
          "[partition][rule:R6]") {
  PartitionFixture fixture;
  const std::string path = fixture.SegmentFile(0, 0);
  const std::string two = SegmentBytes(0, {Ten(0), Ten(10)});
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  std::string expected_file = path;
  SECTION("the checkpointed file is missing") { input.checkpoint = Covering(0, two, 20); }
  SECTION("the checkpointed file is too short") {
    fixture.WriteFile(path, 0, two.substr(0, two.size() - 1));
    input.checkpoint = Covering(0, two, 20);
  }
  SECTION("a frame of a disk partition begins after a hole") {
    const auto partition = fixture.Make(0);
    REQUIRE(fixture.Append(partition, Values(30)).ok());
    REQUIRE(fixture.Append(partition, Values(3)).ok());
    input = fixture.RecoveryInput(0);
    input.frames.erase(input.frames.begin());
    std::string damaged = two;
    damaged[damaged.size() - 5] ^= 1;
    fixture.WriteFile(path, 0, damaged);
  }
  const auto before = fixture.Snapshot(0);
  const auto result = RecoverPartition(input);
  CHECK(ReasonOf(result.status()) == ErrorReason::kDurableDataMissing);
  CHECK_THAT(Message(result.status()), Catch::Contains(expected_file));
  CHECK_THAT(Message(result.status()), Catch::Contains("offsets"));
  CHECK((fixture.Snapshot(0) == before));
}

TEST_CASE("recovery ends a process-durability partition at the first missing journal frame",
          "[partition][rule:R6]") {
  PartitionFixture fixture;
  const auto config = fixture.Config(Acknowledgement::kProcess);
  const auto partition = fixture.Make(0, config);
  for (int i = 0; i < 3; ++i) REQUIRE(fixture.Append(partition, Values(2, 10, 2 * i)).ok());
  PartitionRecoveryInput input = fixture.RecoveryInput(0, config);
  input.frames.erase(input.frames.begin() + 1);
  auto result = Must(RecoverPartition(input));
  CHECK(fixture.ReadRecovered(0, std::move(result), config) == Values(2));
}

TEST_CASE("a valid batch beyond a hole is never recovered", "[partition][rule:R15]") {
  PartitionFixture fixture;
  const std::string path = fixture.SegmentFile(0, 0);
  std::string bytes = SegmentBytes(0, {Ten(0)});
  const auto hole = bytes.size();
  bytes += Ten(10).bytes;
  bytes[hole + 3] ^= 1;
  bytes += Ten(20).bytes;
  fixture.WriteFile(path, 0, bytes);
  fixture.WriteFile(fixture.SegmentFile(0, 30), 0, SegmentBytes(30, {Ten(30)}));
  auto result = Must(RecoverPartition(fixture.RecoveryInput(0)));
  CHECK(result.partition.end_offset == 10);
  CHECK(result.checkpoint.end_offset == 10);
  CHECK(fixture.Bytes(path).size() == hole);
  CHECK_FALSE(fixture.Exists(fixture.SegmentFile(0, 30)));
  // Reuse the offsets of the lost batch. The batches that followed it must not reappear.
  const auto partition = fixture.Make(0, {}, std::move(result.partition), 2);
  REQUIRE(fixture.Append(partition, Values(10)).ok());
  REQUIRE(partition->SealAll().ok());
  REQUIRE(partition->maintenance().SyncForCheckpoint(0).ok());
  fixture.memory.CutPower();
  PartitionRecoveryInput again = fixture.RecoveryInput(0);
  again.leader_epoch = 2;
  CHECK(RecoverPartition(again)->partition.end_offset == 20);
}

TEST_CASE("files that recovery removes do not reappear after a power loss",
          "[partition][rule:R16]") {
  PartitionFixture fixture;
  fixture.WriteFile(fixture.SegmentFile(0, 30), 0, SegmentBytes(30, {Ten(30)}));
  const auto result = Must(RecoverPartition(fixture.RecoveryInput(0)));
  CHECK(result.partition.end_offset == 0);
  fixture.memory.CutPower();
  CHECK_FALSE(fixture.Exists(fixture.SegmentFile(0, 30)));
}

TEST_CASE("recovery rejects a batch whose leader epoch is newer than the checkpoint's",
          "[partition]") {
  PartitionFixture fixture;
  BatchSpec spec = {.base_offset = 10, .records = {{.value = "later"}}, .leader_epoch = 2};
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0,
                    SegmentBytes(0, {Ten(0), MakeBatch(TestIdentity(), spec)}));
  const absl::Status refused = RecoverPartition(fixture.RecoveryInput(0)).status();
  CHECK(ReasonOf(refused) == ErrorReason::kCorruptData);
  CHECK_THAT(std::string(refused.message()), Catch::Contains("checkpoint is older"));
}

TEST_CASE("recovery fails and changes nothing if a segment after a gap has a newer leader epoch",
          "[partition]") {
  PartitionFixture fixture;
  const std::string first = SegmentBytes(0, {Ten(0)});
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, first);
  BatchSpec spec = {.base_offset = 30, .records = {{.value = "later"}}, .leader_epoch = 2};
  fixture.WriteFile(fixture.SegmentFile(0, 30), 0,
                    SegmentBytes(30, {MakeBatch(TestIdentity(), spec)}));
  const auto before = fixture.Snapshot(0);
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.checkpoint = Covering(0, first, 10);
  const auto refused = RecoverPartition(input);
  CHECK(ReasonOf(refused.status()) == ErrorReason::kCorruptData);
  CHECK_THAT(Message(refused.status()), Catch::Contains("the checkpoint is older than its log"));
  CHECK((fixture.Snapshot(0) == before));
}

TEST_CASE("recovery fails on a batch of a newer format and does not delete it", "[partition]") {
  PartitionFixture fixture;
  std::string newer = Ten(10).bytes;
  internal::HeaderFormat format = internal::kRecordBatchFormat;
  ++format.version;
  internal::FinishHeader(newer.data(), format, TestIdentity().Seed());
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, SegmentBytes(0, {Ten(0)}) + newer);
  const auto before = fixture.Snapshot(0);
  const auto mode =
      GENERATE(RecoveryMode::kRefuse, RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.mode = mode;
  CHECK(ReasonOf(RecoverPartition(input).status()) == ErrorReason::kNewerFormat);
  CHECK((fixture.Snapshot(0) == before));
}

TEST_CASE("recovery continues into segments created after the checkpoint", "[partition]") {
  PartitionFixture fixture;
  const std::string first = SegmentBytes(0, {Ten(0), Ten(10)});
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, first);
  fixture.WriteFile(fixture.SegmentFile(0, 20), 0, SegmentBytes(20, {Ten(20)}));
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.checkpoint = Covering(0, SegmentBytes(0, {Ten(0)}), 10);
  auto result = Must(RecoverPartition(input));
  CHECK(result.partition.end_offset == 30);
  CHECK(result.checkpoint.segment_base_offset == 20);
  CHECK(result.notes.empty());
  CHECK(fixture.ReadRecovered(0, std::move(result)).size() == 30);
}

TEST_CASE("garbage after a segment's last batch does not hide the next segment from recovery",
          "[partition]") {
  PartitionFixture fixture;
  const std::string first = SegmentBytes(0, {Ten(0)});
  const std::string garbage =
      GENERATE(std::string("garbage"), std::string(300, 'x'), Ten(20).bytes.substr(0, 100));
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, first + garbage);
  fixture.WriteFile(fixture.SegmentFile(0, 10), 0, SegmentBytes(10, {Ten(10)}));
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.mode = GENERATE(RecoveryMode::kRefuse, RecoveryMode::kTruncate);
  if (GENERATE(true, false)) input.checkpoint = Covering(0, SegmentBytes(0, {}), 0);
  auto result = Must(RecoverPartition(input));
  CHECK(result.partition.end_offset == 20);
  CHECK(result.bytes_cut == std::ssize(garbage));
  CHECK(fixture.Bytes(fixture.SegmentFile(0, 0)) == first);
  CHECK(fixture.ReadRecovered(0, std::move(result)).size() == 20);
}

TEST_CASE("kSkipDamaged writes empty batches to cover the offsets of missing journal frames",
          "[partition]") {
  PartitionFixture fixture;
  const auto partition = fixture.Make(0);
  for (int i = 0; i < 4; ++i) REQUIRE(fixture.Append(partition, Values(2, 10, 2 * i)).ok());
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.frames.erase(input.frames.begin() + 1);
  CHECK(ReasonOf(RecoverPartition(input).status()) == ErrorReason::kDurableDataMissing);
  input.mode = RecoveryMode::kSkipDamaged;
  auto result = Must(RecoverPartition(input));
  CHECK(result.partition.end_offset == 8);
  CHECK_FALSE(result.notes.empty());
  CHECK(result.checkpoint.end_offset == 8);
  auto expected = Values(2);
  for (const std::string& value : Values(4, 10, 4)) expected.push_back(value);
  CHECK(fixture.ReadRecovered(0, std::move(result)) == expected);
  CHECK(RecoverPartition(fixture.RecoveryInput(0))->partition.end_offset == 8);
}

TEST_CASE("kTruncate ends the partition at the first missing journal frame", "[partition]") {
  PartitionFixture fixture;
  const auto partition = fixture.Make(0);
  for (int i = 0; i < 4; ++i) REQUIRE(fixture.Append(partition, Values(2, 10, 2 * i)).ok());
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.frames.erase(input.frames.begin() + 1);
  input.mode = RecoveryMode::kTruncate;
  auto result = Must(RecoverPartition(input));
  CHECK(result.checkpoint.end_offset == 2);
  CHECK(fixture.ReadRecovered(0, std::move(result)) == Values(2));
}

TEST_CASE("an externally emptied old segment fails only the reads that need it", "[partition]") {
  PartitionFixture fixture;
  const std::string last = SegmentBytes(20, {Ten(20)});
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, SegmentBytes(0, {Ten(0)}));
  fixture.WriteFile(fixture.SegmentFile(0, 10), 0, GENERATE("", "x"));
  fixture.WriteFile(fixture.SegmentFile(0, 20), 0, last);
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.checkpoint = Covering(20, last, 30);
  auto result = Must(RecoverPartition(input));
  const auto partition = fixture.Make(0, {}, std::move(result.partition), 2);
  absl::Status status;
  CHECK(PartitionFixture::Read(partition.get(), 0, &status).size() == 10);
  CHECK(absl::IsDataLoss(status));
  CHECK(PartitionFixture::Read(partition.get(), 20, &status).size() == 10);
  CHECK(status.ok());
}

TEST_CASE("a full disk during recovery loses no records", "[partition]") {
  PartitionFixture fixture;
  const auto partition = fixture.Make(0);
  REQUIRE(fixture.Append(partition, Values(5)).ok());
  fixture.disk.Intercept(DiskFullOn("Allocate", "/segments/"));
  CHECK(internal::IsDiskFull(RecoverPartition(fixture.RecoveryInput(0)).status()));
  fixture.disk.Heal();
  CHECK(fixture.Recovered(0) == Values(5));
}

TEST_CASE("recovery succeeds if a full disk prevents it from trimming a segment", "[partition]") {
  PartitionFixture fixture;
  REQUIRE(fixture.Append(fixture.Make(0), Values(5)).ok());
  fixture.disk.Intercept(DiskFullOn("Truncate", "/segments/"));
  CHECK(fixture.Recovered(0) == Values(5));
}

TEST_CASE("the first recovery of a restored partition fails if it cannot write the offset gap",
          "[partition]") {
  PartitionFixture fixture;
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.restore_gap = 1000;
  fixture.disk.Intercept(DiskFullOn("Allocate", "/segments/"));
  CHECK(internal::IsDiskFull(RecoverPartition(input).status()));
  fixture.disk.Heal();
  CHECK(RecoverPartition(input).value().partition.end_offset == 1001);
}

TEST_CASE("recovery does not report a segment as missing if it cannot reopen the previous one",
          "[partition]") {
  PartitionFixture fixture;
  const std::string first = fixture.SegmentFile(0, 0);
  const std::string last = SegmentBytes(10, {Ten(10)});
  fixture.WriteFile(first, 0, SegmentBytes(0, {Ten(0)}));
  fixture.WriteFile(fixture.SegmentFile(0, 10), 0, last);
  internal::FileCache uncached(&fixture.disk, 0, 0);
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.files = &uncached;
  input.checkpoint = Covering(10, last, 20);
  int opens = 0;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    const bool fails = call.name == "OpenFile" && call.path == first && ++opens == 2;
    return fails ? absl::InternalError("EIO") : absl::OkStatus();
  });
  auto result = RecoverPartition(input);
  fixture.disk.Heal();
  CHECK(opens == 2);
  REQUIRE(result.ok());
  CHECK(fixture.ReadRecovered(0, *std::move(result)).size() == 20);
}

TEST_CASE("recovery ignores and removes any subset of files below the log start offset",
          "[partition][rule:R12]") {
  // The log starts at 30. Files 0, 10 and 20 were removed, but a crash restored some of them.
  const bool named = GENERATE(true, false);
  for (int back = 0; back < 8; ++back) {
    PartitionFixture fixture;
    for (int i = 0; i < 3; ++i) {
      if ((back >> i & 1) == 0) continue;
      fixture.WriteFile(fixture.SegmentFile(0, i * 10), 0, SegmentBytes(i * 10, {Ten(i * 10)}));
      fixture.WriteFile(internal::OffsetIndexPath(fixture.Name(0).directory, i * 10), 0, "index");
    }
    const std::string first = SegmentBytes(30, {Ten(30)});
    fixture.WriteFile(fixture.SegmentFile(0, 30), 0, first);
    PartitionRecoveryInput input = fixture.RecoveryInput(0);
    input.checkpoint = named ? Covering(30, first, 40) : internal::PartitionCheckpoint();
    input.checkpoint.topic_id = kTopicId;
    input.checkpoint.log_start_offset = 30;
    if (!named) input.checkpoint.end_offset = 30;
    auto result = Must(RecoverPartition(input));
    CHECK(result.partition.log_start_offset == 30);
    CHECK(result.partition.end_offset == 40);
    CHECK(result.checkpoint.segment_base_offset == 30);
    CHECK(result.bytes_cut == 0);
    CHECK(result.notes.empty());
    fixture.memory.CutPower();
    CHECK(fixture.Snapshot(0).size() == 1);
  }
}

TEST_CASE("the repair modes also ignore files below the log start offset", "[partition]") {
  PartitionFixture fixture;
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, SegmentBytes(0, {Ten(0)}).substr(0, 80));
  fixture.WriteFile(fixture.SegmentFile(0, 20), 0, SegmentBytes(20, {Ten(20)}));
  const std::string first = SegmentBytes(30, {Ten(30)});
  fixture.WriteFile(fixture.SegmentFile(0, 30), 0, first);
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.checkpoint = Covering(30, first, 40);
  input.checkpoint.log_start_offset = 35;
  input.mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  auto result = Must(RecoverPartition(input));
  CHECK(result.notes.empty());
  CHECK(result.partition.log_start_offset == 35);
  CHECK(result.partition.end_offset == 40);
  CHECK(fixture.Snapshot(0).size() == 1);
}

TEST_CASE("an empty partition resumes at its log start offset after recovery", "[partition]") {
  PartitionFixture fixture;
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.checkpoint.log_start_offset = 30;
  input.checkpoint.end_offset = 30;
  input.mode = GENERATE(RecoveryMode::kRefuse, RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  auto result = Must(RecoverPartition(input));
  CHECK(result.partition.log_start_offset == 30);
  CHECK(result.partition.end_offset == 30);
  CHECK(result.notes.empty());
  CHECK(result.checkpoint.segment_base_offset == -1);
  CHECK(result.checkpoint.end_offset == 30);
  const auto partition = fixture.Make(0, {}, std::move(result.partition), 2);
  REQUIRE(fixture.Append(partition, Values(2)).ok());
  CHECK(partition->high_watermark() == 32);
  CHECK(fixture.Read(partition.get(), 30) == Values(2));
}

TEST_CASE("journal frames below the log start are not replayed", "[partition]") {
  PartitionFixture fixture;
  const auto partition = fixture.Make(0);
  REQUIRE(fixture.Append(partition, Values(3)).ok());
  REQUIRE(fixture.Append(partition, Values(3, 10, 3)).ok());
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.checkpoint.log_start_offset = 4;
  input.checkpoint.end_offset = 4;
  auto result = Must(RecoverPartition(input));
  CHECK(result.records_replayed == 2);
  CHECK(result.partition.log_start_offset == 4);
  CHECK(fixture.ReadRecovered(0, std::move(result)) == Values(2, 10, 4));
}

TEST_CASE("recovery takes the last append time from the checkpoint, capped at the current time",
          "[partition]") {
  PartitionFixture fixture;
  const std::string first = SegmentBytes(0, {Ten(0)});
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, first);
  const auto recovered_ms = [&](int64_t checkpointed_ms, const std::string& bytes) {
    fixture.WriteFile(fixture.SegmentFile(0, 0), 0, bytes);
    PartitionRecoveryInput input = fixture.RecoveryInput(0);
    input.checkpoint = Covering(0, first, 10);
    input.checkpoint.newest_append_ms = checkpointed_ms;
    const auto result = Must(RecoverPartition(input));
    CHECK(result.checkpoint.newest_append_ms == result.partition.newest_append_ms);
    return result.partition.newest_append_ms;
  };
  const int64_t now_ms = fixture.NowMs();
  CHECK(recovered_ms(now_ms - 5000, first) == now_ms - 5000);
  CHECK(recovered_ms(now_ms + 5000, first) == now_ms);
  CHECK(recovered_ms(0, first) == now_ms);                              // unknown
  CHECK(recovered_ms(INT64_MIN, first) == now_ms);                      // also unknown
  CHECK(recovered_ms(now_ms - 5000, first + Ten(10).bytes) == now_ms);  // newer records exist
}

TEST_CASE("recovery removes orphaned indexes and temporary files but keeps other files",
          "[partition]") {
  PartitionFixture fixture;
  const std::string first = SegmentBytes(0, {Ten(0)});
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, first);
  const std::string directory = fixture.Name(0).directory;
  for (const std::string& path :
       {internal::OffsetIndexPath(directory, 0), internal::OffsetIndexPath(directory, 10),
        internal::TimeIndexPath(directory, 10), internal::TimeIndexPath(directory, 0) + ".tmp",
        internal::KeyIndexPath(directory, 10), internal::KeySummaryPath(directory, 10),
        directory + "/notes.index", directory + "/1.index"}) {
    fixture.WriteFile(path, 0, "bytes");
  }
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.checkpoint = Covering(0, first, 10);
  REQUIRE(RecoverPartition(input).ok());
  fixture.memory.CutPower();
  std::vector<std::string> names;
  for (const auto& [name, bytes] : fixture.Snapshot(0)) names.push_back(name);
  CHECK(names == std::vector<std::string>{"00000000000000000000.index", "00000000000000000000.log",
                                          "1.index", "notes.index"});
}

TEST_CASE("recovery deletes an uncheckpointed segment that has the header of another segment",
          "[partition]") {
  PartitionFixture fixture;
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, SegmentBytes(0, {Ten(0)}));
  SECTION("the header of another partition") {
    fixture.WriteFile(fixture.SegmentFile(0, 10), 0,
                      internal::EncodeSegmentHeader({TestIdentity(1), 10, 1}) + Ten(10).bytes);
  }
  SECTION("the header of another segment") {
    fixture.WriteFile(fixture.SegmentFile(0, 10), 0,
                      internal::EncodeSegmentHeader({TestIdentity(), 11, 1}) + Ten(10).bytes);
  }
  const auto result = Must(RecoverPartition(fixture.RecoveryInput(0)));
  CHECK(result.partition.end_offset == 10);
  CHECK_FALSE(fixture.Exists(fixture.SegmentFile(0, 10)));
}

// An I/O error is not corruption: a file must not be removed because it could not be read.
TEST_CASE("a recovery that fails at any file system call can be retried with the same result",
          "[partition][promise:io-error]") {
  const auto mode =
      GENERATE(RecoveryMode::kRefuse, RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  const std::string checkpointed = SegmentBytes(10, {Ten(10)});
  std::vector<std::string> values;
  int64_t calls = 0;
  int refused = 0;
  for (int64_t failed_call = 0; failed_call <= calls; ++failed_call) {
    PartitionFixture fixture;
    const auto partition = fixture.Make(0);
    for (const int count : {40, 10, 10}) REQUIRE(fixture.Append(partition, Values(count)).ok());
    fixture.WriteFile(fixture.SegmentFile(0, 0), 0, SegmentBytes(0, {Ten(0)}));  // a leftover
    fixture.WriteFile(fixture.SegmentFile(0, 10), 0, checkpointed);
    fixture.WriteFile(fixture.SegmentFile(0, 20), 0,
                      SegmentBytes(20, {Ten(20)}) + std::string(200, '\0'));
    fixture.WriteFile(fixture.SegmentFile(0, 70), 0, SegmentBytes(70, {Ten(70)}));
    fixture.WriteFile(fixture.SegmentFile(0, 80), 0, SegmentBytes(80, {Ten(80)}));
    fixture.WriteFile(internal::OffsetIndexPath(fixture.Name(0).directory, 5), 0, "a stray");
    PartitionRecoveryInput input = fixture.RecoveryInput(0);
    if (mode == RecoveryMode::kSkipDamaged) input.frames.erase(input.frames.begin());
    internal::FileCache uncached(&fixture.disk, 0, 0);  // reopens every file on each use
    input.files = &uncached;
    input.mode = mode;
    input.checkpoint = Covering(10, checkpointed, 20);
    input.checkpoint.log_start_offset = 10;
    fixture.disk.ResetCounts();
    fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
      return call.number == failed_call ? absl::InternalError("EIO") : absl::OkStatus();
    });
    auto result = RecoverPartition(input);
    fixture.disk.Heal();
    INFO("call " << failed_call << ": " << result.status());
    if (failed_call == 0) {
      REQUIRE(result.ok());
      calls = fixture.disk.Count();
      values = fixture.ReadRecovered(0, *std::move(result));
      continue;
    }
    if (!result.ok()) {  // a failure to write an index is ignored, since it is rebuilt on demand
      CHECK(absl::IsInternal(result.status()));
      ++refused;
      result = RecoverPartition(input);
    }
    REQUIRE(result.ok());
    CHECK(fixture.ReadRecovered(0, *std::move(result)) == values);
  }
  CHECK(values.size() == (mode == RecoveryMode::kSkipDamaged ? 40 : 50));
  CHECK(refused > 20);
}

TEST_CASE("recovery fails on an uncheckpointed segment of a newer format and does not delete it",
          "[partition]") {
  PartitionFixture fixture;
  std::string bytes = SegmentBytes(0, {Ten(0)});
  internal::HeaderFormat newer = internal::kSegmentFormat;
  ++newer.version;
  internal::FinishHeader(bytes.data(), newer, 0);
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, bytes);
  const auto before = fixture.Snapshot(0);
  CHECK(ReasonOf(RecoverPartition(fixture.RecoveryInput(0)).status()) == ErrorReason::kNewerFormat);
  CHECK((fixture.Snapshot(0) == before));
}

TEST_CASE("recovery rejects a journal frame whose records do not match its header", "[partition]") {
  PartitionFixture fixture;
  const SealedBatch batch = Ten(0);
  internal::JournalFrame frame;
  frame.record_count = 10;
  frame.records = std::string_view(batch.records).substr(1);
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.frames = {&frame};
  CHECK(ReasonOf(RecoverPartition(input).status()) == ErrorReason::kCorruptData);
}

TEST_CASE("recovery reads segments from the device, not from the page cache", "[partition]") {
  PartitionFixture fixture;
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, SegmentBytes(0, {Ten(0)}));
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  std::vector<std::string> calls;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "DropCache" || call.name == "ReadAt") calls.emplace_back(call.name);
    return absl::OkStatus();
  });
  REQUIRE(RecoverPartition(input).ok());
  REQUIRE(calls.size() > 1);
  CHECK(calls.front() == "DropCache");
}

TEST_CASE("recovery does not drop the page cache of data that the checkpoint covers",
          "[partition]") {
  PartitionFixture fixture;
  const std::string last = SegmentBytes(10, {Ten(10)});
  fixture.WriteFile(fixture.SegmentFile(0, 0), 0, SegmentBytes(0, {Ten(0)}));
  fixture.WriteFile(fixture.SegmentFile(0, 10), 0, last);
  PartitionRecoveryInput input = fixture.RecoveryInput(0);
  input.checkpoint.segment_base_offset = 10;
  input.checkpoint.position = std::ssize(last);
  input.checkpoint.end_offset = 20;
  std::vector<std::string> dropped;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "DropCache") dropped.emplace_back(call.path);
    return absl::OkStatus();
  });
  REQUIRE(RecoverPartition(input).ok());
  CHECK(dropped.empty());

  fixture.WriteFile(fixture.SegmentFile(0, 10), 0,
                    last + SegmentBytes(20, {Ten(20)}).substr(internal::kSegmentHeaderBytes));
  REQUIRE(RecoverPartition(input).ok());
  CHECK(dropped == std::vector{fixture.SegmentFile(0, 10)});

  dropped.clear();
  input.mode = RecoveryMode::kTruncate;
  REQUIRE(RecoverPartition(input).ok());
  CHECK(std::count(dropped.begin(), dropped.end(), fixture.SegmentFile(0, 0)) > 0);
}

}  // namespace
}  // namespace eventlog::test
