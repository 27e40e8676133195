// Topic, config and cluster tests that also run against Apache Kafka (see any_broker.h).
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "components/kafka/any_broker.h"
#include "kafka/protocol/cluster_messages.h"

namespace eventlog::kafka {
namespace {

using Topic = CreateTopicsRequest::Topic;

std::vector<CreateTopicsResponse::Topic> Create(AnyBroker* broker, std::vector<Topic> topics,
                                                bool validate_only = false) {
  const CreateTopicsRequest request = {std::move(topics), 10'000, validate_only};
  return broker->Call<CreateTopicsResponse>(request, 7).topics;
}

}  // namespace

TEST_CASE("CreateTopics with validate_only returns the topic's partition count and configs",
          "[kafka][as-kafka]") {
  AnyBroker broker;
  const auto answer = Create(&broker, {{"planned", 3, 1, {}, {{"retention.ms", "7000"}}}}, true);
  REQUIRE(answer.size() == 1);
  CHECK(answer[0].error_code == ErrorCode::kNone);
  CHECK(answer[0].num_partitions == 3);
  REQUIRE(answer[0].configs.has_value());
  CHECK(std::any_of(answer[0].configs->begin(), answer[0].configs->end(), [](const auto& config) {
    return config.name == "retention.ms" && config.value == "7000";
  }));
}

TEST_CASE("a topic listed twice in an admin request gets a single INVALID_REQUEST",
          "[kafka][as-kafka]") {
  AnyBroker broker;
  const Topic twice = {"twice", 1, 1};
  auto created = Create(&broker, {twice, twice, {"once", 1, 1}});
  REQUIRE(created.size() == 2);
  std::sort(created.begin(), created.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
  CHECK(created[0].error_code == ErrorCode::kNone);
  CHECK(created[1].error_code == ErrorCode::kInvalidRequest);
  const CreatePartitionsRequest grow = {{{"once", 2, {}}, {"once", 3, {}}}, 10'000, false};
  const auto grown = broker.Call<CreatePartitionsResponse>(grow, 3).results;
  REQUIRE(grown.size() == 1);
  CHECK(grown[0].error_code == ErrorCode::kInvalidRequest);
  const DeleteTopicsRequest remove = {{{"once", {}}, {"once", {}}}, {}, 10'000};
  const auto removed = broker.Call<DeleteTopicsResponse>(remove, 6).results;
  REQUIRE(removed.size() == 1);
  CHECK(removed[0].error_code == ErrorCode::kInvalidRequest);
}

TEST_CASE("CreateTopics rejects a replica assignment with gaps or with explicit partition counts",
          "[kafka][as-kafka]") {
  AnyBroker broker;
  const auto create = [&](int32_t partitions, int16_t replicas,
                          std::vector<CreateTopicsRequest::Assignment> assignments) {
    const Topic topic = {"assigned", partitions, replicas, std::move(assignments)};
    return Create(&broker, {topic}, /*validate_only=*/true).at(0).error_code;
  };
  CHECK(create(-1, -1, {{1, {1}}, {0, {1}}}) == ErrorCode::kNone);
  CHECK(create(1, -1, {{0, {1}}}) == ErrorCode::kInvalidRequest);
  CHECK(create(-1, 1, {{0, {1}}}) == ErrorCode::kInvalidRequest);
  CHECK(create(-1, -1, {{1, {1}}}) == ErrorCode::kInvalidReplicaAssignment);
  CHECK(create(-1, -1, {{0, {1}}, {2, {1}}}) == ErrorCode::kInvalidReplicaAssignment);
  CHECK(create(-1, -1, {{0, {1}}, {0, {1}}}) == ErrorCode::kInvalidReplicaAssignment);
  CHECK(create(-1, -1, {{0, {1}}, {1, {}}}) == ErrorCode::kInvalidReplicaAssignment);
}

TEST_CASE("the topic, broker and group configs of Kafka 4.4 are accepted", "[kafka][as-kafka]") {
  AnyBroker broker;
  const auto create = [&](const std::string& name, std::optional<std::string> value) {
    const Topic topic = {"configured", 1, 1, {}, {{name, std::move(value)}}};
    return Create(&broker, {topic}, /*validate_only=*/true).at(0).error_code;
  };
  for (const auto& [name, value] : {std::pair<std::string, std::string>("cleanup.policy", ""),
                                    {"max.decompressed.message.bytes", "1000"},
                                    {"remote.log.copy.disable", "true"},
                                    {"remote.log.delete.on.disable", "true"},
                                    {"remote.copy.lag.ms", "1"},
                                    {"remote.copy.lag.bytes", "1"},
                                    {"errors.deadletterqueue.group.enable", "true"}}) {
    CAPTURE(name);
    CHECK(create(name, value) == ErrorCode::kNone);
  }
  CHECK(create("retention.ms", std::nullopt) == ErrorCode::kInvalidConfig);
  CHECK(create("no.such", "1") == ErrorCode::kInvalidConfig);
  const auto change = [&](ResourceType type, const std::string& resource, const std::string& name,
                          std::optional<std::string> value) {
    using Operation = IncrementalAlterConfigsRequest::Operation;
    const Operation operation = value.has_value() ? Operation::kSet : Operation::kDelete;
    const IncrementalAlterConfigsRequest request = {
        {{type, resource, {{name, operation, std::move(value)}}}}, false};
    return broker.Call<AlterConfigsResponse>(request, 1).results.at(0).error_code;
  };
  // kafka-reassign-partitions deletes configs that were never set.
  CHECK(change(ResourceType::kBroker, "1", "no.such", std::nullopt) == ErrorCode::kNone);
  CHECK(change(ResourceType::kGroup, "g", "no.such", std::nullopt) == ErrorCode::kNone);
  CHECK(change(ResourceType::kBroker, "1", "leader.replication.throttled.rate", "1000") ==
        ErrorCode::kNone);
  const std::string reset = "share.auto.offset.reset";
  CHECK(change(ResourceType::kGroup, "g", reset, "by_duration:P1DT2H30M") == ErrorCode::kNone);
  CHECK(change(ResourceType::kGroup, "g", reset, "by_duration:1h") == ErrorCode::kInvalidConfig);
  const std::string locks = "share.partition.max.record.locks";
  CHECK(change(ResourceType::kGroup, "g", locks, "500") == ErrorCode::kNone);
  CHECK(change(ResourceType::kGroup, "g", locks, "99") == ErrorCode::kInvalidConfig);
}

TEST_CASE("DescribeConfigs returns config values exactly as they were set", "[kafka][as-kafka]") {
  AnyBroker broker;
  const std::vector<Config> configs = {
      {"cleanup.policy", "delete,compact"},  {"retention.ms", "9223372036854775807"},
      {"segment.ms", "9223372036854775807"}, {"retention.bytes", "0"},
      {"segment.bytes", "1048577"},          {"compression.type", "uncompressed"}};
  broker.CreateTopic("verbatim", 1, configs);
  using Source = DescribeConfigsResponse::Source;
  const auto describe = [&](const std::string& name) {
    DescribeConfigsRequest request;
    request.resources = {{ResourceType::kTopic, "verbatim", {{name}}}};
    request.include_synonyms = true;
    return broker.Call<DescribeConfigsResponse>(request, 4).results.at(0).configs.at(0);
  };
  const auto set = [&](const std::string& name, const std::string& value) {
    IncrementalAlterConfigsRequest request;
    request.resources = {{ResourceType::kTopic, "verbatim", {{name, {}, value}}}};
    const auto response = broker.Call<AlterConfigsResponse>(request, 1);
    CHECK(response.results.at(0).error_code == ErrorCode::kNone);
    Await([&] { return describe(name).value == value; });
  };
  for (const Config& config : configs) {
    CAPTURE(config.name);
    const auto found = describe(config.name);
    CHECK(found.value == config.value);
    REQUIRE_FALSE(found.synonyms.empty());
    CHECK(found.synonyms[0].name == config.name);
    CHECK(found.synonyms[0].source == Source::kTopic);
  }
  const auto policy = describe("cleanup.policy").synonyms;
  REQUIRE(policy.size() == 2);
  CHECK(policy[1].name == "log.cleanup.policy");
  CHECK(policy[1].value == "delete");
  CHECK(describe("delete.retention.ms").synonyms.at(0).name == "log.cleaner.delete.retention.ms");

  // A topic without the delete policy keeps its retention limits for later.
  set("retention.ms", "86400000");
  for (const std::string other : {"compact", ""}) {
    CAPTURE(other);
    set("cleanup.policy", other);
    CHECK(describe("retention.ms").value == "86400000");
    set("retention.bytes", "7000");
    set("cleanup.policy", "delete");
    CHECK(describe("retention.ms").value == "86400000");
    CHECK(describe("retention.bytes").value == "7000");
  }
}

TEST_CASE("DescribeConfigs with an empty key list returns all configs", "[kafka][as-kafka]") {
  AnyBroker broker;
  broker.CreateTopic("described");
  DescribeConfigsRequest request;
  request.resources = {{ResourceType::kTopic, "described", std::vector<std::string>()}};
  CHECK(broker.Call<DescribeConfigsResponse>(request, 4).results.at(0).configs.size() > 20);
  const auto metrics = broker.Call<ListConfigResourcesResponse>(ListConfigResourcesRequest(), 0);
  CHECK(metrics.config_resources.empty());  // version 0 lists client metrics resources
}

TEST_CASE("Metadata and DescribeCluster return authorized operations only on request",
          "[kafka][as-kafka]") {
  AnyBroker broker;
  broker.CreateTopic("allowed");
  constexpr int32_t kNotAsked = INT32_MIN;
  for (const bool asks : {true, false}) {
    MetadataRequest request;
    request.include_cluster_authorized_operations = asks;
    request.include_topic_authorized_operations = asks;
    const auto response = broker.Call<MetadataResponse>(request, 10);
    CHECK(response.cluster_authorized_operations == (asks ? 0b1'1111'1010'0000 : kNotAsked));
    CHECK(response.topics.at(0).topic_authorized_operations ==
          (asks ? 0b1101'1111'1000 : kNotAsked));
    const DescribeClusterRequest cluster = {asks, 1, false};
    CHECK(broker.Call<DescribeClusterResponse>(cluster, 1).cluster_authorized_operations ==
          (asks ? 0b1'1111'1010'0000 : kNotAsked));
  }
}

TEST_CASE("ApiVersions rejects a client that expects another cluster or broker",
          "[kafka][as-kafka]") {
  AnyBroker broker;
  const auto metadata = broker.Call<MetadataResponse>(MetadataRequest(), 9);
  const auto greet = [&](std::optional<std::string> cluster, int32_t node) {
    ApiVersionsRequest request = {"test", "1", std::move(cluster), node};
    return Client(broker.address()).Call<ApiVersionsResponse>(request, 5).error_code;
  };
  const int32_t node = metadata.brokers.at(0).node_id;
  CHECK(greet(metadata.cluster_id, node) == ErrorCode::kNone);
  CHECK(greet(std::nullopt, -1) == ErrorCode::kNone);
  CHECK(greet("another", node) == ErrorCode::kRebootstrapRequired);
  CHECK(greet(metadata.cluster_id, node + 1) == ErrorCode::kRebootstrapRequired);
  CHECK(greet(metadata.cluster_id, -1) == ErrorCode::kInvalidRequest);
  CHECK(greet(std::nullopt, node) == ErrorCode::kInvalidRequest);
  const DescribeClusterRequest controllers = {false, 2, false};
  CHECK(broker.Call<DescribeClusterResponse>(controllers, 1).error_code ==
        ErrorCode::kMismatchedEndpointType);
}

}  // namespace eventlog::kafka
