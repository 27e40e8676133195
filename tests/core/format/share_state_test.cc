#include "format/share_state.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status DecodeKey(std::string_view bytes) { return DecodeShareStateKey(bytes).status(); }
absl::Status DecodeValue(std::string_view bytes) { return DecodeShareRanges(bytes).status(); }
absl::Status DecodeRange(const ShareRange& range) {
  return DecodeValue(EncodeShareRanges({range}));
}

TEST_CASE("share group state is encoded as documented", "[format]") {
  CHECK(EncodeShareStateKey({"g", 3, 4}) ==
        Le(uint16_t{1}) + Le(1u) + "g" + Le(int32_t{3}) + Le(int32_t{4}));
  CHECK(EncodeShareRanges({{7, 8, 2, 9}}) ==
        Le(uint16_t{1}) + Le(int64_t{7}) + Le(int64_t{8}) + Le(int32_t{2}) + Le(int64_t{9}));
}

TEST_CASE("truncated or extended share group state is reported as corrupt", "[format]") {
  const std::string key = EncodeShareStateKey(FixtureShareKey());
  const std::string value = EncodeShareRanges({{7, 8, 2, 9}});
  RequireTruncationsAreDetected(key, DecodeKey);
  CHECK(IsCorruption(DecodeKey(key + '\0')));
  CHECK(DecodeValue(value.substr(0, 2)).ok());  // a value without ranges is valid
  CHECK(IsCorruption(DecodeValue(value.substr(0, value.size() - 1))));
  CHECK(IsCorruption(DecodeValue(value + '\0')));
}

TEST_CASE("share group state with a newer version fails with kNewerFormat",
          "[format][promise:newer-format]") {
  std::string key = EncodeShareStateKey(FixtureShareKey());
  std::string value = EncodeShareRanges(FixtureShareRanges());
  key[0] = value[0] = 2;
  CHECK(IsNewerFormat(DecodeKey(key)));
  CHECK(IsNewerFormat(DecodeValue(value)));
  key[0] = value[0] = 0;
  CHECK(IsCorruption(DecodeKey(key)));
  CHECK(IsCorruption(DecodeValue(value)));
}

TEST_CASE("share group state with invalid values is reported as corrupt", "[format]") {
  CHECK(IsCorruption(DecodeKey(EncodeShareStateKey({"g", -1, 0}))));
  CHECK(IsCorruption(DecodeKey(EncodeShareStateKey({"g", 0, -1}))));
  CHECK(DecodeRange({0, kMaxOffset, ShareRange::kFinished, 0}).ok());
  CHECK(IsCorruption(DecodeRange({-1, 1, 0, 0})));
  CHECK(IsCorruption(DecodeRange({1, 1, 0, 0})));
  CHECK(IsCorruption(DecodeRange({1, kMaxOffset + 1, 0, 0})));
  CHECK(IsCorruption(DecodeRange({1, 2, -2, 0})));
  CHECK(IsCorruption(DecodeRange({1, 3, 1, 0})));  // a delivered range must have one offset
}

}  // namespace
}  // namespace eventlog::inline v1::internal
