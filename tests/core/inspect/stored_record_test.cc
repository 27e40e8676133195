#include "inspect/stored_record.h"

#include <string>

#include "support/batch_factory.h"
#include "support/catch.h"

namespace eventlog::inspect {
namespace {

TEST_CASE("DecodeRecords adds the batch's base offset and base timestamp to each record",
          "[inspect]") {
  const std::string bytes = test::MakeCountedBatch(test::TestIdentity(), 0, 3).records;
  const auto records =
      DecodeRecords({.bytes = bytes, .count = 3, .base_offset = 70, .base_timestamp_ms = 1000});
  REQUIRE(records.ok());
  REQUIRE(records->size() == 3);
  const StoredRecord& last = records->back();
  CHECK(last.offset == 72);
  CHECK(last.timestamp_ms == 1002);
  CHECK(last.key.view() == "2");
  CHECK(last.value.view().size() == 20);
  CHECK(last.headers.empty());
}

TEST_CASE("DecodeRecords fails if the record count does not match the bytes", "[inspect]") {
  const std::string bytes = test::MakeCountedBatch(test::TestIdentity(), 0, 3).records;
  for (const int32_t count : {2, 4, -1, 1 << 30}) {
    CHECK(absl::IsDataLoss(DecodeRecords({.bytes = bytes, .count = count}).status()));
  }
}

}  // namespace
}  // namespace eventlog::inspect
