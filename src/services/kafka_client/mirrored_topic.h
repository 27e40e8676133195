// Maps the topics of a log to topics in a cluster.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/log.h"
#include "kafka_client/kafka_cluster.h"

namespace eventlog::inline v1::kafka_client {

// Returns the name of the cluster topic in which this mirror stores its positions. The same name is
// used as the mirror's transactional ID.
std::string PositionsTopicName(std::string_view mirror);
NewTopic PositionsTopic(std::string_view mirror, int32_t replication_factor);
// Returns descriptions of the local topics that `names` currently selects. `names` may contain
// patterns, as in ConsumerOptions::topics.
absl::StatusOr<std::vector<TopicDescription>> TopicsOf(Log& log,
                                                       const std::vector<std::string>& names);
// Creates the cluster topic that mirrors this local topic, like CreateTopic. If the cluster's
// default size limit is too low for the largest possible record, it raises the topic's limit if it
// may.
absl::StatusOr<Configs> CreateTopicLike(const Client& client, const TopicDescription& local,
                                        int32_t replication_factor, bool only_check = false);

// The limits of a cluster topic on the records that it accepts and retains.
struct RemoteTopicLimits {
  int64_t max_message_bytes = std::numeric_limits<int64_t>::max();  // per batch
  absl::Duration max_ahead = absl::InfiniteDuration();  // how far timestamps may be in the future
  absl::Duration max_behind = absl::InfiniteDuration();
  absl::Duration retention = absl::InfiniteDuration();
};
// Extracts the limits from the configs of a cluster topic.
RemoteTopicLimits LimitsOf(const std::map<std::string, std::string>& configs);
// Fetches a topic's limits from the cluster. If the topic does not exist there yet, or the client
// may not describe it, returns the limits of the topic that CreateTopicLike defines.
absl::StatusOr<RemoteTopicLimits> FetchLimits(const Client& client, const TopicDescription& local);

// Returns a message for each problem that prevents mirroring this topic. Reads all records of the
// local topic, and creates nothing in the cluster. `remote_partitions` is the topic's partition
// count in the cluster, or 0 if it does not exist there.
absl::StatusOr<std::vector<std::string>> FindObstacles(const Client& client, Log& log,
                                                       const TopicDescription& local,
                                                       int32_t remote_partitions,
                                                       int32_t replication_factor);
// Returns a message for each pair of topic names that collide in Kafka, which treats '.' and '_' as
// the same character.
std::vector<std::string> FindCollisions(const std::vector<std::string>& topics);

}  // namespace eventlog::inline v1::kafka_client
