#include "format/catalog_file.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status Decode(std::string_view bytes) { return DecodeCatalog(bytes).status(); }

constexpr HeaderFormat kHandedOverFormat = {"catalog", kCatalogFormat.magic, 2, 56};

CatalogFile HandedOver() {
  CatalogFile catalog = FixtureCatalog();
  catalog.hand_over = HandOver::kDone;
  return catalog;
}

// Recomputes both checksums after the body was changed, and decodes.
absl::Status DecodeRehashed(std::string bytes) {
  const uint64_t body_hash = Hash64(std::string_view(bytes).substr(kCatalogHeaderBytes));
  return Decode(WithField(bytes, 40, body_hash, kHandedOverFormat, 0));
}

// Position of the fixture's first topic, which has a six-letter name and no configs.
constexpr std::size_t kFirst = kCatalogHeaderBytes;
constexpr std::size_t kSecond = kFirst + 46;

template <typename T>
absl::Status WithBodyField(std::size_t offset, T value) {
  std::string bytes = EncodeCatalog(HandedOver());
  StoreLe(bytes.data() + offset, value);
  return DecodeRehashed(bytes);
}

TEST_CASE("a catalog round-trips", "[format]") {
  for (const CatalogFile& catalog : {FixtureCatalog(), HandedOver()}) {
    const auto decoded = test::Must(DecodeCatalog(EncodeCatalog(catalog)));
    CHECK((decoded == catalog));
  }
}

TEST_CASE("an empty catalog round-trips", "[format]") {
  const auto decoded = test::Must(DecodeCatalog(EncodeCatalog(CatalogFile{})));
  CHECK((decoded == CatalogFile{}));
}

TEST_CASE("every bit flip and truncation of a catalog is detected", "[format]") {
  const std::string good = EncodeCatalog(HandedOver());
  RequireFlipsAreDetected(good, 0, good.size(), Decode);
  RequireTruncationsAreDetected(good, Decode);
  CHECK(IsCorruption(Decode(good + '\0')));
}

TEST_CASE("a catalog with a newer version fails with kNewerFormat",
          "[format][promise:newer-format]") {
  const std::string good = EncodeCatalog(HandedOver());
  CHECK(IsNewerFormat(Decode(AsNewerVersion(good, kCatalogFormat, 0))));
}

TEST_CASE("invalid catalog header fields are reported as corruption", "[format]") {
  const std::string good = EncodeCatalog(HandedOver());
  const auto with = [&good](std::size_t offset, auto value) {
    return Decode(WithField(good, offset, value, kHandedOverFormat, 0));
  };
  CHECK(with(24, int32_t{7}).ok());
  CHECK(IsCorruption(with(24, int32_t{5})));  // a topic id that has not been assigned yet
  CHECK(IsCorruption(with(24, int32_t{-1})));
  CHECK(IsCorruption(with(28, uint32_t{1})));
  CHECK(IsCorruption(with(28, uint32_t{3})));
  CHECK(IsCorruption(with(28, UINT32_MAX)));
  CHECK(IsCorruption(with(32, uint32_t{0})));
  CHECK(IsCorruption(with(32, UINT32_MAX)));
  CHECK(with(36, uint32_t{1}).ok());
  CHECK(IsCorruption(with(36, uint32_t{0})));  // without a hand-over, the version must be 1
  CHECK(IsCorruption(with(36, uint32_t{3})));
}

TEST_CASE("invalid topic entries in a catalog are reported as corruption", "[format]") {
  CHECK(WithBodyField(kFirst, int32_t{2}).ok());
  CHECK(IsCorruption(WithBodyField(kFirst, int32_t{5})));  // duplicate id
  CHECK(IsCorruption(WithBodyField(kFirst, int32_t{-1})));
  CHECK(IsCorruption(WithBodyField(kFirst + 20, int32_t{0})));  // partitions
  CHECK(IsCorruption(WithBodyField(kFirst + 32, UINT32_MAX)));  // name's length
  CHECK(IsCorruption(WithBodyField(kFirst + 42, UINT32_MAX)));  // config count
  CHECK(IsCorruption(WithBodyField(kFirst + 42, uint32_t{1})));
}

TEST_CASE("a duplicate topic name in a catalog is reported as corruption", "[format]") {
  std::string bytes = EncodeCatalog(HandedOver());
  REQUIRE(bytes.substr(kSecond + 36, 6) == "prices");
  bytes.replace(kSecond + 36, 6, "orders");
  CHECK(IsCorruption(DecodeRehashed(bytes)));
}

TEST_CASE("an empty topic name in a catalog is reported as corruption", "[format]") {
  CatalogFile catalog = HandedOver();
  catalog.topics.resize(1);
  std::string bytes = EncodeCatalog(catalog);
  bytes.erase(kFirst + 36, 6);
  StoreLe(bytes.data() + kFirst + 32, uint32_t{0});
  StoreLe(bytes.data() + 32, static_cast<uint32_t>(bytes.size() - kCatalogHeaderBytes));
  CHECK(IsCorruption(DecodeRehashed(bytes)));
}

TEST_CASE("decoding a catalog applies its appended changes", "[format]") {
  const ChangedCatalog changed;
  CatalogRoom room;
  CHECK((DecodeCatalogAndRoom(changed.bytes, &room).value() == changed.catalog));
  CHECK(room.proven == changed.room.next);
  CHECK(room.next == changed.room.next);
  CHECK(room.end == std::ssize(changed.bytes));
  CHECK(room.last_hash == changed.room.last_hash);
}

TEST_CASE("every bit flip in a catalog with appended changes is detected or harmless", "[format]") {
  const ChangedCatalog changed;
  const auto end = static_cast<std::size_t>(changed.room.next);
  constexpr std::size_t kProofEnd = kCatalogHeaderBytes + kCatalogProofBytes;
  RequireFlipsAreDetected(changed.bytes, 0, kCatalogHeaderBytes, Decode);
  RequireFlipsAreDetected(changed.bytes, kProofEnd, end, Decode);
  RequireTruncationsAreDetected(changed.bytes, Decode);
  for (std::size_t at = kCatalogHeaderBytes; at < changed.bytes.size(); ++at) {
    if (at == kProofEnd) at = end;
    std::string bytes = changed.bytes;
    bytes[at] = static_cast<char>(bytes[at] ^ 4);
    CatalogRoom room;
    REQUIRE((DecodeCatalogAndRoom(bytes, &room).value() == changed.catalog));
    REQUIRE(room.proven == (at < kProofEnd ? static_cast<int64_t>(changed.begin) : room.next));
    REQUIRE((room.end == room.next) == (at >= end));
  }
}

TEST_CASE("invalid catalog changes are reported as corruption", "[format]") {
  const CatalogTopic known = ChangedCatalog().catalog.topics[0];
  const CatalogTopic removed = FixtureCatalog().topics[0];
  const auto with = [](const CatalogChange& change) {
    ChangedCatalog changed;
    changed.Add(change);
    return Decode(changed.bytes);
  };
  const auto with_topic = [&](int32_t id, std::string name, int32_t partitions = 1) {
    return with({.topics = {{.id = id, .partitions = partitions, .name = std::move(name)}}});
  };
  CHECK(with_topic(100, removed.name).ok());
  CHECK(IsCorruption(with_topic(100, known.name)));
  CHECK(IsCorruption(with_topic(100, "")));
  CHECK(IsCorruption(with_topic(100, "new", 0)));
  CHECK(IsCorruption(with_topic(INT32_MAX, "new")));
  CHECK(IsCorruption(with_topic(removed.id, "new")));
  CHECK(IsCorruption(with_topic(known.id - 1, "new")));  // a reused id
  CHECK(IsCorruption(with({.removed_id = removed.id})));
  CHECK(IsCorruption(with({.removed_id = 100})));
}

TEST_CASE("a catalog change with a valid checksum but truncated fields is rejected", "[format]") {
  const auto decodes = [](const std::string& fields) {
    CatalogRoom room;
    std::string bytes;
    AppendString(&bytes, fields);
    return DecodeCatalogChanges(bytes + Le(Hash64(bytes, room.last_hash)), &room).has_value();
  };
  CHECK(decodes(Le(int32_t{1})));
  CHECK_FALSE(decodes(Le(int16_t{1})));
  CHECK_FALSE(decodes(Le(int32_t{1}) + "topic"));
}

TEST_CASE("a catalog's fsynced position must be complete and follow its topics", "[format]") {
  ChangedCatalog changed;
  CHECK_FALSE(DecodeCatalogProof(Exactly("short").view(), changed.room).has_value());
  changed.room.next = static_cast<int64_t>(changed.begin) - 1;
  changed.bytes.replace(kCatalogHeaderBytes, kCatalogProofBytes, EncodeCatalogProof(changed.room));
  CHECK(IsCorruption(Decode(changed.bytes)));
}

TEST_CASE("ApplyCatalogChange rejects a reused topic id and an unknown removed one", "[format]") {
  CatalogFile catalog = FixtureCatalog();
  CHECK_FALSE(ApplyCatalogChange({.topics = {{.id = 2, .partitions = 1, .name = "a"}}}, &catalog));
  CHECK_FALSE(ApplyCatalogChange({.removed_id = 2}, &catalog));
  CHECK((catalog == FixtureCatalog()));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
