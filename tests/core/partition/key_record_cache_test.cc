#include "partition/key_record_cache.h"

#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kCapacity = 1 << 20;

KeyRecordCache::Entry MakeEntry(uint64_t hash, std::size_t bytes = 100, uint64_t version = 1) {
  return {.key = {hash, 0}, .version = version, .offset = 5, .record = std::string(bytes, 'r')};
}

TEST_CASE("KeyRecordCache finds a record only by its key hash and segment version", "[partition]") {
  KeyRecordCache cache(kCapacity);
  CHECK(cache.Find({7, 0}, 1) == nullptr);
  cache.Add(MakeEntry(7));
  REQUIRE(cache.Find({7, 0}, 1) != nullptr);
  CHECK(cache.Find({7, 0}, 1)->offset == 5);
  CHECK(cache.Find({7, 0}, 2) == nullptr);
  CHECK(cache.Find({8, 0}, 1) == nullptr);
  CHECK(cache.Find({7, 16}, 1) == nullptr);
  cache.Add(MakeEntry(7, 100, /*version=*/2));
  CHECK(cache.Find({7, 0}, 1) == nullptr);
  CHECK(cache.Find({7, 0}, 2) != nullptr);
}

TEST_CASE("KeyRecordCache stays within its capacity", "[partition]") {
  KeyRecordCache cache(kCapacity);
  constexpr int64_t kShard = kCapacity / 16;  // all these keys map to one shard
  constexpr std::size_t kRecordBytes = 4000;
  for (uint64_t hash = 0; hash < 100; ++hash) cache.Add(MakeEntry(hash, kRecordBytes));
  int64_t kept = 0;
  for (uint64_t hash = 0; hash < 100; ++hash) kept += cache.Find({hash, 0}, 1) != nullptr ? 1 : 0;
  CHECK(kept > 10);
  CHECK(kept * static_cast<int64_t>(kRecordBytes) <= kShard);
  CHECK(cache.Find({99, 0}, 1) != nullptr);  // the newest

  cache.Add(MakeEntry(200, kShard / 4));  // too large
  CHECK(cache.Find({200, 0}, 1) == nullptr);
  KeyRecordCache none(0);
  none.Add(MakeEntry(1));
  CHECK(none.Find({1, 0}, 1) == nullptr);
}

}  // namespace
}  // namespace eventlog::inline v1::internal
