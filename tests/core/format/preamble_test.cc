#include "format/preamble.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr HeaderFormat kFormat = {"test", Magic("TEST"), 3, 32};
constexpr uint64_t kSeed = 77;

std::string GoodHeader() {
  std::string header(32, 'f');
  FinishHeader(header.data(), kFormat, kSeed);
  return header;
}

absl::Status Check(std::string_view bytes) { return CheckHeader(bytes, kFormat, kSeed); }

TEST_CASE("a header begins with its preamble and ends with its checksum", "[format]") {
  const std::string header = GoodHeader();
  CHECK(header.substr(0, 8) == std::string("TEST\x03\0\x20\0", 8));
  CHECK(header.substr(8, 16) == std::string(16, 'f'));
  CHECK(header.substr(24) == Le(Hash64(header.substr(0, 24), kSeed)));
  CHECK(Check(header).ok());
  CHECK(Check(header + "what follows").ok());
}

TEST_CASE("every bit flip in a header is detected", "[format]") {
  RequireFlipsAreDetected(GoodHeader(), 0, 32, Check);
}

TEST_CASE("every truncation of a header is detected", "[format]") {
  RequireTruncationsAreDetected(GoodHeader(), Check);
}

TEST_CASE("a header checked with a different seed is reported as corrupt", "[format]") {
  CHECK(IsCorruption(CheckHeader(GoodHeader(), kFormat, kSeed + 1)));
}

TEST_CASE("an all-zero header is reported as corrupt, not as a newer format", "[format]") {
  CHECK(IsCorruption(Check(std::string(512, '\0'))));
}

TEST_CASE("a header with a valid checksum and a newer version fails with kNewerFormat",
          "[format]") {
  const std::string newer = AsNewerVersion(GoodHeader(), kFormat, kSeed);
  CHECK(IsNewerFormat(Check(newer)));
  CHECK(IsNewerFormat(Check(newer + "what follows")));

  HeaderFormat same_length = kFormat;
  same_length.version = 65535;
  std::string header = GoodHeader();
  FinishHeader(header.data(), same_length, kSeed);
  CHECK(IsNewerFormat(Check(header)));
}

TEST_CASE("a header with a newer version and a bad checksum is reported as corrupt", "[format]") {
  std::string newer = AsNewerVersion(GoodHeader(), kFormat, kSeed);
  newer[10] = static_cast<char>(newer[10] ^ 1);
  CHECK(IsCorruption(Check(newer)));
  CHECK(IsCorruption(CheckHeader(AsNewerVersion(GoodHeader(), kFormat, kSeed), kFormat, 1)));
}

TEST_CASE("a header with an invalid length is reported as corrupt", "[format]") {
  // Each header has a valid checksum for its stated length.
  for (const std::size_t length : std::initializer_list<std::size_t>{0, 8, 12, 36, 520, 65528}) {
    std::string header(66000, 'f');
    std::memcpy(header.data(), GoodHeader().data(), 8);
    StoreLe(header.data() + 4, uint16_t{4});
    StoreLe(header.data() + 6, static_cast<uint16_t>(length));
    if (length >= 16) {
      StoreLe(header.data() + length - 8, Hash64({header.data(), length - 8}, kSeed));
    }
    CAPTURE(length);
    CHECK(IsCorruption(Check(header)));
  }
}

TEST_CASE("a header with version 0 or the wrong length for its version is corrupt", "[format]") {
  HeaderFormat zero = kFormat;
  zero.version = 0;
  std::string header = GoodHeader();
  FinishHeader(header.data(), zero, kSeed);
  CHECK(IsCorruption(Check(header)));

  HeaderFormat longer = kFormat;  // the current version with a different length
  longer.header_bytes = 40;
  std::string long_header(40, 'f');
  FinishHeader(long_header.data(), longer, kSeed);
  CHECK(IsCorruption(Check(long_header)));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
