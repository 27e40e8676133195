// Tests batches encoded by Kafka clients, interleaved with ordinary appends.

#include "support/catch.h"
#include "support/partition_fixture.h"

namespace eventlog::test {
namespace {

using internal::Acknowledgement;
using internal::Partition;
using internal::PartitionConfig;

constexpr uint32_t kCrc = 0x12345678;

// Encodes the values as a Kafka client does.
class ClientsBatch {
 public:
  explicit ClientsBatch(const std::vector<std::string>& values) : values_(values) {
    std::string body;
    for (std::size_t i = 0; i < values_.size(); ++i) {
      std::string record(values_[i].size() + 64, '\0');
      const ProducerRecord value = {.value = values_[i]};
      const char* const end =
          internal::EncodeRecord(record.data(), value, 0, static_cast<int32_t>(i));
      body.append(record.data(), static_cast<std::size_t>(end - record.data()));
    }
    body_ = std::make_shared<const std::string>(std::move(body));
  }
  internal::EncodedBatch batch(int32_t sequence = 0) const {
    internal::EncodedBatch batch;
    batch.header.base_timestamp_ms = batch.header.max_timestamp_ms = 1000;
    batch.header.writer = {7, 1};
    batch.header.base_sequence = sequence;
    batch.header.kafka_crc = kCrc;
    batch.header.record_count = static_cast<int32_t>(values_.size());
    batch.header.last_offset_delta = batch.header.record_count - 1;
    batch.header.uncompressed_bytes = static_cast<uint32_t>(body_->size());
    batch.body = batch.records = *body_;
    batch.pin = body_;
    return batch;
  }

 private:
  std::vector<std::string> values_;
  std::shared_ptr<const std::string> body_;
};

absl::StatusOr<int64_t> Append(PartitionFixture* fixture,
                               const std::shared_ptr<internal::Partition>& partition,
                               const internal::EncodedBatch& batch) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto appended,
                            partition->AppendEncoded(batch, fixture->time.Now()));
  EVENTLOG_RETURN_IF_ERROR(internal::AwaitAppend(&fixture->journal, partition, appended));
  return appended.first_offset;
}

}  // namespace

TEST_CASE("a Kafka client's batch is stored in append order with its bytes and producer ID intact",
          "[partition]") {
  const auto kind =
      GENERATE(Acknowledgement::kDisk, Acknowledgement::kProcess, Acknowledgement::kMemory);
  PartitionFixture fixture;
  const PartitionConfig config = PartitionFixture::Config(kind);
  const auto partition = fixture.Make(0, config);
  const ClientsBatch sent({"b", "c"});
  REQUIRE(fixture.Append(partition, {"a"}).ok());
  CHECK(Append(&fixture, partition, sent.batch()).value() == 1);
  REQUIRE(fixture.Append(partition, {"d"}).ok());
  CHECK(Append(&fixture, partition, sent.batch(2)).value() == 4);
  const std::vector<std::string> all = {"a", "b", "c", "d", "b", "c"};
  CHECK(PartitionFixture::Read(partition.get()) == all);

  internal::FetchCursor cursor;
  std::vector<internal::StoredBatch> batches;
  REQUIRE(partition->Read(1, 1, &cursor, &batches).ok());
  const internal::BatchHeader& header = batches.at(0).header;
  CHECK(header.base_offset == 1);
  CHECK(header.writer.producer_id == 7);
  CHECK(header.base_sequence == 0);
  CHECK(header.kafka_crc == kCrc);
  CHECK(batches[0].records == sent.batch().body);
  if (kind == Acknowledgement::kMemory) return;
  if (kind == Acknowledgement::kDisk) fixture.memory.CutPower();
  CHECK(fixture.Recovered(0, config) == all);
}

TEST_CASE("a Kafka client's batch rolls a segment that is full or old", "[partition]") {
  PartitionConfig config = PartitionFixture::Config(
      GENERATE(Acknowledgement::kDisk, Acknowledgement::kProcess, Acknowledgement::kMemory));
  config.has_keys = GENERATE(false, true);
  config.segment_bytes = 1000;
  PartitionFixture fixture;
  const auto partition = fixture.Make(0, config);
  const ClientsBatch large({std::string(600, 'v')});
  const ClientsBatch small({"v"});
  CHECK(Append(&fixture, partition, large.batch(0)).value() == 0);
  CHECK(Append(&fixture, partition, large.batch(1)).value() == 1);
  CHECK(partition->segments().size() == 2);
  fixture.clock.Advance(absl::Hours(8 * 24));
  CHECK(Append(&fixture, partition, small.batch(2)).value() == 2);
  CHECK(partition->segments().size() == 3);
  CHECK(PartitionFixture::Read(partition.get()).size() == 3);
}

TEST_CASE("a Kafka client's batch is acknowledged only after its fsync", "[partition]") {
  PartitionFixture fixture;
  const auto partition = fixture.Make(0);
  int64_t seen = -1;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "SyncData") seen = std::max(seen, partition->high_watermark());
    return absl::OkStatus();
  });
  const ClientsBatch sent({std::string(GENERATE(1U, 300'000U), 'a')});
  REQUIRE(Append(&fixture, partition, sent.batch()).ok());
  CHECK(seen == 0);
  CHECK(partition->high_watermark() == 1);
}

TEST_CASE("a Kafka client's large batch that fails on a full disk leaves no records",
          "[partition]") {
  PartitionFixture fixture;
  const auto partition = fixture.Make(0);
  REQUIRE(fixture.Append(partition, {"a"}).ok());
  bool full = true;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) -> absl::Status {
    if (!full || call.name != "Allocate") return absl::OkStatus();
    return internal::MakeError(ErrorReason::kDiskFull, "full");
  });
  const std::string large(internal::Partition::kBulkBytes, 'b');
  const ClientsBatch sent({large});
  const auto refused = Append(&fixture, partition, sent.batch());
  CHECK(ReasonOf(refused.status()) == ErrorReason::kDiskFull);
  full = false;
  CHECK(Append(&fixture, partition, sent.batch()).value() == 1);
  CHECK(PartitionFixture::Read(partition.get()) == std::vector<std::string>{"a", large});
}

TEST_CASE("a power loss at any point keeps a Kafka client's batch completely or not at all",
          "[partition]") {
  const auto kind = GENERATE(Acknowledgement::kDisk, Acknowledgement::kProcess);
  const PartitionConfig config = PartitionFixture::Config(kind);
  const ClientsBatch sent({"b", "c"});
  for (int calls = 0;; ++calls) {
    PartitionFixture fixture;
    const auto partition = fixture.Make(0, config);
    REQUIRE(fixture.Append(partition, {"a"}).ok());
    REQUIRE(partition->SealAll().ok());
    int left = calls;
    fixture.disk.Intercept([&](const FaultFileSystem::Call&) {
      if (left-- == 0) fixture.memory.CutPower();
      return left < 0 ? absl::InternalError("no power") : absl::OkStatus();
    });
    const bool acknowledged = Append(&fixture, partition, sent.batch()).ok();
    const bool was_cut = left < 0;
    fixture.disk.Intercept(nullptr);
    if (!was_cut) fixture.memory.CutPower();
    const auto values = fixture.Recovered(0, config);
    INFO(calls);
    const std::vector<std::string> whole = {"a", "b", "c"};
    const bool has_synced = kind == Acknowledgement::kDisk;
    if (acknowledged && has_synced) CHECK(values == whole);
    CHECK((values.size() == 3 || values.size() == 1 || (!has_synced && values.empty())));
    if (!was_cut) break;
  }
}

}  // namespace eventlog::test
