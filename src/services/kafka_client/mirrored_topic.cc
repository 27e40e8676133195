#include "kafka_client/mirrored_topic.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "kafka_client/produce.h"
#include "kafka_client/remote_retention.h"

namespace eventlog::inline v1::kafka_client {
namespace {

std::string_view PolicyName(CleanupPolicy policy) {
  switch (policy) {
    case CleanupPolicy::kCompact:
      return "compact";
    case CleanupPolicy::kCompactAndDelete:
      return "compact,delete";
    case CleanupPolicy::kDelete:
      break;
  }
  return "delete";
}

NewTopic TopicLike(const TopicDescription& local, int32_t replication_factor) {
  const TopicOptions& options = local.options;
  NewTopic topic = {.name = local.name,
                    .partitions = static_cast<int32_t>(local.partitions.size()),
                    .replication_factor = replication_factor};
  const absl::Duration retention = options.retention.value_or(absl::InfiniteDuration());
  const int64_t retention_ms =
      retention == absl::InfiniteDuration() ? -1 : absl::ToInt64Milliseconds(retention);
  topic.configs = {{"cleanup.policy", std::string(PolicyName(*options.cleanup_policy))},
                   {"retention.ms", fmt::format("{}", retention_ms)},
                   {"retention.bytes", fmt::format("{}", options.retention_bytes)}};
  // If the local topic is compressed, compress the cluster topic too. retention.bytes counts
  // compressed bytes, so the cluster would otherwise retain fewer records.
  if (options.compression_type == CompressionType::kLz4) {
    topic.configs.emplace_back("compression.type", "lz4");
  }
  if (options.cleanup_policy == CleanupPolicy::kDelete) return topic;
  for (const auto& config : options.configs) {
    const auto& [name, value] = config;
    const bool is_kafkas = name == "delete.retention.ms" || name == "min.compaction.lag.ms" ||
                           name == "max.compaction.lag.ms" || name == "min.cleanable.dirty.ratio";
    if (is_kafkas && value != "-1") topic.configs.push_back(config);
  }
  return topic;
}

int64_t NumberIn(const std::map<std::string, std::string>& configs, const std::string& name) {
  const auto found = configs.find(name);
  int64_t number = -1;
  const bool is_number = found != configs.end() && absl::SimpleAtoi(found->second, &number);
  return is_number && number >= 0 ? number : std::numeric_limits<int64_t>::max();
}

absl::Duration TimeIn(const std::map<std::string, std::string>& configs, const std::string& name) {
  const int64_t ms = NumberIn(configs, name);
  return ms == std::numeric_limits<int64_t>::max() ? absl::InfiniteDuration()
                                                   : absl::Milliseconds(ms);
}

// Scans the local topic for records that violate `limits`. Returns one message per violated limit,
// which describes the first such record.
absl::StatusOr<std::vector<std::string>> FindRejected(Log& log, const std::string& topic,
                                                      const RemoteTopicLimits& limits) {
  const absl::Time now = log.options().clock->Now();
  std::map<std::string_view, std::string> rejected;  // by the config that rejects the record
  const auto note = [&](std::string_view config, const RecordView& record, std::string_view what) {
    if (rejected.contains(config)) return;
    rejected[config] =
        fmt::format("{}-{} offset {} has {}, which violates the topic's {} in the cluster", topic,
                    record.partition(), record.offset(), what, config);
  };
  const auto inspect = [&](const RecordView& record) {
    const int64_t bytes = BatchBytesOf(record);
    if (bytes > limits.max_message_bytes) {
      note("max.message.bytes", record, fmt::format("about {} bytes", bytes));
    }
    const absl::Duration ahead = record.timestamp() - now;
    const auto date = [&] { return "the timestamp " + absl::FormatTime(record.timestamp()); };
    if (ahead > limits.max_ahead) note("message.timestamp.after.max.ms", record, date());
    if (-ahead > limits.max_behind) note("message.timestamp.before.max.ms", record, date());
    return false;
  };
  EVENTLOG_ASSIGN_OR_RETURN(auto reader,
                            log.NewConsumer({.topics = {topic},
                                             .until = OffsetSpec::Latest(),
                                             .auto_offset_reset = AutoOffsetReset::kEarliest,
                                             .filter = inspect}));
  ConsumerRecords records;
  do EVENTLOG_RETURN_IF_ERROR(reader.Poll(absl::ZeroDuration(), &records));
  while (!records.caught_up());
  std::vector<std::string> texts;
  texts.reserve(rejected.size());
  for (auto& [config, text] : rejected) texts.push_back(std::move(text));
  return texts;
}

// Returns a message for each config of the cluster topic that would make the cluster delete records
// that the local topic keeps.
std::vector<std::string> CompareConfigs(const TopicDescription& local,
                                        const std::map<std::string, std::string>& remote) {
  std::vector<std::string> obstacles;
  const auto differs = [&](std::string_view name, std::string_view wanted) {
    const auto found = remote.find(std::string(name));
    if (found == remote.end() || found->second == wanted) return;
    obstacles.push_back(fmt::format("topic {} has {}={} in the cluster, but needs {}", local.name,
                                    name, found->second, wanted));
  };
  differs("cleanup.policy", PolicyName(*local.options.cleanup_policy));
  differs("message.timestamp.type", "CreateTime");
  const NewTopic wanted = TopicLike(local, -1);
  const std::map<std::string, std::string> configs(wanted.configs.begin(), wanted.configs.end());
  if (*local.options.cleanup_policy == CleanupPolicy::kCompact) return obstacles;
  for (const std::string name : {"retention.ms", "retention.bytes"}) {
    if (NumberIn(remote, name) < NumberIn(configs, name)) differs(name, configs.at(name));
  }
  return obstacles;
}

}  // namespace

std::string PositionsTopicName(std::string_view mirror) {
  return fmt::format("eventlog-mirror-{}", mirror);
}

NewTopic PositionsTopic(std::string_view mirror, int32_t replication_factor) {
  return {.name = PositionsTopicName(mirror),
          .replication_factor = replication_factor,
          .configs = {{"cleanup.policy", "compact"}}};
}

absl::StatusOr<Configs> CreateTopicLike(const Client& client, const TopicDescription& local,
                                        int32_t replication_factor, bool only_check) {
  const NewTopic topic = TopicLike(local, replication_factor);
  // Not this log's max_record_bytes, because another open of it may have had a higher one.
  constexpr int64_t kMaxRecordBytes = 64 << 20;
  const int64_t largest = BatchBytesOf({}) + kMaxRecordBytes;
  const auto broker = DescribeBrokerConfigs(client);
  if (broker.ok() && NumberIn(*broker, "message.max.bytes") < largest) {
    NewTopic large = topic;
    large.configs.emplace_back("max.message.bytes", std::to_string(largest));
    absl::StatusOr<Configs> created = CreateTopic(client, std::move(large), only_check);
    if (!absl::IsInvalidArgument(created.status())) return created;
  }
  return CreateTopic(client, topic, only_check);
}

absl::StatusOr<std::vector<TopicDescription>> TopicsOf(Log& log,
                                                       const std::vector<std::string>& names) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto reader, log.NewConsumer({.topics = names}));
  std::vector<TopicDescription> topics;
  for (const TopicPartition& partition : reader.Assignment()) {
    if (partition.partition != 0) continue;
    EVENTLOG_ASSIGN_OR_RETURN(topics.emplace_back(), log.DescribeTopic(partition.topic));
  }
  return topics;
}

RemoteTopicLimits LimitsOf(const std::map<std::string, std::string>& configs) {
  // Before 4.0, Apache Kafka also has this config, which limits both past and future timestamps.
  const absl::Duration most = TimeIn(configs, "message.timestamp.difference.max.ms");
  const auto policy = configs.find("cleanup.policy");
  const bool expires = policy == configs.end() || policy->second != "compact";
  return {.max_message_bytes = NumberIn(configs, "max.message.bytes"),
          .max_ahead = std::min(most, TimeIn(configs, "message.timestamp.after.max.ms")),
          .max_behind = std::min(most, TimeIn(configs, "message.timestamp.before.max.ms")),
          .retention = expires ? TimeIn(configs, "retention.ms") : absl::InfiniteDuration()};
}

absl::StatusOr<RemoteTopicLimits> FetchLimits(const Client& client, const TopicDescription& local) {
  const auto remote = DescribeTopicConfigs(client, local.name);
  if (remote.ok()) return LimitsOf(*remote);
  if (!absl::IsPermissionDenied(remote.status()) && !absl::IsNotFound(remote.status())) {
    return remote.status();
  }
  const NewTopic like = TopicLike(local, -1);
  return LimitsOf({like.configs.begin(), like.configs.end()});
}

std::vector<std::string> FindCollisions(const std::vector<std::string>& topics) {
  std::map<std::string, std::string> first;
  std::vector<std::string> collisions;
  for (const std::string& topic : topics) {
    std::string unified = topic;
    std::replace(unified.begin(), unified.end(), '.', '_');
    const auto [other, is_new] = first.emplace(std::move(unified), topic);
    if (is_new) continue;
    collisions.push_back(
        fmt::format("the topic names {} and {} collide in the cluster, because Kafka treats '.' "
                    "and '_' as the same",
                    other->second, topic));
  }
  return collisions;
}

absl::StatusOr<std::vector<std::string>> FindObstacles(const Client& client, Log& log,
                                                       const TopicDescription& local,
                                                       int32_t remote_partitions,
                                                       int32_t replication_factor) {
  std::vector<std::string> obstacles;
  std::map<std::string, std::string> configs;
  if (remote_partitions == 0) {
    const auto creates = CreateTopicLike(client, local, replication_factor, /*only_check=*/true);
    if (absl::IsUnavailable(creates.status())) return creates.status();
    if (!creates.ok()) return std::vector<std::string>{std::string(creates.status().message())};
    EVENTLOG_ASSIGN_OR_RETURN(auto broker, DescribeBrokerConfigs(client));
    configs["max.message.bytes"] = broker["message.max.bytes"];
    for (const std::string name :
         {"message.timestamp.after.max.ms", "message.timestamp.before.max.ms"}) {
      configs[name] = broker["log." + name];
    }
    for (const auto& [name, value] : *creates) configs[name] = value;
  } else {
    const auto partitions = static_cast<int32_t>(local.partitions.size());
    if (remote_partitions != partitions) {
      obstacles.push_back(
          fmt::format("topic {} has {} partitions in the cluster, but {} in the log", local.name,
                      remote_partitions, partitions));
    }
    EVENTLOG_ASSIGN_OR_RETURN(configs, DescribeTopicConfigs(client, local.name));
    for (std::string& obstacle : CompareConfigs(local, configs)) {
      obstacles.push_back(std::move(obstacle));
    }
  }
  const RemoteTopicLimits limits = LimitsOf(configs);
  EVENTLOG_ASSIGN_OR_RETURN(const auto rejected, FindRejected(log, local.name, limits));
  obstacles.insert(obstacles.end(), rejected.begin(), rejected.end());
  EVENTLOG_ASSIGN_OR_RETURN(std::string deleted,
                            FindRemoteDeletion(log, local.name, limits.retention));
  if (!deleted.empty()) obstacles.push_back(std::move(deleted));
  return obstacles;
}

}  // namespace eventlog::inline v1::kafka_client
