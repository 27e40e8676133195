#include "segment/key_index.h"

#include <algorithm>
#include <map>
#include <random>

#include "base/error.h"
#include "core/format/fixtures.h"
#include "core/segment/segment_fixture.h"
#include "io/durable_file.h"
#include "segment/record_reader.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

using internal::HashKey;
using internal::KeyEntry;
using internal::KeyIndex;
using internal::KeyIndexCache;
using internal::Segment;

const std::string kIndexPath = internal::KeyIndexPath("/p", 0);

// The offsets of each key.
using Places = std::map<std::string, std::vector<int64_t>>;

absl::Status FindFrom(KeyIndex* index, const internal::KeyHash& key, std::vector<KeyEntry>* entries,
                      KeyIndexCache* cache = nullptr, int64_t from = 0) {
  return index->FindIn(key, {from, INT64_MAX, SIZE_MAX}, cache, entries);
}

bool ReadAlone(const Segment& segment, const internal::RecordPlace& place,
               internal::StoredBatch* batch) {
  return internal::RecordReader().Read({{.place = place, .segment = &segment}}, batch);
}

std::vector<int64_t> Find(KeyIndex* index, const std::string& key,
                          KeyIndexCache* filters = nullptr) {
  if (!index->MayHave(HashKey(key, TestIdentity().Seed()), filters).value()) return {};
  std::vector<KeyEntry> entries = {{.hash = 7}};  // must be replaced
  const absl::Status found =
      FindFrom(index, HashKey(key, TestIdentity().Seed()), &entries, filters);
  INFO(found);
  REQUIRE(found.ok());
  std::vector<int64_t> offsets;
  offsets.reserve(entries.size());
  for (const KeyEntry& entry : entries) offsets.push_back(entry.offset_delta);
  return offsets;
}

void CheckAgrees(KeyIndex* index, const Places& places, KeyIndexCache* filters = nullptr) {
  for (const auto& [key, offsets] : places) REQUIRE(Find(index, key, filters) == offsets);
  for (int i = 0; i < 100; ++i) {
    REQUIRE(Find(index, "absent" + std::to_string(i), filters).empty());
  }
}

// Returns batches with random keys, some of them frequent, plus keyless records and offset gaps.
std::vector<SealedBatch> MakeRandomBatches(std::mt19937_64* random, int records, int keys,
                                           Places* places) {
  std::vector<SealedBatch> batches;
  int64_t offset = 0;
  while (records > 0) {
    BatchSpec spec = {.base_offset = offset};
    int32_t delta = 0;
    for (std::size_t i = (*random)() % 50 + 1; i > 0; --i, --records) {
      const uint64_t drawn = (*random)() % static_cast<uint64_t>(keys);
      const bool often = (*random)() % 3 == 0;
      SimpleRecord record = {.key = std::to_string(often ? drawn % 3 : drawn),
                             .offset_delta = delta};
      record.has_key = (*random)() % 10 != 0;
      if (record.has_key) (*places)[record.key].push_back(offset + delta);
      delta += (*random)() % 8 == 0 ? 5 : 1;
      spec.records.push_back(std::move(record));
    }
    batches.push_back(MakeBatch(TestIdentity(), spec));
    offset = batches.back().header.next_offset();
  }
  return batches;
}

TEST_CASE("a key index lookup returns the same offsets as a full scan", "[segment]") {
  std::mt19937_64 random(7);
  for (const int records : {1, 300, 4000}) {
    for (const int keys : {1, 40, 100'000}) {
      SegmentFixture fixture;
      Places places;
      const auto segment =
          fixture.Adopt(MakeRandomBatches(&random, records, keys, &places), /*sealed=*/true);
      CheckAgrees(segment->Keys().get(), places);
      KeyIndexCache filters(1 << 20);
      CheckAgrees(segment->Keys().get(), places, &filters);
      CHECK(filters.bytes() > 0);
      // A second Segment object reads the existing index file.
      fixture.disk.FailAll("Rename", FaultFileSystem::Fault::kIoError);
      const auto again = Segment::Adopt(&fixture.files, fixture.place, segment->end_position(),
                                        segment->next_offset(), /*sealed=*/true);
      CheckAgrees(again->Keys().get(), places);
    }
  }
}

TEST_CASE("a key index finds a key's entries at or above an offset, and its newest one below it",
          "[segment]") {
  std::mt19937_64 random(13);
  SegmentFixture fixture;
  Places places;
  const auto segment = fixture.Adopt(MakeRandomBatches(&random, 4000, 20, &places), true);
  KeyIndexCache cache(1 << 20);
  for (const auto& [key, offsets] : places) {
    const internal::KeyHash hash = HashKey(key, fixture.seed);
    for (int64_t offset = 0; offset < segment->next_offset() + 37; offset += 37) {
      const auto from = std::lower_bound(offsets.begin(), offsets.end(), offset);
      std::vector<KeyEntry> entries;
      REQUIRE(FindFrom(segment->Keys().get(), hash, &entries, &cache, offset).ok());
      REQUIRE(std::ssize(entries) == offsets.end() - from);
      const auto newest = segment->Keys()->FindNewest(hash, offset, &cache).value();
      REQUIRE(newest.has_value() == (from != offsets.begin()));
      if (newest.has_value()) REQUIRE(newest->offset_delta == *std::prev(from));
    }
  }
}

TEST_CASE("a key index entry is enough to read and verify a record without reading its batch",
          "[segment]") {
  std::mt19937_64 random(11);
  SegmentFixture fixture;
  Places places;
  const auto segment = fixture.Adopt(MakeRandomBatches(&random, 500, 100, &places), true);
  const auto entries_of = [&](const std::string& key) {
    std::vector<KeyEntry> entries;
    REQUIRE(FindFrom(segment->Keys().get(), HashKey(key, fixture.seed), &entries).ok());
    return entries;
  };
  for (const auto& [key, offsets] : places) {
    for (const KeyEntry& entry : entries_of(key)) {
      internal::StoredBatch batch;
      REQUIRE(ReadAlone(*segment, entry.place, &batch));
      std::string_view left = batch.records;
      internal::EncodedRecord record;
      REQUIRE(DecodeRecord(&left, &record).ok());
      CHECK(left.empty());
      CHECK(std::string_view(record.key, record.key_size) == key);
      std::vector<internal::StoredBatch> whole;
      REQUIRE(segment->Read(entry.offset_delta, -1, 1, &whole).ok());
      CHECK(batch.header.base_timestamp_ms == whole[0].header.base_timestamp_ms);
      CHECK(batch.header.leader_epoch == whole[0].header.leader_epoch);
      CHECK(whole[0].header.base_offset + record.offset_delta == entry.offset_delta);
    }
  }
  internal::RecordPlace place = entries_of(places.begin()->first)[0].place;
  internal::StoredBatch batch;
  fixture.Flip(fixture.path, place.position + place.bytes - 1);
  CHECK_FALSE(ReadAlone(*segment, place, &batch));
  fixture.Flip(fixture.path, place.position + place.bytes - 1);
  CHECK(ReadAlone(*segment, place, &batch));
  place.bytes = UINT32_MAX;
  CHECK_FALSE(ReadAlone(*segment, place, &batch));
  CHECK_FALSE(ReadAlone(*segment, internal::RecordPlace(), &batch));
}

// Reading them requires the rest of the batch, or the outcome of its transaction.
TEST_CASE("compressed and transactional records have no location in the key index", "[segment]") {
  SegmentFixture fixture;
  SealedBatch compressed =
      MakeBatch(TestIdentity(), {.records = {{.key = "a", .value = std::string(1000, 'a')}}});
  compressed.bytes =
      SealedBytes(&compressed.header, compressed.records, CompressionType::kLz4, fixture.seed);
  SealedBatch transactional =
      MakeBatch(TestIdentity(), {.base_offset = 1, .records = {{.key = "b"}}});
  transactional.header.attributes |= internal::kTransactional;
  transactional.bytes = SealedBytes(&transactional.header, transactional.records,
                                    CompressionType::kNone, fixture.seed);
  const auto segment = fixture.Adopt({compressed, transactional}, true);
  for (const std::string key : {"a", "b"}) {
    std::vector<KeyEntry> entries;
    REQUIRE(FindFrom(segment->Keys().get(), HashKey(key, fixture.seed), &entries).ok());
    REQUIRE(entries.size() == 1);
    CHECK((entries[0].place == internal::RecordPlace()));
  }
}

TEST_CASE("a key index of an older version is used without being rebuilt", "[segment]") {
  std::mt19937_64 random(12);
  SegmentFixture fixture;
  Places places;
  const auto segment = fixture.Adopt(MakeRandomBatches(&random, 2000, 300, &places), true);
  REQUIRE(segment->Keys()->Prepare().ok());
  const std::string today = *internal::ReadWholeFile(&fixture.memory, kIndexPath, 1 << 20);
  const auto index = Must(internal::DecodeKeyIndexFile(today, fixture.seed));
  const std::string old = internal::EncodeOldKeyIndex(GENERATE(as<uint16_t>{}, 1, 2), index.header,
                                                      index.entries, fixture.seed);
  REQUIRE(internal::ReplaceFile(&fixture.memory, kIndexPath, [&](File* file) {
            return file->WriteAt(0, {old});
          }).ok());
  fixture.disk.FailAll("Rename", FaultFileSystem::Fault::kIoError);  // prevents a rebuild
  fixture.files.Forget(kIndexPath);
  const auto again = Segment::Adopt(&fixture.files, fixture.place, segment->end_position(),
                                    segment->next_offset(), /*sealed=*/true);
  CheckAgrees(again->Keys().get(), places);
  KeyIndex::Cursor cursor(again->Keys(), 3);
  CHECK(cursor.Next()->size() == 3 * internal::kMostKeyPageEntries);
}

TEST_CASE("a key index cursor returns all entries in order", "[segment]") {
  std::mt19937_64 random(8);
  SegmentFixture fixture;
  Places places;
  const auto segment = fixture.Adopt(MakeRandomBatches(&random, 2000, 500, &places), true);
  for (const std::size_t pages : {1u, 3u, 100u}) {
    KeyIndex::Cursor cursor(segment->Keys(), pages);
    std::vector<KeyEntry> entries;
    for (;;) {
      const auto next = Must(cursor.Next());
      if (next.empty()) break;
      entries.insert(entries.end(), next.begin(), next.end());
    }
    CHECK(static_cast<int64_t>(entries.size()) == *segment->Keys()->CountEntries());
    CHECK(std::adjacent_find(entries.begin(), entries.end(),
                             [](const KeyEntry& left, const KeyEntry& right) {
                               return !(left < right);
                             }) == entries.end());
    std::size_t expected = 0;
    for (const auto& [key, offsets] : places) expected += offsets.size();
    CHECK(entries.size() == expected);
    CHECK(cursor.Next()->empty());
  }
}

TEST_CASE("a key index built by merging sorted runs is identical to one built in memory",
          "[segment]") {
  std::mt19937_64 random(9);
  SegmentFixture fixture;
  Places places;
  const auto segment = fixture.Adopt(MakeRandomBatches(&random, 5000, 2000, &places), true);
  REQUIRE(*segment->Keys()->Prepare());
  const auto bytes = [&] { return *internal::ReadWholeFile(&fixture.memory, kIndexPath, 1 << 20); };
  const std::string expected = bytes();
  const internal::KeyIndexPlace place = {fixture.path, kIndexPath, fixture.seed, 0,
                                         segment->end_position()};
  for (const std::size_t max_entries : {512u, 700u, 4096u}) {
    REQUIRE(BuildKeyIndex(&fixture.files, place, max_entries).ok());
    CHECK((bytes() == expected));
  }
}

TEST_CASE("a key index that is corrupt at any position is rebuilt", "[segment]") {
  std::mt19937_64 random(10);
  SegmentFixture fixture;
  Places places;
  const auto segment = fixture.Adopt(MakeRandomBatches(&random, 800, 300, &places), true);
  REQUIRE(segment->Keys()->Prepare().ok());
  const int64_t bytes = fixture.OpenFile(kIndexPath)->Size().value();
  for (int64_t position = 0; position < bytes; position += 97) {
    // Test both an object that has the page directory in memory and one that loads the file.
    for (const bool loaded : {false, true}) {
      const auto index = Segment::Adopt(&fixture.files, fixture.place, segment->end_position(),
                                        segment->next_offset(), true)
                             ->Keys();
      if (loaded) REQUIRE(index->Prepare().ok());
      fixture.Flip(kIndexPath, position);
      KeyIndexCache filters(1 << 20);
      CheckAgrees(index.get(), places, &filters);
    }
  }
  const auto index = segment->Keys();
  for (int i = 0; i < 2; ++i) {
    REQUIRE(fixture.memory.Remove(kIndexPath).ok());
    fixture.files.Forget(kIndexPath);
    CheckAgrees(index.get(), places);
  }
}

// The segment has the same name and size, but contains records written after a power loss.
TEST_CASE("a key index is rebuilt if its segment's records were replaced", "[segment]") {
  SegmentFixture fixture;
  const auto make = [&](const std::string& key, int32_t epoch) {
    return fixture.Adopt(
        {MakeBatch(TestIdentity(), {.records = {{.key = key}}, .leader_epoch = epoch})}, true);
  };
  CHECK(Find(make("lost", 1)->Keys().get(), "lost") == std::vector<int64_t>{0});
  const auto later = make("kept", 2);
  CHECK(Find(later->Keys().get(), "kept") == std::vector<int64_t>{0});
  CHECK(Find(later->Keys().get(), "lost").empty());
}

TEST_CASE("a segment without keys or records has an empty key index", "[segment]") {
  SegmentFixture fixture;
  SimpleRecord plain;
  plain.has_key = false;
  const auto segment = fixture.Adopt({MakeBatch(TestIdentity(), {.records = {plain}})}, true);
  CHECK(Find(segment->Keys().get(), "").empty());
  CHECK(*segment->Keys()->CountEntries() == 0);
  SegmentFixture empty;
  CHECK(Find(empty.Adopt({}, true)->Keys().get(), "k").empty());
}

TEST_CASE("a key index stores the earliest delete horizon of its tombstones", "[segment]") {
  const auto horizon_ms = [](const std::vector<std::pair<bool, int64_t>>& spec) {
    SegmentFixture fixture;
    std::vector<SealedBatch> batches;
    for (const auto& [tombstone, delete_horizon_ms] : spec) {
      const auto offset = static_cast<int64_t>(batches.size());
      SealedBatch batch = MakeCountedBatch(TestIdentity(), offset, 1);
      if (tombstone) batch.records = internal::Encode({.key = "k", .value = nullptr});
      batch.header.delete_horizon_ms = delete_horizon_ms;
      batch.bytes =
          SealedBytes(&batch.header, batch.records, CompressionType::kNone, TestIdentity().Seed());
      batches.push_back(std::move(batch));
    }
    return *fixture.Adopt(batches, true)->Keys()->DeleteHorizonMs();
  };
  CHECK(horizon_ms({{false, -1}, {false, 5}}) == internal::KeyIndexHeader::kNoTombstones);
  CHECK(horizon_ms({{true, 70}, {true, 50}, {false, 20}}) == 50);
  CHECK(horizon_ms({{true, 70}, {true, -1}}) == -1);
}

TEST_CASE("the keys of control records are not indexed", "[segment]") {
  SegmentFixture fixture;
  SealedBatch batch = MakeCountedBatch(TestIdentity(), 0, 3);
  batch.header.attributes |= internal::kControlBatch;
  batch.bytes =
      SealedBytes(&batch.header, batch.records, CompressionType::kNone, TestIdentity().Seed());
  CHECK(Find(fixture.Adopt({batch}, true)->Keys().get(), "1").empty());
}

TEST_CASE("building the key index of a corrupt segment fails with DataLoss", "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Adopt(MakeCountedBatches(3, 10), true);
  fixture.Flip(fixture.path, 300);
  std::vector<KeyEntry> entries;
  const absl::Status found = FindFrom(segment->Keys().get(), HashKey("1", fixture.seed), &entries);
  CHECK(absl::IsDataLoss(found));
  CHECK(Message(found).find(fixture.path) != std::string::npos);
  CHECK_FALSE(fixture.Exists(kIndexPath));
  fixture.Flip(fixture.path, 300);
  CHECK(Find(segment->Keys().get(), "1") == std::vector<int64_t>{1});
  fixture.WriteBytes(std::string(static_cast<std::size_t>(segment->end_position()), '\0'));
  const auto cut = Segment::Adopt(&fixture.files, fixture.place, segment->end_position(), 30, true);
  CHECK(absl::IsDataLoss(cut->Keys()->Prepare().status()));
}

TEST_CASE("removing a segment removes its key index, and later lookups do not rebuild it",
          "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Adopt(MakeCountedBatches(3, 10), true);
  REQUIRE(segment->Keys()->Prepare().ok());
  REQUIRE(fixture.Exists(kIndexPath));
  REQUIRE(segment->Remove().ok());
  CHECK_FALSE(fixture.Exists(kIndexPath));
  std::vector<KeyEntry> entries;
  fixture.WriteFile(MakeCountedBatches(3, 10));  // a reader still has the old file
  CHECK(absl::IsNotFound(FindFrom(segment->Keys().get(), HashKey("1", fixture.seed), &entries)));
  CHECK_FALSE(fixture.Exists(kIndexPath));
}

TEST_CASE("building a key index fails on a full disk and succeeds later", "[segment]") {
  SegmentFixture fixture;
  const auto segment = fixture.Adopt(MakeCountedBatches(3, 10), true);
  fixture.disk.FailAll("WriteAt", FaultFileSystem::Fault::kDiskFull);
  CHECK(internal::IsDiskFull(segment->Keys()->Prepare().status()));
  fixture.disk.Heal();
  CHECK(Find(segment->Keys().get(), "29") == std::vector<int64_t>{29});
  CHECK_FALSE(*segment->Keys()->Prepare());
}

}  // namespace
}  // namespace eventlog::test
