#include "format/catalog_file.h"

#include "damage.h"
#include "fixtures.h"
#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status Decode(std::string_view bytes) { return DecodeCatalog(bytes).status(); }

constexpr HeaderFormat kHandedOverFormat = {"catalog", kCatalogFormat.magic, 2, 56};

CatalogFile HandedOver() {
  CatalogFile catalog = FixtureCatalog();
  catalog.hand_over = HandOver::kDone;
  return catalog;
}

// Both hashes made good again after the body was changed.
absl::Status DecodeRehashed(std::string bytes) {
  const uint64_t body_hash = Hash64(std::string_view(bytes).substr(kCatalogHeaderBytes));
  return Decode(WithField(bytes, 40, body_hash, kHandedOverFormat, 0));
}

// Of the fixture's first topic, whose name has six letters and which has no configs.
constexpr std::size_t kFirst = kCatalogHeaderBytes;
constexpr std::size_t kSecond = kFirst + 46;

template <typename T>
absl::Status WithBodyField(std::size_t offset, T value) {
  std::string bytes = EncodeCatalog(HandedOver());
  StoreLe(bytes.data() + offset, value);
  return DecodeRehashed(bytes);
}

TEST_CASE("a catalog comes back", "[format]") {
  for (const CatalogFile& catalog : {FixtureCatalog(), HandedOver()}) {
    const auto decoded = DecodeCatalog(EncodeCatalog(catalog));
    REQUIRE(decoded.ok());
    CHECK((*decoded == catalog));
  }
}

TEST_CASE("a catalog without topics comes back", "[format]") {
  const auto decoded = DecodeCatalog(EncodeCatalog(CatalogFile{}));
  REQUIRE(decoded.ok());
  CHECK((*decoded == CatalogFile{}));
}

TEST_CASE("every flip and cut of a catalog is damage", "[format]") {
  const std::string good = EncodeCatalog(HandedOver());
  RequireFlipsAreDamage(good, 0, good.size(), Decode);
  RequireTruncationsAreDamage(good, Decode);
  CHECK(IsDamage(Decode(good + '\0')));
}

TEST_CASE("a newer catalog is refused as newer", "[format][promise:newer-format]") {
  const std::string good = EncodeCatalog(HandedOver());
  CHECK(IsNewerFormat(Decode(AsNewerVersion(good, kCatalogFormat, 0))));
}

TEST_CASE("catalog headers that cannot be are damage", "[format]") {
  const std::string good = EncodeCatalog(HandedOver());
  const auto with = [&good](std::size_t offset, auto value) {
    return Decode(WithField(good, offset, value, kHandedOverFormat, 0));
  };
  CHECK(with(24, int32_t{7}).ok());
  CHECK(IsDamage(with(24, int32_t{5})));  // a topic id that is not given out yet
  CHECK(IsDamage(with(24, int32_t{-1})));
  CHECK(IsDamage(with(28, uint32_t{1})));
  CHECK(IsDamage(with(28, uint32_t{3})));
  CHECK(IsDamage(with(28, UINT32_MAX)));
  CHECK(IsDamage(with(32, uint32_t{0})));
  CHECK(IsDamage(with(32, UINT32_MAX)));
  CHECK(with(36, uint32_t{1}).ok());
  CHECK(IsDamage(with(36, uint32_t{0})));  // it would have version 1
  CHECK(IsDamage(with(36, uint32_t{3})));
}

TEST_CASE("topics that cannot be are damage", "[format]") {
  CHECK(WithBodyField(kFirst, int32_t{2}).ok());
  CHECK(IsDamage(WithBodyField(kFirst, int32_t{5})));  // an id twice
  CHECK(IsDamage(WithBodyField(kFirst, int32_t{-1})));
  CHECK(IsDamage(WithBodyField(kFirst + 20, int32_t{0})));  // partitions
  CHECK(IsDamage(WithBodyField(kFirst + 32, UINT32_MAX)));  // name's length
  CHECK(IsDamage(WithBodyField(kFirst + 42, UINT32_MAX)));  // config count
  CHECK(IsDamage(WithBodyField(kFirst + 42, uint32_t{1})));
}

TEST_CASE("a name that is there twice is damage", "[format]") {
  std::string bytes = EncodeCatalog(HandedOver());
  REQUIRE(bytes.substr(kSecond + 36, 6) == "prices");
  bytes.replace(kSecond + 36, 6, "orders");
  CHECK(IsDamage(DecodeRehashed(bytes)));
}

TEST_CASE("a topic without a name is damage", "[format]") {
  CatalogFile catalog = HandedOver();
  catalog.topics.resize(1);
  std::string bytes = EncodeCatalog(catalog);
  bytes.erase(kFirst + 36, 6);
  StoreLe(bytes.data() + kFirst + 32, uint32_t{0});
  StoreLe(bytes.data() + 32, static_cast<uint32_t>(bytes.size() - kCatalogHeaderBytes));
  CHECK(IsDamage(DecodeRehashed(bytes)));
}

TEST_CASE("the changes of a catalog are made when it is read", "[format]") {
  const ChangedCatalog changed;
  CatalogRoom room;
  CHECK((DecodeCatalogAndRoom(changed.bytes, &room).value() == changed.catalog));
  CHECK(room.proven == changed.room.next);
  CHECK(room.next == changed.room.next);
  CHECK(room.end == std::ssize(changed.bytes));
  CHECK(room.last_hash == changed.room.last_hash);
}

TEST_CASE("every flip of a catalog with changes is damage, or changes nothing", "[format]") {
  const ChangedCatalog changed;
  const auto end = static_cast<std::size_t>(changed.room.next);
  constexpr std::size_t kProofEnd = kCatalogHeaderBytes + kCatalogProofBytes;
  RequireFlipsAreDamage(changed.bytes, 0, kCatalogHeaderBytes, Decode);
  RequireFlipsAreDamage(changed.bytes, kProofEnd, end, Decode);
  RequireTruncationsAreDamage(changed.bytes, Decode);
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

TEST_CASE("changes that cannot be are damage", "[format]") {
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
  CHECK(IsDamage(with_topic(100, known.name)));
  CHECK(IsDamage(with_topic(100, "")));
  CHECK(IsDamage(with_topic(100, "new", 0)));
  CHECK(IsDamage(with_topic(INT32_MAX, "new")));
  CHECK(IsDamage(with_topic(removed.id, "new")));
  CHECK(IsDamage(with_topic(known.id - 1, "new")));  // it was given out before
  CHECK(IsDamage(with({.removed_id = removed.id})));
  CHECK(IsDamage(with({.removed_id = 100})));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
