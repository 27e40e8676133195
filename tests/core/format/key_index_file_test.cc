#include "format/key_index_file.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

uint64_t Seed() { return FixtureIdentity().Seed(); }

absl::Status Decode(std::string_view bytes) { return DecodeKeyIndexFile(bytes, Seed()).status(); }

template <typename T>
std::string WithHeaderField(std::size_t offset, T value) {
  return WithField(FixtureKeyIndex(), offset, value, kKeyIndexFormat, Seed());
}

TEST_CASE("a key index round-trips", "[format]") {
  for (const std::size_t count : {0u, 1u, 63u, 64u, 65u, 520u}) {
    std::vector<KeyEntry> entries = FixtureKeyEntries();
    entries.resize(count);
    const std::string bytes = EncodeKeyIndex(FixtureKeyIndexHeader(), entries, Seed());
    const auto decoded = DecodeKeyIndexFile(bytes, Seed());
    REQUIRE(decoded.ok());
    CHECK((decoded->entries == entries));
    CHECK(decoded->header.page_count() == (count + 63) / 64);
    CHECK(decoded->header.mark == FixtureKeyIndexHeader().mark);
    CHECK(IsCorruption(DecodeKeyIndexFile(bytes, Seed() + 1).status()));
  }
}

TEST_CASE("every bit flip and truncation of a key index is detected", "[format]") {
  std::vector<KeyEntry> entries = FixtureKeyEntries();
  entries.resize(20);
  const KeyIndexHeader header = FixtureKeyIndexHeader();
  for (const std::string& good :
       {EncodeKeyIndex(header, entries, Seed()), EncodeOldKeyIndex(1, header, entries, Seed()),
        EncodeOldKeyIndex(2, header, entries, Seed())}) {
    RequireFlipsAreDetected(good, 0, good.size(), Decode);
    RequireTruncationsAreDetected(good, Decode);
    CHECK(IsCorruption(Decode(good + '\0')));
  }
}

TEST_CASE("a key index with a newer version fails with kNewerFormat",
          "[format][promise:newer-format]") {
  CHECK(IsNewerFormat(Decode(AsNewerVersion(FixtureKeyIndex(), kKeyIndexFormat, Seed()))));
}

TEST_CASE("invalid key index header fields are reported as corruption", "[format]") {
  REQUIRE(Decode(WithHeaderField(8, int64_t{7})).ok());
  for (const int64_t base_offset : {int64_t{-1}, INT64_MAX}) {
    CHECK(IsCorruption(Decode(WithHeaderField(8, base_offset))));
  }
  CHECK(
      IsCorruption(Decode(WithHeaderField(16, int64_t{69'007}))));  // the mark extends past the end
  CHECK(IsCorruption(Decode(WithHeaderField(24, int64_t{-1}))));
  CHECK(IsCorruption(Decode(WithHeaderField(24, INT64_MAX))));
  CHECK(IsCorruption(Decode(WithHeaderField(40, int64_t{-2}))));
  CHECK(IsCorruption(Decode(WithHeaderField(56, uint64_t{0}))));  // the directory's checksum
  for (const uint32_t count : {0u, 519u, 521u, UINT32_MAX}) {
    CHECK(IsCorruption(Decode(WithHeaderField(48, count))));
  }
  for (const uint32_t blocks : {0u, 7u, 16u, 1u << 31, UINT32_MAX}) {
    CHECK(IsCorruption(Decode(WithHeaderField(52, blocks))));
  }
}

// The checksums are valid, as they would be after a bug in the writer.
TEST_CASE("unsorted key index pages and entries are reported as corruption", "[format]") {
  std::vector<KeyEntry> entries = FixtureKeyEntries();
  const auto page_of = [](absl::Span<const KeyEntry> page) {
    return KeyPage{page.front().hash, Hash64(BytesOf(page), Seed())};
  };
  KeyIndexHeader header = FixtureKeyIndexHeader();
  const absl::Span<const KeyEntry> page = absl::MakeConstSpan(entries).subspan(0, 64);
  REQUIRE(CheckKeyPage(header, page_of(page), page, Seed()).ok());
  CHECK(IsCorruption(
      CheckKeyPage(header, {page.front().hash + 1, page_of(page).page_hash}, page, Seed())));
  CHECK(IsCorruption(CheckKeyPage(header, {0, Hash64("", Seed())}, {}, Seed())));
  entries[50] = entries[49];
  CHECK(IsCorruption(CheckKeyPage(header, page_of(page), page, Seed())));
  CHECK(IsCorruption(Decode(EncodeKeyIndex(FixtureKeyIndexHeader(), entries, Seed()))));

  std::vector<KeyPage> pages = {{5, 0}, {5, 1}, {9, 2}};
  header.directory_hash = Hash64(BytesOf(absl::MakeConstSpan(pages)), Seed());
  CHECK(CheckKeyDirectory(header, pages, Seed()).ok());
  std::swap(pages[0], pages[2]);
  CHECK(IsCorruption(CheckKeyDirectory(header, pages, Seed())));
  header.directory_hash = Hash64(BytesOf(absl::MakeConstSpan(pages)), Seed());
  CHECK(IsCorruption(CheckKeyDirectory(header, pages, Seed())));
}

TEST_CASE("encoding a key index incrementally produces the same bytes", "[format]") {
  const std::vector<KeyEntry> entries = FixtureKeyEntries();
  KeyIndexEncoder encoder(100'000, Seed());  // an overestimate
  encoder.Add(absl::MakeConstSpan(entries).subspan(0, 256));
  encoder.Add(absl::MakeConstSpan(entries).subspan(256));
  KeyIndexHeader header = FixtureKeyIndexHeader();
  CHECK((FixtureKeyIndex().ends_with(encoder.Finish(&header))));
  CHECK((FixtureKeyIndex().starts_with(EncodeKeyIndexHeader(header, Seed()))));
}

TEST_CASE("a key filter has no false negatives and few false positives", "[format]") {
  for (const int keys : {1, 60, 5000}) {
    KeyFilter filter(KeyFilter::BlocksFor(100'000));
    for (int i = 0; i < keys; ++i) filter.Add(HashKey(std::to_string(i), Seed()));
    filter.ShrinkTo(KeyFilter::BlocksFor(static_cast<std::size_t>(keys)));
    CHECK(filter.view().size() * 8 <= 16u * static_cast<unsigned>(keys) + 1024);
    int false_positives = 0;
    for (int i = 0; i < 10'000; ++i) {
      const bool may_have = filter.MayHave(HashKey(std::to_string(i), Seed()));
      if (i < keys) REQUIRE(may_have);
      false_positives += i >= keys && may_have ? 1 : 0;
    }
    CHECK(false_positives < 500);
  }
}

}  // namespace
}  // namespace eventlog::inline v1::internal
