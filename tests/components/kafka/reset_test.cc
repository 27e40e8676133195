// Tests what a running application sees of a test broker's reset, and baselines.
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "components/kafka/ask.h"
#include "components/kafka/client.h"
#include "components/kafka/group_application.h"
#include "components/kafka/requests.h"
#include "eventlog/clock.h"
#include "eventlog/managed_topic.h"
#include "eventlog/testing/test_broker.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/transaction_messages.h"
#include "support/catch.h"

namespace eventlog::kafka {
namespace {

TEST_CASE("a group that was reading before a reset starts at the beginning", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}});
  Application application(*broker);
  CHECK(application.CommittedOffset() == -1);  // auto.offset.reset applies
  broker->Append("t", {.value = "first test"});
  CHECK(application.Commit(1) == ErrorCode::kNone);
  for (int resets = GENERATE(1, 3); resets > 0; --resets) broker->Reset();
  broker->Append("t", {.value = "second test"});
  CHECK(application.Heartbeat() == ErrorCode::kUnknownMemberId);
  application.Join();
  CHECK(application.CommittedOffset() == 0);
  CHECK(broker->log().CommittedOffsets("g")->empty());
  if (GENERATE(false, true)) {  // after the last member has left, the group is like a new one
    application.Leave();
    application.Join();
    CHECK(application.CommittedOffset() == -1);
  }
  CHECK(application.Commit(1) == ErrorCode::kNone);
  CHECK(application.CommittedOffset() == 1);
}

TEST_CASE("a group whose members have left is new after a reset", "[kafka]") {
  TestBroker broker;
  broker.CreateTopic("t");
  Application application(broker);
  const bool leaves_first = GENERATE(true, false);
  if (leaves_first) application.Leave();
  Ask(broker, "POST /reset");
  if (!leaves_first) application.Leave();
  CHECK(broker.log().ListTopics()->size() == (leaves_first ? 0 : 1));
  CHECK(Application(broker).CommittedOffset() == -1);
}

TEST_CASE("a member of a KIP-848 group starts at the beginning after a reset", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}});
  Client client(broker->address());
  ConsumerGroupHeartbeatRequest join;
  join.group_id = "g";
  join.member_id = "m";
  join.rebalance_timeout_ms = 10'000;
  join.subscribed_topic_names = {"t"};
  OffsetFetchRequest fetch;
  fetch.groups.emplace_back().group_id = "g";
  fetch.groups[0].topics.emplace().push_back({"t", {}, {0}});
  const auto join_and_fetch = [&] {
    CHECK(client.Call<ConsumerGroupHeartbeatResponse>(join, 1).error_code == ErrorCode::kNone);
    const auto response = client.Call<OffsetFetchResponse>(fetch, 9);
    return response.groups.at(0).topics.at(0).partitions.at(0).committed_offset;
  };
  CHECK(join_and_fetch() == -1);
  broker->Reset();
  CHECK(join_and_fetch() == 0);
  CheckMet(*broker, "assignment");
}

TEST_CASE("a member that a reset has removed leaves without an error", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}});
  Application application(*broker);
  Client client(broker->address());
  ConsumerGroupHeartbeatRequest heartbeat;
  heartbeat.group_id = "other";
  heartbeat.member_id = "m";
  heartbeat.rebalance_timeout_ms = 10'000;
  heartbeat.subscribed_topic_names = {"t"};
  const auto send = [&] {
    return client.Call<ConsumerGroupHeartbeatResponse>(heartbeat, 1).error_code;
  };
  CHECK(send() == ErrorCode::kNone);
  broker->Reset();
  heartbeat.member_epoch = -1;
  const int16_t version = GENERATE(as<int16_t>(), 1, 5);
  for (const ErrorCode expected : {ErrorCode::kNone, ErrorCode::kUnknownMemberId}) {
    CHECK(application.Leave(version) == expected);
    CHECK(send() == expected);
  }
}

TEST_CASE("a reset deletes the results of records that a running consumer had fetched", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}, {"results", {}}});
  Application application(*broker);
  broker->Reset();
  application.Join();
  bool has_fetched = false;
  // A drain waits at most 4 s, so repeat the scenario if this thread has stalled for that long.
  for (bool is_in_time = false; !is_in_time;) {
    broker->Append("t", {.value = "first test"});
    CHECK_FALSE(application.Read().empty());
    const absl::Duration limit = Clock::System()->Monotonic() + absl::Seconds(4);
    std::future<void> reset = std::async(std::launch::async, [&] { broker->Reset(); });
    while (application.Heartbeat() == ErrorCode::kNone) absl::SleepFor(absl::Milliseconds(1));
    broker->Append("results", {.value = "of the first test"});
    has_fetched = application.Fetch(0, 1);
    is_in_time = Clock::System()->Monotonic() < limit;
    application.Join();
    reset.get();
  }
  CHECK_FALSE(has_fetched);
  CHECK(broker->Records("results").empty());
  CHECK(application.Heartbeat() == ErrorCode::kNone);  // it does not have to rejoin again
  CHECK(application.CommittedOffset() == 0);
}

TEST_CASE("a reset completes although a consumer with uncommitted records is not polled",
          "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}});
  Application application(*broker);
  broker->Reset();
  application.Join();
  broker->Append("t", {.value = "v"});
  Ask(*broker, "POST /reset");
  CHECK(broker->Records("t").empty());
  application.Join();
  CHECK(application.CommittedOffset() == 0);
}

TEST_CASE("a member cannot commit its old position after a reset", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}});
  Application application(*broker);
  broker->Reset();
  CHECK(application.Heartbeat() == ErrorCode::kUnknownMemberId);
  CHECK(application.Commit(5, /*as_member=*/false) == ErrorCode::kUnknownMemberId);
  application.Join();
  CHECK(application.CommittedOffset() == 0);
}

TEST_CASE("a heartbeat without a member id does not count as rejoining", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}});
  Application application(*broker);
  broker->Reset();
  HeartbeatRequest heartbeat;
  heartbeat.group_id = "g";
  application.coordinator().Call<HeartbeatResponse>(heartbeat, 1);
  CHECK(application.Commit(1, /*as_member=*/false) == ErrorCode::kUnknownMemberId);
}

TEST_CASE("a member that keeps its offsets through a rebalance during a reset must rejoin again",
          "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}});
  Application application(*broker);
  broker->Append("t", {.value = "old"});
  CHECK(application.Fetch(0, 1));
  broker->Reset();
  for (const char* const value : {"a", "b"}) broker->Append("t", {.value = value});
  application.JoinWithoutHeartbeat();
  CHECK(application.Commit(1) == ErrorCode::kNone);
  CHECK(broker->log().CommittedOffsets("g")->empty());
  while (application.Heartbeat() == ErrorCode::kNone) REQUIRE_FALSE(application.Fetch(0, 1));
  application.Resume(0);
  CHECK(application.Read() == "a b ");
}

TEST_CASE("after a reset, the members of a group start together", "[kafka]") {
  const auto broker = std::make_unique<TestBroker>();
  for (const char* const topic : {"t", "u"}) broker->CreateTopic(topic);
  const auto await_joins = [&broker](std::size_t count) {
    while (broker->Requests("JoinGroup").size() < count) absl::SleepFor(absl::Milliseconds(1));
  };
  std::optional<Client> first(broker->address());
  Client second(broker->address());
  const std::string id = first->Call<JoinGroupResponse>(JoinRequest("t"), 3).member_id;
  second.Send(JoinRequest("u"), 3);
  await_joins(2);
  first.emplace(broker->address());  // some clients reconnect in a rebalance
  first->Call<JoinGroupResponse>(JoinRequest("t", id), 3);
  HeartbeatRequest heartbeat;
  heartbeat.group_id = "g";
  heartbeat.member_id = second.Receive<JoinGroupResponse>(api::kJoinGroup, 3).member_id;
  second.Call<HeartbeatResponse>(heartbeat, 1);

  // The first member waits at most 4 s, which a stalled thread can exceed.
  const absl::Duration limit = Clock::System()->Monotonic() + absl::Seconds(4);
  for (int resets = 0; resets < 2; ++resets) Ask(*broker, "POST /reset");
  CHECK((broker->log().ListTopics()->size() == 2 || Clock::System()->Monotonic() >= limit));
  first->Send(JoinRequest("t"), 3);
  CHECK(second.Call<HeartbeatResponse>(heartbeat, 1).error_code == ErrorCode::kUnknownMemberId);
  absl::SleepFor(absl::Milliseconds(20));
  const bool has_started = !broker->Requests("JoinGroup").empty();
  CHECK((!has_started || Clock::System()->Monotonic() >= limit));
  second.Send(JoinRequest("u"), 3);
  CHECK(first->Receive<JoinGroupResponse>(api::kJoinGroup, 3).error_code == ErrorCode::kNone);
  await_joins(2);
}

TEST_CASE("until it rejoins, a member fetches nothing on any connection", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {.partitions = 2}}});
  Application application(*broker, 2);
  broker->Append("t", {.value = "old", .partition = 0});
  auto connection = std::make_unique<Client>(broker->address());
  if (GENERATE(true, false)) CHECK(application.Fetch(1, 0, connection.get()));
  CHECK(application.Fetch(0, 1, connection.get()));
  for (int resets = GENERATE(1, 2); resets > 0; --resets) broker->Reset();
  if (GENERATE(false, true)) {
    connection.reset();
    connection = std::make_unique<Client>(broker->address());
    connection->Call<ListOffsetsResponse>(ListOffsetsRequest(), 5);
  } else {
    CHECK_FALSE(application.Fetch(0, 0, connection.get()));  // a seek, to retry a record
  }
  CHECK_FALSE(application.Fetch(0, 1, connection.get()));
  CHECK_FALSE(application.Fetch(1, 0, connection.get()));
  application.Resume(1);
}

TEST_CASE("a member that continues to fetch while it rejoins receives nothing", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}});
  Application application(*broker);
  bool has_fetched = true;
  // This lasts at most 1 s, so repeat the scenario if this thread has stalled for that long.
  for (bool is_in_time = false; !is_in_time;) {
    broker->Append("t", {.value = "old"});
    while (!application.Fetch(0, 1)) absl::SleepFor(absl::Milliseconds(1));
    broker->Reset();
    broker->Append("t", {.value = "new"});
    CHECK(application.Heartbeat() == ErrorCode::kUnknownMemberId);
    const absl::Duration limit = Clock::System()->Monotonic() + absl::Seconds(1);
    application.Join(/*keeps_id=*/true);
    has_fetched = application.Fetch(0, 1);
    is_in_time = Clock::System()->Monotonic() < limit;
  }
  CHECK_FALSE(has_fetched);
  CHECK(application.Read() == "new ");
}

TEST_CASE("until it rejoins, a member that was choosing its start offsets cannot fetch",
          "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}});
  Application application(*broker);
  if (GENERATE(false, true)) {  // it has fetched, but only before its last rebalance
    CHECK(application.Fetch(0, 0));
    application.Leave();
    application.Join();
  }
  broker->Reset();
  Client connection(broker->address());
  CHECK_FALSE(application.Fetch(0, 0, &connection));
  application.Resume(0);
}

TEST_CASE("a new consumer can fetch although a stale member has the same client ID", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}, {"other", {}}});
  Application stale(*broker);
  const bool has_fetched = GENERATE(true, false);
  if (has_fetched) CHECK(stale.Fetch(0, 0));
  broker->Reset();
  const std::string topic = has_fetched ? "t" : "other";
  broker->Append(topic, {.value = "v"});
  Client reader(broker->address());
  CHECK(ValuesOf(reader.Call<FetchResponse>(FetchFrom(topic, 0, 0), 11)) == "v ");
}

TEST_CASE("a reset does not close the connection of a member that has not rejoined", "[kafka]") {
  const auto cluster = *TestBroker::Start({}, {{"t", {}}}, GENERATE(1, 2));
  Application application(*cluster);
  cluster->Reset();
  application.leader().Send(FetchFrom("t", 0, 100), 11);
  while (cluster->Requests("Fetch").empty()) absl::SleepFor(absl::Milliseconds(1));
  cluster->Reset();
  CHECK(application.leader().TryReceive<FetchResponse>(api::kFetch, 11).has_value());
}

TEST_CASE("a topic keeps its id across resets, unless a test deletes it", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"declared", {}}});
  broker->CreateTopic("t");
  broker->CreateTopic("unread");
  const Application application(*broker);
  Client client(broker->address());
  const auto id_of = [&client](const std::string& topic) {
    MetadataRequest request;
    request.topics = {{{}, topic}};
    return client.Call<MetadataResponse>(request, 12).topics.at(0).topic_id;
  };
  const std::string topic = GENERATE("declared", "t", "unread");
  const Uuid id = id_of(topic);
  Ask(*broker, "POST /reset");
  CHECK(id_of(topic) == id);
  if (topic == "t") broker->CreateTopic(topic, {.partitions = 2});  // replaces the placeholder
  MetadataRequest by_id;
  by_id.topics = {{id, std::nullopt}};
  CHECK(client.Call<MetadataResponse>(by_id, 12).topics.at(0).name == topic);
  REQUIRE(broker->log().DeleteTopic(topic).ok());
  CHECK_FALSE(id_of(topic) == id);
}

TEST_CASE("without auto-creation, a client cannot create a topic by using it", "[kafka]") {
  const auto broker = *TestBroker::Start({.auto_create_topics = false});
  Client client(broker->address());
  MetadataRequest request;
  request.topics.emplace().push_back({.name = "ordres"});
  CHECK(client.Call<MetadataResponse>(request, GENERATE(as<int16_t>(), 1, 12))
            .topics.at(0)
            .error_code == ErrorCode::kUnknownTopicOrPartition);
  CHECK(broker->log().ListTopics()->empty());
}

TEST_CASE("a producer can use the topic names and ids that it cached before a reset", "[kafka]") {
  TestBroker broker;
  broker.CreateTopic("t", {.partitions = 3});
  Client client(broker.address());
  const std::string batch = BatchOf({"v"});
  ProduceRequest produce = ProduceTo("t", batch);
  produce.topics.at(0).topic_id =
      client.Call<MetadataResponse>(MetadataRequest(), 12).topics.at(0).topic_id;
  const auto send = [&, version = GENERATE(as<int16_t>(), 9, 13)] {
    return client.Call<ProduceResponse>(produce, version).topics.at(0).partitions.at(0).error_code;
  };
  for (int i = 0; i < 2; ++i) {
    broker.Reset();
    CHECK(broker.log().ListTopics()->empty());
    CHECK(send() == ErrorCode::kNone);
    CHECK(broker.log().OpenTopic("t")->partitions() == 3);
  }
  REQUIRE(broker.log().DeleteTopic("t").ok());  // a test's own deletion is not undone
  CHECK(send() != ErrorCode::kNone);

  broker.Reset();
  AddPartitionsToTxnRequest add;
  add.topics = {{"t", {2}}};
  client.Call<AddPartitionsToTxnResponse>(add, 3);
  CHECK(broker.log().ListTopics()->size() == 1);
}

TEST_CASE("a producer does not recreate a topic that the test has deleted", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"declared", {}}});
  broker->CreateTopic("created");
  broker->CreateTopic("requested");
  broker->CreateTopic("direct");
  broker->Reset();
  Client client(broker->address());
  const std::string topic = GENERATE("declared", "created", "requested", "direct");
  if (topic == "created") broker->CreateTopic(topic);
  if (topic == "direct") REQUIRE(broker->log().CreateTopic(topic).ok());
  if (topic == "requested") {
    CreateTopicsRequest create;
    create.topics.push_back({.name = topic, .num_partitions = 1});
    client.Call<CreateTopicsResponse>(create, 5);
    DeleteTopicsRequest request;
    request.topic_names = {topic};
    CHECK(client.Call<DeleteTopicsResponse>(request, 4).results.at(0).error_code ==
          ErrorCode::kNone);
  } else {
    REQUIRE(broker->log().DeleteTopic(topic).ok());
  }
  const std::string batch = BatchOf({"v"});
  const auto response = client.Call<ProduceResponse>(ProduceTo(topic, batch), 9);
  CHECK(response.topics.at(0).partitions.at(0).error_code == ErrorCode::kUnknownTopicOrPartition);
}

TEST_CASE("a CreateTopics request that creates nothing leaves a topic that a reset has kept",
          "[kafka]") {
  TestBroker broker;
  broker.CreateTopic("t");
  const Application application(broker);
  Ask(broker, "POST /reset");
  CreateTopicsRequest request;
  request.validate_only = GENERATE(false, true);
  request.topics.push_back({.name = "t", .num_partitions = request.validate_only ? 2 : 0});
  const auto response = Client(broker.address()).Call<CreateTopicsResponse>(request, 5);
  CHECK(response.topics.at(0).error_code ==
        (request.validate_only ? ErrorCode::kNone : ErrorCode::kInvalidPartitions));
  CHECK(*broker.log().ListTopics() == std::vector<std::string>{"t"});
}

TEST_CASE("a reset keeps the definitions of the topics that a running group reads", "[kafka]") {
  TestBroker broker;
  broker.CreateTopic("t", {.partitions = 3, .configs = {{"retention.ms", "60000"}}});
  broker.CreateTopic("unread");
  broker.Append("t", {.value = "old"});
  const Application application(broker);
  for (int i = 0; i < 2; ++i) {
    Ask(broker, "POST /reset");
    CHECK(*broker.log().ListTopics() == std::vector<std::string>{"t"});
    CHECK(broker.log().OpenTopic("t")->partitions() == 3);
    CHECK(broker.Records("t").empty());
  }
}

TEST_CASE("a test can create a topic that a reset has kept, unless it has records", "[kafka]") {
  TestBroker broker;
  broker.CreateTopic("t");
  const Application application(broker);
  Client admin(broker.address());
  const auto create_as_client = [&admin] {
    CreateTopicsRequest request;
    request.topics.push_back({.name = "t", .num_partitions = 4});
    return admin.Call<CreateTopicsResponse>(request, 5).topics.at(0).error_code;
  };
  Ask(broker, "POST /reset");
  broker.CreateTopic("t", {.partitions = 2});
  CHECK(broker.log().OpenTopic("t")->partitions() == 2);
  CHECK(create_as_client() == ErrorCode::kTopicAlreadyExists);
  Ask(broker, "POST /reset");
  CHECK(create_as_client() == ErrorCode::kNone);
  CHECK(broker.log().OpenTopic("t")->partitions() == 4);
  Ask(broker, "POST /reset");
  broker.Append("t", {.value = "kept"});
  CHECK(create_as_client() == ErrorCode::kTopicAlreadyExists);
  CHECK(broker.Records("t").size() == 1);
}

TEST_CASE("an event store cannot be saved in a baseline or a fixture", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"declared", {}}});
  REQUIRE(ManagedTopic::Open(broker->log(), "events").ok());
  for (const char* const request : {"POST /baselines", "GET /records.jsonl"}) {
    CHECK_THAT(Ask(*broker, request, "", 400).dump(), Catch::Contains("is an event store"));
  }
}

TEST_CASE("a reset restores the topics, offsets and schemas of the newest baseline", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"declared", {}}});
  broker->CreateTopic("t", {.partitions = 2});
  Headers headers;
  headers.Add("trace", "7");
  for (const char* const value : {"deleted", "read", "unread"}) {
    broker->Append("t", {.key = "k",
                         .value = value,
                         .headers = headers.view(),
                         .timestamp = absl::FromUnixMillis(5),
                         .partition = 1});
  }
  REQUIRE(broker->log().OpenTopic("t")->DeleteRecords(1, 1).ok());
  const TopicPartitionOffset offset = {"t", 1, 2};
  REQUIRE(broker->log().AlterOffsets("g", {&offset, 1}).ok());
  Ask(*broker, "POST /subjects/t-value/versions", R"({"schema": "\"long\""})");
  CHECK(Ask(*broker, "POST /baselines")["count"] == 1);
  broker->Append("inner", {.value = "v"});
  CHECK(Ask(*broker, "POST /baselines")["count"] == 2);

  broker->Append("t", {.value = "of one test"});
  Ask(*broker, "POST /subjects/other/versions", R"({"schema": "\"int\""})");
  broker->Reset();
  const std::vector<Record> records = broker->Records("t");
  REQUIRE(records.size() == 2);
  CHECK(records[1].value == "unread");
  CHECK(records[1].key == "k");
  CHECK(records[1].partition == 1);
  CHECK(records[1].timestamp == absl::FromUnixMillis(5));
  CHECK(records[1].headers.view().size() == 1);
  CHECK(broker->log().CommittedOffsets("g")->at(0).offset == records[1].offset);
  CHECK(Ask(*broker, "GET /subjects") == nlohmann::json::array({"t-value"}));
  CHECK(broker->Records("inner").size() == 1);

  CHECK(Ask(*broker, "DELETE /baselines")["count"] == 1);
  broker->Reset();
  CHECK(*broker->log().ListTopics() == std::vector<std::string>{"declared", "t"});
  CHECK(Ask(*broker, "DELETE /baselines")["count"] == 0);
  Ask(*broker, "DELETE /baselines", "", 400);
  CHECK(Ask(*broker, "GET /baselines")["count"] == 0);
  broker->Reset();
  CHECK(*broker->log().ListTopics() == std::vector<std::string>{"declared"});
  CHECK(Ask(*broker, "GET /subjects").empty());
}

}  // namespace
}  // namespace eventlog::kafka
