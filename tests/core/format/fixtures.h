// Fixed inputs for every format. The golden files contain them, and other tests corrupt them.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/checksum.h"
#include "format/arena_chunk.h"
#include "format/catalog_file.h"
#include "format/checkpoint.h"
#include "format/identity.h"
#include "format/index_file.h"
#include "format/journal_group.h"
#include "format/journal_list.h"
#include "format/key_index_file.h"
#include "format/key_summary_file.h"
#include "format/offset_commit.h"
#include "format/record.h"
#include "format/record_batch.h"
#include "format/segment_header.h"
#include "support/sealed_bytes.h"

namespace eventlog::inline v1::internal {

inline Uuid UuidFrom(char first) {
  Uuid uuid;
  for (char& byte : uuid.bytes) byte = first++;
  return uuid;
}

inline PartitionIdentity FixtureIdentity() { return {UuidFrom(0), 3}; }
inline Uuid FixtureLogId() { return UuidFrom(0x40); }

// Little-endian bytes of an integer.
template <typename T>
std::string Le(T value) {
  std::string bytes;
  AppendLe(&bytes, value);
  return bytes;
}

inline std::string Encode(const ProducerRecord& record, int64_t timestamp_delta_ms = 0,
                          int32_t offset_delta = 0) {
  std::string bytes(EncodedRecordBytes(record, timestamp_delta_ms, offset_delta), '\0');
  const char* end = EncodeRecord(bytes.data(), record, timestamp_delta_ms, offset_delta);
  return end == bytes.data() + bytes.size() ? bytes : "EncodeRecord and EncodedRecordBytes differ";
}

// The two records of docs/format.md's example.
inline std::string FixtureFirstRecord() {
  const std::vector<Header> headers = {{"h", "x"}};
  return Encode({.key = "k1", .value = "v1", .headers = headers});
}
inline std::string FixtureRecords() {
  return FixtureFirstRecord() + Encode({.key = "k1", .value = nullptr}, 5, 1);
}

inline BatchHeader FixtureBatchHeader() {
  BatchHeader header;
  header.base_offset = 1000;
  header.base_timestamp_ms = 1'700'000'000'000;
  header.max_timestamp_ms = 1'700'000'000'005;
  header.leader_epoch = 7;
  header.record_count = 2;
  header.last_offset_delta = 1;
  return header;
}

inline std::string FixtureBatch() {
  BatchHeader header = FixtureBatchHeader();
  return SealedBytes(&header, FixtureRecords(), CompressionType::kNone, FixtureIdentity().Seed());
}

inline std::string FixtureLz4Records() {
  std::string records;
  for (int32_t i = 0; i < 20; ++i) records += Encode({.value = std::string(50, 'z')}, i, i);
  return records;
}

inline BatchHeader FixtureLz4BatchHeader() {
  BatchHeader header = FixtureBatchHeader();
  header.max_timestamp_ms = header.base_timestamp_ms + 19;
  header.writer = {9001, 2};
  header.base_sequence = 40;
  header.record_count = 20;
  header.last_offset_delta = 19;
  return header;
}

inline std::string FixtureLz4Batch() {
  BatchHeader header = FixtureLz4BatchHeader();
  return SealedBytes(&header, FixtureLz4Records(), CompressionType::kLz4, FixtureIdentity().Seed());
}

inline SegmentHeader FixtureSegmentHeader() { return {FixtureIdentity(), 1000, 1'700'000'000'123}; }

inline IndexFile FixtureOffsetIndex() {
  return {1000, 70'000, {{1000, 56}, {1400, 16'500}, {1833, 33'000}}};
}

inline IndexFile FixtureTimeIndex() {
  return {1000, 70'000, {{1'700'000'000'005, 1000}, {1'700'000'000'900, 1400}}};
}

// Nine pages of entries for 400 keys, the first two of which have 61 records each. Every second
// entry has a record position.
inline std::vector<KeyEntry> FixtureKeyEntries() {
  std::vector<KeyEntry> entries;
  for (uint32_t i = 0; i < 520; ++i) {
    const std::string key = std::to_string(i < 400 ? i : i % 2);
    const KeyHash hash = HashKey(key, FixtureIdentity().Seed());
    entries.push_back({hash.hash, hash.check, i * 3});
    if (i % 2 == 0) entries.back().place = {100 + i, 40, 1'700'000'000'000, 7, i * 999};
  }
  std::sort(entries.begin(), entries.end());
  return entries;
}

inline KeyIndexHeader FixtureKeyIndexHeader() {
  return {.base_offset = 1000,
          .segment_bytes = 70'000,
          .mark_position = 69'000,
          .mark = 0xabcdef0123,
          .delete_horizon_ms = 1'700'000'060'000};
}

inline std::string EncodeKeyIndex(KeyIndexHeader header, const std::vector<KeyEntry>& entries,
                                  uint64_t seed) {
  KeyIndexEncoder encoder(entries.size(), seed);
  encoder.Add(entries);
  const std::string rest = encoder.Finish(&header);
  return EncodeKeyIndexHeader(header, seed)
      .append(BytesOf(absl::MakeConstSpan(entries)))
      .append(rest);
}

// Encodes a key index in format version 1 or 2.
inline std::string EncodeOldKeyIndex(uint16_t version, KeyIndexHeader header,
                                     const std::vector<KeyEntry>& entries, uint64_t seed) {
  KeyIndexEncoder encoder(entries.size(), seed, version);
  encoder.Add(entries);
  const std::string rest = encoder.Finish(&header);
  header.version = kKeyIndexFormat.version;
  std::string bytes = EncodeKeyIndexHeader(header, seed);
  HeaderFormat format = kKeyIndexFormat;
  format.version = header.version = version;
  FinishHeader(bytes.data(), format, seed);
  for (const KeyEntry& entry : entries) {
    bytes.append(BytesOf(absl::MakeConstSpan(&entry, 1)).substr(0, header.entry_bytes()));
  }
  return bytes + rest;
}

inline std::string FixtureKeyIndex() {
  return EncodeKeyIndex(FixtureKeyIndexHeader(), FixtureKeyEntries(), FixtureIdentity().Seed());
}

// The records that an entry lists in EncodeKeySummary: none, one or two, depending on its hash.
inline std::vector<SummaryRecord> FixtureSummaryRecords(uint64_t entry) {
  std::vector<SummaryRecord> records;
  const auto number = static_cast<uint32_t>((entry >> 16) + entry);
  for (uint32_t left = number % 3; left > 0; --left) {
    records.push_back({left, {number, 100 + left, 1'700'000'000'000, 7, ~number}});
  }
  return records;
}

inline std::string EncodeKeySummary(std::vector<uint64_t> table,
                                    const std::vector<uint64_t>& entries, uint64_t seed) {
  KeySummaryEncoder encoder(std::move(table), entries.size(), seed);
  for (const uint64_t entry : entries) encoder.Add(entry, FixtureSummaryRecords(entry));
  encoder.Finish();
  std::string bytes;
  for (const KeySummaryEncoder::Piece& piece : encoder.TakePieces()) bytes += piece.bytes;
  return bytes;
}

// Two segments and two home pages. All 70 entries belong to the second one and overflow it. They
// list 68 records.
inline std::string FixtureKeySummary(uint64_t seed) {
  std::vector<uint64_t> entries;
  for (uint64_t i = 0; i < 70; ++i) entries.push_back((uint64_t{1} << 63) + (i << 16) + i % 2);
  return EncodeKeySummary({11, 22}, entries, seed);
}

inline JournalList FixtureJournalList() { return {FixtureLogId(), {{0, 262'144}, {3, 1'048'576}}}; }

inline constexpr uint64_t kFixtureGeneration = 12;

inline std::vector<JournalFrame> FixtureFrames(const std::string& records) {
  JournalFrame whole;
  whole.topic_id = 1;
  whole.partition = 3;
  whole.batch_base_offset = 1000;
  whole.base_timestamp_ms = 1'700'000'000'000;
  whole.first_offset = 1000;
  whole.record_count = 2;
  whole.leader_epoch = 7;
  whole.records = records;
  JournalFrame tail = whole;  // only the second record, with a producer id
  tail.topic_id = 2;
  tail.partition = 0;
  tail.first_offset = 1001;
  tail.writer = {9001, 2};
  tail.record_count = 1;
  tail.base_sequence = 41;
  tail.attributes = 0x10;
  tail.records.remove_prefix(FixtureFirstRecord().size());
  return {whole, tail};
}

inline std::string FixtureGroup() {
  const std::string records = FixtureRecords();
  GroupBuilder builder;
  for (const JournalFrame& frame : FixtureFrames(records)) builder.Add(frame);
  return std::string(builder.Finish(kFixtureGeneration, 345, 343, FixtureLogId()));
}

inline ArenaChunkHeader FixtureArenaChunk() {
  return {kFixtureGeneration, 1, 3, 1000, 1'700'000'000'000, 7, kArenaUnitBytes};
}

// The slot of a chunk that has published FixtureRecords.
inline std::string FixtureArenaSlot(const ArenaChunkHeader& header) {
  std::string slot(kArenaSlotBytes, '\0');
  const std::string records = FixtureRecords();
  const std::string_view first = std::string_view(records).substr(0, FixtureFirstRecord().size());
  const std::string_view second = std::string_view(records).substr(first.size());
  const uint64_t begin = StoreArenaChunkHeader(slot.data(), header, FixtureLogId());
  const uint64_t chain = ChainRecord(ChainRecord(begin, first), second);
  StoreLe(slot.data() + kPublishedAt, PublishedWord(records.size(), chain));
  return slot;
}

inline OffsetCommitKey FixtureCommitKey() { return {"billing", "orders", 3}; }
inline OffsetCommitValue FixtureCommitValue() { return {1002, 7, 1'700'000'000'050, "note"}; }

inline ShareStateKey FixtureShareKey() { return {"mailers", 4, 2}; }
inline std::vector<ShareRange> FixtureShareRanges() {
  return {{30, 35, 0, 0}, {36, 37, 3, 1'700'000'000'123}, {50, kMaxOffset, 0, 0}};
}

// The checkpoint of a log without share groups (version 4).
inline Checkpoint FixtureCheckpoint4() {
  Checkpoint checkpoint;
  checkpoint.log_id = FixtureLogId();
  checkpoint.generation = kFixtureGeneration;
  checkpoint.sequence = 340;
  checkpoint.journal_file = 4;
  checkpoint.journal_position = 8192;
  checkpoint.synced_upto = 341;
  checkpoint.leader_epoch = 7;
  checkpoint.made = {1'800'000'000'000, 1'799'999'000'000};
  checkpoint.partitions = {{1, 0, 0, -1, 0, 0, 0},
                           {1, 3, 500, 1000, 4321, 1055, 1'700'000'000'060}};
  checkpoint.offsets_upto = 88;
  checkpoint.offsets = {{FixtureCommitKey(), FixtureCommitValue(), 1'799'998'000'000},
                        {{"shipping", "orders", 0}, {5, -1, 1'700'000'000'007, ""}}};
  return checkpoint;
}
// The checkpoint of a log without transactions (version 5).
inline Checkpoint FixtureCheckpoint5() {
  Checkpoint checkpoint = FixtureCheckpoint4();
  checkpoint.shares_upto = {91, 92};
  checkpoint.shares = {{FixtureShareKey(), FixtureShareRanges()},
                       {{"mailers", 5, 0}, {{7, kMaxOffset, 0, 0}}}};
  return checkpoint;
}
inline PartitionTransactions FixtureTransactions() {
  return {{{12, 40}, {11, 44}}, {{11, 20, 30, 25}, {13, 25, 38, 39}}, true};
}
inline Checkpoint FixtureCheckpoint() {
  Checkpoint checkpoint = FixtureCheckpoint5();
  checkpoint.partitions[0].transactions = FixtureTransactions();
  return checkpoint;
}
// With the clock history and the notes of version 7.
inline Checkpoint FixtureCheckpoint7() {
  Checkpoint checkpoint = FixtureCheckpoint();
  checkpoint.clock = {77, 1'799'000'000'000, {{1'799'500'000'000, 90'000'000, 1'799'501'000'000}}};
  checkpoint.offsets.push_back({{"sink", "__:holds:shop.*", 0}, {0, -1, 5, "shop.dead"}});
  checkpoint.offsets.push_back({{"view", "__:missed:users", 2}, {40, -1, 6, "31"}});
  return checkpoint;
}

inline CatalogFile FixtureCatalog() {
  CatalogFile catalog;
  catalog.log_id = FixtureLogId();
  catalog.next_topic_id = 6;
  catalog.topics = {
      {1, UuidFrom(0), 4, 1'700'000'000'000, "orders", {}},
      {5, UuidFrom(0x20), 1, 1'700'000'000'777, "prices", {{"cleanup.policy", "compact"}}}};
  return catalog;
}

// FixtureCatalog with appended changes that add one topic, alter another and remove a third.
struct ChangedCatalog {
  ChangedCatalog() {
    bytes = EncodeCatalogWithRoom(catalog, 400, &room);
    begin = static_cast<std::size_t>(room.next);
    CatalogTopic added = catalog.topics[0];
    added.id = catalog.next_topic_id++;
    added.name = "carts";
    catalog.topics[1].partitions = 9;
    Add({.topics = {catalog.topics[1], added}});
    Add({.removed_id = catalog.topics[0].id});
    catalog.topics = {catalog.topics[1], added};
  }
  // Appends the change to `bytes`, but does not apply it to `catalog`.
  void Add(const CatalogChange& change) {
    const auto at = static_cast<std::size_t>(room.next);
    const std::string encoded = EncodeCatalogChange(change, &room);
    bytes.replace(at, encoded.size(), encoded);
    bytes.replace(kCatalogHeaderBytes, kCatalogProofBytes, EncodeCatalogProof(room));
  }

  CatalogFile catalog = FixtureCatalog();
  CatalogRoom room;
  std::size_t begin = 0;  // position of the first change
  std::string bytes;
};

// The seed of a group's checksums, implemented from docs/format.md independently of the code.
inline uint64_t JournalSeed(const Uuid& log_id, uint64_t generation) {
  return Hash64(std::string(log_id.view()) + Le(generation));
}

}  // namespace eventlog::inline v1::internal
