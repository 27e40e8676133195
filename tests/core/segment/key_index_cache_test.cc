#include "segment/key_index_cache.h"

#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

std::weak_ptr<KeyIndexCache::Entry> Keep(KeyIndexCache* cache, int64_t bytes) {
  const auto entry = std::make_shared<KeyIndexCache::Entry>();
  entry->bytes = bytes;
  cache->Keep(entry);
  return entry;
}

TEST_CASE("the key index cache stays within its capacity", "[segment]") {
  KeyIndexCache cache(4);
  const auto first = Keep(&cache, 2);
  const auto second = Keep(&cache, 2);
  CHECK(cache.bytes() == 4);
  const auto third = Keep(&cache, 1);
  CHECK(first.expired());
  CHECK_FALSE(second.expired());
  CHECK_FALSE(third.expired());
  CHECK(cache.bytes() == 3);
  cache.Drop(second.lock().get());
  CHECK(second.expired());
  CHECK(cache.bytes() == 1);
}

TEST_CASE("the key index cache evicts unused entries first", "[segment]") {
  KeyIndexCache cache(3);
  const auto first = Keep(&cache, 1);
  const auto second = Keep(&cache, 1);
  const auto third = Keep(&cache, 1);
  const auto fourth = Keep(&cache, 1);  // all are new, so the oldest is evicted
  CHECK(first.expired());
  second.lock()->MarkUsed();
  const auto fifth = Keep(&cache, 1);
  CHECK_FALSE(second.expired());
  CHECK(third.expired());
  CHECK_FALSE(fourth.expired());
  CHECK_FALSE(fifth.expired());
}

TEST_CASE("the key index cache ignores an entry that exceeds its capacity", "[segment]") {
  KeyIndexCache cache(2);
  const auto small = Keep(&cache, 1);
  CHECK(Keep(&cache, 4).expired());
  CHECK_FALSE(small.expired());
}

}  // namespace
}  // namespace eventlog::inline v1::internal
