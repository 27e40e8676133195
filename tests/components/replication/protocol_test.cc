// All tests here verify [promise:failover].

#include "components/replication/simulation.h"
#include "replication/replica_protocol.h"
#include "support/catch.h"
#include "support/environment.h"

namespace eventlog::test {
namespace {

using internal::EntryChain;
using internal::EntryId;
using internal::Leadership;
using internal::PullResponse;
using internal::ReplicaProtocol;

// A follower to which a test feeds entries from leaders of various epochs.
struct Follower {
  void Take(int64_t epoch, const EntryId& after, const std::vector<EntryId>& names) {
    PullResponse response = {epoch, {}, after, {}};
    for (const EntryId& name : names)
      response.entries.push_back({name, internal::EntryBody("body")});
    protocol.OnResponse(response);
  }
  ReplicaProtocol protocol{2, EntryChain(), EntryId()};
};

TEST_CASE("a follower ignores entries from the leader of an older epoch", "[replication]") {
  Follower follower;
  follower.Take(1, {}, {{1, 0}, {1, 1}});
  follower.Take(2, {1, 1}, {{2, 0}});
  follower.Take(1, {1, 1}, {{1, 2}});  // in flight when the leader changed
  CHECK(follower.protocol.chain().last() == EntryId{2, 0});
}

TEST_CASE("a follower overwrites entries that diverge from the new leader and persists the change",
          "[replication]") {
  Follower follower;
  follower.Take(1, {}, {{1, 0}, {1, 1}, {1, 2}});
  REQUIRE(follower.protocol.TakeWrites().size() == 3);
  follower.protocol.OnSynced(3);
  CHECK(follower.protocol.synced() == EntryId{1, 2});
  follower.Take(3, {1, 0}, {{2, 0}, {3, 0}});
  const auto writes = follower.protocol.TakeWrites();
  REQUIRE(writes.size() == 2);
  CHECK(writes[0].after == EntryId{1, 0});
  CHECK(writes[1].after == EntryId{2, 0});
  CHECK(follower.protocol.synced() == EntryId{1, 0});
  follower.protocol.OnSynced(4);
  CHECK(follower.protocol.synced() == EntryId{2, 0});
}

TEST_CASE("a follower never replaces a committed entry", "[replication]") {
  Follower follower;
  follower.protocol.OnResponse(
      {1, {1, 1}, {}, {{{1, 0}}, {{1, 1}, internal::EntryBody("committed")}, {{1, 2}}}});
  CHECK(follower.protocol.committed() == EntryId{1, 1});
  follower.Take(2, {1, 0}, {{2, 0}});
  CHECK(follower.protocol.chain().last() == EntryId{1, 2});
  follower.Take(2, {1, 1}, {{2, 0}});
  CHECK(follower.protocol.chain().last() == EntryId{2, 0});
}

TEST_CASE("only a member of the ISR can claim the leadership", "[replication]") {
  ReplicaProtocol replica(2, EntryChain(), EntryId());
  CHECK_FALSE(replica.Claim().has_value());
  replica.OnLeadership({1, 4, 1, {1, 3}});
  CHECK_FALSE(replica.Claim().has_value());
  replica.OnLeadership({2, 4, 1, {1, 2}});
  CHECK(replica.Claim() == Leadership{2, 5, 2, {1, 2}});
}

// EVENTLOG_REPLICATION_SEEDS sets the number of histories, and EVENTLOG_SEED the first seed.
TEST_CASE("replicas agree on the committed entries under random faults", "[replication]") {
  const uint64_t seeds = FromEnvironment("EVENTLOG_REPLICATION_SEEDS", 1000);
  const uint64_t first = FromEnvironment("EVENTLOG_SEED", 1);
  Simulation::Stats all;
  for (uint64_t seed = first; seed < first + seeds; ++seed) {
    Simulation simulation(seed);
    simulation.Run(400);
    simulation.Heal();
    INFO("EVENTLOG_SEED=" << seed);
    REQUIRE(simulation.violation() == "");
    all.committed += simulation.stats().committed;
    all.elections += simulation.stats().elections;
    all.replaced_tails += simulation.stats().replaced_tails;
    all.lost_disks += simulation.stats().lost_disks;
  }
  if (seeds < 100) return;
  CHECK(all.committed > 0);
  CHECK(all.elections > 0);
  CHECK(all.replaced_tails > 0);
  CHECK(all.lost_disks > 0);
}

}  // namespace
}  // namespace eventlog::test
