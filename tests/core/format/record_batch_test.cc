#include "format/record_batch.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "format/compression.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::inline v1::internal {
namespace {

uint64_t Seed() { return FixtureIdentity().Seed(); }

absl::Status DecodeHeaderOnly(std::string_view bytes) {
  return DecodeBatchHeader(bytes, Seed()).status();
}

// Decodes as a reader does: header, body, then records.
absl::StatusOr<std::string> DecodeAll(std::string_view bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(const BatchHeader header, DecodeBatchHeader(bytes, Seed()));
  const std::string_view body = bytes.substr(kBatchHeaderBytes);
  EVENTLOG_RETURN_IF_ERROR(VerifyBatchBody(header, body, Seed()));
  std::string buffer;
  EVENTLOG_ASSIGN_OR_RETURN(const std::string_view records, RecordsSection(header, body, &buffer));
  return std::string(records);
}

absl::Status DecodeStatus(std::string_view bytes) { return DecodeAll(bytes).status(); }

template <typename T>
absl::Status WithHeaderField(std::size_t offset, T value) {
  return DecodeHeaderOnly(WithField(FixtureBatch(), offset, value, kRecordBatchFormat, Seed()));
}

TEST_CASE("an uncompressed batch round-trips", "[format]") {
  BatchHeader sealed = FixtureBatchHeader();
  const std::string batch = SealedBytes(&sealed, FixtureRecords(), CompressionType::kNone, Seed());
  CHECK(static_cast<int64_t>(batch.size()) == sealed.batch_bytes());
  CHECK(sealed.body_bytes == FixtureRecords().size());
  CHECK(sealed.uncompressed_bytes == sealed.body_bytes);
  CHECK(sealed.last_offset() == 1001);
  CHECK(sealed.next_offset() == 1002);
  const auto header = test::Must(DecodeBatchHeader(batch, Seed()));
  CHECK((header == sealed));
  const auto records = test::Must(DecodeAll(batch));
  CHECK((records == FixtureRecords()));
}

TEST_CASE("a compressed batch round-trips", "[format]") {
  BatchHeader sealed = FixtureLz4BatchHeader();
  sealed.attributes = 0x10;  // transactional; must be kept along with the codec
  const std::string batch =
      SealedBytes(&sealed, FixtureLz4Records(), CompressionType::kLz4, Seed());
  CHECK(sealed.attributes == WithCodec(0x10, Codec::kLz4));
  CHECK(sealed.body_bytes < sealed.uncompressed_bytes);
  CHECK(sealed.uncompressed_bytes == FixtureLz4Records().size());
  const auto header = test::Must(DecodeBatchHeader(batch, Seed()));
  CHECK((header == sealed));
  const auto records = test::Must(DecodeAll(batch));
  CHECK((records == FixtureLz4Records()));
}

TEST_CASE("a batch that compression does not shrink is stored uncompressed", "[format]") {
  BatchHeader sealed = FixtureBatchHeader();
  sealed.attributes = WithCodec(0, Codec::kLz4);  // inherited from a source batch
  const std::string batch = SealedBytes(&sealed, FixtureRecords(), CompressionType::kLz4, Seed());
  CHECK(sealed.attributes == 0);
  CHECK(batch == FixtureBatch());
}

TEST_CASE("a batch emptied by compaction round-trips", "[format]") {
  for (const CompressionType type : {CompressionType::kNone, CompressionType::kLz4}) {
    BatchHeader sealed = FixtureBatchHeader();
    sealed.record_count = 0;
    sealed.last_offset_delta = 9;
    const std::string batch = SealedBytes(&sealed, "", type, Seed());
    CHECK(batch.size() == kBatchHeaderBytes);
    const auto header = test::Must(DecodeBatchHeader(batch, Seed()));
    CHECK(header.next_offset() == 1010);
    CHECK(DecodeStatus(batch).ok());
  }
}

TEST_CASE("every bit flip and truncation of an uncompressed batch is detected", "[format]") {
  const std::string good = FixtureBatch();
  RequireFlipsAreDetected(good, 0, kBatchHeaderBytes, DecodeHeaderOnly);
  RequireFlipsAreDetected(good, 0, good.size(), DecodeStatus);
  RequireTruncationsAreDetected(good, DecodeStatus);
}

TEST_CASE("every bit flip and truncation of a compressed batch is detected", "[format]") {
  const std::string good = FixtureLz4Batch();
  RequireFlipsAreDetected(good, 0, good.size(), DecodeStatus);
  RequireTruncationsAreDetected(good, DecodeStatus);
}

TEST_CASE("a batch of another partition or topic is reported as corrupt", "[format]") {
  const std::string batch = FixtureBatch();
  const PartitionIdentity identity = FixtureIdentity();
  for (const PartitionIdentity& other :
       {PartitionIdentity{identity.topic, 2}, PartitionIdentity{UuidFrom(9), 3}}) {
    CHECK(IsCorruption(DecodeBatchHeader(batch, other.Seed()).status()));
    const auto header = test::Must(DecodeBatchHeader(batch, Seed()));
    const std::string_view body = std::string_view(batch).substr(kBatchHeaderBytes);
    CHECK(IsCorruption(VerifyBatchBody(header, body, other.Seed())));
  }
}

TEST_CASE("a batch with a newer version fails with kNewerFormat",
          "[format][promise:newer-format]") {
  CHECK(
      IsNewerFormat(DecodeHeaderOnly(AsNewerVersion(FixtureBatch(), kRecordBatchFormat, Seed()))));
}

TEST_CASE("batch offsets that could overflow are reported as corruption", "[format]") {
  CHECK(WithHeaderField(8, kMaxOffset).ok());
  CHECK(IsCorruption(WithHeaderField(8, kMaxOffset + 1)));
  CHECK(IsCorruption(WithHeaderField(8, INT64_MAX)));
  CHECK(IsCorruption(WithHeaderField(8, int64_t{-1})));
  CHECK(WithHeaderField(64, INT32_MAX).ok());
  CHECK(IsCorruption(WithHeaderField(64, int32_t{-1})));
  BatchHeader empty = FixtureBatchHeader();
  empty.record_count = 0;
  const std::string backwards = SealedBytes(&empty, "", CompressionType::kNone, Seed());
  CHECK(IsCorruption(
      DecodeHeaderOnly(WithField(backwards, 64, int32_t{-1}, kRecordBatchFormat, Seed()))));
  BatchHeader last = FixtureBatchHeader();
  last.base_offset = kMaxOffset;
  last.last_offset_delta = INT32_MAX;
  CHECK(last.next_offset() == INT64_MAX);
}

TEST_CASE("invalid counts and lengths in a batch header are reported as corruption", "[format]") {
  CHECK(IsCorruption(WithHeaderField(60, int32_t{3})));  // more records than offsets
  CHECK(IsCorruption(WithHeaderField(60, int32_t{-1})));
  CHECK(IsCorruption(WithHeaderField(60, int32_t{0})));   // no records, but a body
  CHECK(IsCorruption(WithHeaderField(68, uint32_t{9})));  // differs from the uncompressed length
  CHECK(IsCorruption(WithHeaderField(68, UINT32_MAX)));
  CHECK(IsCorruption(WithHeaderField(72, UINT32_MAX)));
  std::string many = WithField(FixtureBatch(), 64, INT32_MAX, kRecordBatchFormat, Seed());
  CHECK(DecodeHeaderOnly(many).ok());
  many = WithField(many, 60, INT32_MAX, kRecordBatchFormat, Seed());  // more than the bytes hold
  CHECK(IsCorruption(DecodeHeaderOnly(many)));
}

TEST_CASE("batch lengths above the size limit are reported as corruption", "[format]") {
  const auto with_lengths = [](uint32_t body_bytes, uint32_t uncompressed_bytes) {
    std::string batch = WithField(FixtureLz4Batch(), 68, body_bytes, kRecordBatchFormat, Seed());
    return DecodeHeaderOnly(WithField(batch, 72, uncompressed_bytes, kRecordBatchFormat, Seed()));
  };
  const auto largest = static_cast<uint32_t>(kMaxBatchBytes) - uint32_t{kBatchHeaderBytes};
  CHECK(with_lengths(largest, largest).ok());
  CHECK(IsCorruption(with_lengths(largest + 1, largest)));
  CHECK(IsCorruption(with_lengths(largest, largest + 1)));
}

TEST_CASE("invalid producer ids and epochs in a batch are reported as corruption", "[format]") {
  CHECK(IsCorruption(WithHeaderField(40, int64_t{-2})));
  CHECK(IsCorruption(WithHeaderField(40, int64_t{5})));  // an id without an epoch
  CHECK(IsCorruption(WithHeaderField(48, int32_t{-2})));
  CHECK(IsCorruption(WithHeaderField(52, int16_t{-2})));
  CHECK(IsCorruption(WithHeaderField(56, int32_t{-2})));
  CHECK(IsCorruption(WithHeaderField(32, int64_t{-2})));
}

TEST_CASE("a batch body with the wrong length is reported as corrupt", "[format]") {
  const auto header = test::Must(DecodeBatchHeader(FixtureBatch(), Seed()));
  CHECK(VerifyBatchBody(header, FixtureRecords(), Seed()).ok());
  CHECK(IsCorruption(VerifyBatchBody(header, FixtureRecords() + '\0', Seed())));
  CHECK(IsCorruption(VerifyBatchBody(header, "", Seed())));
}

TEST_CASE("a batch with an unregistered codec fails with Unimplemented", "[format]") {
  for (const int codec : {1, 2, 4, 5, 6, 7}) {
    BatchHeader header = FixtureBatchHeader();
    header.attributes = static_cast<uint16_t>(codec);
    std::string buffer;
    const auto records = RecordsSection(header, FixtureRecords(), &buffer);
    CHECK(records.status().code() == absl::StatusCode::kUnimplemented);
  }
}

TEST_CASE("a compressed body that expands beyond the batch size limit is corrupt", "[format]") {
  BatchHeader header = FixtureLz4BatchHeader();
  header.attributes = WithCodec(0, Codec::kLz4);
  header.uncompressed_bytes = uint32_t{kMaxBatchBytes};
  const std::string blob = CompressLz4(std::string(header.uncompressed_bytes, '\0'));
  std::string buffer;
  CHECK(IsCorruption(RecordsSection(header, blob, &buffer).status()));
  CHECK(buffer.empty());
}

TEST_CASE("a compressed body that does not match uncompressed_bytes is corrupt", "[format]") {
  const auto header = test::Must(DecodeBatchHeader(FixtureLz4Batch(), Seed()));
  const std::string blob = CompressLz4(FixtureLz4Records());
  std::string buffer;
  REQUIRE(RecordsSection(header, blob, &buffer).ok());
  for (const uint32_t stated :
       {0u, header.uncompressed_bytes - 1, header.uncompressed_bytes + 1, UINT32_MAX}) {
    BatchHeader wrong = header;
    wrong.uncompressed_bytes = stated;
    CHECK(IsCorruption(RecordsSection(wrong, blob, &buffer).status()));
  }
}

}  // namespace
}  // namespace eventlog::inline v1::internal
