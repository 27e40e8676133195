#include "format/watermark_note.h"

#include <string>

#include "core/format/fixtures.h"
#include "eventlog/errors.h"
#include "format/record.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status DecodeValue(const std::string& value) {
  const ProducerRecord record = {.value = value};
  std::string encoded(EncodedRecordBytes(record, 0, 0), '\0');
  EncodeRecord(encoded.data(), record, 0, 0);
  return DecodeWatermarkNote({.record_count = 1, .records = encoded}).status();
}

TEST_CASE("a watermark note with a truncated or invalid entry is corrupt", "[format]") {
  const auto entry = [](int32_t topic_id, int32_t partition, int64_t offset) {
    return Le(topic_id) + Le(partition) + Le(offset);
  };
  CHECK(DecodeValue(entry(1, 0, 0) + entry(2, 3, 4)).ok());
  for (const std::string& value :
       {entry(1, 0, 0) + "x", entry(0, 0, 0), entry(1, -1, 0), entry(1, 0, -1)}) {
    CHECK(ReasonOf(DecodeValue(value)) == ErrorReason::kCorruptData);
  }
  CHECK(ReasonOf(DecodeWatermarkNote({.record_count = 1, .records = "x"}).status()) ==
        ErrorReason::kCorruptData);
}

}  // namespace
}  // namespace eventlog::inline v1::internal
