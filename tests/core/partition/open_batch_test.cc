#include "partition/open_batch.h"

#include "support/catch.h"
#include "support/partition_fixture.h"

namespace eventlog::test {
namespace {

using internal::OpenBatch;

void Add(OpenBatch* batch, const std::string& value, int64_t timestamp_ms = 1000) {
  const ProducerRecord record = {.value = value};
  const std::size_t bytes = internal::MaxEncodedRecordBytes(record);
  if (!batch->HasRoom(bytes)) {
    batch->ReplaceBuffer(batch->LargerBuffer(bytes));
  }
  batch->Append(record, timestamp_ms);
}

std::string_view RecordsOf(const OpenBatch& batch) {
  return {batch.buffer()->bytes(), batch.bytes()};
}

OpenBatch Batch(int64_t base_offset, int32_t leader_epoch) {
  return {base_offset, 1000, leader_epoch, 1, std::make_shared<internal::TailBuffer>(4096)};
}

TEST_CASE("an empty OpenBatch ends at its base offset", "[partition]") {
  const OpenBatch batch = Batch(7, 3);
  CHECK(batch.end_offset() == 7);
  CHECK(batch.bytes() == 0);
  CHECK(batch.leader_epoch() == 3);
}

TEST_CASE("OpenBatch encodes records consecutively, relative to its base offset and timestamp",
          "[partition]") {
  OpenBatch batch = Batch(7, 3);
  Add(&batch, "a", 1000);
  Add(&batch, "b", 1500);
  Add(&batch, "c", 900);
  CHECK(batch.end_offset() == 10);
  CHECK(ValuesOf(RecordsOf(batch)) == std::vector<std::string>{"a", "b", "c"});
  const internal::BatchHeader header = batch.Seal(CompressionType::kNone, 0).header;
  CHECK(header.base_offset == 7);
  CHECK(header.base_timestamp_ms == 1000);
  CHECK(header.max_timestamp_ms == 1500);
  CHECK(header.record_count == 3);
  CHECK(header.last_offset_delta == 2);
  CHECK(header.leader_epoch == 3);
}

TEST_CASE("ForgetCollected marks only the records of the failed journal write as not journaled",
          "[partition]") {
  OpenBatch batch = Batch(7, 3);
  Add(&batch, "a");
  batch.MarkCollected();
  CHECK_FALSE(batch.is_journaled());
  batch.KeepCollected();
  CHECK(batch.is_journaled());
  CHECK_FALSE(batch.ForgetCollected());
  Add(&batch, "b");
  batch.MarkCollected();
  CHECK_FALSE(batch.is_journaled());
  CHECK(batch.ForgetCollected());
  CHECK(ValuesOf(batch.UncollectedFrame(4, 5).records) == std::vector<std::string>{"b"});
}

TEST_CASE("UncollectedFrame contains only the records that no earlier frame contained",
          "[partition]") {
  OpenBatch batch = Batch(7, 3);
  Add(&batch, "a");
  Add(&batch, "b");
  CHECK(batch.UncollectedFrame(4, 5).records == RecordsOf(batch));
  batch.MarkCollected();
  CHECK(batch.uncollected_bytes() == 0);
  Add(&batch, "c");
  const internal::JournalFrame frame = batch.UncollectedFrame(4, 5);
  CHECK(frame.topic_id == 4);
  CHECK(frame.partition == 5);
  CHECK(frame.batch_base_offset == 7);
  CHECK(frame.first_offset == 9);
  CHECK(frame.end_offset() == 10);
  CHECK(ValuesOf(frame.records) == std::vector<std::string>{"c"});
}

TEST_CASE("growing the buffer of an OpenBatch preserves its records and their visibility",
          "[partition]") {
  OpenBatch batch = Batch(0, 1);
  Add(&batch, "a");
  batch.PublishUpTo(1);
  const auto first = batch.buffer();
  Add(&batch, std::string(10'000, 'b'));
  CHECK(batch.buffer() != first);
  CHECK(batch.buffer()->visible() == first->visible());
  CHECK(ValuesOf(RecordsOf(batch)) == std::vector<std::string>{"a", std::string(10'000, 'b')});
  CHECK(ValuesOf({first->bytes(), first->visible()}) == std::vector<std::string>{"a"});
}

TEST_CASE("OpenBatch::PublishUpTo makes either the journaled records or all records visible",
          "[partition]") {
  OpenBatch batch = Batch(0, 1);
  Add(&batch, "a");
  batch.MarkCollected();
  batch.KeepCollected();
  Add(&batch, "b");
  CHECK(batch.buffer()->visible() == 0);
  batch.PublishUpTo(1);
  CHECK(ValuesOf({batch.buffer()->bytes(), batch.buffer()->visible()}).size() == 1);
  batch.PublishUpTo(2);
  CHECK(batch.buffer()->visible() == batch.bytes());
  batch.PublishUpTo(1);  // the visible length never decreases
  CHECK(batch.buffer()->visible() == batch.bytes());
}

TEST_CASE("truncating an OpenBatch drops its last records and recomputes the max timestamp",
          "[partition]") {
  OpenBatch batch = Batch(5, 1);
  Add(&batch, "a", 1000);
  Add(&batch, "b", 1200);
  Add(&batch, "c", 5000);
  batch.MarkCollected();
  batch.TruncateTo(7);
  CHECK(batch.end_offset() == 7);
  CHECK(batch.CollectedFrame(4, 5).end_offset() == 7);
  CHECK(batch.uncollected_bytes() == 0);
  CHECK(batch.max_timestamp_ms() == 1200);
  CHECK(ValuesOf(RecordsOf(batch)) == std::vector<std::string>{"a", "b"});
  batch.TruncateTo(100);
  CHECK(batch.end_offset() == 7);
  batch.TruncateTo(5);
  CHECK(batch.bytes() == 0);
}

}  // namespace
}  // namespace eventlog::test
