// Tests TestBroker, the broker for testing applications that use Kafka clients.
#include "eventlog/testing/test_broker.h"

#include <nlohmann/json.hpp>

#include "components/kafka/client.h"
#include "components/kafka/http.h"
#include "components/kafka/requests.h"
#include "components/kafka/sample_request.h"
#include "eventlog/kafka_server.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/requests.h"
#include "kafka/protocol/transaction_messages.h"
#include "support/catch.h"

namespace eventlog::kafka {
namespace {

MetadataRequest MetadataRequestFor(const std::string& topic) {
  MetadataRequest request;
  request.topics.emplace({MetadataRequest::Topic{{}, topic}});
  request.allow_auto_topic_creation = true;
  return request;
}

ErrorCode Ask(Client* client, const std::string& topic) {
  const auto response = client->Call<MetadataResponse>(MetadataRequestFor(topic), 8);
  return response.topics.at(0).error_code;
}

// Joins a classic group as its only member. Returns the new member's heartbeat request.
HeartbeatRequest JoinClassic(Client* client, const std::string& group) {
  JoinGroupRequest join;
  join.group_id = group;
  join.session_timeout_ms = 10'000;
  join.protocol_type = "consumer";
  join.protocols = {{"range", {}}};
  const auto joined = client->Call<JoinGroupResponse>(join, 3);
  CHECK(joined.error_code == ErrorCode::kNone);
  SyncGroupRequest sync;
  sync.group_id = group;
  sync.generation_id = joined.generation_id;
  sync.member_id = joined.member_id;
  CHECK(client->Call<SyncGroupResponse>(sync, 1).error_code == ErrorCode::kNone);
  HeartbeatRequest heartbeat;
  heartbeat.group_id = group;
  heartbeat.generation_id = joined.generation_id;
  heartbeat.member_id = joined.member_id;
  return heartbeat;
}

}  // namespace

TEST_CASE("every version of every API returns an injected error and is recorded", "[kafka]") {
  TestBroker broker;
  Client client(broker.address());
  for (const Api& api : kApis) {
    for (const int16_t version : VersionsOf(api)) {
      CAPTURE(api.name, version);
      broker.Inject({.api = std::string(api.name), .error = "REQUEST_TIMED_OUT"});
      CHECK(CallWithSample(&client, api, version, {"x"}) == Errors{ErrorCode::kRequestTimedOut});
      const KafkaRequest recorded = broker.Requests(api.name).back();
      CHECK(recorded.version == version);
      CHECK(nlohmann::json::parse(recorded.body).is_object());
    }
  }
  CHECK_FALSE(broker.log().DescribeTopic("x").ok());
}

TEST_CASE("an injected fault applies only to the requests that match its filters", "[kafka]") {
  TestBroker broker;
  Client client(broker.address());
  broker.Inject({.api = "Metadata", .topic = "a", .times = 2, .error = "LEADER_NOT_AVAILABLE"});
  CHECK(Ask(&client, "b") == ErrorCode::kNone);
  CHECK(Ask(&client, "a") == *FindErrorCode("LEADER_NOT_AVAILABLE"));
  CHECK(*broker.log().ListTopics() == std::vector<std::string>{"b"});  // "a" was not created
  CHECK(Ask(&client, "a") == *FindErrorCode("LEADER_NOT_AVAILABLE"));
  CHECK(Ask(&client, "a") == ErrorCode::kNone);
  broker.Inject({.client_id = "another", .times = KafkaFault::kAlways, .error = "INVALID_REQUEST"});
  CHECK(Ask(&client, "a") == ErrorCode::kNone);
  broker.Inject({.client_id = "test", .times = KafkaFault::kAlways, .error = "INVALID_REQUEST"});
  CHECK(Ask(&client, "a") == ErrorCode::kInvalidRequest);
  HeartbeatRequest heartbeat;
  heartbeat.group_id = "g";
  CHECK(client.Call<HeartbeatResponse>(heartbeat, 1).error_code == ErrorCode::kInvalidRequest);
  broker.Heal();
  CHECK(Ask(&client, "a") == ErrorCode::kNone);
}

TEST_CASE("after an injected Produce error, later sequences fail until the failed batch is resent",
          "[kafka]") {
  TestBroker broker;
  REQUIRE(broker.log().CreateTopic("t").ok());
  Client client(broker.address());
  const auto send = [&client](int32_t sequence) {
    return Produce(&client, "t", BatchOf({"v"}, /*producer_id=*/7, sequence)).error_code;
  };
  broker.Inject({.api = "Produce", .error = "NOT_LEADER_OR_FOLLOWER"});
  CHECK(send(0) == ErrorCode::kNotLeaderOrFollower);
  CHECK(send(1) == ErrorCode::kOutOfOrderSequenceNumber);
  CHECK(send(0) == ErrorCode::kNone);
  CHECK(send(1) == ErrorCode::kNone);
}

TEST_CASE("an injected disconnect still executes the request, unless an error is injected too",
          "[kafka]") {
  TestBroker broker;
  const bool with_error = GENERATE(false, true);
  broker.Inject({.error = with_error ? "REQUEST_TIMED_OUT" : "", .disconnect = true});
  Client client(broker.address());
  client.Send(MetadataRequestFor("a"), 8);
  CHECK(client.IsClosed());
  CHECK(broker.log().ListTopics()->size() == (with_error ? 0 : 1));
}

TEST_CASE("a delay fault postpones the response and keeps the connection usable", "[kafka]") {
  TestBroker broker;
  broker.Inject({.api = "Metadata", .delay = absl::Milliseconds(20)});
  Client client(broker.address());
  const absl::Time before = absl::Now();
  CHECK(Ask(&client, "a") == ErrorCode::kNone);
  CHECK(absl::Now() - before >= absl::Milliseconds(20));
  CHECK(Ask(&client, "a") == ErrorCode::kNone);
}

TEST_CASE("TestBroker records requests, and Reset clears requests, faults, topics and groups",
          "[kafka]") {
  TestBroker broker;
  Client client(broker.address());
  CHECK(Ask(&client, "orders") == ErrorCode::kNone);
  REQUIRE(broker.Requests("Metadata").size() == 1);
  const KafkaRequest request = broker.Requests().at(0);
  CHECK(request.client_id == "test");
  CHECK(request.version == 8);
  CHECK_THAT(request.body, Catch::Contains(R"("name":"orders")"));
  CHECK_THAT(request.body, Catch::Contains(R"("allow_auto_topic_creation":true)"));
  const TopicPartitionOffset offset = {.topic = "orders"};
  REQUIRE(broker.log().AlterOffsets("g", {&offset, 1}).ok());
  broker.Inject({.times = KafkaFault::kAlways, .error = "INVALID_REQUEST"});
  broker.Reset();
  CHECK(broker.Requests().empty());
  CHECK(broker.log().ListTopics()->empty());
  CHECK(broker.log().ListGroups()->empty());
  CHECK(Ask(&client, "orders") == ErrorCode::kNone);
}

TEST_CASE("advancing a test broker's clock expires records and group members", "[kafka]") {
  TestBroker broker;
  Client client(broker.address());
  const Topic topic = *broker.log().CreateTopic(
      "t", {.configs = {{"retention.ms", "60000"}, {"segment.ms", "1000"}}});
  REQUIRE(topic.Append({.value = "old"}).ok());
  ConsumerGroupHeartbeatRequest heartbeat;
  heartbeat.group_id = "g";
  heartbeat.member_id = "m";
  heartbeat.rebalance_timeout_ms = 10'000;
  heartbeat.subscribed_topic_names = {"t"};
  const auto joined = client.Call<ConsumerGroupHeartbeatResponse>(heartbeat, 1);
  CHECK(joined.error_code == ErrorCode::kNone);
  int status = 0;
  Http(broker.address(), "POST /time", R"({"advance_ms": 100000})", &status);
  CHECK(status == 200);
  broker.Advance(absl::Seconds(1));
  CHECK(topic.GetWatermarks(0)->log_start_offset == 1);
  heartbeat.member_epoch = joined.member_epoch;
  CHECK(client.Call<ConsumerGroupHeartbeatResponse>(heartbeat, 1).error_code ==
        ErrorCode::kUnknownMemberId);
  Http(broker.address(), "POST /time", R"({"advance_ms": -1})", &status);
  CHECK(status == 400);
}

TEST_CASE("advancing the clock expires only members that have stopped sending heartbeats",
          "[kafka]") {
  TestBroker broker;
  REQUIRE(broker.log().CreateTopic("t").ok());
  ConsumerGroupHeartbeatRequest heartbeat;
  heartbeat.group_id = "new";
  heartbeat.rebalance_timeout_ms = 10'000;
  heartbeat.subscribed_topic_names = {"t"};
  const auto beat = [&heartbeat](Client* client, const std::string& member) {
    heartbeat.member_id = member;
    const auto answer = client->Call<ConsumerGroupHeartbeatResponse>(heartbeat, 1);
    heartbeat.member_epoch = answer.member_epoch;
    return answer.error_code;
  };
  const auto join = [&](Client* client, const std::string& member) {
    heartbeat.member_epoch = 0;
    CHECK(beat(client, member) == ErrorCode::kNone);
    CHECK(beat(client, member) == ErrorCode::kNone);
  };
  Client running(broker.address());
  {
    Client killed(broker.address());
    join(&killed, "killed");
  }
  join(&running, "running");
  Client old(broker.address());
  const HeartbeatRequest joined = JoinClassic(&old, "old");

  broker.Advance(absl::Hours(1));
  broker.Advance(absl::Hours(1));
  CHECK(beat(&running, "running") == ErrorCode::kNone);
  const ConsumerGroupDescribeRequest describe = {{"new"}, false};
  const auto groups = running.Call<ConsumerGroupDescribeResponse>(describe, 1).groups;
  REQUIRE(groups.at(0).members.size() == 1);
  CHECK(groups[0].members[0].member_id == "running");
  CHECK(old.Call<HeartbeatResponse>(joined, 1).error_code == ErrorCode::kNone);
}

TEST_CASE("the control API requires authentication if the test broker has users", "[kafka]") {
  const auto broker = *TestBroker::Start({.security = {.passwords = {{"alice", "secret"}}}});
  const auto reset = [&broker](const std::string& header) {
    int status = 0;
    Http(broker->address(), "POST /reset", "", &status, header);
    return status;
  };
  CHECK(reset("") == 401);
  CHECK(reset("Authorization: Basic YWxpY2U6d3Jvbmc=\r\n") == 401);
  CHECK(reset("Authorization: Basic YWxpY2U6c2VjcmV0\r\n") == 200);
}

TEST_CASE("a Metadata response with an injected error keeps the cluster id", "[kafka]") {
  TestBroker broker;
  Client client(broker.address());
  const auto cluster = [&] {
    return client.Call<MetadataResponse>(MetadataRequest(), 9).cluster_id;
  };
  const auto before = cluster();
  broker.Inject({.api = "Metadata", .error = "NOT_LEADER_OR_FOLLOWER"});
  CHECK(cluster() == before);
}

TEST_CASE("the HTTP control API injects faults, lists requests and resets the broker", "[kafka]") {
  TestBroker broker;
  int status = 0;
  const std::string fault = R"({"api": "Metadata", "error": "LEADER_NOT_AVAILABLE", "times": 1})";
  Http(broker.address(), "POST /faults", fault, &status);
  CHECK(status == 200);
  Client client(broker.address());
  CHECK(Ask(&client, "a") == *FindErrorCode("LEADER_NOT_AVAILABLE"));
  CHECK(Ask(&client, "a") == ErrorCode::kNone);
  const nlohmann::json requests = Http(broker.address(), "GET /requests?api=Metadata", "", &status);
  REQUIRE(requests.size() == 2);
  CHECK(requests[0]["body"]["topics"][0]["name"] == "a");
  Http(broker.address(), "POST /reset", "", &status);
  CHECK(status == 200);
  CHECK(broker.log().ListTopics()->empty());
  for (const char* const wrong : {"", "[]", "{", R"({"api": "Produse"})", R"({"error": "OUCH"})",
                                  R"({"times": "once"})", R"({"tims": 1})", R"({"api": "Produce"})",
                                  R"({"disconnect": true, "times": 0})", R"({"error": "NONE"})"}) {
    INFO(wrong);
    CHECK(Http(broker.address(), "POST /faults", wrong, &status).contains("error"));
    CHECK(status == 400);
  }
  Http(broker.address(), "GET /nothing", "", &status);
  CHECK(status == 404);
  for (const char* const wrong : {"GET /requests?api=Produse", "GET /requests?apis=Produce"}) {
    Http(broker.address(), wrong, "", &status);
    CHECK(status == 400);
  }
}

TEST_CASE("recorded requests contain no credentials", "[kafka]") {
  TestBroker broker;
  Client client(broker.address());
  const std::string secret = "topsecret";
  const auto changes = [&](const std::string& name) {
    IncrementalAlterConfigsRequest request;
    request.resources = {{.name = "t", .configs = {{.name = name, .value = secret}}}};
    return request;
  };
  for (const char* name : {"ssl.key.password", "sasl.jaas.config", "ssl.keystore.key"}) {
    client.Call<AlterConfigsResponse>(changes(name), 1);
  }
  AlterUserScramCredentialsRequest users;
  users.upsertions = {{"ann", ScramMechanism::kSha256, 4096, {"salt"}, {secret}}};
  client.Call<AlterUserScramCredentialsResponse>(users, 0);
  client.Call<AlterConfigsResponse>(changes("retention.ms"), 1);
  client.Call<SaslAuthenticateResponse>(SaslAuthenticateRequest{{secret}}, 1);
  int status = 0;
  const nlohmann::json requests = Http(broker.address(), "GET /requests", "", &status);
  std::vector<std::string> values;
  for (const auto& [path, value] :
       requests.flatten().get<std::map<std::string, nlohmann::json>>()) {
    if (path.ends_with("/value") || path.ends_with("_password") || path.ends_with("/auth_bytes")) {
      values.push_back(value.get<std::string>());
    }
  }
  const std::string hidden = "[hidden]";
  CHECK(values == std::vector{hidden, hidden, hidden, hidden, secret, hidden});
}

TEST_CASE("recorded Produce requests include their records, and Reset recreates initial topics",
          "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {.partitions = 3}}});
  Client client(broker->address());
  CHECK(Produce(&client, "t", BatchOf({"a", "b"})).error_code == ErrorCode::kNone);
  const nlohmann::json body = nlohmann::json::parse(broker->Requests("Produce").at(0).body);
  const auto& records = body["topics"][0]["partitions"][0]["records"];
  REQUIRE(records.size() == 2);
  CHECK(records[1]["value"] == "b");
  CHECK(records[1]["key"].is_null());
  broker->Inject({.api = "Fetch", .times = 2, .disconnect = true});
  CHECK(broker->Faults().size() == 1);
  broker->Reset();
  CHECK(broker->Faults().empty());
  CHECK(broker->log().OpenTopic("t")->partitions() == 3);  // recreated by Reset
  CHECK(Produce(&client, "t", BatchOf({"c"})).base_offset == 0);
}

TEST_CASE("Reset responds to a waiting Fetch without records, and keeps the connection",
          "[kafka][not-disk][not-leader]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}});
  Client client(broker->address());
  client.Send(FetchFrom("t", 0, /*max_wait_ms=*/60'000), 11);
  while (broker->Requests("Fetch").empty()) absl::SleepFor(absl::Milliseconds(1));
  broker->Reset();
  const auto response = client.Receive<FetchResponse>(api::kFetch, 11);
  CHECK(response.topics.at(0).partitions.at(0).error_code == ErrorCode::kNone);
  CHECK(Produce(&client, "t", BatchOf({"a"})).error_code == ErrorCode::kNone);
}

TEST_CASE("with several brokers, only the leader serves a partition, and MoveLeader changes it",
          "[kafka]") {
  const auto cluster = *TestBroker::Start({}, {{"t", {.partitions = 2}}}, 2);
  Client first(cluster->address());
  const auto describe = [&] { return first.Call<MetadataResponse>(MetadataRequestFor("t"), 8); };
  const MetadataResponse before = describe();
  REQUIRE(before.brokers.size() == 2);
  CHECK(before.topics.at(0).partitions.at(0).leader_id == 1);
  CHECK(before.topics.at(0).partitions.at(1).leader_id == 2);
  Client second("127.0.0.1:" + std::to_string(before.brokers[1].port));
  const std::string batch = BatchOf({"a"});  // for partition 0
  CHECK(Produce(&second, "t", batch).error_code == ErrorCode::kNotLeaderOrFollower);
  CHECK(Produce(&first, "t", batch).base_offset == 0);
  cluster->MoveLeader("t", 0, 2);
  CHECK(Produce(&first, "t", batch).error_code == ErrorCode::kNotLeaderOrFollower);
  CHECK(Produce(&second, "t", batch).base_offset == 1);
  CHECK(describe().topics.at(0).partitions.at(0).leader_id == 2);
  const auto fetched = first.Call<FetchResponse>(FetchFrom("t", 0, 0), 11);
  CHECK(fetched.topics.at(0).partitions.at(0).error_code == ErrorCode::kNotLeaderOrFollower);
  CHECK(fetched.error_code == ErrorCode::kNone);  // a top-level error would hide the partition's

  cluster->Inject(
      {.api = "Produce", .times = KafkaFault::kAlways, .disconnect = true, .broker = 1});
  CHECK(Produce(&second, "t", batch).base_offset == 2);
  cluster->Reset();
  CHECK(describe().topics.at(0).partitions.at(0).leader_id == 1);
  int status = 0;
  const auto move = [&](const std::string& what, const std::string& body) {
    Http(cluster->address(), "POST /" + what, body, &status);
    return status;
  };
  CHECK(move("leaders", R"({"topic": "t", "partition": 0, "broker": 2})") == 200);
  CHECK(describe().topics.at(0).partitions.at(0).leader_id == 2);
  CHECK(move("leaders", R"({"topic": "t", "partition": 0, "broker": 3})") == 400);
  CHECK(move("leaders", R"({"partition": 0, "broker": 1})") == 400);
  CHECK(move("coordinators", R"({"key": "g", "brokers": 1})") == 400);
}

TEST_CASE("with several brokers, only the coordinator serves a group, and it can be moved",
          "[kafka]") {
  const auto cluster = *TestBroker::Start({}, {}, 3);
  Client first(cluster->address());
  FindCoordinatorRequest request;
  request.coordinator_keys = {"g", "h"};
  const auto find = [&] {
    const auto found = first.Call<FindCoordinatorResponse>(request, 4);
    CHECK(found.coordinators.at(1).node_id == 1);
    return found.coordinators.at(0);
  };
  CHECK(find().node_id == 1);
  HeartbeatRequest heartbeat;
  heartbeat.group_id = "g";
  CHECK(first.Call<HeartbeatResponse>(heartbeat, 1).error_code == ErrorCode::kUnknownMemberId);
  cluster->MoveCoordinator("g", 3);
  CHECK(first.Call<HeartbeatResponse>(heartbeat, 1).error_code == ErrorCode::kNotCoordinator);
  CHECK(find().node_id == 3);
  Client third("127.0.0.1:" + std::to_string(find().port));
  CHECK(third.Call<HeartbeatResponse>(heartbeat, 1).error_code == ErrorCode::kUnknownMemberId);
  CHECK_FALSE(TestBroker::Start({}, {}, 0).ok());
}

TEST_CASE("each broker lists only the groups, transactions and partitions that it hosts",
          "[kafka][not-leader]") {
  const auto cluster = *TestBroker::Start({}, {{"t", {.partitions = 2}}}, 3,
                                          {.settings = {{"default.replication.factor", "1"}}});
  Client first(cluster->address());
  OffsetCommitRequest commit;
  commit.group_id = "g";
  commit.topics = {{"t", {}, {OffsetCommitRequest::Partition()}}};
  first.Call<OffsetCommitResponse>(commit, 8);
  InitProducerIdRequest init;
  init.transactional_id = "tx";
  init.transaction_timeout_ms = 1000;
  first.Call<InitProducerIdResponse>(init, 4);
  cluster->MoveCoordinator("tx", 3);
  const auto listed = [&](std::size_t number) {
    const auto brokers = first.Call<MetadataResponse>(MetadataRequestFor("t"), 8).brokers;
    Client broker("127.0.0.1:" + std::to_string(brokers.at(number - 1).port));
    std::string names;
    for (const auto& group : broker.Call<ListGroupsResponse>(ListGroupsRequest(), 5).groups) {
      names += group.group_id + " ";
    }
    const auto transactions =
        broker.Call<ListTransactionsResponse>(ListTransactionsRequest(), 1).transactions;
    for (const auto& transaction : transactions) names += transaction.transactional_id + " ";
    DescribeLogDirsRequest directories;
    directories.topics.emplace().push_back({"t", {0, 1}});
    const auto described = broker.Call<DescribeLogDirsResponse>(directories, 4);
    for (const auto& topic : described.results.at(0).topics) {
      for (const auto& partition : topic.partitions) {
        names += topic.name + std::to_string(partition.index) + " ";
      }
    }
    DescribeConfigsRequest configs;
    configs.resources = {{ResourceType::kBroker, std::to_string(number), {{"broker.id"}}}};
    const auto result = broker.Call<DescribeConfigsResponse>(configs, 4).results.at(0);
    return names + result.configs.at(0).value.value_or("");
  };
  CHECK(listed(1) == "g t0 1");
  CHECK(listed(2) == "t1 2");
  CHECK(listed(3) == "tx 3");
}

TEST_CASE("a regular KafkaServer does not serve the test control API", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  const KafkaServer server = *KafkaServer::Start(log);
  for (const char* const order : {"POST /reset", "POST /topics", "GET /records?topic=t"}) {
    int status = 0;
    Http(server.address(), order, "", &status);
    CHECK(status == 404);
  }
}

}  // namespace eventlog::kafka
