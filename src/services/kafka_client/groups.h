// Implements the group operations of Log on a Kafka cluster, with the same errors as Log's methods.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "eventlog/log.h"
#include "kafka_client/admin_request.h"
#include "kafka_client/client.h"
#include "kafka_client/group_client.h"

namespace eventlog::inline v1::kafka_client {

// Converts offsets and their metadata to a librdkafka partition list.
PartitionList ListOf(absl::Span<const TopicPartitionOffset> offsets);

absl::StatusOr<std::vector<std::string>> ListRemoteGroups(const Client& client);
// Returns the committed offsets, sorted by topic and partition. Empty if the group has none.
absl::StatusOr<std::vector<TopicPartitionOffset>> RemoteCommittedOffsets(GroupClient* client,
                                                                         const std::string& group);
absl::StatusOr<GroupDescription> DescribeRemoteGroup(GroupClient* client, const std::string& group);
absl::Status AlterRemoteOffsets(GroupClient* client, const std::string& group,
                                absl::Span<const TopicPartitionOffset> offsets);
absl::Status DeleteRemoteGroup(GroupClient* client, const std::string& group);

// Rejects a negative offset or partition, as a local log does.
absl::Status CheckRemoteCommit(const TopicPartitionOffset& offset);
// Calls CheckPartitionsExist for the partitions of these offsets.
absl::Status CheckCommittedPartitionsExist(const Client& client,
                                           absl::Span<const TopicPartitionOffset> offsets);

}  // namespace eventlog::inline v1::kafka_client
