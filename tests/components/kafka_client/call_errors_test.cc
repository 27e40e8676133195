// Every call of a Log from OpenKafka, after Close and while the cluster rejects its requests.
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/kafka_client.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

struct ClusterHandles {
  explicit ClusterHandles(int32_t brokers = 1) : started(*TestBroker::Start({}, {}, brokers)) {
    for (int i = 0; i < 3; ++i) broker.Append("t", {.value = "v"});
    REQUIRE(broker.log().AlterOffsets("g", offsets).ok());
    log = *OpenKafka(options, "test");
    topic = *log.OpenTopic("t");
    // With this policy, the consumer fetches its committed offset only when it needs it.
    consumer = *log.NewConsumer(
        {.group = "g", .assignment = all, .auto_offset_reset = AutoOffsetReset::kEarliest});
    producer = *log.NewProducer();
    batch.Append(topic, {.value = "v"}).CommitOffsets({.group = "h"}, offsets);
  }

  const std::vector<TopicPartition> all = {{"t", 0}};
  const std::vector<TopicPartitionOffset> offsets = {{"t", 0, 1}};
  const std::unique_ptr<TestBroker> started;
  TestBroker& broker = *started;
  const KafkaClientOptions options = {.bootstrap_servers = broker.address()};
  Log log;
  Topic topic;
  Consumer consumer;
  Producer producer;
  WriteBatch batch;
  ConsumerRecords records;
};

absl::Status StatusOf(const absl::Status& status) { return status; }
template <typename T>
absl::Status StatusOf(const absl::StatusOr<T>& result) {
  return result.status();
}

struct ClusterCall {
  const char* code;
  std::function<absl::Status(ClusterHandles&)> run;
  std::vector<std::string> apis;  // the requests that it depends on
};
#define CLUSTER_CALL(call, ...)                                                 \
  ClusterCall {                                                                 \
    #call, [](ClusterHandles& with) { return StatusOf(call); }, { __VA_ARGS__ } \
  }

std::vector<ClusterCall> ClusterCalls() {
  static const OffsetSpec latest = OffsetSpec::Latest(),
                          by_time = OffsetSpec::ForTimestamp(absl::FromUnixSeconds(1));
  return {CLUSTER_CALL(with.log.OpenTopic("u"), "Metadata", "CreateTopics", "DescribeConfigs"),
          CLUSTER_CALL(with.log.AlterTopic("t", {.partitions = 2, .retention = absl::Hours(1)}),
                       "Metadata", "DescribeConfigs", "CreatePartitions", "AlterConfigs"),
          CLUSTER_CALL(with.log.DeleteTopic("t"), "DeleteTopics"),
          CLUSTER_CALL(with.log.DescribeTopic("t"), "DescribeConfigs", "ListOffsets"),
          CLUSTER_CALL(with.log.ListGroups(), "ListGroups"),
          CLUSTER_CALL(with.log.CommittedOffsets("g"), "FindCoordinator", "OffsetFetch"),
          CLUSTER_CALL(with.log.DescribeGroup("g"), "DescribeGroups", "OffsetFetch", "ListOffsets"),
          CLUSTER_CALL(with.log.AlterOffsets("h", with.offsets), "FindCoordinator", "OffsetCommit"),
          CLUSTER_CALL(with.log.DeleteGroup("g"), "FindCoordinator", "DeleteGroups"),
          CLUSTER_CALL(with.log.Write(with.batch), "AddPartitionsToTxn", "Produce",
                       "AddOffsetsToTxn", "TxnOffsetCommit", "EndTxn"),
          CLUSTER_CALL(with.log.NewConsumer({.topics = {"t"}, .from = by_time, .until = latest}),
                       "ListOffsets"),
          CLUSTER_CALL(with.log.NewProducer()),
          CLUSTER_CALL(with.log.Reopen()),
          CLUSTER_CALL(with.log.RunMaintenance()),
          CLUSTER_CALL(with.topic.AppendAll({{.value = "v"}}), "Produce"),
          CLUSTER_CALL(with.topic.GetWatermarks(0), "ListOffsets"),
          CLUSTER_CALL(with.topic.ListOffsets(by_time), "ListOffsets"),
          CLUSTER_CALL(with.topic.DeleteRecords(0, 1), "ListOffsets", "DeleteRecords"),
          CLUSTER_CALL(with.consumer.Poll(absl::ZeroDuration(), &with.records)),
          CLUSTER_CALL(with.consumer.ReadyFd()),
          CLUSTER_CALL(with.consumer.Commit({{"t", 0, 2}}), "OffsetCommit"),
          CLUSTER_CALL(with.consumer.Committed(), "OffsetFetch"),
          CLUSTER_CALL(with.consumer.Seek(latest), "ListOffsets"),
          CLUSTER_CALL(with.consumer.Seek(with.all[0], latest), "ListOffsets"),
          CLUSTER_CALL(with.consumer.Seek(with.offsets), "ListOffsets"),
          CLUSTER_CALL(with.consumer.Position(with.all[0]), "OffsetFetch"),
          CLUSTER_CALL(with.consumer.ListOffsets(latest), "ListOffsets"),
          CLUSTER_CALL(with.consumer.Lag(), "OffsetFetch", "ListOffsets"),
          CLUSTER_CALL(with.consumer.Assign(with.all)),
          CLUSTER_CALL(with.consumer.Pause(with.all)),
          CLUSTER_CALL(with.producer.Send(with.topic, {.value = "v"})),
          CLUSTER_CALL(with.producer.Flush())};
}

TEST_CASE("a call whose request the cluster rejects returns the cluster's error") {
  for (const ClusterCall& call : ClusterCalls()) {
    for (const std::string& api : call.apis) {
      ClusterHandles handles;
      handles.broker.Inject(
          {.api = api, .times = KafkaFault::kAlways, .error = "CLUSTER_AUTHORIZATION_FAILED"});
      CAPTURE(call.code, api);
      CHECK_THAT(call.run(handles).ToString(), Catch::Contains("Cluster authorization failed"));
      handles.broker.Heal();
    }
  }
}

// The errors of a broker that is starting, or whose leaders or coordinators are being moved.
std::vector<std::string> TransientErrorsOf(const std::string& api) {
  if (api == "Metadata") return {"LEADER_NOT_AVAILABLE"};
  if (api == "FindCoordinator") return {"COORDINATOR_NOT_AVAILABLE"};
  if (api == "ListGroups") return {"COORDINATOR_LOAD_IN_PROGRESS"};
  if (api == "Produce" || api == "ListOffsets" || api == "DeleteRecords") {
    return {"NOT_LEADER_OR_FOLLOWER"};
  }
  if (api.ends_with("Topics") || api.ends_with("Configs") || api == "CreatePartitions") return {};
  return {"NOT_COORDINATOR", "COORDINATOR_LOAD_IN_PROGRESS"};
}

TEST_CASE("a call is retried while the cluster has no leader or coordinator for it") {
  for (const ClusterCall& call : ClusterCalls()) {
    for (const std::string& api : call.apis) {
      for (const std::string& error : TransientErrorsOf(api)) {
        ClusterHandles handles;
        // librdkafka itself retries some requests twice.
        handles.broker.Inject({.api = api, .times = 3, .error = error});
        const absl::Status status = call.run(handles);
        CAPTURE(call.code, api, error, status);
        CHECK(status.ok());
      }
    }
  }
}

TEST_CASE("a call finds a leader or coordinator that has moved to another broker") {
  for (const ClusterCall& call : ClusterCalls()) {
    if (call.apis.empty()) continue;
    ClusterHandles handles(/*brokers=*/2);
    // Make the clients cache the first broker.
    REQUIRE(handles.log.Write(handles.batch).ok());
    REQUIRE(handles.topic.Append({.value = "v"}).ok());
    REQUIRE(handles.topic.GetWatermarks(0).ok());
    REQUIRE(handles.consumer.Lag().ok());
    for (const char* const group : {"g", "h"}) {
      REQUIRE(handles.log.DescribeGroup(group).ok());
      handles.broker.MoveCoordinator(group, 2);
    }
    handles.broker.MoveLeader("t", 0, 2);
    const absl::Status status = call.run(handles);
    CAPTURE(call.code, status);
    CHECK(status.ok());
  }
}

TEST_CASE("every handle of a closed cluster log returns kClosed") {
  ClusterHandles handles;
  REQUIRE(handles.log.Close().ok());
  for (const ClusterCall& call : ClusterCalls()) {
    const absl::Status status = call.run(handles);
    CAPTURE(call.code, status);
    CHECK(ReasonOf(status) == ErrorReason::kClosed);
  }
}

absl::Status CommitInWrite(Log* log, const std::string& group, const TopicPartitionOffset& offset) {
  WriteBatch batch;
  return log->Write(batch.CommitOffsets({.group = group}, {offset}));
}

TEST_CASE("a cluster log rejects invalid arguments as a local log does") {
  const ClusterCall calls[] = {
      CLUSTER_CALL(with.log.OpenTopic("a b")),
      CLUSTER_CALL(with.log.CreateTopic("u", {.partitions = -5})),
      CLUSTER_CALL(with.log.AlterTopic("a b", {})),
      CLUSTER_CALL(with.log.AlterTopic("missing", {})),
      CLUSTER_CALL(with.log.AlterTopic("t", {.segment_bytes = 1})),
      CLUSTER_CALL(with.log.DeleteTopic("a b")),
      CLUSTER_CALL(with.log.DescribeTopic("a b")),
      CLUSTER_CALL(with.log.DescribeTopic("missing")),
      CLUSTER_CALL(with.log.DescribeGroup("missing")),
      CLUSTER_CALL(with.log.DeleteGroup("missing")),
      CLUSTER_CALL(with.log.NewProducer({.max_block = -absl::Hours(1)})),
      CLUSTER_CALL(with.log.NewConsumer({.max_poll_records = 0})),
      CLUSTER_CALL(with.log.NewConsumer({})->Commit(with.offsets)),
      CLUSTER_CALL(with.log.NewConsumer({})->Committed()),
      CLUSTER_CALL(with.log.Write(WriteBatch().Append(Topic(), {.value = "v"}))),
      CLUSTER_CALL(CommitInWrite(&with.log, "", {"t", 0, 1})),
      CLUSTER_CALL(CommitInWrite(&with.log, "h", {"t", 0, -1})),
      CLUSTER_CALL(with.log.AlterOffsets("h", {{"t", -1, 0}})),
      CLUSTER_CALL(CommitInWrite(&with.log, "h", {"t", -1, 0})),
      CLUSTER_CALL(with.topic.GetWatermarks(1)),
      CLUSTER_CALL(with.topic.ListOffsets(OffsetSpec::Committed())),
      CLUSTER_CALL(with.topic.DeleteRecords(1, 0)),
      CLUSTER_CALL(with.topic.DeleteRecords(0, 100)),
      CLUSTER_CALL(with.consumer.Commit({{"t", 0, -1}})),
      CLUSTER_CALL(with.consumer.Commit({{"t", -1, 0}})),
      CLUSTER_CALL(with.consumer.Commit({{"t", 1, 0}})),
      CLUSTER_CALL(with.consumer.Commit({{"missing", 0, 0}})),
      CLUSTER_CALL(with.log.AlterOffsets("h", {{"t", 1, 0}})),
      CLUSTER_CALL(with.log.AlterOffsets("h", {{"missing", 0, 0}})),
      CLUSTER_CALL(with.consumer.Seek({"t", 1}, OffsetSpec::Latest())),
      CLUSTER_CALL(with.consumer.Seek({{"t", 1, 0}})),
      CLUSTER_CALL(with.consumer.Seek({{"t", 0, 100}})),
      CLUSTER_CALL(with.consumer.Pause({{"t", 1}})),
      CLUSTER_CALL(with.producer.Send(with.topic, {.value = "v", .partition = 1}))};
  ClusterHandles remote, local;
  local.log = local.broker.log().NewHandle();
  local.topic = *local.log.OpenTopic("t");
  local.consumer = *local.log.NewConsumer({.group = "g", .assignment = local.all});
  local.producer = *local.log.NewProducer();
  for (const ClusterCall& call : calls) {
    const absl::Status status = call.run(remote), expected = call.run(local);
    CAPTURE(call.code, status, expected);
    CHECK((!status.ok() && status.code() == expected.code() &&
           ReasonOf(status) == ReasonOf(expected)));
  }
}

}  // namespace
}  // namespace eventlog::test
