// Tests that the waits for a group end neither early nor late, however its consumers subscribe,
// commit, restart and exit.
#include <memory>
#include <optional>
#include <string>

#include "components/kafka/group_application.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/transaction_messages.h"

namespace eventlog::kafka {
namespace {

std::unique_ptr<TestBroker> BrokerWithTwoTopics() {
  return *TestBroker::Start({}, {{"t", {}}, {"u", {}}});
}

// A member of the group "g" with the protocol of KIP-848.
class Listener {
 public:
  Listener(const TestBroker& broker, const std::string& id, const std::string& topic,
           bool is_regex = false)
      : client_(broker.address()) {
    join_.group_id = "g";
    join_.member_id = id;
    join_.rebalance_timeout_ms = 10'000;
    if (is_regex) {
      join_.subscribed_topic_regex = topic;
    } else {
      join_.subscribed_topic_names = {topic};
    }
    Join();
  }
  void Join() { Send(join_); }
  // Reports that the member owns the partitions that it was last assigned.
  void Acknowledge() {
    ConsumerGroupHeartbeatRequest request;
    request.group_id = "g";
    request.member_id = join_.member_id;
    request.member_epoch = last_.member_epoch;
    request.topic_partitions = last_.assignment->topic_partitions;
    Send(request);
  }

 private:
  void Send(const ConsumerGroupHeartbeatRequest& request) {
    auto response = client_.Call<ConsumerGroupHeartbeatResponse>(request, 1);
    CHECK(response.error_code == ErrorCode::kNone);
    if (!response.assignment.has_value()) response.assignment = last_.assignment;
    last_ = response;
  }

  Client client_;
  ConsumerGroupHeartbeatResponse last_;
  ConsumerGroupHeartbeatRequest join_;
};

TEST_CASE("the wait for an assignment ends when each partition has a start offset", "[kafka]") {
  TestBroker broker;
  CHECK_THAT(WhyNot(broker, "assignment"), Catch::Contains("it has no members"));
  Application application(broker, 2);
  CHECK_THAT(WhyNot(broker, "assignment"), Catch::Contains("topic t does not exist"));
  broker.CreateTopic("t", {.partitions = 2});
  CHECK(application.Commit(0) == ErrorCode::kNone);
  CHECK_THAT(WhyNot(broker, "assignment"), Catch::Contains("has not fetched partition 1 of t"));
  CHECK(application.Fetch(1, 0));
  CheckMet(broker, "assignment");
  CHECK_THAT(WhyNot(broker, "assignment", R"(, "members": 2)"), Catch::Contains("1 of 2 members"));

  application.Leave();
  application.Join();  // the client chooses its start offset again
  CHECK_THAT(WhyNot(broker, "assignment"), Catch::Contains("has not fetched partition 1 of t"));
  REQUIRE(broker.log().AlterTopic("t", {.partitions = 3}).ok());
  CHECK_THAT(WhyNot(broker, "assignment"), Catch::Contains("partition 2 of t is not assigned"));
}

TEST_CASE("the wait for an assignment ignores the fetches of a partition's previous owner",
          "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {.partitions = 2}}});
  Client reader(broker->address());
  const auto fetch = [&reader](int32_t partition) {
    FetchRequest request = FetchFrom("t", 0, 0);
    request.topics.at(0).partitions.at(0).index = partition;
    reader.Call<FetchResponse>(request, 11);
  };
  Listener first(*broker, "first", "t");
  first.Acknowledge();
  Listener second(*broker, "second", "t");
  fetch(1);
  for (Listener* const listener : {&first, &first, &second, &second}) listener->Acknowledge();
  fetch(0);
  CHECK_THAT(WhyNot(*broker, "assignment"), Catch::Contains("second has not fetched partition 1"));
  fetch(1);
  CheckMet(*broker, "assignment");
}

TEST_CASE("the wait for commits ends when the group has committed every record", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {.partitions = 2}}});
  CHECK_THAT(WhyNot(*broker, "commits"), Catch::Contains("it has no members"));
  Application application(*broker);
  CheckMet(*broker, "commits");
  for (int i = 0; i < 2; ++i) broker->Append("t", {.value = "v", .partition = 0});
  CHECK(application.Commit(1) == ErrorCode::kNone);
  CHECK(WhyNot(*broker, "commits") ==
        "group g has not committed all records after 0 ms: it is behind in 1 partition\n"
        "  partition 0 of t: end offset 2, committed offset 1");
  CHECK(application.Commit(2) == ErrorCode::kNone);
  CheckMet(*broker, "commits");

  broker->Reset();  // the group has no members until the application rejoins
  broker->Append("t", {.value = "v", .partition = 1});
  CHECK_THAT(WhyNot(*broker, "commits"), Catch::Contains("of t: end offset 1, no commit"));
}

TEST_CASE("the waits cover a missing topic that a client omits when it joins", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}, {"other", {}}});
  const bool may_create = GENERATE(false, true);  // as in the request of a producer
  const std::string found = GENERATE("t", "other");
  Client client(broker->address());
  MetadataRequest lookup;
  lookup.topics = {{{}, found}, {{}, "missing"}};
  lookup.allow_auto_topic_creation = may_create;
  client.Call<MetadataResponse>(lookup, 12);
  Application application(*broker);
  CHECK(application.Commit(0) == ErrorCode::kNone);
  if (may_create || found != "t") return CheckMet(*broker, "assignment");
  CHECK_THAT(WhyNot(*broker, "assignment"), Catch::Contains("topic missing does not exist"));
  broker->Append("missing", {.value = "v"});
  CHECK_THAT(WhyNot(*broker, "assignment"), Catch::Contains("0 of missing is not assigned"));
  CHECK_THAT(WhyNot(*broker, "commits"), Catch::Contains("of missing: end offset 1, no commit"));
}

TEST_CASE("a wait for a group rejects invalid fields", "[kafka]") {
  const TestBroker broker;
  for (const char* const wrong :
       {"", "[]", "{}", R"({"group": 1})", R"({"group": "g", "members": 0})",
        R"({"group": "g", "timeout_ms": -1})", R"({"group": "g", "topic": "t"})"}) {
    Ask(broker, "POST /wait/assignment", wrong, 400);
    Ask(broker, "POST /wait/commits", wrong, 400);
  }
}

TEST_CASE("the waits cover a listener that has not rejoined", "[kafka]") {
  TestBroker broker;
  for (const char* const topic : {"t", "u"}) broker.CreateTopic(topic);
  Listener first(broker, "first", "t");
  Listener second(broker, "second", "u");
  for (int resets = 0; resets < 2; ++resets) {
    Ask(broker, "POST /reset");
    first.Join();
    CHECK(broker.log().ListTopics()->size() == 2);
    CHECK_THAT(WhyNot(broker, "assignment"), Catch::Contains("partition 0 of u is not assigned"));
    CheckMet(broker, "commits");
  }
  broker.Append("u", {.value = "v"});
  CHECK_THAT(WhyNot(broker, "commits"), Catch::Contains("of u: end offset 1, no commit"));
}

TEST_CASE("the wait for commits covers a listener that has stopped in this test", "[kafka]") {
  const auto broker = BrokerWithTwoTopics();
  std::optional<Application> stopped(std::in_place, *broker, 1, "u");
  const std::string how =
      GENERATE("leaves", "is reset, and leaves", "is reset, and crashes", "rejoins, and leaves");
  CAPTURE(how);
  if (how != "leaves") broker->Reset();
  if (how.starts_with("rejoins")) stopped->Join();
  if (how.ends_with("leaves")) stopped->Leave();
  stopped.reset();
  Application running(*broker);
  CheckMet(*broker, "commits");
  broker->Append("u", {.value = "v"});
  CHECK_THAT(WhyNot(*broker, "commits"), Catch::Contains("of u: end offset 1, no commit"));
  if (!how.ends_with("leaves")) return;
  CHECK_THAT(WhyNot(*broker, "commits"), Catch::Contains("its consumer has stopped"));
  CHECK(running.Commit(0) == ErrorCode::kNone);
  CheckMet(*broker, "assignment");
  running.Leave();
  broker->Reset();
  const Application next(*broker);
  broker->Append("u", {.value = "v"});
  CheckMet(*broker, "commits");
}

TEST_CASE("the waits follow a change of the subscription", "[kafka]") {
  const auto broker = BrokerWithTwoTopics();
  Application application(*broker);
  if (GENERATE(false, true)) {
    broker->Reset();
    CHECK(application.Heartbeat() == ErrorCode::kUnknownMemberId);
    if (GENERATE(false, true)) application.Join();
  }
  application.Subscribe("u");
  for (const char* const topic : {"t", "u"}) broker->Append(topic, {.value = "v"});
  CHECK_THAT(WhyNot(*broker, "commits"), Catch::Contains("1 partition\n  partition 0 of u"));
  CHECK(application.Commit(1) == ErrorCode::kNone);
  CheckMet(*broker, "commits");
  CheckMet(*broker, "assignment");
}

TEST_CASE("the waits cover a new topic that matches a regular expression", "[kafka]") {
  const auto broker = BrokerWithTwoTopics();
  Listener listener(*broker, "m", "t.*", /*is_regex=*/true);
  if (GENERATE(false, true)) {
    broker->Reset();
    listener.Join();
  }
  broker->Append("u", {.value = "v"});
  CheckMet(*broker, "commits");
  broker->Append("t2", {.value = "v"});
  CHECK_THAT(WhyNot(*broker, "assignment"), Catch::Contains("partition 0 of t2 is not assigned"));
  CHECK_THAT(WhyNot(*broker, "commits"), Catch::Contains("of t2: end offset 1, no commit"));
}

TEST_CASE("the waits ignore a deleted topic that a member only produces to", "[kafka]") {
  const auto broker = *TestBroker::Start({}, {{"t", {}}});
  broker->CreateTopic("output");
  Application application(*broker);
  broker->Reset();
  MetadataRequest lookup;
  lookup.topics = {{{}, "t"}, {{}, "output"}};
  lookup.allow_auto_topic_creation = false;
  application.leader().Call<MetadataResponse>(lookup, 12);
  application.Join();
  broker->Append("output", {.value = "v"});
  CheckMet(*broker, "assignment");
  CheckMet(*broker, "commits");
}

TEST_CASE("the wait for commits covers all topics of a self-assigning consumer", "[kafka]") {
  const auto broker = BrokerWithTwoTopics();
  if (GENERATE(false, true)) broker->Reset();
  for (const char* const topic : {"t", "u"}) broker->Append(topic, {.value = "v"});
  Client consumer(broker->address());
  Client admin(broker->address());
  const auto commit = [&consumer](const std::string& topic, int64_t offset) {
    OffsetCommitRequest request;
    request.group_id = "g";
    request.topics = {{topic, {}, {{.committed_offset = offset}}}};
    consumer.Call<OffsetCommitResponse>(request, 8);
  };
  OffsetFetchRequest fetch;
  fetch.group_id = "g";
  fetch.topics = {{"t", {}, {0}}, {"u", {}, {0}}};
  admin.Call<OffsetFetchResponse>(fetch, 5);
  commit("t", 1);
  CheckMet(*broker, "commits");
  consumer.Call<OffsetFetchResponse>(fetch, 5);
  CHECK_THAT(WhyNot(*broker, "commits"), Catch::Contains("of u: end offset 1, no commit"));
  commit("u", 7);  // its position in an earlier test
  CHECK_THAT(WhyNot(*broker, "commits"), Catch::Contains("end offset 1, committed offset 7"));
  commit("u", 1);
  CheckMet(*broker, "commits");
}

TEST_CASE("the wait for commits covers the records behind an open transaction",
          "[kafka][not-leader]") {
  const auto broker = BrokerWithTwoTopics();
  Application application(*broker);
  if (GENERATE(false, true)) {
    broker->Reset();
    application.Join();
  }
  Client client(broker->address());
  InitProducerIdRequest init = {.transactional_id = "x", .transaction_timeout_ms = 600'000};
  const auto producer = client.Call<InitProducerIdResponse>(init, 3);
  const std::string batch =
      BatchOf({"open"}, producer.producer_id, 0, producer.producer_epoch, true);
  ProduceRequest produce = ProduceTo("t", batch);
  produce.transactional_id = "x";
  REQUIRE(client.Call<ProduceResponse>(produce, 12).topics.at(0).partitions.at(0).error_code ==
          ErrorCode::kNone);
  CheckMet(*broker, "commits");
  broker->Append("t", {.value = "behind"});
  CHECK_THAT(WhyNot(*broker, "commits"), Catch::Contains("of t: end offset 2, no commit"));
  client.Call<EndTxnResponse>(
      EndTxnRequest{"x", producer.producer_id, producer.producer_epoch, false}, 5);
  CHECK(application.Commit(2) == ErrorCode::kNone);  // before the marker
  CheckMet(*broker, "commits");
}

}  // namespace
}  // namespace eventlog::kafka
