#include "streams/memory_store.h"

#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>

#include "eventlog/eventlog.h"
#include "support/catch.h"
#include "support/polling.h"

namespace eventlog::streams_internal {
namespace {

using Entries = std::map<std::string, std::pair<std::string, int64_t>>;

Entries Scanned(MemoryStore* store) {
  Entries found;
  store->Scan({}, [&](std::string_view key, const StoredValue& value) {
    found[std::string(key)] = {value.bytes, value.timestamp};
    return true;
  });
  return found;
}

Entries Viewed(const MemoryStore& store) {
  Entries found;
  for (const auto& [key, value] : store.Copy()) found[key] = {value, 0};
  return found;
}

Entries WithoutTimes(Entries entries) {
  for (auto& [key, value] : entries) value.second = 0;
  return entries;
}

TEST_CASE("MemoryStore counts only the last pending change of a key") {
  MemoryStore store({.name = "store"});
  store.Put("key", "a long value", 1);
  store.Keep();
  store.Put("key", std::nullopt, 2);
  store.Put("key", "v", 3);
  CHECK(store.changed_bytes() == kRecordBytes + 4);
  store.Undo();
  CHECK(store.changed_bytes() == kRecordBytes + 15);
}

// Applies random puts, deletes, undos and commits, and compares each view of the store with a
// std::map.
TEST_CASE("MemoryStore keeps uncommitted changes separate from what queries see") {
  const auto seed = static_cast<uint32_t>(GENERATE(range(0, 20)));
  INFO("seed " << seed);
  std::mt19937 random(seed);
  MemoryStore store({.name = "store", .kind = StoreKind::kKeyValue});
  Entries written, kept, current;
  for (int step = 0; step < 500; ++step) {
    const std::string key = std::to_string(random() % 30);
    const auto time = static_cast<int64_t>(random() % 1000);
    switch (random() % 8) {
      case 0:
        store.Undo();
        current = kept;
        break;
      case 1:
        store.Keep();
        kept = current;
        break;
      case 2:
        store.Keep();
        store.Committed();
        written = kept = current;
        break;
      case 3:
        store.Put(key, std::nullopt, time);
        current.erase(key);
        break;
      default:
        store.Put(key, std::to_string(step), time);
        current[key] = {std::to_string(step), time};
    }
    const StoredValue* const found = store.Get(key);
    REQUIRE((found != nullptr) == current.contains(key));
    if (found != nullptr) REQUIRE(found->bytes == current[key].first);
    if (step % 50 != 0) continue;
    REQUIRE(Scanned(&store) == current);
    REQUIRE(Viewed(store) == WithoutTimes(written));
  }
}

TEST_CASE("MemoryStore expires entries that were not updated within the retention period") {
  MemoryStore store({.name = "s", .kind = StoreKind::kKeyValue, .retention = absl::Seconds(10)});
  store.SetTime(0);
  store.Put("old", "1", 0);
  store.Put("new", "2", 5'000);
  store.SetTime(10'000);
  CHECK(store.Get("old") != nullptr);
  store.SetTime(10'001);
  CHECK(store.Get("old") == nullptr);
  CHECK(store.Get("new") != nullptr);
  store.Keep();
  store.Committed();
  CHECK(store.Copy().size() == 1);
}

TEST_CASE("MemoryStore keeps an old session while a late record could merge it with a newer one") {
  MemoryStore store({.name = "s",
                     .kind = StoreKind::kSession,
                     .retention = absl::Seconds(30),
                     .size = absl::Seconds(10)});
  const auto key_at = [](const std::string& key, int64_t time) {
    return Ordered(static_cast<int64_t>(key.size())) + key + Ordered(time) + Ordered(time);
  };
  const auto set_time = [&](int64_t time) {
    store.SetTime(time);
    store.Keep();
    store.Committed();
  };
  for (const int64_t time : {0, 15'000, 40'000}) store.Put(key_at("k", time), "1", time);
  store.Put(key_at("l", 20'000), "1", 20'000);  // another key
  set_time(40'000);
  CHECK(store.Copy().size() == 4);
  CHECK(store.oldest() == 0);  // so the changelog retains it too
  set_time(45'001);
  CHECK(store.Get(key_at("k", 0)) == nullptr);
  CHECK(store.Get(key_at("k", 15'000)) == nullptr);
  CHECK(store.Copy().size() == 2);
  CHECK(store.oldest() == 15'001);
}

TEST_CASE("every kind of store restores its entries from its changelog") {
  const auto kind = GENERATE(StoreKind::kTable, StoreKind::kKeyValue, StoreKind::kWindow,
                             StoreKind::kSession, StoreKind::kJoin);
  auto log = test::Must(Log::Open({.memory = true}));
  const auto changelog = log.OpenTopic("changelog");
  const auto number = [](int64_t value) { return Ordered(value); };
  const std::map<StoreKind, std::string> keys = {
      {StoreKind::kTable, "key"},
      {StoreKind::kKeyValue, "key"},
      {StoreKind::kWindow, number(7) + "key"},
      {StoreKind::kSession, number(3) + "key" + number(9) + number(8)},
      {StoreKind::kJoin, number(3) + "key" + number(9) + std::string("\0\0\0\1", 4)}};
  const std::string key = keys.at(kind);
  MemoryStore store({.name = "store", .kind = kind});
  store.Put(key, "value", 9);
  store.Put("gone" + key, "value", 9);
  store.Keep();
  if (kind == StoreKind::kTable || kind == StoreKind::kKeyValue) {
    store.Put("gone" + key, std::nullopt, 9);
  }
  WriteBatch batch;
  store.AppendChanges(*changelog, 0, [&](const Topic& topic, const ProducerRecord& record) {
    batch.Append(topic, record);
  });
  REQUIRE(log.Write(batch).ok());

  auto consumer = log.NewConsumer({.topics = {"changelog"}});
  const ConsumerRecords records = test::MustPoll(*consumer);
  MemoryStore restored({.name = "store", .kind = kind});
  REQUIRE(restored.Restore(absl::MakeConstSpan(records.begin(), records.size())).ok());
  const StoredValue* const found = restored.Get(key);
  REQUIRE(found != nullptr);
  CHECK(found->bytes == "value");
  CHECK(found->timestamp == 9);
}

TEST_CASE("restoring a store rejects a changelog record with an invalid key") {
  const auto kind = GENERATE(StoreKind::kWindow, StoreKind::kSession, StoreKind::kJoin);
  auto log = test::Must(Log::Open({.memory = true}));
  REQUIRE(log.OpenTopic("changelog")->Append({.key = "short", .value = "v"}).ok());
  auto consumer = log.NewConsumer({.topics = {"changelog"}});
  const ConsumerRecords records = test::MustPoll(*consumer);
  MemoryStore store({.name = "store", .kind = kind});
  const absl::Status restored = store.Restore(absl::MakeConstSpan(records.begin(), records.size()));
  CHECK(ReasonOf(restored) == ErrorReason::kCorruptData);
}

TEST_CASE("FromChangelogKey rejects a session key with invalid times") {
  const auto key = [](int64_t end, int64_t start) {
    return FromChangelogKey(StoreKind::kSession, "k" + Ordered(end) + Ordered(start));
  };
  CHECK(key(5, 0).has_value());
  CHECK(!key(-5, -5).has_value());
  CHECK(!key(5, 6).has_value());
  CHECK(!key(INT64_MAX, 0).has_value());
}

}  // namespace
}  // namespace eventlog::streams_internal
