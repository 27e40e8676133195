// Implements the topic operations of Log and Topic on a Kafka cluster, with the same errors as
// their methods.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "catalog/topic_config.h"
#include "eventlog/log.h"
#include "eventlog/options.h"
#include "eventlog/record.h"
#include "eventlog/topic.h"
#include "kafka_client/client.h"

namespace eventlog::inline v1::kafka_client {

// The configuration of a topic in the cluster.
struct RemoteTopic {
  internal::TopicConfig config = {};  // settings that Kafka lacks have eventlog's defaults
  int64_t max_message_bytes = 0;      // per batch
};

// Creates the topic if it does not exist. With `must_be_new`, fails if it exists.
absl::StatusOr<RemoteTopic> OpenRemoteTopic(const Client& client, const std::string& name,
                                            const TopicOptions& options, bool must_be_new);
// Fails with NotFound (kUnknownTopic) if the topic does not exist.
absl::StatusOr<RemoteTopic> DescribeRemoteTopic(const Client& client, const std::string& name);
absl::Status AlterRemoteTopic(const Client& client, const std::string& name,
                              const TopicOptions& options, const AlterTopicOptions& how);
absl::Status DeleteRemoteTopic(const Client& client, const std::string& name);
absl::Status DeleteRemoteRecords(const Client& client, const TopicPartition& partition,
                                 int64_t offset);

// Returns the range of offsets that consumers can read now. It excludes open transactions, because
// consumers read only committed records.
absl::StatusOr<Watermarks> WatermarksOf(const Client& client, const TopicPartition& partition);
// Returns the offset that `spec` currently refers to. `spec` must not be Committed.
absl::StatusOr<int64_t> Resolve(const Client& client, const TopicPartition& partition,
                                const OffsetSpec& spec);

}  // namespace eventlog::inline v1::kafka_client
