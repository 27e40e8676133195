// Tests Kafka servers on the three replicas of a log.
#include "eventlog/replica.h"

#include <algorithm>
#include <array>
#include <future>
#include <optional>
#include <string>

#include "components/kafka/client.h"
#include "components/kafka/http.h"
#include "components/kafka/requests.h"
#include "components/kafka/secure_server.h"
#include "eventlog/kafka_server.h"
#include "eventlog/testing/fault_network.h"
#include "eventlog/testing/memory_file_system.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/group_messages.h"
#include "support/catch.h"
#include "support/eventually.h"

namespace eventlog::kafka {
namespace {

// The first member leads, and has the topic "t".
struct ServedSet {
  struct Member {
    MemoryFileSystem disk;
    Replica replica;
    KafkaServer server;
  };

  explicit ServedSet(const KafkaServerOptions& options = {}) {
    for (std::size_t i = 0; i < members.size(); ++i) {
      Member& member = members[i];
      member.replica = *Replica::Open({.directory = "log", .file_system = &member.disk},
                                      network.Node(std::to_string(i)));
      if (i == 0) REQUIRE(member.replica.AwaitLeadership(absl::Minutes(1)).ok());
      if (i == 0) REQUIRE(member.replica.log().CreateTopic("t").ok());
      KafkaServerOptions own = options;
      own.allow_local_users = true;
      member.server = *KafkaServer::Start(member.replica.log(), own);
    }
    AwaitSettled();
  }

  void AwaitSettled() const {
    const auto is_settled = [](const Member& member) {
      const ReplicaSetDescription set = member.replica.Describe();
      const auto serves = [](const auto& each) { return !each.kafka_addresses.empty(); };
      return set.is_ready && set.problem.empty() &&
             std::ranges::count_if(set.replicas, serves) == 3;
    };
    REQUIRE(test::Eventually([&] { return std::ranges::all_of(members, is_settled); }));
  }
  std::size_t Leader() {
    const auto leads = [](Member& member) { return member.replica.log().CheckWritable().ok(); };
    return static_cast<std::size_t>(std::ranges::find_if(members, leads) - members.begin());
  }
  void StepDown() {
    REQUIRE(members.at(Leader()).replica.StepDown().ok());
    AwaitSettled();
  }
  std::string address(std::size_t member) const { return members.at(member).server.address(); }

  FaultNetwork network{Clock::System()};
  std::array<Member, 3> members;
};

MetadataResponse MetadataOf(Client* client, const std::string& topic) {
  MetadataRequest request;
  request.topics.emplace().push_back({{}, topic});
  return client->Call<MetadataResponse>(request, 12);
}

std::string LeaderAddressIn(const MetadataResponse& metadata) {
  for (const Broker& broker : metadata.brokers) {
    if (broker.node_id != metadata.topics.at(0).partitions.at(0).leader_id) continue;
    return broker.host + ":" + std::to_string(broker.port);
  }
  return "";
}

int StatusOfGet(const std::string& address, const std::string& path) {
  int status = 0;
  HttpText(address, "GET " + path, "", &status);
  return status;
}

TEST_CASE("every replica describes the same cluster, and names the current leader",
          "[kafka][once]") {
  ServedSet set;
  std::optional<std::string> cluster_id;
  int32_t last_epoch = -1;
  for (int round = 0; round < 2; ++round, set.StepDown()) {
    Client leader(set.address(set.Leader()));
    const MetadataResponse first = MetadataOf(&leader, "t");
    const int32_t epoch = first.topics.at(0).partitions.at(0).leader_epoch;
    CHECK(epoch > std::exchange(last_epoch, epoch));
    if (!cluster_id.has_value()) cluster_id = first.cluster_id;
    FetchRequest fetch = FetchFrom("t", 0, 0);
    fetch.topics[0].partitions[0].current_leader_epoch = epoch;
    CHECK(leader.Call<FetchResponse>(fetch, 11).topics.at(0).partitions.at(0).error_code ==
          ErrorCode::kNone);
    for (std::size_t i = 0; i < 3; ++i) {
      Client client(set.address(i));
      const MetadataResponse metadata = MetadataOf(&client, "t");
      const MetadataResponse::Partition& partition = metadata.topics.at(0).partitions.at(0);
      CHECK(metadata.cluster_id == cluster_id);
      CHECK(metadata.brokers.size() == 3);
      CHECK(LeaderAddressIn(metadata) == set.address(set.Leader()));
      CHECK(partition.leader_epoch == epoch);
      CHECK(partition.replica_nodes.size() == 3);
      CHECK(partition.isr_nodes == partition.replica_nodes);
      CHECK(metadata.controller_id == partition.leader_id);
      CHECK(client.Call<FindCoordinatorResponse>(FindCoordinatorRequest{"g"}, 3).node_id ==
            partition.leader_id);
      CHECK(StatusOfGet(set.address(i), "/ready") == 200);
      CHECK(StatusOfGet(set.address(i), "/ready?role=leader") == (i == set.Leader() ? 200 : 503));
    }
  }
}

TEST_CASE("a follower answers with errors that make clients look for the leader", "[kafka][once]") {
  ServedSet set;
  REQUIRE(set.members[0].replica.log().AlterOffsets("g", {{"t", 0, 0}}).ok());
  Client client(set.address(1));
  CHECK(Produce(&client, "t", BatchOf({"a"})).error_code == ErrorCode::kNotLeaderOrFollower);
  CHECK(client.Call<FetchResponse>(FetchFrom("t", 0, 0), 11)
            .topics.at(0)
            .partitions.at(0)
            .error_code == ErrorCode::kNotLeaderOrFollower);
  CHECK(client.Call<HeartbeatResponse>(HeartbeatRequest{"g", 1, "m"}, 4).error_code ==
        ErrorCode::kNotCoordinator);
  CHECK(client.Call<ListGroupsResponse>(ListGroupsRequest(), 4).groups.empty());
  CHECK(Client(set.address(0)).Call<ListGroupsResponse>(ListGroupsRequest(), 4).groups.size() == 1);
}

TEST_CASE("a follower has the leader create topics", "[kafka][once]") {
  ServedSet set;
  Client client(set.address(2));
  const auto created = client.Call<CreateTopicsResponse>(CreateTopicsRequest{{{"made", 2}}}, 7);
  CHECK(created.topics.at(0).error_code == ErrorCode::kNone);
  CHECK(created.topics.at(0).replication_factor == 3);
  CHECK(MetadataOf(&client, "made").topics.at(0).partitions.size() == 2);
  CHECK(LeaderAddressIn(MetadataOf(&client, "automatic")) == set.address(0));
}

TEST_CASE("the leader applies its ACLs to the requests that a follower forwards", "[kafka][once]") {
  ServedSet set({.security = {.passwords = {{kAdmin, "a-secret"}, {"alice", "hers"}},
                              .super_users = {kAdmin}}});
  Client alice(set.address(1));
  REQUIRE(LogIn(&alice, "alice", "hers").error_code == ErrorCode::kNone);
  const auto create = [&] {
    return alice.Call<CreateTopicsResponse>(CreateTopicsRequest{{{"new"}}}, 7)
        .topics.at(0)
        .error_code;
  };
  CHECK(create() == ErrorCode::kTopicAuthorizationFailed);
  Client admin(set.address(2));
  REQUIRE(LogIn(&admin, kAdmin, "a-secret").error_code == ErrorCode::kNone);
  Allow(&admin, AclResource::kTopic, "new", AclOperation::kCreate);
  CHECK(create() == ErrorCode::kNone);
  CHECK(StatusOfGet(set.address(1), "/ready") == 200);
  CHECK(StatusOfGet(set.address(1), "/metrics") == 401);
}

TEST_CASE("the member of a group keeps its generation when another replica takes over",
          "[kafka][once]") {
  ServedSet set;
  Client first(set.address(0));
  JoinGroupRequest join = {.group_id = "g", .session_timeout_ms = 600'000};
  join.protocol_type = "consumer";
  join.protocols = {{"range", {"subscription"}}};
  const auto joined = first.Call<JoinGroupResponse>(join, 3);
  SyncGroupRequest sync = {
      .group_id = "g", .generation_id = joined.generation_id, .member_id = joined.member_id};
  sync.assignments = {{joined.member_id, {"partitions"}}};
  REQUIRE(first.Call<SyncGroupResponse>(sync, 3).error_code == ErrorCode::kNone);
  const HeartbeatRequest heartbeat = {"g", joined.generation_id, joined.member_id};
  for (int round = 0; round < 3; ++round) {
    Client former(set.address(set.Leader()));
    set.StepDown();
    CHECK(former.Call<HeartbeatResponse>(heartbeat, 4).error_code == ErrorCode::kNotCoordinator);
    CHECK(Client(set.address(set.Leader())).Call<HeartbeatResponse>(heartbeat, 4).error_code ==
          ErrorCode::kNone);
  }
}

TEST_CASE("a batch does not overtake one that its replica has refused as a follower",
          "[kafka][once]") {
  ServedSet set;
  std::array<std::optional<Client>, 3> clients;
  for (std::size_t i = 1; i < 3; ++i) {
    clients[i].emplace(set.address(i));
    REQUIRE(Produce(&*clients[i], "t", BatchOf({"a"}, 7, 0)).error_code != ErrorCode::kNone);
  }
  set.StepDown();
  Client& stale = clients.at(set.Leader()).value();
  stale.Send(ProduceTo("t", BatchOf({"b"}, 7, 1)), 9);
  CHECK_FALSE(stale.TryReceive<ProduceResponse>(ProduceRequest::kApi, 9).has_value());
  Client again(set.address(set.Leader()));
  CHECK(Produce(&again, "t", BatchOf({"a"}, 7, 0)).base_offset == 0);
}

TEST_CASE("a new leader stores the batches that arrive before it accepts writes", "[kafka][once]") {
  ServedSet set;
  for (int round = 0; round < 5; ++round) {
    const std::size_t former = set.Leader();
    std::array<std::optional<Client>, 3> clients;
    for (std::size_t i = 0; i < 3; ++i) clients[i].emplace(set.address(i));
    auto stepped = std::async([&] { return set.members.at(former).replica.StepDown(); });
    const auto is_elected = [&](std::size_t member) {
      const ReplicaSetDescription seen = set.members.at(member).replica.Describe();
      return member != former && std::ranges::any_of(seen.replicas, [&](const auto& each) {
               return each.is_leader && each.id == seen.self;
             });
    };
    std::size_t successor = 0;
    while (!is_elected(successor)) successor = (successor + 1) % 3;
    CHECK(Produce(&*clients.at(successor), "t", BatchOf({"a"}, 7, round)).base_offset == round);
    REQUIRE(stepped.get().ok());
    set.AwaitSettled();
  }
}

TEST_CASE("a replica that is cut off is not ready, and sends its clients to the others",
          "[kafka][once]") {
  ServedSet set;
  set.network.Isolate("2");
  REQUIRE(test::Eventually([&] { return StatusOfGet(set.address(2), "/ready") == 503; }));
  Client client(set.address(2));
  const MetadataResponse stale = MetadataOf(&client, "unknown");
  CHECK(stale.topics.at(0).error_code == ErrorCode::kLeaderNotAvailable);
  CHECK(stale.brokers.size() == 3);
  client.Send(MetadataRequest(), 12);
  CHECK_FALSE(client.TryReceive<MetadataResponse>(MetadataRequest::kApi, 12).has_value());

  Client leader(set.address(0));
  REQUIRE(Produce(&leader, "t", BatchOf({"a"})).error_code == ErrorCode::kNone);
  const MetadataResponse current = MetadataOf(&leader, "t");
  CHECK(current.brokers.size() == 2);
  CHECK(current.topics.at(0).partitions.at(0).isr_nodes.size() == 2);
  CHECK(current.topics.at(0).partitions.at(0).offline_replicas.size() == 1);
}

}  // namespace
}  // namespace eventlog::kafka
