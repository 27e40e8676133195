#include "format/key_index_file.h"

#include "damage.h"
#include "fixtures.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

uint64_t Seed() { return FixtureIdentity().Seed(); }

absl::Status Decode(std::string_view bytes) { return DecodeKeyIndexFile(bytes, Seed()).status(); }

template <typename T>
std::string WithHeaderField(std::size_t offset, T value) {
  return WithField(FixtureKeyIndex(), offset, value, kKeyIndexFormat, Seed());
}

TEST_CASE("a key index comes back", "[format]") {
  for (const std::size_t count : {0u, 1u, 63u, 64u, 65u, 520u}) {
    std::vector<KeyEntry> entries = FixtureKeyEntries();
    entries.resize(count);
    const std::string bytes = EncodeKeyIndex(FixtureKeyIndexHeader(), entries, Seed());
    const auto decoded = DecodeKeyIndexFile(bytes, Seed());
    REQUIRE(decoded.ok());
    CHECK((decoded->entries == entries));
    CHECK(decoded->header.page_count() == (count + 63) / 64);
    CHECK(decoded->header.mark == FixtureKeyIndexHeader().mark);
    CHECK(IsDamage(DecodeKeyIndexFile(bytes, Seed() + 1).status()));
  }
}

TEST_CASE("every flip and cut of a key index is damage", "[format]") {
  std::vector<KeyEntry> entries = FixtureKeyEntries();
  entries.resize(20);
  const KeyIndexHeader header = FixtureKeyIndexHeader();
  for (const std::string& good :
       {EncodeKeyIndex(header, entries, Seed()), EncodeOldKeyIndex(1, header, entries, Seed()),
        EncodeOldKeyIndex(2, header, entries, Seed())}) {
    RequireFlipsAreDamage(good, 0, good.size(), Decode);
    RequireTruncationsAreDamage(good, Decode);
    CHECK(IsDamage(Decode(good + '\0')));
  }
}

TEST_CASE("a newer key index is refused as newer", "[format][promise:newer-format]") {
  CHECK(IsNewerFormat(Decode(AsNewerVersion(FixtureKeyIndex(), kKeyIndexFormat, Seed()))));
}

TEST_CASE("key index headers that cannot be are damage", "[format]") {
  REQUIRE(Decode(WithHeaderField(8, int64_t{7})).ok());
  for (const int64_t base_offset : {int64_t{-1}, INT64_MAX}) {
    CHECK(IsDamage(Decode(WithHeaderField(8, base_offset))));
  }
  CHECK(IsDamage(Decode(WithHeaderField(16, int64_t{69'007}))));  // the mark lies behind the end
  CHECK(IsDamage(Decode(WithHeaderField(24, int64_t{-1}))));
  CHECK(IsDamage(Decode(WithHeaderField(24, INT64_MAX))));
  CHECK(IsDamage(Decode(WithHeaderField(40, int64_t{-2}))));
  for (const uint32_t count : {0u, 519u, 521u, UINT32_MAX}) {
    CHECK(IsDamage(Decode(WithHeaderField(48, count))));
  }
  for (const uint32_t blocks : {0u, 7u, 16u, 1u << 31, UINT32_MAX}) {
    CHECK(IsDamage(Decode(WithHeaderField(52, blocks))));
  }
}

// The hashes are good: whoever wrote this was wrong.
TEST_CASE("pages and entries that do not rise are damage", "[format]") {
  std::vector<KeyEntry> entries = FixtureKeyEntries();
  const auto page_of = [](absl::Span<const KeyEntry> page) {
    return KeyPage{page.front().hash, Hash64(BytesOf(page), Seed())};
  };
  KeyIndexHeader header = FixtureKeyIndexHeader();
  const absl::Span<const KeyEntry> page = absl::MakeConstSpan(entries).subspan(0, 64);
  REQUIRE(CheckKeyPage(header, page_of(page), page, Seed()).ok());
  CHECK(IsDamage(
      CheckKeyPage(header, {page.front().hash + 1, page_of(page).page_hash}, page, Seed())));
  CHECK(IsDamage(CheckKeyPage(header, {0, Hash64("", Seed())}, {}, Seed())));
  entries[50] = entries[49];
  CHECK(IsDamage(CheckKeyPage(header, page_of(page), page, Seed())));
  CHECK(IsDamage(Decode(EncodeKeyIndex(FixtureKeyIndexHeader(), entries, Seed()))));

  std::vector<KeyPage> pages = {{5, 0}, {5, 1}, {9, 2}};
  header.directory_hash = Hash64(BytesOf(absl::MakeConstSpan(pages)), Seed());
  CHECK(CheckKeyDirectory(header, pages, Seed()).ok());
  std::swap(pages[0], pages[2]);
  CHECK(IsDamage(CheckKeyDirectory(header, pages, Seed())));
  header.directory_hash = Hash64(BytesOf(absl::MakeConstSpan(pages)), Seed());
  CHECK(IsDamage(CheckKeyDirectory(header, pages, Seed())));
}

TEST_CASE("an index that is encoded in parts is the same", "[format]") {
  const std::vector<KeyEntry> entries = FixtureKeyEntries();
  KeyIndexEncoder encoder(100'000, Seed());  // more than there are
  encoder.Add(absl::MakeConstSpan(entries).subspan(0, 256));
  encoder.Add(absl::MakeConstSpan(entries).subspan(256));
  KeyIndexHeader header = FixtureKeyIndexHeader();
  CHECK((FixtureKeyIndex().ends_with(encoder.Finish(&header))));
  CHECK((FixtureKeyIndex().starts_with(EncodeKeyIndexHeader(header, Seed()))));
}

TEST_CASE("a filter knows every key and few others", "[format]") {
  for (const int keys : {1, 60, 5000}) {
    KeyFilter filter(KeyFilter::BlocksFor(100'000));
    for (int i = 0; i < keys; ++i) filter.Add(HashKey(std::to_string(i), Seed()));
    filter.ShrinkTo(KeyFilter::BlocksFor(static_cast<std::size_t>(keys)));
    CHECK(filter.view().size() * 8 <= 16u * static_cast<unsigned>(keys) + 1024);
    int mistakes = 0;
    for (int i = 0; i < 10'000; ++i) {
      const bool may_have = filter.MayHave(HashKey(std::to_string(i), Seed()));
      if (i < keys) REQUIRE(may_have);
      mistakes += i >= keys && may_have ? 1 : 0;
    }
    CHECK(mistakes < 500);
  }
}

}  // namespace
}  // namespace eventlog::inline v1::internal
