#include "kafka/groups/classic_group.h"

#include <random>
#include <set>

#include "support/catch.h"

namespace eventlog::kafka {
namespace {

constexpr int32_t kSessionMs = 10'000;

// A group and the responses that its members have received.
struct GroupFixture {
  ClassicGroup group{
      [this](const ClientIdentity& client) { return client.id + "-" + std::to_string(++ids); }};
  int ids = 0;
  std::string state;  // appended to the members' protocol metadata
  absl::Duration now = absl::Seconds(100);
  std::map<std::string, JoinGroupResponse> joined;  // by client
  std::map<std::string, SyncGroupResponse> synced;

  // Joins like a real client: retries with the assigned id after kMemberIdRequired.
  void Join(const std::string& client, std::string member_id = "", int16_t version = 9,
            std::optional<std::string> instance_id = {}) {
    JoinGroupRequest request;
    request.session_timeout_ms = kSessionMs;
    request.rebalance_timeout_ms = 2 * kSessionMs;
    request.member_id = std::move(member_id);
    request.group_instance_id = std::move(instance_id);
    request.protocol_type = "consumer";
    request.protocols = {{"range", {client + state}}};
    joined.erase(client);
    const auto answered = [this, client](JoinGroupResponse response) {
      joined[client] = std::move(response);
    };
    group.Join(request, version, {client, "/host"}, now, answered);
    if (joined.contains(client) && joined[client].error_code == ErrorCode::kMemberIdRequired) {
      Join(client, joined[client].member_id, version);
    }
  }
  void Sync(const std::string& client) {
    const JoinGroupResponse& told = joined.at(client);
    SyncGroupRequest request;
    request.generation_id = told.generation_id;
    request.member_id = told.member_id;
    for (const auto& member : told.members) {
      request.assignments.push_back({member.member_id, {"for " + member.metadata.bytes}});
    }
    synced.erase(client);
    group.Sync(request, now, [this, client](SyncGroupResponse response) {
      synced[client] = std::move(response);
    });
  }
  ErrorCode SendHeartbeat(const std::string& client) {
    HeartbeatRequest request;
    request.generation_id = joined.at(client).generation_id;
    request.member_id = joined.at(client).member_id;
    return group.Heartbeat(request, now);
  }
  ErrorCode Leave(const std::string& client) {
    return group.Leave({joined.at(client).member_id, {}, {}}, now);
  }
};

}  // namespace

TEST_CASE("the leader of a classic group assigns partitions after all members have joined",
          "[kafka]") {
  GroupFixture fixture;
  fixture.Join("a");
  REQUIRE(fixture.joined["a"].error_code == ErrorCode::kNone);
  CHECK(fixture.joined["a"].leader == fixture.joined["a"].member_id);
  fixture.Join("b");
  CHECK_FALSE(fixture.joined.contains("b"));  // waits for "a" to rejoin
  CHECK(fixture.SendHeartbeat("a") == ErrorCode::kRebalanceInProgress);
  fixture.Join("a", fixture.joined["a"].member_id);
  REQUIRE(fixture.joined.contains("b"));
  CHECK(fixture.joined["a"].generation_id == fixture.joined["b"].generation_id);
  CHECK(fixture.joined["a"].members.size() == 2);
  CHECK(fixture.joined["b"].members.empty());
  fixture.Sync("b");
  CHECK_FALSE(fixture.synced.contains("b"));
  fixture.Sync("a");
  CHECK(fixture.synced["a"].assignment.bytes == "for a");
  CHECK(fixture.synced["b"].assignment.bytes == "for b");
  CHECK(fixture.SendHeartbeat("a") == ErrorCode::kNone);
  CHECK(fixture.group.StateName() == "Stable");
}

TEST_CASE("a classic group removes a member whose session times out", "[kafka]") {
  GroupFixture fixture;
  fixture.Join("a");
  fixture.Sync("a");
  fixture.Join("b");
  fixture.Join("a", fixture.joined["a"].member_id);
  fixture.Sync("a");
  fixture.Sync("b");
  fixture.now += absl::Milliseconds(kSessionMs - 1);
  CHECK(fixture.SendHeartbeat("a") == ErrorCode::kNone);
  CHECK(fixture.group.NextDeadline() == fixture.now + absl::Milliseconds(1));
  fixture.now = fixture.group.NextDeadline();
  fixture.group.Tick(fixture.now);
  CHECK(fixture.SendHeartbeat("b") == ErrorCode::kUnknownMemberId);
  CHECK(fixture.SendHeartbeat("a") == ErrorCode::kRebalanceInProgress);
}

TEST_CASE("a rebalance times out and completes without the members that did not rejoin",
          "[kafka]") {
  GroupFixture fixture;
  fixture.Join("a");
  fixture.Sync("a");
  fixture.Join("b");
  fixture.now += absl::Milliseconds(2 * kSessionMs);
  fixture.group.Tick(fixture.now);
  REQUIRE(fixture.joined.contains("b"));
  CHECK(fixture.joined["b"].members.size() == 1);
}

TEST_CASE("a restarted static member rejoins without a rebalance", "[kafka]") {
  GroupFixture fixture;
  fixture.Join("a", "", 9, "first");
  fixture.Sync("a");
  const std::string old_id = fixture.joined["a"].member_id;
  const int32_t generation = fixture.joined["a"].generation_id;
  fixture.state = GENERATE("", ", in generation 1");
  fixture.Join("a", "", 9, "first");
  CHECK(fixture.joined["a"].generation_id == generation);
  CHECK(fixture.joined["a"].skip_assignment);
  CHECK(fixture.joined["a"].member_id != old_id);
  HeartbeatRequest zombie;
  zombie.generation_id = generation;
  zombie.member_id = old_id;
  zombie.group_instance_id = "first";
  CHECK(fixture.group.Heartbeat(zombie, fixture.now) == ErrorCode::kFencedInstanceId);
}

TEST_CASE("a static member that restarts during a rebalance still receives an assignment",
          "[kafka]") {
  GroupFixture fixture;
  fixture.Join("a");
  fixture.Sync("a");
  fixture.Join("b", "", 9, "b");
  fixture.Join("a", fixture.joined["a"].member_id);
  fixture.Join("b", "", 9, "b");  // restarts before "a" has sent the assignment
  fixture.Sync("a");
  CHECK(fixture.synced["a"].error_code == ErrorCode::kRebalanceInProgress);
  fixture.Join("a", fixture.joined["a"].member_id);
  fixture.Sync("a");
  fixture.Sync("b");
  CHECK(fixture.synced["b"].assignment.bytes == "for b");
}

TEST_CASE("an unused pending member id expires without causing a rebalance", "[kafka]") {
  GroupFixture fixture;
  fixture.Join("a", "", 9, "a");
  fixture.Sync("a");
  JoinGroupRequest request;
  request.session_timeout_ms = kSessionMs / 2;
  request.protocol_type = "consumer";
  request.protocols = {{"range", {"b"}}};
  ErrorCode code = ErrorCode::kNone;
  fixture.group.Join(request, 9, {"b", "/host"}, fixture.now,
                     [&code](const JoinGroupResponse& response) { code = response.error_code; });
  CHECK(code == ErrorCode::kMemberIdRequired);
  fixture.now += absl::Milliseconds(kSessionMs / 2);
  fixture.group.Tick(fixture.now);
  CHECK(fixture.group.StateName() == "Stable");
  CHECK(fixture.SendHeartbeat("a") == ErrorCode::kNone);
}

TEST_CASE("JoinGroup rejects a member that has no protocol in common with the group", "[kafka]") {
  GroupFixture fixture;
  fixture.Join("a");
  JoinGroupRequest other;
  other.protocol_type = "consumer";
  other.protocols = {{"sticky", {}}};
  ErrorCode code = ErrorCode::kNone;
  fixture.group.Join(other, 0, {}, fixture.now,
                     [&](const JoinGroupResponse& response) { code = response.error_code; });
  CHECK(code == ErrorCode::kInconsistentGroupProtocol);
}

TEST_CASE("only members of the current generation may commit", "[kafka]") {
  GroupFixture fixture;
  OffsetCommitRequest commit;
  CHECK(fixture.group.CheckCommit(commit) == ErrorCode::kNone);  // the group is empty
  fixture.Join("a");
  CHECK(fixture.group.CheckCommit(commit) == ErrorCode::kUnknownMemberId);
  commit.member_id = fixture.joined["a"].member_id;
  commit.generation_id = fixture.joined["a"].generation_id;
  CHECK(fixture.group.CheckCommit(commit) == ErrorCode::kRebalanceInProgress);
  fixture.Sync("a");
  CHECK(fixture.group.CheckCommit(commit) == ErrorCode::kNone);
  ++commit.generation_id;
  CHECK(fixture.group.CheckCommit(commit) == ErrorCode::kIllegalGeneration);
}

// Clients follow the protocol in random order, and occasionally crash or leave. Once that stops,
// the remaining clients must converge.
TEST_CASE("a classic group converges after random joins, leaves and crashes", "[kafka]") {
  const auto seed = static_cast<unsigned>(GENERATE(range(0, 50)));
  CAPTURE(seed);
  std::mt19937 rng(seed);
  GroupFixture fixture;
  std::set<std::string> alive;
  for (int step = 0; step < 300; ++step) {
    const std::string client(1, static_cast<char>('a' + rng() % 6));
    const bool has_response = fixture.joined.contains(client);
    switch (rng() % 8) {
      case 0:
        alive.erase(client);  // crashes without leaving
        fixture.joined.erase(client);
        break;
      case 1:
        if (has_response && alive.erase(client) > 0) {
          static_cast<void>(fixture.Leave(client));
          fixture.joined.erase(client);
        }
        break;
      case 2:
        fixture.now += absl::Milliseconds(rng() % kSessionMs);
        fixture.group.Tick(fixture.now);
        break;
      default:
        if (alive.insert(client).second) {
          fixture.Join(client);
        } else if (has_response && fixture.SendHeartbeat(client) != ErrorCode::kNone) {
          const bool knows = fixture.SendHeartbeat(client) == ErrorCode::kRebalanceInProgress;
          fixture.Join(client, knows ? fixture.joined[client].member_id : "");
        } else if (has_response) {
          fixture.Sync(client);
        }
    }
  }
  for (int round = 0; round < 20; ++round) {
    fixture.now += absl::Milliseconds(kSessionMs / 2);
    fixture.group.Tick(fixture.now);
    for (const std::string& client : alive) {
      if (!fixture.joined.contains(client)) continue;  // its JoinGroup is still pending
      const ErrorCode code = fixture.SendHeartbeat(client);
      if (code == ErrorCode::kNone) {
        fixture.Sync(client);
      } else {
        fixture.Join(client, code == ErrorCode::kRebalanceInProgress
                                 ? fixture.joined[client].member_id
                                 : "");
      }
    }
  }
  if (alive.empty()) {
    CHECK_FALSE(fixture.group.has_members());
    return;
  }
  CHECK(fixture.group.StateName() == "Stable");
  CHECK(fixture.group.Describe().members.size() == alive.size());
  for (const std::string& client : alive) {
    CHECK(fixture.SendHeartbeat(client) == ErrorCode::kNone);
    CHECK(fixture.synced[client].assignment.bytes == "for " + client);
  }
}

}  // namespace eventlog::kafka
