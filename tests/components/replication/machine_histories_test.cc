// Scenarios in which other systems have lost acknowledged data, run with whole logs on simulated
// disks. All tests here verify [promise:failover].
#include <string>

#include "components/replication/site.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

Topic Orders(Machine& machine, int partitions = 1) {
  return Must(machine.replica->log().OpenTopic(
      "orders", {.partitions = partitions, .durability = Durability::kReplicated}));
}

// Returns the watermarks of partition 0, or -1 values if the machine does not have the topic yet.
Watermarks OrdersOn(Machine& machine) {
  const auto orders = machine.replica->log().DescribeTopic("orders");
  return orders.ok() ? orders->partitions[0].watermarks : Watermarks{-1, -1, -1, -1};
}

TEST_CASE("an acknowledged record survives a simultaneous power loss on all replicas",
          "[replication]") {
  Site site;
  REQUIRE(Orders(site.a).Append({.value = "order"}).ok());
  for (Machine* const machine : {&site.a, &site.b, &site.c}) Site::CutPower(machine);
  for (Machine* const machine : {&site.c, &site.b, &site.a}) site.Start(machine);
  site.Run(absl::Minutes(1));
  for (Machine* const machine : {&site.a, &site.b, &site.c}) {
    CHECK(OrdersOn(*machine).high_watermark == 1);
  }
}

TEST_CASE("an acknowledged record survives one follower's power loss while another is isolated",
          "[replication]") {
  Site site;
  site.network.Isolate("c");
  const Topic orders = Orders(site.a);
  REQUIRE(orders.Append({.value = "order"}).ok());
  Site::CutPower(&site.b);
  site.Start(&site.b);
  site.network.Heal();
  site.network.Isolate("a");
  REQUIRE(site.b.replica->AwaitLeadership(absl::Minutes(1)).ok());
  CHECK(OrdersOn(site.b).high_watermark == 1);
}

TEST_CASE("a topic deletion on an isolated leader fails and has no effect on any replica",
          "[replication]") {
  Site site;
  REQUIRE(Orders(site.a).Append({.value = "order"}).ok());
  site.Run(absl::Seconds(1));
  site.network.Isolate("a");
  CHECK_FALSE(site.a.replica->log().DeleteTopic("orders").ok());
  site.Run(absl::Minutes(1));
  CHECK(OrdersOn(site.b).high_watermark == 1);
  CHECK(OrdersOn(site.c).high_watermark == 1);
  site.network.Heal();
  site.Run(absl::Minutes(1));
  CHECK(OrdersOn(site.a).high_watermark == 1);
}

TEST_CASE("a replaced leader does not take its successor's position for a truncation",
          "[replication]") {
  Site site;
  REQUIRE(Orders(site.a).Append({.value = "order"}).ok());
  Consumer reader = *site.a.replica->log().NewConsumer({.topics = {"orders"}});
  const TopicPartitionOffset stored = {"orders", 0, 2, /*leader_epoch=*/GENERATE(1, 5)};
  CHECK(ReasonOf(reader.Seek({&stored, 1})) == ErrorReason::kLogTruncated);
  site.network.Isolate("a");
  CHECK(ReasonOf(reader.Seek({&stored, 1})) == ErrorReason::kNotLeader);
}

TEST_CASE("a replica finishes its full copy across a leader failover and record deletions",
          "[replication]") {
  Site site;
  const Topic orders = Orders(site.a);
  site.c.replica.reset();
  for (int i = 0; i < 60; ++i) REQUIRE(orders.Append({.value = std::string(100'000, 'x')}).ok());
  REQUIRE(orders.DeleteRecords(0, 10).ok());
  site.Run(absl::Seconds(1));
  site.Start(&site.c, /*copy_bytes_per_second=*/1 << 20);
  site.Run(absl::Seconds(2));
  REQUIRE(OrdersOn(site.c).high_watermark < 60);
  site.network.Isolate("a");
  REQUIRE(site.b.replica->AwaitLeadership(absl::Minutes(1)).ok());
  REQUIRE(Orders(site.b).DeleteRecords(0, 20).ok());
  site.Run(absl::Minutes(1));
  CHECK(OrdersOn(site.c).log_start_offset == 20);
  CHECK(OrdersOn(site.c).high_watermark == 60);
}

TEST_CASE("a follower exposes an atomic write completely or not at all", "[replication]") {
  Site site;
  const Topic orders = Orders(site.a, 2);
  int64_t written = 0;
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    site.network.Disturb(seed);
    WriteBatch batch;
    batch.Append(orders, {.value = "debit", .partition = 0});
    batch.Append(orders, {.value = "credit", .partition = 1});
    written += site.a.replica->log().Write(batch).ok() ? 1 : 0;
    for (int i = 0; i < 5; ++i) {
      const auto description = site.b.replica->log().DescribeTopic("orders");
      if (description.ok()) {
        CHECK(description->partitions[0].watermarks.high_watermark ==
              description->partitions[1].watermarks.high_watermark);
      }
      site.Run(absl::Milliseconds(50));
    }
  }
  site.network.Heal();
  site.Run(absl::Seconds(10));
  CHECK(written > 25);
  CHECK(OrdersOn(site.b).high_watermark >= written);
}

}  // namespace
}  // namespace eventlog::test
