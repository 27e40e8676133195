#include "format/journal_list.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status Decode(std::string_view bytes) { return DecodeJournalList(bytes).status(); }

TEST_CASE("a journal list round-trips", "[format]") {
  for (const JournalList& list : {FixtureJournalList(), JournalList{FixtureLogId(), {}}}) {
    const auto decoded = DecodeJournalList(EncodeJournalList(list));
    REQUIRE(decoded.ok());
    CHECK((*decoded == list));
  }
}

TEST_CASE("every bit flip and truncation of a journal list is detected", "[format]") {
  const std::string good = EncodeJournalList(FixtureJournalList());
  RequireFlipsAreDetected(good, 0, good.size(), Decode);
  RequireTruncationsAreDetected(good, Decode);
  CHECK(IsCorruption(Decode(good + '\0')));
}

TEST_CASE("a journal list with a newer version fails with kNewerFormat",
          "[format][promise:newer-format]") {
  const std::string good = EncodeJournalList(FixtureJournalList());
  CHECK(IsNewerFormat(Decode(AsNewerVersion(good, kJournalListFormat, 0))));
}

TEST_CASE("a journal list whose file count does not match its length is corrupt", "[format]") {
  const std::string good = EncodeJournalList(FixtureJournalList());
  for (const uint32_t count : {0u, 1u, 3u, 0x10000002u, UINT32_MAX}) {
    CHECK(IsCorruption(Decode(WithField(good, 24, count, kJournalListFormat, 0))));
  }
  CHECK(IsCorruption(Decode(WithField(good, 28, 1u, kJournalListFormat, 0))));
}

// Decodes a list with entries that the encoder would reject.
absl::Status DecodeWith(const std::vector<JournalListEntry>& files) {
  std::string bytes = EncodeJournalList({FixtureLogId(), {}});
  for (const JournalListEntry& file : files) bytes += Le(file.number) + Le(file.bytes);
  StoreLe(bytes.data() + 24, static_cast<uint32_t>(files.size()));
  const uint64_t hash = Hash64(std::string_view(bytes).substr(kJournalListHeaderBytes));
  return Decode(WithField(bytes, 32, hash, kJournalListFormat, 0));
}

TEST_CASE("a journal list with unsorted numbers or negative sizes is corrupt", "[format]") {
  CHECK(DecodeWith({{0, 0}, {1, 4096}}).ok());
  CHECK(IsCorruption(DecodeWith({{1, 4096}, {1, 4096}})));
  CHECK(IsCorruption(DecodeWith({{1, 4096}, {0, 4096}})));
  CHECK(IsCorruption(DecodeWith({{0, -1}})));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
