#include "format/segment_header.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status Decode(std::string_view bytes) { return DecodeSegmentHeader(bytes).status(); }

TEST_CASE("a segment header round-trips", "[format]") {
  const std::string bytes = EncodeSegmentHeader(FixtureSegmentHeader());
  CHECK(bytes.size() == static_cast<std::size_t>(kSegmentHeaderBytes));
  const auto decoded = DecodeSegmentHeader(bytes + "batches");
  REQUIRE(decoded.ok());
  CHECK((*decoded == FixtureSegmentHeader()));
}

TEST_CASE("every bit flip and truncation of a segment header is detected", "[format]") {
  const std::string good = EncodeSegmentHeader(FixtureSegmentHeader());
  RequireFlipsAreDetected(good, 0, good.size(), Decode);
  RequireTruncationsAreDetected(good, Decode);
}

TEST_CASE("a segment with a newer version fails with kNewerFormat",
          "[format][promise:newer-format]") {
  const std::string good = EncodeSegmentHeader(FixtureSegmentHeader());
  CHECK(IsNewerFormat(Decode(AsNewerVersion(good, kSegmentFormat, 0))));
}

TEST_CASE("a segment header with invalid values is reported as corrupt", "[format]") {
  const std::string good = EncodeSegmentHeader(FixtureSegmentHeader());
  CHECK(Decode(WithField(good, 32, kMaxOffset, kSegmentFormat, 0)).ok());
  CHECK(IsCorruption(Decode(WithField(good, 24, int32_t{-1}, kSegmentFormat, 0))));
  CHECK(IsCorruption(Decode(WithField(good, 28, uint32_t{1}, kSegmentFormat, 0))));
  CHECK(IsCorruption(Decode(WithField(good, 32, int64_t{-1}, kSegmentFormat, 0))));
  CHECK(IsCorruption(Decode(WithField(good, 32, kMaxOffset + 1, kSegmentFormat, 0))));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
