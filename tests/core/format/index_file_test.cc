#include "format/index_file.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr uint64_t kSeed = 99;

absl::Status DecodeOffsets(std::string_view bytes) {
  return DecodeIndexFile(bytes, kOffsetIndexFormat, kSeed).status();
}

// Decodes an index that the encoder would reject, by appending its entries after encoding.
absl::Status DecodeWith(const HeaderFormat& format, IndexFile index) {
  const std::vector<IndexEntry> entries = std::exchange(index.entries, {});
  std::string bytes = EncodeIndexFile(index, format, kSeed);
  for (const IndexEntry& entry : entries) bytes += Le(entry.key) + Le(entry.value);
  StoreLe(bytes.data() + 24, static_cast<uint32_t>(entries.size()));
  const uint64_t body_hash = Hash64(std::string_view(bytes).substr(kIndexHeaderBytes), kSeed);
  return DecodeIndexFile(WithField(bytes, 32, body_hash, format, kSeed), format, kSeed).status();
}

TEST_CASE("the offset index and the time index round-trip", "[format]") {
  const std::string offsets = EncodeIndexFile(FixtureOffsetIndex(), kOffsetIndexFormat, kSeed);
  const auto by_offset = test::Must(DecodeIndexFile(offsets, kOffsetIndexFormat, kSeed));
  CHECK((by_offset == FixtureOffsetIndex()));
  const std::string times = EncodeIndexFile(FixtureTimeIndex(), kTimeIndexFormat, kSeed);
  const auto by_time = test::Must(DecodeIndexFile(times, kTimeIndexFormat, kSeed));
  CHECK((by_time == FixtureTimeIndex()));
  CHECK(IsCorruption(DecodeIndexFile(times, kOffsetIndexFormat, kSeed).status()));
  CHECK(IsCorruption(DecodeIndexFile(times, kTimeIndexFormat, kSeed + 1).status()));
}

TEST_CASE("an index without entries round-trips", "[format]") {
  const IndexFile empty = {5, 56, {}};
  const auto decoded = test::Must(
      DecodeIndexFile(EncodeIndexFile(empty, kTimeIndexFormat, kSeed), kTimeIndexFormat, kSeed));
  CHECK((decoded == empty));
}

TEST_CASE("every bit flip and truncation of an index is detected", "[format]") {
  const std::string good = EncodeIndexFile(FixtureOffsetIndex(), kOffsetIndexFormat, kSeed);
  RequireFlipsAreDetected(good, 0, good.size(), DecodeOffsets);
  RequireTruncationsAreDetected(good, DecodeOffsets);
  CHECK(IsCorruption(DecodeOffsets(good + '\0')));
}

TEST_CASE("an index with a newer version fails with kNewerFormat",
          "[format][promise:newer-format]") {
  const std::string good = EncodeIndexFile(FixtureOffsetIndex(), kOffsetIndexFormat, kSeed);
  CHECK(IsNewerFormat(DecodeOffsets(AsNewerVersion(good, kOffsetIndexFormat, kSeed))));
}

TEST_CASE("an index whose entry count does not match its length is corrupt", "[format]") {
  const std::string good = EncodeIndexFile(FixtureOffsetIndex(), kOffsetIndexFormat, kSeed);
  for (const uint32_t count : {0u, 2u, 4u, 0x10000003u, UINT32_MAX}) {
    CHECK(IsCorruption(DecodeOffsets(WithField(good, 24, count, kOffsetIndexFormat, kSeed))));
  }
  const std::string active = WithField(good, 28, 7u, kOffsetIndexFormat, kSeed);
  CHECK(DecodeIndexFile(active, kOffsetIndexFormat, kSeed)->leader_epoch == 7);
}

TEST_CASE("index entries that are not strictly increasing are reported as corruption", "[format]") {
  for (const HeaderFormat& format : {kOffsetIndexFormat, kTimeIndexFormat}) {
    CHECK(DecodeWith(format, {0, 1000, {{10, 100}, {11, 101}}}).ok());
    CHECK(IsCorruption(DecodeWith(format, {0, 1000, {{10, 100}, {10, 101}}})));
    CHECK(IsCorruption(DecodeWith(format, {0, 1000, {{10, 100}, {11, 100}}})));
    CHECK(IsCorruption(DecodeWith(format, {0, 1000, {{10, 100}, {9, 101}}})));
  }
}

TEST_CASE("index entries outside their segment are reported as corruption", "[format]") {
  CHECK(DecodeWith(kOffsetIndexFormat, {10, 1000, {{10, 999}}}).ok());
  CHECK(IsCorruption(DecodeWith(kOffsetIndexFormat, {10, 1000, {{9, 999}}})));
  CHECK(IsCorruption(DecodeWith(kOffsetIndexFormat, {10, 1000, {{10, 1000}}})));
  CHECK(IsCorruption(DecodeWith(kOffsetIndexFormat, {10, 1000, {{10, -1}}})));
  CHECK(DecodeWith(kTimeIndexFormat, {10, 1000, {{INT64_MIN, 10}, {INT64_MAX, 11}}}).ok());
  CHECK(IsCorruption(DecodeWith(kTimeIndexFormat, {10, 1000, {{5, 9}}})));
  CHECK(IsCorruption(DecodeWith(kTimeIndexFormat, {10, 1000, {{5, INT64_MAX}}})));
}

TEST_CASE("an index with an invalid base offset or segment size is corrupt", "[format]") {
  const std::string good = EncodeIndexFile({10, 1000, {}}, kOffsetIndexFormat, kSeed);
  for (const int64_t base_offset : {int64_t{-1}, INT64_MAX}) {
    CHECK(IsCorruption(DecodeOffsets(WithField(good, 8, base_offset, kOffsetIndexFormat, kSeed))));
  }
  CHECK(IsCorruption(DecodeOffsets(WithField(good, 16, int64_t{-1}, kOffsetIndexFormat, kSeed))));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
