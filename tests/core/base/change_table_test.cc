#include "base/change_table.h"

#include <memory>
#include <vector>

#include "support/catch.h"

namespace eventlog::internal {
namespace {

std::shared_ptr<ChangeTable> TableWithOwner() {
  auto table = std::make_shared<ChangeTable>();
  table->owner_thread()->store(4711);
  return table;
}

TEST_CASE("the metadata version is unknown during a change, and differs afterwards", "[base]") {
  const auto table = TableWithOwner();
  const auto before = table->MetadataVersion();
  REQUIRE(before.has_value());
  {
    const ChangeTable::MetadataChange outer(table.get());
    {
      const ChangeTable::MetadataChange inner(table.get());
    }
    CHECK_FALSE(table->MetadataVersion().has_value());
  }
  CHECK(table->MetadataVersion().has_value());
  CHECK(table->MetadataVersion() != before);
}

TEST_CASE("a change table tells nothing after the kernel has marked its owner as dead", "[base]") {
  constexpr uint32_t kOwnerDied = 0x4000'0000;
  const auto table = TableWithOwner();
  ChangeTable::EndAnnouncer announcer;
  announcer.Start(table, 1, 0, 7);
  CHECK(table->EndOf(1, 0) == 7);
  table->owner_thread()->store(kOwnerDied);
  CHECK_FALSE(table->EndOf(1, 0).has_value());
  CHECK_FALSE(table->MetadataVersion().has_value());
}

TEST_CASE("a full change table omits partitions, and reuses the slots of deleted ones", "[base]") {
  constexpr int32_t kPartitions = 150'000;
  const auto table = TableWithOwner();
  std::vector<ChangeTable::EndAnnouncer> announcers(kPartitions);
  for (const int32_t topic_id : {1, 2}) {
    for (int32_t i = 0; i < kPartitions; ++i) {
      announcers[static_cast<std::size_t>(i)].Start(table, topic_id, i, 0);
      announcers[static_cast<std::size_t>(i)].Announce(i);
    }
    int32_t found = 0;
    int32_t wrong = 0;
    for (int32_t i = 0; i < kPartitions; ++i) {
      found += table->EndOf(topic_id, i).has_value() ? 1 : 0;
      wrong += table->EndOf(topic_id, i).value_or(i) != i ? 1 : 0;
      wrong += table->EndOf(topic_id - 1, i).has_value() ? 1 : 0;
    }
    CHECK(wrong == 0);
    CHECK(found > 100'000);
    CHECK(found < kPartitions);
    for (ChangeTable::EndAnnouncer& each : announcers) each.Stop();
  }
}

}  // namespace
}  // namespace eventlog::internal
