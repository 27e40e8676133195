#include "kafka_client/kafka_cluster.h"

#include <array>
#include <cstddef>
#include <memory>

#include "base/error.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "kafka_client/admin_request.h"

namespace eventlog::inline v1::kafka_client {
namespace {

absl::StatusOr<std::map<std::string, std::string>> DescribeConfigs(const Client& client,
                                                                   rd_kafka_ResourceType_t type,
                                                                   const std::string& name,
                                                                   bool only_set = false) {
  const std::unique_ptr<rd_kafka_ConfigResource_t, Destroyer<rd_kafka_ConfigResource_destroy>>
      resource(rd_kafka_ConfigResource_new(type, name.c_str()));
  const std::string call = fmt::format("describing the configs of {} in the cluster", name);
  EVENTLOG_ASSIGN_OR_RETURN(const Event event,
                            CallAdmin(client, RD_KAFKA_ADMIN_OP_DESCRIBECONFIGS, call, false,
                                      [&](const auto* options, auto* queue) {
                                        rd_kafka_ConfigResource_t* list = resource.get();
                                        rd_kafka_DescribeConfigs(client.get(), &list, 1, options,
                                                                 queue);
                                      }));
  std::size_t count = 0;
  const auto* const results = rd_kafka_DescribeConfigs_result_resources(
      rd_kafka_event_DescribeConfigs_result(event.get()), &count);
  EVENTLOG_RETURN_IF_ERROR(client.StatusOf(rd_kafka_ConfigResource_error(results[0]), call));
  const auto* const entries = rd_kafka_ConfigResource_configs(results[0], &count);
  std::map<std::string, std::string> configs;
  for (std::size_t i = 0; i < count; ++i) {
    const auto source = rd_kafka_ConfigEntry_source(entries[i]);
    if (only_set && source != RD_KAFKA_CONFIG_SOURCE_DYNAMIC_TOPIC_CONFIG) continue;
    const char* const value = rd_kafka_ConfigEntry_value(entries[i]);
    configs[rd_kafka_ConfigEntry_name(entries[i])] = value == nullptr ? "" : value;
  }
  return configs;
}

using Metadata = std::unique_ptr<const rd_kafka_metadata_t, Destroyer<rd_kafka_metadata_destroy>>;

absl::StatusOr<Metadata> GetMetadata(const Client& client) {
  const rd_kafka_metadata_t* metadata = nullptr;
  EVENTLOG_RETURN_IF_ERROR(client.StatusOf(
      rd_kafka_metadata(client.get(), /*all_topics=*/1, nullptr, &metadata, kRequestTimeoutMs),
      "listing the topics of the cluster"));
  return Metadata(metadata);
}

absl::Status Create(const Client& client, const NewTopic& topic, bool only_check) {
  std::array<char, 512> why = {};
  std::unique_ptr<rd_kafka_NewTopic_t, Destroyer<rd_kafka_NewTopic_destroy>> wanted(
      rd_kafka_NewTopic_new(topic.name.c_str(), topic.partitions, topic.replication_factor,
                            why.data(), why.size()));
  if (wanted == nullptr) return absl::InvalidArgumentError(why.data());
  for (const auto& [name, value] : topic.configs) {
    rd_kafka_NewTopic_set_config(wanted.get(), name.c_str(), value.c_str());
  }
  const std::string call = fmt::format("creating topic {} in the cluster", topic.name);
  EVENTLOG_ASSIGN_OR_RETURN(
      const Event event, CallAdmin(client, RD_KAFKA_ADMIN_OP_CREATETOPICS, call, only_check,
                                   [&](const auto* options, auto* queue) {
                                     rd_kafka_NewTopic_t* list = wanted.get();
                                     rd_kafka_CreateTopics(client.get(), &list, 1, options, queue);
                                   }));
  std::size_t count = 0;
  const auto* const results =
      rd_kafka_CreateTopics_result_topics(rd_kafka_event_CreateTopics_result(event.get()), &count);
  return ResultOf(client, results[0], call);
}

}  // namespace

absl::StatusOr<std::map<std::string, int32_t>> CountPartitions(const Client& client) {
  EVENTLOG_ASSIGN_OR_RETURN(const Metadata metadata, GetMetadata(client));
  std::map<std::string, int32_t> counts;
  for (int i = 0; i < metadata->topic_cnt; ++i) {
    counts[metadata->topics[i].topic] = metadata->topics[i].partition_cnt;
  }
  return counts;
}

absl::Status CheckPartitionsExist(const Client& client,
                                  absl::Span<const TopicPartition> partitions) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto counts, CountPartitions(client));
  for (const TopicPartition& partition : partitions) {
    const auto found = counts.find(partition.topic);
    if (found == counts.end() || partition.partition < 0 || partition.partition >= found->second) {
      return internal::MakeError(
          found == counts.end() ? ErrorReason::kUnknownTopic : ErrorReason::kUnknownPartition,
          fmt::format("partition {}-{} does not exist", partition.topic, partition.partition));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Configs> CreateTopic(const Client& client, NewTopic topic, bool only_check) {
  topic.configs.emplace_back("message.timestamp.type", "CreateTime");
  NewTopic any_time = topic;
  for (const char* const name :
       {"message.timestamp.before.max.ms", "message.timestamp.after.max.ms"}) {
    any_time.configs.emplace_back(name, "9223372036854775807");
  }
  const absl::Status created = Create(client, any_time, only_check);
  if (created.ok()) return any_time.configs;
  // Apache Kafka before 3.6 rejects these two configs, and does not limit timestamps this way.
  // Retry without them.
  if (!absl::IsInvalidArgument(created)) return created;
  EVENTLOG_RETURN_IF_ERROR(Create(client, topic, only_check));
  return topic.configs;
}

absl::Status AddPartitions(const Client& client, const std::string& topic, int32_t partitions) {
  const std::unique_ptr<rd_kafka_NewPartitions_t, Destroyer<rd_kafka_NewPartitions_destroy>> wanted(
      rd_kafka_NewPartitions_new(topic.c_str(), static_cast<std::size_t>(partitions), nullptr, 0));
  const std::string call = fmt::format("adding partitions to topic {} in the cluster", topic);
  EVENTLOG_ASSIGN_OR_RETURN(const Event event,
                            CallAdmin(client, RD_KAFKA_ADMIN_OP_CREATEPARTITIONS, call, false,
                                      [&](const auto* options, auto* queue) {
                                        rd_kafka_NewPartitions_t* list = wanted.get();
                                        rd_kafka_CreatePartitions(client.get(), &list, 1, options,
                                                                  queue);
                                      }));
  std::size_t count = 0;
  const auto* const results = rd_kafka_CreatePartitions_result_topics(
      rd_kafka_event_CreatePartitions_result(event.get()), &count);
  return ResultOf(client, results[0], call);
}

absl::StatusOr<std::map<std::string, std::string>> DescribeTopicConfigs(const Client& client,
                                                                        const std::string& topic,
                                                                        bool only_set) {
  return DescribeConfigs(client, RD_KAFKA_RESOURCE_TOPIC, topic, only_set);
}

absl::StatusOr<std::map<std::string, std::string>> DescribeBrokerConfigs(const Client& client) {
  EVENTLOG_ASSIGN_OR_RETURN(const Metadata metadata, GetMetadata(client));
  if (metadata->broker_cnt == 0) return absl::UnavailableError("the cluster has no broker");
  return DescribeConfigs(client, RD_KAFKA_RESOURCE_BROKER,
                         fmt::format("{}", metadata->brokers[0].id));
}

}  // namespace eventlog::inline v1::kafka_client
