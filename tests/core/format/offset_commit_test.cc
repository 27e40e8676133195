#include "format/offset_commit.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status DecodeKey(std::string_view bytes) { return DecodeOffsetCommitKey(bytes).status(); }
absl::Status DecodeValue(std::string_view bytes) { return DecodeOffsetCommitValue(bytes).status(); }

TEST_CASE("a committed offset round-trips", "[format]") {
  const auto key = DecodeOffsetCommitKey(EncodeOffsetCommitKey(FixtureCommitKey()));
  REQUIRE(key.ok());
  CHECK((*key == FixtureCommitKey()));
  const auto value = DecodeOffsetCommitValue(EncodeOffsetCommitValue(FixtureCommitValue()));
  REQUIRE(value.ok());
  CHECK((*value == FixtureCommitValue()));
}

TEST_CASE("a committed offset is encoded as documented", "[format]") {
  CHECK(EncodeOffsetCommitKey({"g", "tt", 3}) ==
        Le(uint16_t{1}) + Le(1u) + "g" + Le(2u) + "tt" + Le(int32_t{3}));
  CHECK(EncodeOffsetCommitValue({9, -1, 5, "m"}) ==
        Le(uint16_t{1}) + Le(int64_t{9}) + Le(int32_t{-1}) + Le(int64_t{5}) + Le(1u) + "m");
}

TEST_CASE("a truncated or extended offset commit is reported as corrupt", "[format]") {
  const std::string key = EncodeOffsetCommitKey(FixtureCommitKey());
  const std::string value = EncodeOffsetCommitValue(FixtureCommitValue());
  RequireTruncationsAreDetected(key, DecodeKey);
  RequireTruncationsAreDetected(value, DecodeValue);
  CHECK(IsCorruption(DecodeKey(key + '\0')));
  CHECK(IsCorruption(DecodeValue(value + '\0')));
}

TEST_CASE("an offset commit with a newer version fails with kNewerFormat",
          "[format][promise:newer-format]") {
  std::string key = EncodeOffsetCommitKey(FixtureCommitKey());
  std::string value = EncodeOffsetCommitValue(FixtureCommitValue());
  key[0] = value[0] = 2;
  CHECK(IsNewerFormat(DecodeKey(key)));
  CHECK(IsNewerFormat(DecodeValue(value)));
  key[0] = value[0] = 0;
  CHECK(IsCorruption(DecodeKey(key)));
  CHECK(IsCorruption(DecodeValue(value)));
}

TEST_CASE("an offset commit with invalid values is reported as corrupt", "[format]") {
  std::string key = EncodeOffsetCommitKey(FixtureCommitKey());
  StoreLe(key.data() + 2, UINT32_MAX);  // the group's length
  CHECK(IsCorruption(DecodeKey(key)));
  CHECK(IsCorruption(DecodeKey(EncodeOffsetCommitKey({"g", "t", -1}))));
  CHECK(IsCorruption(DecodeValue(EncodeOffsetCommitValue({-1, 7, 0, ""}))));
  CHECK(IsCorruption(DecodeValue(EncodeOffsetCommitValue({1, -2, 0, ""}))));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
