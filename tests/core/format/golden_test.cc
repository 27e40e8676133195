// Golden files of every format. They must always remain decodable, and the encoders must reproduce
// those of the current version. EVENTLOG_UPDATE_GOLDEN=1 rewrites them, for an unreleased version.
//
// All tests here cover [promise:released-formats].
#include "support/golden.h"

#include <lz4.h>

#include <cstring>

#include "core/format/fixtures.h"
#include "format/watermark_note.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::inline v1::internal {
namespace {

using test::Golden;
using test::OldGolden;

uint64_t Seed() { return FixtureIdentity().Seed(); }

// Returns the records of a golden batch, and compares its header with `expected` where possible.
std::string RecordsOf(const std::string& batch, const BatchHeader& expected) {
  const auto header = test::Must(DecodeBatchHeader(batch, Seed()));
  BatchHeader comparable = header;
  comparable.attributes = static_cast<uint16_t>(header.attributes & ~kCompressionMask);
  comparable.body_bytes = 0;
  comparable.uncompressed_bytes = 0;
  comparable.body_hash = 0;
  CHECK((comparable == expected));
  const std::string_view body = std::string_view(batch).substr(kBatchHeaderBytes);
  REQUIRE(VerifyBatchBody(header, body, Seed()).ok());
  std::string buffer;
  const auto records = test::Must(RecordsSection(header, body, &buffer));
  return std::string(records);
}

TEST_CASE("the golden plain batch stays readable", "[format]") {
  const std::string golden = Golden("record_batch_plain", FixtureBatch());
  CHECK((golden == FixtureBatch()));
  CHECK((RecordsOf(golden, FixtureBatchHeader()) == FixtureRecords()));
}

TEST_CASE("the golden LZ4 batch stays readable", "[format]") {
  const std::string golden = Golden("record_batch_lz4", FixtureLz4Batch());
  // Other LZ4 releases may compress the same contents differently.
  if (LZ4_versionNumber() == 10904) CHECK((golden == FixtureLz4Batch()));
  CHECK((RecordsOf(golden, FixtureLz4BatchHeader()) == FixtureLz4Records()));
  const auto header = test::Must(DecodeBatchHeader(golden, Seed()));
  CHECK(CodecOf(header.attributes) == Codec::kLz4);
}

TEST_CASE("the golden segment header stays readable", "[format]") {
  const std::string encoded = EncodeSegmentHeader(FixtureSegmentHeader());
  const std::string golden = Golden("segment_header", encoded);
  CHECK((golden == encoded));
  const auto decoded = test::Must(DecodeSegmentHeader(golden));
  CHECK((decoded == FixtureSegmentHeader()));
}

// A segment as compaction leaves it: a batch with gaps in its offsets, and a producer's last batch,
// which has no records.
std::string CompactedSegment() {
  BatchHeader batch;
  batch.base_offset = 1000;
  batch.max_timestamp_ms = 9;
  batch.delete_horizon_ms = 1'700'000'000'000;
  batch.leader_epoch = 7;
  batch.record_count = 2;
  batch.last_offset_delta = 20;
  const std::string records =
      Encode({.key = "k", .value = nullptr}, 9, 3) + Encode({.key = "l", .value = "v"}, 5, 7);
  BatchHeader empty;
  empty.base_offset = 1021;
  empty.writer = {9001, 2};
  empty.base_sequence = 40;
  empty.leader_epoch = 7;
  empty.last_offset_delta = 4;
  return EncodeSegmentHeader({FixtureIdentity(), 1000, 1'700'000'000'000}) +
         SealedBytes(&batch, records, CompressionType::kNone, Seed()) +
         SealedBytes(&empty, "", CompressionType::kNone, Seed());
}

TEST_CASE("the golden compacted segment stays readable", "[format]") {
  const std::string golden = Golden("compacted_segment", CompactedSegment());
  CHECK((golden == CompactedSegment()));
  REQUIRE(DecodeSegmentHeader(golden).ok());
  const std::string_view batches = std::string_view(golden).substr(kSegmentHeaderBytes);
  const auto first = test::Must(DecodeBatchHeader(batches, Seed()));
  CHECK(first.next_offset() == 1021);
  CHECK(first.delete_horizon_ms == 1'700'000'000'000);
  std::string_view left = batches.substr(kBatchHeaderBytes, first.body_bytes);
  for (const int32_t offset_delta : {3, 7}) {
    EncodedRecord record;
    REQUIRE(DecodeRecord(&left, &record).ok());
    CHECK(record.offset_delta == offset_delta);
  }
  CHECK(left.empty());
  const auto second = test::Must(
      DecodeBatchHeader(batches.substr(static_cast<std::size_t>(first.batch_bytes())), Seed()));
  CHECK((second.writer == WriterIdentity{9001, 2}));
  CHECK(second.record_count == 0);
  CHECK(second.next_offset() == 1026);
}

TEST_CASE("the golden journal list stays readable", "[format]") {
  const std::string encoded = EncodeJournalList(FixtureJournalList());
  const std::string golden = Golden("journal_list", encoded);
  CHECK((golden == encoded));
  const auto decoded = test::Must(DecodeJournalList(golden));
  CHECK((decoded == FixtureJournalList()));
}

TEST_CASE("the golden indexes stay readable", "[format]") {
  const auto check = [](const std::string& name, const IndexFile& index,
                        const HeaderFormat& format) {
    const std::string encoded = EncodeIndexFile(index, format, Seed());
    const std::string golden = Golden(name, encoded);
    CHECK((golden == encoded));
    const auto decoded = test::Must(DecodeIndexFile(golden, format, Seed()));
    CHECK((decoded == index));
  };
  check("offset_index", FixtureOffsetIndex(), kOffsetIndexFormat);
  check("time_index", FixtureTimeIndex(), kTimeIndexFormat);
}

TEST_CASE("the golden key indexes stay readable", "[format]") {
  const std::string golden = Golden("key_index", FixtureKeyIndex(), 3);
  CHECK((golden == FixtureKeyIndex()));
  const auto decoded = test::Must(DecodeKeyIndexFile(golden, Seed()));
  CHECK((decoded.entries == FixtureKeyEntries()));

  const std::string large_pages = OldGolden("key_index", 2);
  CHECK(
      (large_pages == EncodeOldKeyIndex(2, FixtureKeyIndexHeader(), FixtureKeyEntries(), Seed())));
  CHECK((DecodeKeyIndexFile(large_pages, Seed()).value().entries == FixtureKeyEntries()));

  const std::string old = OldGolden("key_index", 1);
  CHECK((old == EncodeOldKeyIndex(1, FixtureKeyIndexHeader(), FixtureKeyEntries(), Seed())));
  const auto without_places = test::Must(DecodeKeyIndexFile(old, Seed()));
  std::vector<KeyEntry> expected = FixtureKeyEntries();
  for (KeyEntry& entry : expected) entry.place = {};
  CHECK((without_places.entries == expected));
}

TEST_CASE("the golden key summary stays readable", "[format]") {
  const std::string golden = Golden("key_summary", FixtureKeySummary(Seed()), 2);
  CHECK((golden == FixtureKeySummary(Seed())));
  for (const std::string& bytes : {golden, OldGolden("key_summary", 1)}) {
    const auto header = test::Must(DecodeKeySummaryHeader(bytes, Seed()));
    CHECK(header.file_bytes() == std::ssize(bytes));
    CHECK(CheckKeySummaryTable(header, {11, 22}, Seed()).ok());
    uint64_t i = 0;
    for (uint64_t index = 0; index < header.entry_pages(); ++index) {
      KeySummaryPage page;
      const uint64_t number = header.EntryPage(index);
      std::memcpy(&page, bytes.data() + KeySummaryHeader::PagePosition(number), sizeof page);
      CHECK(CheckKeySummaryPage(header, number, page).ok());
      header.ForEachSlot(page, [&](const SummarySlot& slot) {
        CHECK(slot.entry == (uint64_t{1} << 63) + (i << 16) + i % 2);
        CHECK(slot.record_count ==
              (bytes == golden ? FixtureSummaryRecords(slot.entry).size() : 0));
        return ++i > 0;
      });
    }
    CHECK(i == 70);
  }
}

TEST_CASE("the golden journal group stays readable", "[format]") {
  const std::string golden = Golden("journal_group", FixtureGroup());
  CHECK((golden == FixtureGroup()));
  const auto group = test::Must(DecodeGroup(golden, kFixtureGeneration, FixtureLogId()));
  CHECK(group.sequence == 345);
  CHECK(group.synced_upto == 343);
  REQUIRE(group.frames.size() == 2);
  CHECK(group.frames[0].records == FixtureRecords());
  CHECK(group.frames[1].first_offset == 1001);
  CHECK((group.frames[1].writer == WriterIdentity{9001, 2}));
}

TEST_CASE("the golden journal group without frames stays readable", "[format]") {
  GroupBuilder builder;
  const std::string encoded(builder.Finish(kFixtureGeneration, 345, 343, FixtureLogId()));
  const std::string golden = Golden("journal_mark", encoded);
  CHECK((golden == encoded));
  const auto group = test::Must(DecodeGroup(golden, kFixtureGeneration, FixtureLogId()));
  CHECK(group.sequence == 345);
  CHECK(group.frames.empty());
}

TEST_CASE("the golden watermark note stays readable", "[format]") {
  const std::vector<NotedWatermark> watermarks = {{3, 7, 1000}, {1 << 21, 0, int64_t{1} << 40}};
  GroupBuilder builder;
  AddWatermarkNote(watermarks, &builder);
  const std::string encoded(builder.Finish(kFixtureGeneration, 345, 343, FixtureLogId()));
  const std::string golden = Golden("journal_note", encoded);
  CHECK((golden == encoded));
  const auto group = test::Must(DecodeGroup(golden, kFixtureGeneration, FixtureLogId()));
  REQUIRE(group.frames.size() == 1);
  CHECK(IsWatermarkNote(group.frames[0]));
  CHECK((*DecodeWatermarkNote(group.frames[0]) == watermarks));
}

TEST_CASE("the golden arena chunk stays readable", "[format]") {
  const std::string encoded = FixtureArenaSlot(FixtureArenaChunk()) + FixtureRecords();
  const std::string golden = Golden("arena_chunk", encoded);
  CHECK((golden == encoded));
  std::string file(kArenaFileBytes, '\0');
  file.replace(0, kArenaSlotBytes, golden.substr(0, kArenaSlotBytes));
  file.replace(kArenaTableBytes, FixtureRecords().size(), golden.substr(kArenaSlotBytes));
  std::optional<ArenaChunkHeader> header;
  const auto frame = DecodeArenaChunk(file, 0, kFixtureGeneration, FixtureLogId(), &header);
  REQUIRE((frame.ok() && frame->has_value()));
  CHECK((*frame)->records == FixtureRecords());
  CHECK((*frame)->first_offset == 1000);
}

TEST_CASE("the golden checkpoint stays readable", "[format]") {
  const std::string encoded = EncodeCheckpoint(FixtureCheckpoint7());
  const std::string golden = Golden("checkpoint", encoded, 7);
  CHECK((golden == encoded));
  const auto decoded = test::Must(DecodeCheckpoint(golden));
  CHECK((decoded == FixtureCheckpoint7()));
}

TEST_CASE("the golden checkpoints of earlier releases stay readable", "[format]") {
  const auto decoded = [](int version) {
    return DecodeCheckpoint(OldGolden("checkpoint", version)).value();
  };
  CHECK((decoded(6) == FixtureCheckpoint()));
  CHECK((decoded(5) == FixtureCheckpoint5()));
  Checkpoint expected = FixtureCheckpoint4();
  CHECK((decoded(4) == expected));
  for (CommittedOffset& offset : expected.offsets) offset.idle_since_ms = 0;
  expected.made = {};
  CHECK((decoded(2) == expected));
}

TEST_CASE("the golden catalog stays readable", "[format]") {
  CatalogFile catalog = FixtureCatalog();
  for (const int version : {1, 2}) {  // an active log, and a handed-over one
    catalog.hand_over = version == 1 ? HandOver::kNone : HandOver::kDone;
    const std::string encoded = EncodeCatalog(catalog);
    const std::string golden = Golden("catalog", encoded, version);
    CHECK((golden == encoded));
    const auto decoded = test::Must(DecodeCatalog(golden));
    CHECK((decoded == catalog));
  }
  const ChangedCatalog changed;
  const std::string golden = Golden("catalog", changed.bytes, 3);
  CHECK((golden == changed.bytes));
  CHECK((DecodeCatalog(golden).value() == changed.catalog));
}

TEST_CASE("the golden offset commit stays readable", "[format]") {
  const std::string encoded_key = EncodeOffsetCommitKey(FixtureCommitKey());
  const std::string encoded_value = EncodeOffsetCommitValue(FixtureCommitValue());
  const std::string golden_key = Golden("offset_commit_key", encoded_key);
  const std::string golden_value = Golden("offset_commit_value", encoded_value);
  CHECK((golden_key == encoded_key));
  CHECK((golden_value == encoded_value));
  const auto key = DecodeOffsetCommitKey(golden_key);
  const auto value = DecodeOffsetCommitValue(golden_value);
  REQUIRE(key.ok());
  REQUIRE(value.ok());
  CHECK((*key == FixtureCommitKey()));
  CHECK((*value == FixtureCommitValue()));
}

TEST_CASE("the golden state of a share group stays readable", "[format]") {
  const std::string encoded_key = EncodeShareStateKey(FixtureShareKey());
  const std::string encoded_value = EncodeShareRanges(FixtureShareRanges());
  const std::string golden_key = Golden("share_state_key", encoded_key);
  const std::string golden_value = Golden("share_state_value", encoded_value);
  CHECK((golden_key == encoded_key));
  CHECK((golden_value == encoded_value));
  const auto key = DecodeShareStateKey(golden_key);
  const auto ranges = DecodeShareRanges(golden_value);
  REQUIRE(key.ok());
  REQUIRE(ranges.ok());
  CHECK((*key == FixtureShareKey()));
  CHECK((*ranges == FixtureShareRanges()));
}

TEST_CASE("the golden state of a job that was lost with its worker stays readable", "[format]") {
  const std::vector<ShareRange> lost = {{7, 8, 2, -1'700'000'000'000}};
  const std::string golden = Golden("share_state_lost_job", EncodeShareRanges(lost));
  CHECK((golden == EncodeShareRanges(lost)));
  const auto ranges = test::Must(DecodeShareRanges(golden));
  CHECK((ranges == lost));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
