// Admin requests for the topics and configs of a cluster. Every call blocks for up to a few
// seconds. Errors as in error_codes.h.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "eventlog/record.h"
#include "kafka_client/client.h"

namespace eventlog::inline v1::kafka_client {

// Returns the partition count of each topic that the client is authorized to see.
absl::StatusOr<std::map<std::string, int32_t>> CountPartitions(const Client& client);
// Fails with kUnknownTopic or kUnknownPartition, for which Kafka's responses have only one code.
absl::Status CheckPartitionsExist(const Client& client,
                                  absl::Span<const TopicPartition> partitions);

struct NewTopic {
  std::string name = {};
  int32_t partitions = 1;
  int32_t replication_factor = -1;  // −1: the cluster's default
  Configs configs = {};             // by Kafka's names
};
// Creates a topic and returns all configs that were set on it. If the cluster supports it, the
// topic is configured to accept any timestamp, like a local topic. With `only_check`, only
// validates the request. Fails with AlreadyExists, or with InvalidArgument if the cluster rejects
// the name, the partition count, the replication factor or a config.
absl::StatusOr<Configs> CreateTopic(const Client& client, NewTopic topic, bool only_check = false);
// Increases the topic's partition count to `partitions`.
absl::Status AddPartitions(const Client& client, const std::string& topic, int32_t partitions);
// Returns the configs of a topic. With `only_set`, omits the configs that the topic inherits from
// the cluster.
absl::StatusOr<std::map<std::string, std::string>> DescribeTopicConfigs(const Client& client,
                                                                        const std::string& topic,
                                                                        bool only_set = false);
// Returns the configs of an arbitrary broker.
absl::StatusOr<std::map<std::string, std::string>> DescribeBrokerConfigs(const Client& client);

}  // namespace eventlog::inline v1::kafka_client
