// Input: a flag byte and a record batch as Kafka clients send it. Flag bit 0 fixes the length and
// the CRC.

#include "format/record_views.h"
#include "kafka/protocol/batch.h"
#include "kafka/protocol/crc32c.h"
#include "kafka/protocol/wire.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

constexpr std::size_t kMost = 1 << 16;
constexpr std::size_t kHeaderBytes = 61;

}  // namespace

FUZZ_TARGET(kafka_batch) {
  const auto how = Take<uint8_t>(&input);
  std::string bytes(input);
  if ((how & 1) != 0 && bytes.size() >= kHeaderBytes) {
    kafka::SetNumber(8, static_cast<int32_t>(bytes.size() - 12), &bytes);
    kafka::SetNumber(17, kafka::Crc32c(std::string_view(bytes).substr(21)), &bytes);
  }
  kafka::ClientBatch batch;
  std::string why;
  const kafka::ErrorCode code = WithBudget(64 * kMost, [&] {
    return kafka::DecodeClientBatch(bytes, kMost, 1'700'000'000'000, &batch, &why);
  });
  EVENTLOG_ASSERT(why.empty() == (code == kafka::ErrorCode::kNone));
  if (code != kafka::ErrorCode::kNone) return Outcome::kRejected;
  EVENTLOG_ASSERT(std::ssize(internal::ToProducerRecords(
                      batch.records, batch.header.base_timestamp_ms)) == batch.header.record_count);
  EVENTLOG_ASSERT(batch.header.uncompressed_bytes <= kMost);
  // The log must be able to store the decoded batch unchanged.
  const internal::SealedBatch sealed = internal::SealStoredBody(batch.header, batch.body, 0);
  EVENTLOG_ASSERT(internal::DecodeBatchHeader(sealed.head(), 0).value() == sealed.header);
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
