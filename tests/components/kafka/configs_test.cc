// Setting configs through the Kafka protocol, and their effect on produced records.
#include <optional>
#include <string>
#include <utility>

#include "absl/time/clock.h"
#include "components/kafka/client.h"
#include "components/kafka/requests.h"
#include "eventlog/kafka_server.h"
#include "eventlog/log.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/data_messages.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::kafka {
namespace {

using Operation = IncrementalAlterConfigsRequest::Operation;
using Source = DescribeConfigsResponse::Source;

struct Administrator {
  Administrator() { REQUIRE(log.CreateTopic("t").ok()); }

  ErrorCode Change(ResourceType type, const std::string& name, const std::string& config,
                   std::optional<std::string> value, Operation operation = Operation::kSet) {
    IncrementalAlterConfigsRequest request;
    request.resources = {{type, name, {{config, operation, std::move(value)}}}};
    return client.Call<AlterConfigsResponse>(request, 1).results.at(0).error_code;
  }
  ErrorCode ChangeTopic(const std::string& config, std::optional<std::string> value,
                        Operation operation = Operation::kSet) {
    return Change(ResourceType::kTopic, "t", config, std::move(value), operation);
  }
  // Returns the config's value, followed by "*" if it is the default.
  std::string ValueOf(ResourceType type, const std::string& name, const std::string& config) {
    DescribeConfigsRequest request;
    request.resources = {{type, name, {{config}}}};
    const auto result = client.Call<DescribeConfigsResponse>(request, 4).results.at(0);
    if (result.configs.empty()) return "none";
    const auto& entry = result.configs[0];
    return *entry.value + (entry.source == Source::kDefault ? "*" : "");
  }
  std::string ValueOf(const std::string& config) {
    return ValueOf(ResourceType::kTopic, "t", config);
  }

  Log log = *Log::Open({.memory = true});
  KafkaServer server = *KafkaServer::Start(log);
  Client client{server.address()};
};

}  // namespace

TEST_CASE("topic configs can be set, described and deleted, and invalid values are rejected",
          "[kafka]") {
  Administrator admin;
  for (const auto& [name, value] : {std::pair<std::string, std::string>("flush.ms", "12345"),
                                    {"compression.type", "gzip"},
                                    {"compression.type", "lz4"},
                                    {"min.insync.replicas", "2"},
                                    {"retention.ms", "7000"}}) {
    CAPTURE(name);
    const std::string standard = admin.ValueOf(name);
    CHECK(admin.ChangeTopic(name, value) == ErrorCode::kNone);
    CHECK(admin.ValueOf(name) == value);
    CHECK(admin.ChangeTopic(name, std::nullopt, Operation::kDelete) == ErrorCode::kNone);
    CHECK(admin.ValueOf(name) == standard);
  }
  for (const auto& [name, value] : {std::pair<std::string, std::string>("retention.ms", "0"),
                                    {"retention.ms", "9223372036854775807"},
                                    {"segment.ms", "9223372036854775807"},
                                    {"segment.bytes", "10"},
                                    {"cleanup.policy", "compact, delete"},
                                    {"cleanup.policy", "compact"},
                                    // no effect on a compacted topic, as in Kafka
                                    {"retention.ms", "5000"}}) {
    CAPTURE(name, value);
    CHECK(admin.ChangeTopic(name, value) == ErrorCode::kNone);
  }
  CHECK(admin.ChangeTopic("no.such", std::nullopt, Operation::kDelete) == ErrorCode::kNone);
  for (const auto& [name, value] : {std::pair<std::string, std::string>("retention.ms", "x"),
                                    {"no.such", "1"},
                                    {"compression.type", "rar"},
                                    {"message.timestamp.type", "Never"},
                                    {"max.message.bytes", "-1"}}) {
    CAPTURE(name);
    CHECK(admin.ChangeTopic(name, value) == ErrorCode::kInvalidConfig);
  }
  CHECK(admin.ChangeTopic("retention.ms", std::nullopt) == ErrorCode::kInvalidRequest);
}

TEST_CASE("a client's retention.ms takes effect only while cleanup.policy includes delete",
          "[kafka]") {
  Administrator admin;
  const auto retention = [&] { return *admin.log.DescribeTopic("t")->options.retention; };
  CHECK(admin.ChangeTopic("retention.ms", "7000") == ErrorCode::kNone);
  CHECK(admin.ChangeTopic("cleanup.policy", "compact") == ErrorCode::kNone);
  CHECK(retention() == absl::InfiniteDuration());
  CHECK(admin.ValueOf("retention.ms") == "7000");
  CHECK(admin.ChangeTopic("cleanup.policy", "delete,compact") == ErrorCode::kNone);
  CHECK(retention() == absl::Seconds(7));
  // A later change by the application overrides the value that a client has set.
  REQUIRE(admin.log.AlterTopic("t", {.cleanup_policy = CleanupPolicy::kDelete}).ok());
  CHECK(admin.ValueOf("cleanup.policy") == "delete*");
  CHECK(admin.ChangeTopic("cleanup.policy", "") == ErrorCode::kNone);
  REQUIRE(admin.log.AlterTopic("t", {.retention = absl::Seconds(9)}).ok());
  CHECK(admin.ValueOf("cleanup.policy") == "delete*");
  CHECK(admin.ValueOf("retention.ms") == "9000");
}

TEST_CASE("IncrementalAlterConfigs appends to and subtracts from list configs", "[kafka]") {
  Administrator admin;
  CHECK(admin.ChangeTopic("cleanup.policy", "compact", Operation::kAppend) == ErrorCode::kNone);
  CHECK(admin.ValueOf("cleanup.policy") == "delete,compact");
  CHECK(admin.ChangeTopic("cleanup.policy", "delete", Operation::kSubtract) == ErrorCode::kNone);
  CHECK(admin.ValueOf("cleanup.policy") == "compact");
  CHECK(admin.ChangeTopic("retention.ms", "1", Operation::kAppend) == ErrorCode::kInvalidConfig);
}

TEST_CASE("AlterConfigs resets the configs that it does not list", "[kafka]") {
  Administrator admin;
  CHECK(admin.ChangeTopic("flush.ms", "5") == ErrorCode::kNone);
  AlterConfigsRequest request;
  request.resources = {{ResourceType::kTopic, "t", {{"flush.messages", "6"}}}};
  CHECK(admin.client.Call<AlterConfigsResponse>(request, 2).results.at(0).error_code ==
        ErrorCode::kNone);
  CHECK(admin.ValueOf("flush.messages") == "6");
  CHECK(admin.ValueOf("flush.ms") == "9223372036854775807*");
}

TEST_CASE("broker and group configs can be described and altered", "[kafka]") {
  Administrator admin;
  CHECK(admin.ValueOf(ResourceType::kBroker, "1", "num.partitions") == "1*");
  CHECK(admin.ValueOf(ResourceType::kBroker, "", "num.partitions") == "none");
  CHECK(admin.Change(ResourceType::kBroker, "1", "node.id", "2") == ErrorCode::kInvalidRequest);
  CHECK(admin.Change(ResourceType::kBroker, "2", "log.retention.ms", "2") ==
        ErrorCode::kInvalidRequest);
  const std::string threads = "log.cleaner.threads";
  CHECK(admin.Change(ResourceType::kBroker, "1", threads, "2") == ErrorCode::kNone);
  CHECK(admin.ValueOf(ResourceType::kBroker, "1", threads) == "2");

  const std::string heartbeat = "consumer.heartbeat.interval.ms";
  CHECK(admin.Change(ResourceType::kGroup, "g", heartbeat, "70") == ErrorCode::kNone);
  CHECK(admin.Change(ResourceType::kGroup, "g", heartbeat, "0") == ErrorCode::kInvalidConfig);
  CHECK(admin.ValueOf(ResourceType::kGroup, "g", heartbeat) == "70");
  ConsumerGroupHeartbeatRequest join;
  join.group_id = "g";
  join.member_id = "m";
  join.rebalance_timeout_ms = 10'000;
  join.subscribed_topic_names = {"t"};
  const auto joined = admin.client.Call<ConsumerGroupHeartbeatResponse>(join, 1);
  CHECK(joined.heartbeat_interval_ms == 70);
}

TEST_CASE("only a memory log accepts group timeouts below Kafka's minimum",
          "[kafka][not-disk][not-leader]") {
  const test::TempDir directory;
  const auto set = [](Log log) {
    const KafkaServer server = *KafkaServer::Start(log);
    Client client(server.address());
    IncrementalAlterConfigsRequest request;
    request.resources = {
        {ResourceType::kGroup, "g", {{"share.record.lock.duration.ms", {}, "500"}}}};
    return client.Call<AlterConfigsResponse>(request, 1).results.at(0).error_code;
  };
  CHECK(set(*Log::Open({.memory = true})) == ErrorCode::kNone);
  CHECK(set(*Log::Open({.directory = directory.path()})) == ErrorCode::kInvalidConfig);
}

TEST_CASE("topics that clients create default to the server's num_partitions", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  CHECK(absl::IsInvalidArgument(KafkaServer::Start(log, {.num_partitions = 0}).status()));
  const KafkaServer server = *KafkaServer::Start(log, {.num_partitions = 4});
  Client client(server.address());
  MetadataRequest ask;
  ask.topics.emplace().push_back({{}, "new"});
  ask.allow_auto_topic_creation = true;
  CHECK(client.Call<MetadataResponse>(ask, 9).topics.at(0).partitions.size() == 4);
  CreateTopicsRequest create;
  create.topics.emplace_back().name = "made";
  CHECK(client.Call<CreateTopicsResponse>(create, 5).topics.at(0).num_partitions == 4);
}

TEST_CASE("Produce rejects a batch larger than max.message.bytes", "[kafka]") {
  Administrator admin;
  const auto produce = [&](std::size_t bytes) {
    return Produce(&admin.client, "t", BatchOf({std::string(bytes, 'x')})).error_code;
  };
  CHECK(produce(1'048'000) == ErrorCode::kNone);
  CHECK(produce(1'048'588) == ErrorCode::kMessageTooLarge);
  CHECK(admin.ChangeTopic("max.message.bytes", "2000000") == ErrorCode::kNone);
  CHECK(produce(1'900'000) == ErrorCode::kNone);
  CHECK(produce(2'000'000) == ErrorCode::kMessageTooLarge);
}

TEST_CASE("a LogAppendTime topic stamps records with their arrival time", "[kafka][not-leader]") {
  Administrator admin;
  CHECK(admin.ChangeTopic("message.timestamp.type", "LogAppendTime") == ErrorCode::kNone);
  const int64_t before_ms = absl::ToUnixMillis(absl::Now());
  const auto produced = Produce(&admin.client, "t", BatchOf({"a", "b"}));
  CHECK(produced.log_append_time_ms >= before_ms);
  Consumer consumer = *admin.log.NewConsumer({.topics = {"t"}});
  ConsumerRecords records;
  REQUIRE(consumer.Poll(absl::Seconds(10), &records).ok());
  REQUIRE(records.size() == 2);
  CHECK(absl::ToUnixMillis(records[1].timestamp()) == produced.log_append_time_ms);
  const auto fetched = admin.client.Call<FetchResponse>(FetchFrom("t", 0, 0), 11);
  const std::string bytes = fetched.topics.at(0).partitions.at(0).records.Join();
  CHECK((bytes.at(22) & internal::kAppendTime) != 0);
}

TEST_CASE("Produce rejects records older than message.timestamp.before.max.ms", "[kafka]") {
  Administrator admin;
  const auto produce = [&] {
    return Produce(&admin.client, "t", BatchOf({"a"})).error_code;  // dated November 2023
  };
  CHECK(produce() == ErrorCode::kNone);
  CHECK(admin.ChangeTopic("message.timestamp.before.max.ms", "1000") == ErrorCode::kNone);
  CHECK(produce() == ErrorCode::kInvalidTimestamp);
}

}  // namespace eventlog::kafka
