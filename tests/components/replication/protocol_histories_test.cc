// Scenarios in which other systems, or drafts of this protocol, have lost acknowledged data. All
// tests here verify [promise:failover].
#include <algorithm>
#include <string>
#include <vector>

#include "components/replication/simulated_replica.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

using internal::EntryId;
using internal::Leadership;
using internal::PullResponse;
using internal::ReplicaProtocol;

enum Name : std::size_t { kA, kB, kC };

// Three in-sync replicas and the coordinator's record.
struct Machines {
  Machines() {
    for (SimulatedReplica& replica : all) {
      replica.id = record.members.emplace_back(record.members.size() + 1);
      replica.Start();
    }
  }
  ReplicaProtocol& operator[](Name name) { return *all[name].protocol; }

  void Ask(Name name) { (*this)[name].OnLeadership(record); }
  void Store(const Leadership& change) {
    REQUIRE(change.version == record.version);
    record = change;
    ++record.version;
  }
  void Sync(Name name) {
    all[name].Write();
    all[name].Sync();
  }
  void Lead(Name name) {
    Ask(name);
    const auto claim = (*this)[name].Claim();
    REQUIRE(claim.has_value());
    Store(*claim);
    Ask(name);
    Sync(name);
    REQUIRE((*this)[name].leads());
  }
  EntryId Append(Name leader) {
    const EntryId name = (*this)[leader].Append("order");
    Sync(leader);
    return name;
  }
  PullResponse Pull(Name follower, Name leader) {
    const auto response = (*this)[leader].OnPull((*this)[follower].MakePull());
    REQUIRE(response.has_value());
    return *response;
  }
  // The follower fetches, fsyncs and acknowledges the leader's entries.
  void Follow(Name follower, Name leader) {
    (*this)[follower].OnResponse(Pull(follower, leader));
    Sync(follower);
    (*this)[follower].OnResponse(Pull(follower, leader));
  }

  Leadership record{.version = 1};
  SimulatedReplica all[3];
};

TEST_CASE("an entry is not committed until every ISR member has it", "[replication]") {
  Machines machines;
  machines.Lead(kA);
  const EntryId order = machines.Append(kA);
  machines.Follow(kB, kA);
  CHECK(machines[kA].committed() < order);
  machines.Follow(kC, kA);
  CHECK(machines[kA].committed() == order);
  machines.all[kA].Kill();
  machines.Lead(kC);
  CHECK(machines[kC].chain().Has(order));
}

TEST_CASE("a follower keeps its committed entries if it loses power while joining a new leader",
          "[replication]") {
  Machines machines;
  machines.Lead(kA);
  const EntryId order = machines.Append(kA);
  machines.Follow(kB, kA);
  machines.Follow(kC, kA);
  REQUIRE(machines[kA].committed() == order);
  machines.all[kA].Kill();
  machines.Lead(kB);
  machines[kC].OnResponse(machines.Pull(kC, kB));
  machines.all[kC].Write();
  machines.all[kC].CutPower();
  machines.all[kB].Kill();
  machines.all[kC].Start();
  machines.Lead(kC);
  CHECK(machines[kC].chain().Has(order));
}

TEST_CASE("a leader that restarts after a power loss needs a new epoch to lead again",
          "[replication]") {
  Machines machines;
  machines.Lead(kA);
  machines[kA].Append("on no disk");
  machines.all[kA].Write();
  machines.all[kA].CutPower();
  machines.all[kA].Start();
  machines.Ask(kA);
  CHECK_FALSE(machines[kA].is_leader());
  machines.Lead(kA);
  CHECK(machines[kA].chain().last() == EntryId{2, 0});
}

TEST_CASE("a new leader serves no fetch until the first entry of its epoch is durable",
          "[replication]") {
  Machines machines;
  machines.Ask(kA);
  machines.Store(*machines[kA].Claim());
  machines.Ask(kA);
  CHECK_FALSE(machines[kA].OnPull(machines[kB].MakePull()).has_value());
  machines.all[kA].Write();
  machines.all[kA].CutPower();
  machines.all[kA].Start();
  machines.Ask(kA);  // no replica has seen this epoch, so the leader may reuse it
  machines.Sync(kA);
  CHECK(machines[kA].leads());
  CHECK(machines[kA].chain().last() == EntryId{1, 0});
}

TEST_CASE("commits wait for both the old and the new ISR until an ISR change is confirmed",
          "[replication]") {
  Machines machines;
  machines.Lead(kA);
  const auto removal = machines[kA].Remove(machines.all[kC].id);
  REQUIRE(removal.has_value());
  CHECK_FALSE(machines[kA].Remove(machines.all[kB].id).has_value());
  const EntryId first = machines.Append(kA);
  machines.Follow(kB, kA);
  machines.Store(*removal);  // the coordinator's response is lost
  machines.Follow(kB, kA);
  CHECK(machines[kA].committed() < first);
  machines.Ask(kA);
  CHECK(machines[kA].committed() == first);

  machines.Follow(kC, kA);
  const auto addition = machines[kA].Add(machines.all[kC].id);
  REQUIRE(addition.has_value());
  machines.Store(*addition);
  const EntryId second = machines.Append(kA);
  machines.Follow(kB, kA);
  CHECK(machines[kA].committed() == first);
  machines.Follow(kC, kA);
  CHECK(machines[kA].committed() == second);
}

TEST_CASE("a replica removed from the ISR cannot become leader, even if all ISR members are lost",
          "[replication]") {
  Machines machines;
  machines.Lead(kA);
  for (const Name name : {kB, kC}) {
    machines.Store(*machines[kA].Remove(machines.all[name].id));
    machines.Ask(kA);
  }
  const EntryId order = machines.Append(kA);
  REQUIRE(machines[kA].committed() == order);
  machines.all[kA].Kill();
  machines.Ask(kB);
  CHECK_FALSE(machines[kB].Claim().has_value());
}

TEST_CASE("no removal makes the ISR smaller than its minimum", "[replication]") {
  Machines machines;
  machines.record.roster.min_in_sync = 2;
  machines.Lead(kA);
  machines.Store(machines[kA].Remove(machines.all[kC].id).value());
  machines.Ask(kA);
  CHECK_FALSE(machines[kA].Remove(machines.all[kB].id).has_value());
}

TEST_CASE("nothing is committed while a recovered ISR is smaller than its minimum",
          "[replication]") {
  Machines machines;
  machines.record.members = {1};
  machines.record.roster.min_in_sync = 2;
  machines.Lead(kA);
  const EntryId order = machines.Append(kA);
  machines.Follow(kB, kA);
  CHECK(machines[kA].committed() < order);
  machines.Store(machines[kA].Add(machines.all[kB].id).value());
  machines.Ask(kA);
  CHECK(machines[kA].committed() == order);
}

TEST_CASE("a follower with a wiped disk ignores a delayed fetch response that would leave a gap",
          "[replication]") {
  Machines machines;
  machines.Lead(kA);
  machines.Append(kA);
  machines.Follow(kB, kA);
  machines.Append(kA);
  const PullResponse late = machines.Pull(kB, kA);
  machines.all[kB] = {.id = 9};
  machines.all[kB].Start();
  machines[kB].OnResponse(late);
  CHECK(machines[kB].chain().last() == EntryId());
}

TEST_CASE("after a power loss, a follower has its old or its replacement entries, never both",
          "[replication]") {
  Machines machines;
  machines.Lead(kA);
  machines.Follow(kB, kA);
  const EntryId order = machines.Append(kA);
  machines.Follow(kC, kA);
  machines.all[kA].Kill();
  machines.Lead(kB);
  const PullResponse response = machines.Pull(kC, kB);
  machines[kC].OnResponse(response);
  machines.all[kC].Write();
  machines.all[kC].CutPower();
  machines.all[kC].Start();
  CHECK(machines[kC].chain().last() == order);
  machines[kC].OnResponse(response);
  machines.Sync(kC);
  machines.all[kC].CutPower();
  machines.all[kC].Start();
  CHECK(machines[kC].chain().last() == EntryId{2, 0});
  CHECK_FALSE(machines[kC].chain().Has(order));
}

TEST_CASE("a deposed leader can neither change the ISR nor commit", "[replication]") {
  Machines machines;
  machines.Lead(kA);
  machines.Follow(kB, kA);
  machines.Follow(kC, kA);
  const auto removal = machines[kA].Remove(machines.all[kB].id);
  machines.Lead(kB);
  CHECK(removal->version < machines.record.version);  // so compare-and-set fails
  const EntryId order = machines.Append(kA);
  machines.Ask(kA);
  CHECK_FALSE(machines[kA].is_leader());
  CHECK(machines[kA].committed() < order);
}

TEST_CASE("a replica rejoins the ISR only after fetching the entries that it missed",
          "[replication]") {
  Machines machines;
  machines.Lead(kA);
  machines.Append(kA);
  machines.Follow(kB, kA);
  machines.Follow(kC, kA);
  const internal::Pull late = machines[kB].MakePull();
  machines.Store(*machines[kA].Remove(machines.all[kB].id));
  machines.Ask(kA);
  const EntryId missed = machines.Append(kA);
  machines.Follow(kC, kA);
  REQUIRE(machines[kA].committed() == missed);
  machines[kA].OnPull(late);
  CHECK_FALSE(machines[kA].Add(machines.all[kB].id).has_value());
  machines.Follow(kB, kA);
  machines.Store(*machines[kA].Add(machines.all[kB].id));
  machines.Ask(kA);
  const EntryId next = machines.Append(kA);
  machines.Follow(kC, kA);
  machines[kA].OnPull(late);
  CHECK(machines[kA].committed() == missed);
  machines.Follow(kB, kA);
  CHECK(machines[kA].committed() == next);
}

TEST_CASE("duplicate and reordered fetch responses do not change a follower's entries",
          "[replication]") {
  Machines machines;
  machines.Lead(kA);
  std::vector<PullResponse> responses;
  for (int i = 0; i < 4; ++i) {
    machines.Append(kA);
    responses.push_back(machines.Pull(kB, kA));
    if (i == 1) machines[kB].OnResponse(responses.back());
  }
  std::reverse(responses.begin(), responses.end());
  for (int i = 0; i < 2; ++i) {
    for (const PullResponse& response : responses) {
      machines[kB].OnResponse(response);
      CHECK(machines[kB].chain().last() == EntryId{1, 4});
    }
  }
}

TEST_CASE("a paused leader commits nothing after another replica has taken over", "[replication]") {
  Machines machines;
  machines.Lead(kA);
  machines.Follow(kB, kA);
  machines.Follow(kC, kA);
  machines.Lead(kB);
  machines.Follow(kC, kB);
  const EntryId late = machines.Append(kA);
  machines.Follow(kC, kA);
  CHECK(machines[kA].committed() < late);
  CHECK(machines[kC].chain().last() == EntryId{2, 0});
  machines.Ask(kA);
  machines.Follow(kA, kB);
  CHECK_FALSE(machines[kA].chain().Has(late));
}

// The leader appends continuously, so a rejoining replica always lacks the newest entry.
TEST_CASE("commits wait for a nearly caught-up replica so that it can join the ISR",
          "[replication]") {
  Machines machines;
  machines.record.members = {1};
  machines.Lead(kA);
  machines.Append(kA);
  machines.Follow(kB, kA);
  machines[kA].AwaitJoining(2);
  machines.Append(kA);
  machines.Follow(kB, kA);
  const EntryId newest = machines.Append(kA);
  REQUIRE(machines[kA].committed() == newest);
  CHECK_FALSE(machines[kA].Add(2).has_value());
  machines[kA].AwaitJoining(2);
  const EntryId next = machines.Append(kA);
  CHECK(machines[kA].committed() == newest);
  machines.Follow(kB, kA);
  machines.Append(kA);
  CHECK(machines[kA].committed() == next);
  const auto added = machines[kA].Add(2);
  REQUIRE(added.has_value());
  machines.Store(*added);
  machines.Ask(kA);
  CHECK(machines[kA].leadership().members == std::vector<internal::ReplicaId>{1, 2});
}

TEST_CASE("commits stop waiting for a joining replica that becomes unresponsive", "[replication]") {
  Machines machines;
  machines.record.members = {1};
  machines.Lead(kA);
  machines.Append(kA);
  machines.Follow(kB, kA);
  machines[kA].AwaitJoining(2);
  machines.Append(kA);
  machines.Follow(kB, kA);
  machines[kA].AwaitJoining(2);
  const EntryId next = machines.Append(kA);
  REQUIRE(machines[kA].committed() < next);
  SECTION("GiveUpJoining is called") { machines[kA].GiveUpJoining(2); }
  SECTION("the replica makes no progress") { machines[kA].AwaitJoining(2); }
  CHECK(machines[kA].committed() == next);
}

}  // namespace
}  // namespace eventlog::test
