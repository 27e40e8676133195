// Tests failover when the leader's machine is lost.
#include <atomic>

#include "eventlog/errors.h"
#include "eventlog/eventlog.h"
#include "eventlog/replica.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/fault_network.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

struct Shop {
  Replica Open(const std::string& name) {
    return Must(Replica::Open({.memory = true, .clock = &clock}, network.Node(name)));
  }
  static Topic Orders(Replica& replica) {
    return Must(replica.log().OpenTopic("orders", {.durability = Durability::kReplicated}));
  }

  ManualClock clock;
  FaultNetwork network{&clock};
};

TEST_CASE("a replicated record survives the loss of the leader that acknowledged it",
          "[replication]") {
  Shop shop;
  Replica first = shop.Open("first");
  Replica second = shop.Open("second");
  const Topic orders = Shop::Orders(first);
  const absl::Status placed = orders.Append({.key = "order-1", .value = "placed"}).status();
  INFO(placed);
  REQUIRE(placed.ok());

  shop.network.Isolate("first");
  REQUIRE(second.AwaitLeadership(absl::Minutes(1)).ok());

  auto consumer = second.log().NewConsumer({.topics = {"orders"}});
  ConsumerRecords records;
  REQUIRE(consumer->Poll(absl::ZeroDuration(), &records).ok());
  REQUIRE(records.size() == 1);
  CHECK(records[0].key() == "order-1");
  CHECK(ReasonOf(orders.Append({.value = "late"}).status()) == ErrorReason::kNotLeader);
}

TEST_CASE("a replicated append fails with Unavailable when only the leader is in sync",
          "[replication][promise:in-sync]") {
  Shop shop;
  Replica first = shop.Open("first");
  Replica second = shop.Open("second");
  const Topic orders = Shop::Orders(first);
  shop.network.Isolate("second");
  CHECK(absl::IsUnavailable(orders.Append({.value = "placed"}).status()));
}

TEST_CASE("an unreliable network loses no acknowledged replicated record", "[replication]") {
  Shop shop;
  Replica first = shop.Open("first");
  Replica second = shop.Open("second");
  REQUIRE(Shop::Orders(first).Append({.value = "the first one"}).ok());
  // Lost messages can move the leadership.
  const auto await_leader = [&]() -> Replica& {
    for (Replica* next = &first;; next = next == &first ? &second : &first) {
      if (next->AwaitLeadership(absl::Milliseconds(10)).ok()) return *next;
    }
  };
  int64_t placed = 0;
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    shop.network.Disturb(seed);
    placed += Shop::Orders(await_leader()).Append({.value = "placed"}).ok() ? 1 : 0;
  }
  shop.network.Heal();
  Replica& leader = await_leader();
  Replica& standby = &leader == &first ? second : first;
  REQUIRE(Shop::Orders(leader).Append({.value = "the last one"}).ok());
  shop.network.Isolate(leader.leader());
  REQUIRE(standby.AwaitLeadership(absl::Minutes(1)).ok());
  CHECK(Shop::Orders(standby).GetWatermarks(0)->high_watermark >= placed + 2);
  CHECK(placed > 900);
}

TEST_CASE("a follower with a full disk does not block the leader's appends", "[replication]") {
  Shop shop;
  MemoryFileSystem memory;
  FaultFileSystem disk(&memory);
  Replica first = shop.Open("first");
  const LogOptions small = {.directory = "log",
                            .max_write_bytes = 1 << 20,
                            .clock = &shop.clock,
                            .file_system = &disk,
                            .tuning = {.journal_bytes = 2 << 20}};
  auto second = Replica::Open(small, shop.network.Node("second"));
  REQUIRE(second.ok());
  const Topic orders = Shop::Orders(first);
  const auto topic = first.log().OpenTopic("t");
  for (int i = 0; i < 40; ++i) {
    REQUIRE(topic->Append({.value = std::string(100'000, 'x')}).ok());
  }
  disk.FailAll("Allocate", FaultFileSystem::Fault::kDiskFull);
  for (int i = 0; i < 40; ++i) {
    REQUIRE(topic->Append({.value = std::string(100'000, 'x')}).ok());
  }
  CHECK(absl::IsUnavailable(orders.Append({.value = "for both"}).status()));
  disk.Heal();
  *second = Replica();
  second = Replica::Open(small, shop.network.Node("second"));
  REQUIRE(second.ok());
  for (int i = 0; i < 100; ++i) {
    shop.clock.Advance(absl::Seconds(1));
    REQUIRE(first.log().RunMaintenance().ok());
  }
  CHECK(orders.Append({.value = "for both"}).ok());
}

// A coordinator that serves reads but rejects writes, like an etcd that is out of space.
struct FullCoordinator final : Coordinator {
  explicit FullCoordinator(Coordinator* its_inner) : inner(its_inner) {}
  absl::StatusOr<Entry> Read() override { return inner->Read(); }
  absl::StatusOr<int64_t> CompareAndSet(int64_t version, std::string_view value) override {
    if (is_full) return absl::UnavailableError("no space");
    return inner->CompareAndSet(version, value);
  }
  Coordinator* const inner;
  std::atomic<bool> is_full{false};
};

TEST_CASE("a leader that cannot renew its lease fails its pending appends with a timeout",
          "[replication]") {
  Shop shop;
  ReplicaOptions options = shop.network.Node("first");
  FullCoordinator coordinator(options.coordinator);
  options.coordinator = &coordinator;
  auto first = Must(Replica::Open({.memory = true, .clock = &shop.clock}, options));
  Replica second = shop.Open("second");
  const Topic orders = Shop::Orders(first);
  REQUIRE(orders.Append({.value = "placed"}).ok());
  coordinator.is_full = true;
  shop.network.Isolate("second");
  CHECK(ReasonOf(orders.Append({.value = "late"}).status()) == ErrorReason::kTimedOut);
  coordinator.is_full = false;
  shop.network.Heal();
  REQUIRE(first.AwaitLeadership(absl::Minutes(5)).ok());
  CHECK(orders.Append({.value = "placed"}).ok());
}

TEST_CASE("an up-to-date follower with a full disk can become the leader", "[replication]") {
  Shop shop;
  MemoryFileSystem memory;
  FaultFileSystem disk(&memory);
  Replica first = shop.Open("first");
  auto second = Must(Replica::Open({.directory = "log", .clock = &shop.clock, .file_system = &disk},
                                   shop.network.Node("second")));
  REQUIRE(Shop::Orders(first).Append({.value = "placed"}).ok());
  for (int i = 0; i < 10; ++i) {
    shop.clock.Advance(absl::Milliseconds(100));
    REQUIRE(first.log().RunMaintenance().ok());
  }
  disk.FailAll("Allocate", FaultFileSystem::Fault::kDiskFull);
  shop.network.Isolate("first");
  CHECK(second.AwaitLeadership(absl::Minutes(5)).ok());
}

}  // namespace
}  // namespace eventlog::test
