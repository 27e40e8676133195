#include "partition/segment_rewriter.h"

#include <random>
#include <set>

#include "fmt/format.h"
#include "format/segment_header.h"
#include "format/transactions.h"
#include "segment/segment_scan.h"
#include "support/catch.h"
#include "support/must.h"
#include "support/partition_fixture.h"

namespace eventlog::test {
namespace {

using internal::BatchHeader;
using internal::RewriteRules;
using internal::RewriteSource;
using internal::Segment;
using internal::SegmentName;

constexpr int64_t kHour = 3'600'000;

// A null key or value is nullptr.
struct Stored {
  int32_t delta = 0;
  const char* key = nullptr;
  const char* value = nullptr;
};

// Encodes a batch. The header's counts, offset range and timestamps are derived from the records,
// unless last_offset_delta is given. A record's timestamp is 1000 plus its offset.
std::string BatchOf(BatchHeader header, const std::vector<Stored>& records,
                    CompressionType compression = CompressionType::kNone) {
  header.base_timestamp_ms = 1000 + header.base_offset;
  std::string section;
  for (const Stored& stored : records) {
    ProducerRecord record;
    if (stored.key != nullptr) record.key = stored.key;
    if (stored.value != nullptr) record.value = stored.value;
    const std::vector<Header> headers = {{"h", stored.value == nullptr ? "-" : stored.value}};
    if (stored.delta % 2 == 1) record.headers = headers;
    const std::size_t at = section.size();
    section.resize(at + internal::EncodedRecordBytes(record, stored.delta, stored.delta));
    internal::EncodeRecord(section.data() + at, record, stored.delta, stored.delta);
    header.max_timestamp_ms = header.base_timestamp_ms + stored.delta;
    header.last_offset_delta = std::max(header.last_offset_delta, stored.delta);
  }
  header.record_count = static_cast<int32_t>(records.size());
  return internal::SealedBytes(&header, section, compression, TestIdentity().Seed());
}

// "0-9: 0 a=1, 5 b" is a batch with the offsets 0 to 9 and two records, the second a tombstone.
std::string Describe(const internal::StoredBatch& batch) {
  const BatchHeader& header = batch.header;
  std::string text = fmt::format("{}-{}:", header.base_offset, header.last_offset());
  std::string_view left = batch.records;
  while (!left.empty()) {
    internal::EncodedRecord record;
    REQUIRE(internal::DecodeRecord(&left, &record).ok());
    const int64_t offset = header.base_offset + record.offset_delta;
    CHECK(internal::TimestampAt(header.base_timestamp_ms, record.timestamp_delta_ms) ==
          1000 + offset);
    text += fmt::format("{}{} ", text.back() == ':' ? " " : ", ", offset);
    if (record.key != nullptr) text.append(record.key, record.key_size);
    if (record.value != nullptr) text.append("=").append(record.value, record.value_size);
    for (const Header& stored : internal::DecodeHeaders(record.headers_with_count)) {
      CHECK(stored.value.view() ==
            (record.value == nullptr ? "-" : std::string_view(record.value, record.value_size)));
    }
  }
  if (header.delete_horizon_ms >= 0) text += fmt::format(" until {}", header.delete_horizon_ms);
  return text;
}

struct RewriteFixture : PartitionFixture {
  RewriteFixture() { rules.delete_retention_ms = kHour; }

  RewriteRules rules;
  std::vector<RewriteSource> sources;
  std::vector<internal::StoredBatch> batches;  // batches of the last result

  std::string PathOf(const SegmentName& name) {
    return internal::SegmentPath(Name(0).directory, name);
  }
  // Adds a source segment with these batches. The offsets in `superseded` are to be dropped.
  void Add(const SegmentName& name, const std::vector<std::string>& contents,
           std::vector<uint32_t> superseded = {}) {
    std::string bytes = internal::EncodeSegmentHeader({TestIdentity(), name.base_offset, 77});
    int64_t end_offset = name.base_offset;
    for (const std::string& batch : contents) {
      end_offset = internal::DecodeBatchHeader(batch, TestIdentity().Seed())->next_offset();
      bytes += batch;
    }
    WriteFile(PathOf(name), 0, bytes);
    sources.push_back({Segment::Adopt(&files, {Name(0).directory, TestIdentity(), name},
                                      std::ssize(bytes), end_offset, true),
                       std::move(superseded)});
  }
  absl::StatusOr<std::shared_ptr<Segment>> Rewrite(int64_t step_bytes = 1 << 30) {
    internal::SegmentRewriter rewriter(&files, sources, rules);
    for (bool done = false; !done;) {
      EVENTLOG_ASSIGN_OR_RETURN(done, rewriter.Copy(step_bytes));
    }
    stats = rewriter.stats();
    return rewriter.Finish();
  }
  internal::RewriteStats stats;

  // Rewrites the sources and describes the result, which becomes the only source of the next
  // rewrite.
  std::vector<std::string> Rewritten(int64_t step_bytes = 1 << 30) {
    const auto segment = Must(Rewrite(step_bytes));
    const std::string path = (segment)->path();
    REQUIRE(internal::DurableRename(&disk, path + ".tmp", path).ok());
    batches.clear();
    auto file = Must(files.Open(path));
    const auto scan = internal::ScanSegment(
        file.get(), path, TestIdentity().Seed(), internal::kSegmentHeaderBytes,
        (segment)->base_offset(), INT32_MAX, /*allow_gaps=*/false, [&](const auto& batch) {
          batches.push_back(batch);
          return absl::OkStatus();
        });
    REQUIRE(scan.ok());
    CHECK(scan->stopped.ok());
    CHECK(scan->next_offset == (segment)->name().end_offset);
    CHECK((segment)->CreatedMs().value() == 77);
    sources = {{segment}};
    std::vector<std::string> described;
    for (const auto& batch : batches) described.push_back(Describe(batch));
    return described;
  }
};

using Lines = std::vector<std::string>;

TEST_CASE("SegmentRewriter drops superseded records and preserves all fields of the others",
          "[partition]") {
  RewriteFixture fixture;
  const auto compression = GENERATE(CompressionType::kNone, CompressionType::kLz4);
  fixture.rules.compression_type = compression;
  const std::string value(200, 'v');
  fixture.Add(0,
              {BatchOf({.base_offset = 0},
                       {{0, "a", "1"}, {1, "b", "2"}, {2, nullptr, "3"}, {3, "", value.c_str()}},
                       compression),
               BatchOf({.base_offset = 4}, {{0, "a", "5"}, {1, "c", "6"}}, compression)},
              {0, 5});
  fixture.Add(6, {BatchOf({.base_offset = 6}, {{0, "b", "7"}, {1, "c", "8"}}, compression)}, {0});
  CHECK(fixture.Rewritten() == Lines{"0-7: 1 b=2, 2 =3, 3 =" + value + ", 4 a=5, 7 c=8"});
  CHECK((fixture.batches[0].header.attributes == 0) == (compression == CompressionType::kNone));
  CHECK((fixture.sources[0].segment->name() == SegmentName{0, 8, 1}));
  CHECK(fixture.stats.records == 8);
  CHECK(fixture.stats.dropped == 3);
}

TEST_CASE("a rewritten segment without records still covers its offsets", "[partition]") {
  RewriteFixture fixture;
  fixture.Add(5,
              {BatchOf({.base_offset = 5}, {{0, "a", "1"}, {1, "a", "2"}}),
               BatchOf({.base_offset = 7}, {{0, "a", "3"}})},
              {0, 1, 2});
  CHECK(fixture.Rewritten() == Lines{"5-7:"});
  fixture.Add(8, {BatchOf({.base_offset = 8}, {{0, "b", "4"}})});
  CHECK(fixture.Rewritten() == Lines{"5-8: 8 b=4"});
  CHECK((fixture.sources[0].segment->name() == SegmentName{5, 9, 2}));
}

TEST_CASE("SegmentRewriter copies a large batch unchanged if it drops none of its records",
          "[partition]") {
  RewriteFixture fixture;
  fixture.rules.batch_bytes = 400;
  fixture.rules.compression_type = CompressionType::kLz4;  // re-encoding would change the bytes
  const std::string value(300, 'v');
  const std::string large = BatchOf({.base_offset = 2}, {{0, "k", value.c_str()}});
  fixture.Add(0, {BatchOf({.base_offset = 0}, {{0, "a", "1"}, {1, "a", "2"}}), large}, {0, 1});
  CHECK(fixture.Rewritten() == Lines{"0-1:", "2-2: 2 k=" + value});
  CHECK(fixture.batches[1].stored == large);
}

TEST_CASE("SegmentRewriter merges small batches up to batch_bytes", "[partition]") {
  RewriteFixture fixture;
  fixture.rules.batch_bytes = 1000;
  const std::string value(80, 'v');
  std::vector<std::string> small;
  for (int64_t i = 0; i < 50; ++i) {
    small.push_back(BatchOf({.base_offset = i}, {{0, "k", value.c_str()}}));
  }
  fixture.Add(0, small);
  CHECK(fixture.Rewritten().size() == 5);
  for (const auto& batch : fixture.batches) {
    CHECK(batch.records.size() <= 1000);
    CHECK(batch.header.max_timestamp_ms == 1000 + batch.header.last_offset());
  }
}

TEST_CASE("SegmentRewriter does not merge batches of different leader epochs", "[partition]") {
  RewriteFixture fixture;
  fixture.Add(0,
              {BatchOf({.base_offset = 0, .leader_epoch = 1}, {{0, "a", "1"}, {1, "b", "2"}}),
               BatchOf({.base_offset = 2, .leader_epoch = 2}, {{0, "c", "3"}, {1, "d", "4"}}),
               BatchOf({.base_offset = 4, .leader_epoch = 2}, {{0, "e", "5"}}),
               BatchOf({.base_offset = 5, .leader_epoch = 3}, {{0, "f", "6"}})},
              {1, 2, 3, 4});
  CHECK(fixture.Rewritten() == Lines{"0-1: 0 a=1", "2-4:", "5-5: 5 f=6"});
  CHECK(fixture.batches[0].header.leader_epoch == 1);
  CHECK(fixture.batches[1].header.leader_epoch == 2);
  CHECK(fixture.batches[2].header.leader_epoch == 3);
}

TEST_CASE("compaction keeps the last batch of each idempotent producer even if it becomes empty",
          "[partition]") {
  RewriteFixture fixture;
  const auto of_writer = [](int64_t base_offset, int64_t producer_id, int32_t sequence) {
    return BatchOf({.base_offset = base_offset,
                    .writer = {producer_id, 3},
                    .base_sequence = sequence,
                    .kafka_crc = 9},
                   {{0, "a", "1"}, {1, "b", "2"}});
  };
  fixture.Add(0, {of_writer(0, 7, 0), of_writer(2, 8, 0), of_writer(4, 7, 2), of_writer(6, 7, 4)},
              {0, 1, 2, 3, 5, 6, 7});
  CHECK(fixture.Rewritten() == Lines{"0-1:", "2-3:", "4-5: 4 a=1", "6-7:"});
  CHECK(fixture.batches[0].header.writer.producer_id == -1);
  CHECK(fixture.batches[1].header.writer.producer_id == 8);
  const BatchHeader& kept = fixture.batches[2].header;
  CHECK((kept.writer == internal::WriterIdentity{7, 3}));
  CHECK(kept.base_sequence == 2);
  CHECK(kept.kafka_crc == 0);  // the original CRC no longer applies
  CHECK(fixture.batches[3].header.base_sequence == 4);
  // The empty batches are no longer needed once their producers have written newer ones.
  fixture.Add(8, {of_writer(8, 8, 2), of_writer(10, 7, 6)});
  CHECK(fixture.Rewritten() ==
        Lines{"0-3:", "4-5: 4 a=1", "6-7:", "8-9: 8 a=1, 9 b=2", "10-11: 10 a=1, 11 b=2"});
  CHECK(fixture.batches[2].header.writer.producer_id == -1);
  CHECK(fixture.batches[3].header.kafka_crc == 9);
}

TEST_CASE("SegmentRewriter copies control batches unchanged", "[partition]") {
  RewriteFixture fixture;
  const std::string control =
      BatchOf({.base_offset = 1, .writer = {7, 0}, .attributes = internal::kControlBatch},
              {{0, "commit", nullptr}});
  fixture.Add(0,
              {BatchOf({.base_offset = 0}, {{0, "a", "1"}}), control,
               BatchOf({.base_offset = 2}, {{0, "a", "1"}})},
              {0, 1});
  fixture.rules.drop_tombstones = true;
  CHECK(fixture.Rewritten() == Lines{"0-0:", "1-1: 1 commit", "2-2: 2 a=1"});
  CHECK(fixture.batches[1].stored == control);
}

TEST_CASE("SegmentRewriter drops a commit marker once its transaction has no records left",
          "[partition]") {
  RewriteFixture fixture;
  const auto data = [](int64_t base_offset) {
    return BatchOf(
        {.base_offset = base_offset, .writer = {7, 0}, .attributes = internal::kTransactional},
        {{0, "a", "1"}});
  };
  const auto marker = [](int64_t base_offset, bool commits) {
    BatchHeader header = {.base_offset = base_offset,
                          .base_timestamp_ms = 1000 + base_offset,
                          .max_timestamp_ms = 1000 + base_offset,
                          .writer = {7, 0},
                          .attributes = internal::kTransactional | internal::kControlBatch,
                          .record_count = 1};
    return internal::SealedBytes(&header, internal::EncodeMarker(commits, 0),
                                 CompressionType::kNone, TestIdentity().Seed());
  };
  // The first transaction may have begun in an older segment.
  fixture.Add(0,
              {data(0), marker(1, true), data(2), marker(3, true), data(4), marker(5, false),
               data(6), marker(7, true), data(8), marker(9, true)},
              {0, 2, 4, 8});
  fixture.Rewritten();
  std::vector<int64_t> markers;
  for (const auto& batch : fixture.batches) {
    const bool is_marker = (batch.header.attributes & internal::kControlBatch) != 0;
    if (is_marker) markers.push_back(batch.header.base_offset);
  }
  CHECK(markers == std::vector<int64_t>{1, 5, 7, 9});
}

TEST_CASE("a tombstone is kept until its delete horizon has passed and no older record remains",
          "[partition]") {
  RewriteFixture fixture;
  RewriteRules& rules = fixture.rules;
  rules.drop_tombstones = true;
  rules.now_ms = 5000;
  fixture.Add(0, {BatchOf({.base_offset = 0}, {{0, "a", nullptr}, {1, "b", "2"}}),
                  BatchOf({.base_offset = 2}, {{0, nullptr, nullptr}, {1, "c", "4"}})});
  const std::string until = fmt::format(" until {}", 5000 + kHour);
  CHECK(fixture.Rewritten() == Lines{"0-3: 0 a, 1 b=2, 2 , 3 c=4" + until});
  rules.now_ms = 5000 + kHour - 1;
  CHECK(fixture.Rewritten() == Lines{"0-3: 0 a, 1 b=2, 2 , 3 c=4" + until});
  rules.now_ms = 5000 + kHour;
  rules.drop_tombstones = false;
  CHECK(fixture.Rewritten() == Lines{"0-3: 0 a, 1 b=2, 2 , 3 c=4" + until});
  rules.drop_tombstones = true;
  CHECK(fixture.Rewritten() ==
        Lines{"0-3: 1 b=2, 2 , 3 c=4"});  // a keyless null record is not a tombstone
  CHECK(fixture.Rewritten() == Lines{"0-3: 1 b=2, 2 , 3 c=4"});
}

TEST_CASE("batches with different delete horizons are not merged", "[partition]") {
  RewriteFixture fixture;
  fixture.Add({0, 3, 1}, {BatchOf({.base_offset = 0, .delete_horizon_ms = 10}, {{0, "a"}}),
                          BatchOf({.base_offset = 1}, {{0, "b", "2"}}),
                          BatchOf({.base_offset = 2, .delete_horizon_ms = 20}, {{0, "c"}})});
  CHECK(fixture.Rewritten() == Lines{"0-1: 0 a, 1 b=2 until 10", "2-2: 2 c until 20"});
}

TEST_CASE("a rewrite of a corrupt source fails with DataLoss and leaves no file", "[partition]") {
  RewriteFixture fixture;
  const std::string batch = BatchOf({.base_offset = 0}, {{0, "a", "1"}});
  SECTION("a corrupt byte") {
    fixture.Add(0, {batch, BatchOf({.base_offset = 1}, {{0, "a", "1"}})});
    fixture.WriteFile(fixture.PathOf(0), internal::kSegmentHeaderBytes + std::ssize(batch) + 100,
                      "damaged");
  }
  SECTION("an offset gap") {
    fixture.Add(0, {batch, BatchOf({.base_offset = 2}, {{0, "a", "1"}})});
  }
  SECTION("decreasing record offsets") {
    fixture.Add(0, {BatchOf({.base_offset = 0}, {{1, "a", "1"}, {0, "b", "2"}})});
  }
  const auto before = fixture.Snapshot(0);
  CHECK(absl::IsDataLoss(fixture.Rewrite().status()));
  CHECK((fixture.Snapshot(0) == before));
}

TEST_CASE("a segment rewrite that fails at any file system call leaves the files unchanged",
          "[partition]") {
  RewriteFixture fixture;
  const std::string value(300'000, 'v');
  fixture.Add(0, {BatchOf({.base_offset = 0}, {{0, "a", value.c_str()}}),
                  BatchOf({.base_offset = 1}, {{0, "b", value.c_str()}})});
  const auto before = fixture.Snapshot(0);
  int refused = 0;
  for (int64_t failing = 1;; ++failing) {
    fixture.files.ForgetAll();
    fixture.disk.ResetCounts();
    fixture.disk.Intercept([failing](const FaultFileSystem::Call& call) {
      return call.number == failing ? internal::MakeError(ErrorReason::kDiskFull, "full")
                                    : absl::OkStatus();
    });
    const auto segment = fixture.Rewrite();
    const bool was_reached = fixture.disk.Count() >= failing;
    fixture.disk.Heal();
    if (!was_reached) break;
    if (segment.ok()) continue;  // only an index write failed
    ++refused;
    CHECK(internal::IsDiskFull(segment.status()));
    CHECK((fixture.Snapshot(0) == before));
  }
  CHECK(refused > 4);
}

// Generates a random partition, the offsets to drop, and the offsets that must remain.
struct RandomRun {
  explicit RandomRun(unsigned seed) : dice(seed) {}

  int Below(int limit) { return static_cast<int>(dice() % static_cast<unsigned>(limit)); }

  std::string MakeBatch(int64_t base_offset, int64_t segment_base,
                        std::vector<uint32_t>* superseded) {
    BatchHeader header = {.base_offset = base_offset,
                          .leader_epoch = epoch += Below(8) == 0 ? 1 : 0};
    if (Below(4) == 0) header.writer = {Below(3), 0};
    std::vector<Stored> records;
    int32_t delta = Below(6) == 0 ? 3 : 0;  // as if already compacted
    for (int i = Below(12); i > 0; --i, delta += Below(5) == 0 ? 2 : 1) {
      records.push_back(
          {delta, Below(9) == 0 ? nullptr : "key", Below(5) == 0 ? nullptr : "value"});
      const int64_t offset = base_offset + delta;
      if (Below(3) == 0) {
        superseded->push_back(static_cast<uint32_t>(offset - segment_base));
      } else {
        left.insert(offset);
      }
    }
    header.last_offset_delta = delta + Below(2);
    epochs[base_offset + header.last_offset_delta] = header.leader_epoch;
    return BatchOf(header, records, Below(2) == 0 ? CompressionType::kLz4 : CompressionType::kNone);
  }

  std::mt19937 dice;
  int32_t epoch = 1;
  std::set<int64_t> left;
  std::map<int64_t, int32_t> epochs;  // keyed by the last offset of each batch
};

TEST_CASE("a rewrite of random batches keeps every non-superseded record at its offset",
          "[partition]") {
  for (unsigned seed = 0; seed < 200; ++seed) {
    CAPTURE(seed);
    RewriteFixture fixture;
    RandomRun run(seed);
    fixture.rules.batch_bytes = 50 + run.Below(1000);
    int64_t offset = run.Below(100);
    for (int segments = 1 + run.Below(3); segments > 0; --segments) {
      const int64_t base = offset;
      std::vector<std::string> batches;
      std::vector<uint32_t> superseded;
      for (int i = 1 + run.Below(20); i > 0; --i) {
        batches.push_back(run.MakeBatch(offset, base, &superseded));
        offset = internal::DecodeBatchHeader(batches.back(), TestIdentity().Seed())->next_offset();
      }
      fixture.Add(base, batches, superseded);
    }
    const auto first = fixture.sources;
    const Lines at_once = fixture.Rewritten();
    std::set<int64_t> found;
    for (const auto& batch : fixture.batches) {
      const auto epoch = run.epochs.lower_bound(batch.header.base_offset);
      CHECK(batch.header.leader_epoch == epoch->second);
      CHECK(batch.header.leader_epoch ==
            run.epochs.lower_bound(batch.header.last_offset())->second);
      std::string_view section = batch.records;
      while (!section.empty()) {
        internal::EncodedRecord record;
        REQUIRE(internal::DecodeRecord(&section, &record).ok());
        found.insert(batch.header.base_offset + record.offset_delta);
      }
    }
    CHECK(found == run.left);
    fixture.sources = first;
    CHECK(fixture.Rewritten(/*step_bytes=*/1) == at_once);
    CHECK(fixture.Rewritten().size() <= at_once.size());
    CHECK(fixture.stats.dropped == 0);
  }
}

}  // namespace
}  // namespace eventlog::test
