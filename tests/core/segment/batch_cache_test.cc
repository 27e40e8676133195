#include "segment/batch_cache.h"

#include <thread>

#include "core/segment/segment_fixture.h"
#include "format/record.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

using internal::BatchCache;
using internal::StoredBatch;

constexpr int64_t kRunBytes = 1000;

// Returns a run of three batches starting at `position`, which uses about kRunBytes.
std::vector<StoredBatch> MakeRun(int64_t position) {
  const auto bytes = std::make_shared<const std::string>(kRunBytes, 'b');
  std::vector<StoredBatch> run(3);
  for (std::size_t i = 0; i < run.size(); ++i) {
    const auto at = static_cast<int64_t>(i) * 300;
    run[i].header.base_offset = position + at;
    run[i].header.body_bytes = 300 - internal::kBatchHeaderBytes;
    run[i].position = position + at;
    run[i].stored = std::string_view(*bytes).substr(static_cast<std::size_t>(at), 300);
    run[i].records = run[i].stored.substr(internal::kBatchHeaderBytes);
    run[i].pin = bytes;
  }
  return run;
}

std::vector<StoredBatch> Add(BatchCache* cache, uint64_t segment, int64_t position) {
  std::vector<StoredBatch> batches;
  cache->Add(segment, MakeRun(position), &batches);
  return batches;
}

std::vector<StoredBatch> Find(BatchCache* cache, uint64_t segment, int64_t position) {
  std::vector<StoredBatch> batches;
  const bool found = cache->Find(segment, position, &batches);
  CHECK(found == !batches.empty());
  return batches;
}

// Writes these batches to a segment and returns the result of reading them.
std::vector<StoredBatch> ReadRun(const std::vector<SealedBatch>& batches) {
  SegmentFixture fixture;
  std::vector<StoredBatch> run;
  const auto segment = fixture.Create(batches);
  EVENTLOG_ASSERT(segment->Read(batches.front().header.base_offset, -1, 1 << 20, &run).ok());
  EVENTLOG_ASSERT(run.size() == batches.size());
  return run;
}

// Returns the cache space that one run uses.
int64_t BytesOfRun() {
  BatchCache cache(1 << 20);
  Add(&cache, 1, 0);
  return cache.bytes();
}

}  // namespace

TEST_CASE("BatchCache finds a cached range of batches by the file position of any batch in it",
          "[segment]") {
  BatchCache cache(1 << 20);
  CHECK(Add(&cache, 1, 5000).size() == 3);
  CHECK(Find(&cache, 1, 5000).size() == 3);
  CHECK(Find(&cache, 1, 5300).size() == 2);
  const auto last = Find(&cache, 1, 5600);
  REQUIRE(last.size() == 1);
  CHECK(last[0].position == 5600);
  CHECK(last[0].header.base_offset == 5600);
  CHECK(last[0].records.size() == 300 - internal::kBatchHeaderBytes);
  for (const int64_t nowhere : {0, 4999, 5001, 5601, 5900, 6000}) {
    CHECK(Find(&cache, 1, nowhere).empty());
  }
  CHECK(Find(&cache, 0, 5000).empty());
  CHECK(Find(&cache, 2, 5000).empty());
}

TEST_CASE("a batch stays valid after BatchCache has evicted it", "[segment]") {
  auto cache = std::make_unique<BatchCache>(1 << 20);
  Add(cache.get(), 1, 0);
  const auto found = Find(cache.get(), 1, 300);
  cache.reset();
  CHECK(found[1].records == std::string(300 - internal::kBatchHeaderBytes, 'b'));
}

TEST_CASE("a BatchCache with zero capacity caches nothing", "[segment]") {
  BatchCache cache(0);
  CHECK(Add(&cache, 1, 0).size() == 3);
  CHECK(cache.bytes() == 0);
  CHECK(Find(&cache, 1, 0).empty());
}

TEST_CASE("BatchCache evicts the least recently used batches first", "[segment]") {
  BatchCache cache(2 * BytesOfRun());
  Add(&cache, 1, 0);
  Add(&cache, 1, 5000);
  Add(&cache, 2, 0);
  CHECK(Find(&cache, 1, 0).empty());
  CHECK(Find(&cache, 1, 5000).size() == 3);
  CHECK(Find(&cache, 2, 0).size() == 3);
  CHECK(cache.bytes() == 2 * BytesOfRun());
}

TEST_CASE("batches in use by readers count toward the BatchCache capacity and are not evicted",
          "[segment]") {
  BatchCache cache(2 * BytesOfRun());
  const auto held = Add(&cache, 1, 0);
  const auto also_held = Add(&cache, 1, 5000);
  CHECK(Add(&cache, 1, 9000).size() == 3);
  CHECK(cache.bytes() == 2 * BytesOfRun());
  CHECK(Find(&cache, 1, 9000).empty());
  CHECK(Find(&cache, 1, 0).size() == 3);
}

TEST_CASE("a sequential scan does not evict frequently requested batches from BatchCache",
          "[segment]") {
  BatchCache cache(8 * BytesOfRun());
  for (int64_t i = 0; i < 4; ++i) Add(&cache, 1, i * 5000);
  for (int64_t i = 0; i < 4; ++i) CHECK(!Find(&cache, 1, i * 5000).empty());
  for (int64_t i = 0; i < 100; ++i) Add(&cache, 2, i * 5000);
  for (int64_t i = 0; i < 4; ++i) CHECK(!Find(&cache, 1, i * 5000).empty());
  // Conversely, repeatedly requested runs do not occupy the whole cache forever.
  for (int64_t i = 0; i < 100; ++i) {
    Add(&cache, 3, i * 5000);
    CHECK(!Find(&cache, 3, i * 5000).empty());
  }
  Add(&cache, 4, 0);
  Add(&cache, 4, 5000);
  CHECK(Find(&cache, 4, 0).size() == 3);
}

TEST_CASE("BatchCache replaces a cached range of batches with a longer one at the same position",
          "[segment]") {
  BatchCache cache(1 << 20);
  auto shorter = MakeRun(0);
  shorter.pop_back();
  std::vector<StoredBatch> batches;
  cache.Add(1, std::move(shorter), &batches);
  CHECK(Find(&cache, 1, 0).size() == 2);
  Add(&cache, 1, 0);
  CHECK(Find(&cache, 1, 0).size() == 3);
  CHECK(cache.bytes() == BytesOfRun());
}

TEST_CASE("BatchCache also caches the decoded records of batches that are read three times",
          "[segment]") {
  BatchCache cache(1 << 20);
  std::vector<StoredBatch> batches;
  cache.Add(1, ReadRun(MakeCountedBatches(3, 5)), &batches);
  const int64_t position = batches.front().position;
  const int64_t plain_bytes = cache.bytes();
  CHECK(Find(&cache, 1, position).front().views.empty());
  CHECK(cache.bytes() == plain_bytes);
  for (int i = 0; i < 3; ++i) {
    const auto often = Find(&cache, 1, position);
    REQUIRE(often.size() == 3);
    for (const StoredBatch& batch : often) {
      REQUIRE(batch.views.size() == 5);
      for (const RecordView& view : batch.views) {
        CHECK(view.offset() == batch.header.base_offset + (&view - batch.views.data()));
        CHECK(view.value().data() > batch.records.data());
        CHECK(view.value().data() + view.value().size() <
              batch.records.data() + batch.records.size());
      }
    }
  }
  CHECK(cache.bytes() - plain_bytes ==
        static_cast<int64_t>(15 * sizeof(RecordView) + 3 * sizeof(std::vector<RecordView>)));
  for (const StoredBatch& batch : batches) CHECK(batch.views.empty());
}

TEST_CASE("BatchCache does not evict recently used batches to make room for decoded records",
          "[segment]") {
  const auto add = [](BatchCache* cache, uint64_t segment) {
    std::vector<StoredBatch> batches;
    cache->Add(segment, ReadRun(MakeCountedBatches(3, 5)), &batches);
    return batches.front().position;
  };
  BatchCache measured(1 << 20);
  const int64_t position = add(&measured, 1);
  BatchCache cache(2 * measured.bytes());
  const bool asked_meanwhile = GENERATE(false, true);
  add(&cache, 1);
  CHECK(!Find(&cache, 1, position).empty());
  add(&cache, 2);
  if (asked_meanwhile) CHECK(!Find(&cache, 1, position).empty());
  CHECK(!Find(&cache, 2, position).empty());
  const bool viewed = !Find(&cache, 2, position).front().views.empty();
  CHECK(viewed != asked_meanwhile);
  CHECK(Find(&cache, 1, position).empty() == viewed);
  CHECK(cache.bytes() <= 2 * measured.bytes());
}

TEST_CASE("BatchCache evicts nothing if a batch's decoded records would not fit anyway",
          "[segment]") {
  const auto run = ReadRun(MakeCountedBatches(3, 40));
  BatchCache measured(1 << 20);
  std::vector<StoredBatch> batches;
  measured.Add(1, run, &batches);
  const int64_t position = batches.front().position;
  BatchCache cache(measured.bytes() + 2 * BytesOfRun());
  Add(&cache, 2, 0);
  Add(&cache, 2, 5000);
  cache.Add(1, run, &batches);
  batches.clear();
  const int64_t before = cache.bytes();
  for (int i = 0; i < 3; ++i) CHECK(Find(&cache, 1, position).front().views.empty());
  CHECK(cache.bytes() == before);
  CHECK(Find(&cache, 2, 0).size() == 3);
  CHECK(Find(&cache, 2, 5000).size() == 3);
}

TEST_CASE("BatchCache caches no decoded records for a batch whose offsets do not increase",
          "[segment]") {
  const int32_t second = GENERATE(0, 1, 2);  // middle delta of three; only 1 is in order
  std::string records;
  for (const int32_t delta : {0, second, 2}) {
    const ProducerRecord record = {.value = "v"};
    std::string bytes(internal::EncodedRecordBytes(record, 0, delta), '\0');
    internal::EncodeRecord(bytes.data(), record, 0, delta);
    records += bytes;
  }
  StoredBatch batch;
  batch.header.record_count = 3;
  batch.header.last_offset_delta = 2;
  batch.records = records;
  BatchCache cache(1 << 20);
  std::vector<StoredBatch> batches;
  cache.Add(1, {batch}, &batches);
  CHECK(Find(&cache, 1, 0).front().views.empty());
  CHECK(Find(&cache, 1, 0).front().views.size() == (second == 1 ? 3 : 0));
}

TEST_CASE("BatchCache caches no decoded records for a batch with a wrong record count",
          "[segment]") {
  auto run = ReadRun(MakeCountedBatches(2, 5));
  run[1].header.record_count = GENERATE(0, 4, 6, INT32_MAX);
  BatchCache cache(1 << 20);
  std::vector<StoredBatch> batches;
  const int64_t position = run.front().position;
  cache.Add(1, std::move(run), &batches);
  for (int i = 0; i < 3; ++i) {
    const auto found = Find(&cache, 1, position);
    REQUIRE(found.size() == 2);
    CHECK(found[0].views.size() == (i == 0 ? 0u : 5u));
    CHECK(found[1].views.empty());
  }
}

TEST_CASE("a cached batch is returned without a read call or a copy", "[segment]") {
  SegmentFixture fixture;
  BatchCache cache(1 << 20);
  const auto batches = MakeCountedBatches(8, 3);
  const auto segment = fixture.Create(batches);
  for (const int64_t offset : {0, 4, 23}) {
    std::vector<StoredBatch> read;
    REQUIRE(segment->Read(offset, -1, 1 << 20, &read, &cache).ok());
    fixture.disk.ResetCounts();
    std::vector<StoredBatch> again;
    REQUIRE(segment->Read(offset, -1, 1 << 20, &again, &cache).ok());
    CHECK(fixture.disk.Count("ReadAt") == 0);
    REQUIRE(again.size() == read.size());
    CHECK(again.front().header == batches[static_cast<std::size_t>(offset / 3)].header);
    CHECK(again.front().records.data() == read.front().records.data());
  }
}

TEST_CASE("a segment reopened after recovery never returns batches cached from its old contents",
          "[segment]") {
  SegmentFixture fixture;
  BatchCache cache(1 << 20);
  const auto before = MakeCountedBatches(2, 3, 20);
  const auto after = MakeCountedBatches(2, 3, 30);
  for (const auto& batches : {before, after}) {
    const auto segment = fixture.Adopt(batches, false);
    std::vector<StoredBatch> read;
    REQUIRE(segment->Read(0, -1, 1 << 20, &read, &cache).ok());
    REQUIRE(read.size() == 2);
    CHECK(Same(read[0], batches[0], internal::kSegmentHeaderBytes));
  }
}

TEST_CASE("BatchCache is safe for concurrent use", "[segment]") {
  BatchCache cache(3 * BytesOfRun());
  const auto work = [&cache](int64_t first) {
    for (int64_t i = 0; i < 2000; ++i) {
      const int64_t position = (first + i) % 7 * 5000;
      std::vector<StoredBatch> batches;
      if (!cache.Find(1, position, &batches)) cache.Add(1, MakeRun(position), &batches);
      if (batches.size() != 3 || batches[0].position != position) std::abort();
    }
  };
  std::thread other(work, 3);
  work(0);
  other.join();
  CHECK(cache.bytes() <= 3 * BytesOfRun());
}

}  // namespace eventlog::test
