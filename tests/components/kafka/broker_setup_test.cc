// Tests the settings, users and ACLs of a TestBroker.
#include "components/kafka/client.h"
#include "components/kafka/http.h"
#include "components/kafka/requests.h"
#include "components/kafka/secure_server.h"
#include "eventlog/testing/test_broker.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/group_messages.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "support/must.h"

namespace eventlog::kafka {
namespace {

using test::Must;

std::unique_ptr<TestBroker> BrokerWith(const BrokerSetup& setup) {
  return Must(TestBroker::Start({}, {{"declared", {.partitions = 1}}}, 1, setup));
}

std::string ConfigValueOf(const TestBroker& broker, ResourceType type, const std::string& resource,
                          const std::string& name) {
  DescribeConfigsRequest request;
  request.resources = {{type, resource, {{name}}}};
  const auto response = Client(broker.address()).Call<DescribeConfigsResponse>(request, 4);
  return response.results.at(0).configs.at(0).value.value_or("");
}

JoinGroupRequest JoinWithSession(int32_t session_timeout_ms) {
  JoinGroupRequest join = {.group_id = "g", .session_timeout_ms = session_timeout_ms};
  join.rebalance_timeout_ms = 36'000'000;
  join.protocol_type = "consumer";
  join.protocols = {{"range", {}}};
  return join;
}

TEST_CASE("the settings for topics apply however a topic is created", "[kafka]") {
  const auto broker = BrokerWith({.settings = {{"KAFKA_NUM_PARTITIONS", "3"},
                                               {"log.retention.hours", "1"},
                                               {"log.retention.minutes", " 2 "},
                                               {"message.max.bytes", "5000"}}});
  Client client(broker->address());
  MetadataRequest metadata;
  metadata.topics.emplace().push_back({{}, "automatic"});
  metadata.allow_auto_topic_creation = true;
  client.Call<MetadataResponse>(metadata, 12);
  const CreateTopicsRequest create = {
      {{"requested", -1, -1}, {"own", -1, -1, {}, {{"max.message.bytes", "1048588"}}}}};
  client.Call<CreateTopicsResponse>(create, 7);
  broker->CreateTopic("created");
  broker->CreateTopic("indexed", {.key_index = true});
  broker->Append("appended", {.value = "v"});
  int status = 0;
  Http(broker->address(), "POST /topics", R"({"name": "posted"})", &status);
  Http(broker->address(), "POST /records.jsonl", R"({"topic": "loaded", "value": "v"})", &status);
  const std::vector<std::string> topics = Must(broker->log().ListTopics());
  CHECK(topics.size() == 9);
  for (const std::string& topic : topics) {
    INFO(topic);
    CHECK(broker->log().OpenTopic(topic)->partitions() == (topic == "declared" ? 1 : 3));
    CHECK(ConfigValueOf(*broker, ResourceType::kTopic, topic, "retention.ms") == "120000");
    CHECK(ConfigValueOf(*broker, ResourceType::kTopic, topic, "max.message.bytes") ==
          (topic == "own" ? "1048588" : "5000"));
  }
  CHECK(ConfigValueOf(*broker, ResourceType::kBroker, "1", "message.max.bytes") == "5000");
}

TEST_CASE("the settings limit sessions, transactions and the deletion of topics",
          "[kafka][not-leader]") {
  const auto broker = BrokerWith({.settings = {{"group.min.session.timeout.ms", "6000"},
                                               {"group.max.session.timeout.ms", "7000"},
                                               {"group.consumer.heartbeat.interval.ms", "123"},
                                               {"transaction.max.timeout.ms", "5000"},
                                               {"delete.topic.enable", "False"}}});
  Client client(broker->address());
  const auto join = [&](int32_t session_ms) {
    return client.Call<JoinGroupResponse>(JoinWithSession(session_ms), 3).error_code;
  };
  CHECK(join(5999) == ErrorCode::kInvalidSessionTimeout);
  CHECK(join(7001) == ErrorCode::kInvalidSessionTimeout);
  CHECK(join(6000) == ErrorCode::kNone);
  ConsumerGroupHeartbeatRequest heartbeat = {.group_id = "new", .member_id = "m"};
  heartbeat.rebalance_timeout_ms = 1000;
  heartbeat.subscribed_topic_names.emplace().push_back("declared");
  heartbeat.topic_partitions.emplace();
  CHECK(client.Call<ConsumerGroupHeartbeatResponse>(heartbeat, 1).heartbeat_interval_ms == 123);
  const auto init = [&](int32_t timeout_ms) {
    return client.Call<InitProducerIdResponse>(InitProducerIdRequest{"tx", timeout_ms}, 4)
        .error_code;
  };
  CHECK(init(5001) == ErrorCode::kInvalidTransactionTimeout);
  CHECK(init(5000) == ErrorCode::kNone);
  const DeleteTopicsRequest remove = {.topic_names = {"declared"}};
  CHECK(client.Call<DeleteTopicsResponse>(remove, 5).results.at(0).error_code ==
        ErrorCode::kTopicDeletionDisabled);
}

TEST_CASE("with an initial rebalance delay, the first generation has all early members",
          "[kafka]") {
  const auto broker = BrokerWith({.settings = {{"group.initial.rebalance.delay.ms", "3600000"}}});
  Client first(broker->address());
  Client second(broker->address());
  first.Send(JoinWithSession(10'000), 3);
  second.Send(JoinWithSession(10'000), 3);
  REQUIRE(test::Eventually([&] { return broker->Requests("JoinGroup").size() == 2; }));
  broker->Advance(absl::Hours(1));
  const auto one = first.Receive<JoinGroupResponse>(api::kJoinGroup, 3);
  const auto other = second.Receive<JoinGroupResponse>(api::kJoinGroup, 3);
  CHECK(one.generation_id == 1);
  CHECK(other.generation_id == 1);
  CHECK(one.members.size() + other.members.size() == 2);
}

TEST_CASE("committed offsets expire only with offsets.retention.minutes", "[kafka]") {
  const bool expires = GENERATE(false, true);
  BrokerSetup setup;
  if (expires) setup.settings["offsets.retention.minutes"] = "10";
  const auto broker = BrokerWith(setup);
  OffsetCommitRequest commit = {.group_id = "g"};
  commit.topics = {{"declared", {}, {{0, 0}}}};
  Client(broker->address()).Call<OffsetCommitResponse>(commit, 8);
  broker->Advance(absl::Minutes(9));
  CHECK(broker->log().CommittedOffsets("g")->size() == 1);
  broker->Advance(absl::Minutes(2));
  CHECK(test::Eventually([&] { return broker->log().CommittedOffsets("g")->empty() == expires; }));
}

TEST_CASE("meaningless settings are accepted, and wrong declarations are named", "[kafka][once]") {
  CHECK(TestBroker::Start({}, {}, 1,
                          {.settings = {{"listeners", "PLAINTEXT://localhost:9092"},
                                        {"transaction.state.log.min.isr", "1"},
                                        {"offsets.topic.replication.factor", "3"},
                                        {"num.io.threads", "2"},
                                        {"log.dirs", "/tmp/kafka"},
                                        {"KAFKA_HEAP_OPTS", "-Xmx1G"}}})
            .ok());
  const auto error = [](const BrokerSetup& setup) {
    const absl::Status status = TestBroker::Start({}, {}, 2, setup).status();
    CHECK(absl::IsInvalidArgument(status));
    return std::string(status.message());
  };
  for (const auto& [name, value] :
       std::map<std::string, std::string>{{"num.partition", "1"},
                                          {"num.partitions", "0"},
                                          {"group.max.size", "1"},
                                          {"log.cleanup.policy", "never"},
                                          {"default.replication.factor", "3"},
                                          {"auto.create.topics.enable", "no"},
                                          {"listeners", "SSL://:9093"},
                                          {"super.users", "User:ann"}}) {
    INFO(name);
    CHECK(error({.settings = {{name, value}}})
              .contains(name.starts_with("log.") ? name.substr(4) : name));
  }
  CHECK(error({.users = {{"ann", ""}}}).contains("ann"));
  for (const char* rule : {"", "permit ann Read topic t", "allow ann Reed topic t",
                           "allow ann Read topic", "allow ann Read cluster c"}) {
    CHECK(error({.users = {{"ann", "a"}}, .acls = {rule}}).contains("invalid ACL"));
  }
}

TEST_CASE("declared users and ACLs outlast a reset, and the control API needs no login",
          "[kafka]") {
  const auto broker = BrokerWith(
      {.settings = {{"super.users", "User:root"},
                    {"listener.name.x.plain.sasl.jaas.config", R"(Plain required user_root="r";)"}},
       .users = {{"ann", "a"}},
       .acls = {"allow ann WRITE,describe topic pub*", "deny * All topic public"}});
  const auto produce = [&](const std::string& user, const std::string& topic) {
    broker->Append(topic, {.value = "v"});
    Client client(broker->address());
    REQUIRE(LogIn(&client, user, user.substr(0, 1)).error_code == ErrorCode::kNone);
    return Produce(&client, topic, BatchOf({"v"})).error_code == ErrorCode::kNone;
  };
  for (int round = 0; round < 2; ++round) {
    CHECK(produce("ann", "published"));
    CHECK_FALSE(produce("ann", "public"));
    CHECK_FALSE(produce("ann", "private"));
    CHECK(produce("root", "public"));
    int status = 0;
    Http(broker->address(), "POST /reset", "", &status);
    CHECK(status == 200);
  }
  Client stranger(broker->address());
  CHECK(LogIn(&stranger, "ann", "b").error_code == ErrorCode::kSaslAuthenticationFailed);
}

TEST_CASE("without ACLs, declared users may do everything", "[kafka]") {
  const auto broker = BrokerWith({.users = {{"ann", "a"}}});
  Client client(broker->address());
  REQUIRE(LogIn(&client, "ann", "a").error_code == ErrorCode::kNone);
  CHECK(Produce(&client, "declared", BatchOf({"v"})).error_code == ErrorCode::kNone);
}

TEST_CASE("on an address that other machines reach, the control API needs a declared user's login",
          "[kafka][once]") {
  const auto broker = Must(TestBroker::Start({.listen = "0.0.0.0:0", .insecure_plaintext = true},
                                             {}, 1, {.users = {{"ann", "a"}}}));
  const std::string address = broker->address();
  int status = 0;
  HttpText("127.0.0.1" + address.substr(address.rfind(':')), "GET /faults", "", &status);
  CHECK(status == 401);
}

}  // namespace
}  // namespace eventlog::kafka
