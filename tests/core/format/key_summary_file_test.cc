#include "format/key_summary_file.h"

#include <cstring>
#include <string>

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr uint64_t kSeed = 77;

absl::Status Decode(std::string_view bytes) {
  return DecodeKeySummaryHeader(bytes, kSeed).status();
}

TEST_CASE("every bit flip in a key summary's header is detected", "[format]") {
  RequireFlipsAreDetected(FixtureKeySummary(kSeed), 0, kKeySummaryFormat.header_bytes, Decode);
}

TEST_CASE("invalid key summary header fields are reported as corruption", "[format]") {
  const auto with = [](std::size_t offset, auto value) {
    return Decode(WithField(FixtureKeySummary(kSeed), offset, value, kKeySummaryFormat, kSeed));
  };
  CHECK(with(8, uint32_t{0xFFFF}).ok());  // segments
  CHECK(IsCorruption(with(8, uint32_t{0x10000})));
  CHECK(IsCorruption(with(8, uint32_t{0})));
  CHECK(IsCorruption(with(12, uint32_t{0})));  // home pages
  CHECK(with(16, uint64_t{7}).ok());  // a filter page, two home pages and four record pages
  CHECK(IsCorruption(with(16, uint64_t{6})));
  CHECK(IsCorruption(with(32, uint64_t{6})));  // record pages
  CHECK(IsCorruption(with(32, UINT64_MAX)));
  CHECK(IsCorruption(with(16, UINT64_MAX)));
}

TEST_CASE("a key summary's segment table and pages are corrupt in another order", "[format]") {
  const std::string bytes = FixtureKeySummary(kSeed);
  const KeySummaryHeader header = DecodeKeySummaryHeader(bytes, kSeed).value();
  CHECK(CheckKeySummaryTable(header, {11, 22}, kSeed).ok());
  CHECK(IsCorruption(CheckKeySummaryTable(header, {22, 11}, kSeed)));
  KeySummaryPage page;
  std::memcpy(&page, bytes.data() + KeySummaryHeader::PagePosition(2), sizeof page);
  CHECK(CheckKeySummaryPage(header, 2, page).ok());
  CHECK(IsCorruption(CheckKeySummaryPage(header, 1, page)));
}

TEST_CASE("a key summary without entries still has its home page", "[format]") {
  const std::string bytes = EncodeKeySummary({11}, {}, kSeed);
  const KeySummaryHeader header = DecodeKeySummaryHeader(bytes, kSeed).value();
  CHECK(header.HomeIndex(UINT64_MAX) < header.entry_pages());
  CHECK(header.file_bytes() == std::ssize(bytes));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
