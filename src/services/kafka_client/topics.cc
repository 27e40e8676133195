#include "kafka_client/topics.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/numbers.h"
#include "base/error.h"
#include "client/offset_spec.h"
#include "eventlog/clock.h"
#include "fmt/format.h"
#include "kafka_client/admin_request.h"
#include "kafka_client/kafka_cluster.h"
#include "kafka_client/retry.h"

namespace eventlog::inline v1::kafka_client {
namespace {

using internal::MakeError;
using internal::TopicConfig;

// The topic configs that eventlog and Kafka have in common. All other eventlog configs control
// local storage and do not apply to a cluster.
constexpr std::string_view kShared[] = {"cleanup.policy",           "retention.ms",
                                        "retention.bytes",          "delete.retention.ms",
                                        "min.compaction.lag.ms",    "max.compaction.lag.ms",
                                        "min.cleanable.dirty.ratio"};

bool IsShared(std::string_view name) {
  return std::find(std::begin(kShared), std::end(kShared), name) != std::end(kShared);
}

absl::Status UnknownTopic(std::string_view name) {
  return MakeError(ErrorReason::kUnknownTopic, fmt::format("there is no topic {}", name));
}

absl::Status CheckKafkaSupports(const TopicOptions& options) {
  EVENTLOG_ASSIGN_OR_RETURN(const TopicConfig config, internal::ConfigFromOptions(options));
  if (config.managed) {
    return absl::UnimplementedError(
        "an event store needs a local log: Kafka has no conditional appends and no indexes");
  }
  if (config.key_index) {
    return absl::UnimplementedError("key_index: Kafka does not index keys");
  }
  if (!config.retain_for_groups.empty()) {
    return absl::UnimplementedError(
        "retain_for_groups: Kafka cannot retain records until a group has read them");
  }
  return absl::OkStatus();
}

// Returns the configs listed in kShared, by their Kafka names. Omits an unlimited
// max.compaction.lag.ms, because Kafka does not accept -1 for it.
Configs SharedConfigs(const TopicConfig& config) {
  Configs configs;
  for (auto& [name, value] : internal::ToConfigPairs(config)) {
    if (!IsShared(name) || (name == "max.compaction.lag.ms" && value == "-1")) continue;
    configs.emplace_back(std::move(name), std::move(value));
  }
  return configs;
}

// Returns a copy of `config` in which the configs listed in kShared have the cluster's values.
absl::StatusOr<TopicConfig> WithRemoteConfigs(const TopicConfig& config,
                                              const std::map<std::string, std::string>& remote) {
  internal::ConfigPairs pairs = internal::ToConfigPairs(config);
  std::erase_if(pairs, [](const auto& pair) { return IsShared(pair.first); });
  const auto policy = remote.find("cleanup.policy");
  const bool expires = policy == remote.end() || policy->second != "compact";
  for (const auto& [name, value] : remote) {
    const bool is_unlimited = name == "max.compaction.lag.ms" && value == "9223372036854775807";
    if (!IsShared(name) || is_unlimited || (!expires && name.starts_with("retention."))) continue;
    pairs.emplace_back(name, value == "delete,compact" ? "compact,delete" : value);
  }
  return internal::FromConfigPairs(config.partitions, pairs);
}

// Sets `configs` on a topic. Kafka's AlterConfigs replaces all configs of the topic, so the request
// must also include the existing ones.
absl::Status SetConfigs(const Client& client, const std::string& name, const Configs& configs) {
  EVENTLOG_ASSIGN_OR_RETURN(auto all, DescribeTopicConfigs(client, name, /*only_set=*/true));
  all.erase("max.compaction.lag.ms");  // `configs` omits it if it is unlimited
  for (const auto& [key, value] : configs) all[key] = value;
  const Owned<rd_kafka_ConfigResource_t, rd_kafka_ConfigResource_destroy> resource(
      rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, name.c_str()));
  for (const auto& [key, value] : all) {
    rd_kafka_ConfigResource_set_config(resource.get(), key.c_str(), value.c_str());
  }
  const std::string call = fmt::format("changing topic {} in the cluster", name);
  EVENTLOG_ASSIGN_OR_RETURN(
      const Event event, CallAdmin(client, RD_KAFKA_ADMIN_OP_ALTERCONFIGS, call, false,
                                   [&](const auto* options, auto* queue) {
                                     rd_kafka_ConfigResource_t* list = resource.get();
                                     rd_kafka_AlterConfigs(client.get(), &list, 1, options, queue);
                                   }));
  std::size_t count = 0;
  const auto* const results = rd_kafka_AlterConfigs_result_resources(
      rd_kafka_event_AlterConfigs_result(event.get()), &count);
  return client.StatusOf(rd_kafka_ConfigResource_error(results[0]), call);
}

// Describes a topic in the cluster. Configs that are not listed in kShared are taken from `base`.
absl::StatusOr<RemoteTopic> DescribeOnce(const Client& client, const std::string& name,
                                         TopicConfig base) {
  const Owned<rd_kafka_topic_t, rd_kafka_topic_destroy> topic(
      rd_kafka_topic_new(client.get(), name.c_str(), nullptr));
  const rd_kafka_metadata_t* answer = nullptr;
  const std::string call = fmt::format("describing topic {} in the cluster", name);
  EVENTLOG_RETURN_IF_ERROR(client.StatusOf(
      rd_kafka_metadata(client.get(), /*all_topics=*/0, topic.get(), &answer, kRequestTimeoutMs),
      call));
  const Owned<const rd_kafka_metadata_t, rd_kafka_metadata_destroy> metadata(answer);
  if (metadata->topic_cnt == 0) return UnknownTopic(name);
  const absl::Status found = client.StatusOf(metadata->topics[0].err, call);
  if (absl::IsNotFound(found)) return UnknownTopic(name);
  EVENTLOG_RETURN_IF_ERROR(found);
  base.partitions = metadata->topics[0].partition_cnt;
  EVENTLOG_ASSIGN_OR_RETURN(const auto configs, DescribeTopicConfigs(client, name));
  RemoteTopic remote;
  EVENTLOG_ASSIGN_OR_RETURN(remote.config, WithRemoteConfigs(base, configs));
  const auto largest = configs.find("max.message.bytes");
  if (largest == configs.end() || !absl::SimpleAtoi(largest->second, &remote.max_message_bytes)) {
    remote.max_message_bytes = int64_t{1} << 30;  // leave the size check to the cluster
  }
  return remote;
}

absl::StatusOr<RemoteTopic> Describe(const Client& client, const std::string& name,
                                     const TopicConfig& base) {
  return Retry(client, [&] { return DescribeOnce(client, name, base); });
}

// Waits while `is_stale` returns true. Kafka's controller acknowledges a change before the brokers
// have applied it, so the next call could otherwise see the old topic, and undo the change. A
// timeout is not an error, because the change has been made.
void AwaitChange(const Client& client, absl::FunctionRef<bool()> is_stale) {
  const auto check = [&] { return is_stale() ? absl::UnavailableError("") : absl::OkStatus(); };
  Retry(client, check).IgnoreError();
}

absl::Status DeleteRecordsOnce(const Client& client, const TopicPartition& partition,
                               int64_t offset) {
  const PartitionList list(rd_kafka_topic_partition_list_new(1));
  rd_kafka_topic_partition_list_add(list.get(), partition.topic.c_str(), partition.partition)
      ->offset = offset;
  const Owned<rd_kafka_DeleteRecords_t, rd_kafka_DeleteRecords_destroy> unwanted(
      rd_kafka_DeleteRecords_new(list.get()));
  const std::string call =
      fmt::format("deleting records of {}-{}", partition.topic, partition.partition);
  EVENTLOG_ASSIGN_OR_RETURN(
      const Event event, CallAdmin(client, RD_KAFKA_ADMIN_OP_DELETERECORDS, call, false,
                                   [&](const auto* options, auto* queue) {
                                     rd_kafka_DeleteRecords_t* one = unwanted.get();
                                     rd_kafka_DeleteRecords(client.get(), &one, 1, options, queue);
                                   }));
  const auto* const results =
      rd_kafka_DeleteRecords_result_offsets(rd_kafka_event_DeleteRecords_result(event.get()));
  return client.StatusOf(results->elems[0].err, call);
}

// Returns the offset of the first record at or after `timestamp`, or a negative number if there is
// none. RD_KAFKA_OFFSET_BEGINNING and RD_KAFKA_OFFSET_END select the watermarks.
absl::StatusOr<int64_t> ListOffset(const Client& client, const TopicPartition& partition,
                                   int64_t timestamp, std::string_view call) {
  return Retry(client, [&]() -> absl::StatusOr<int64_t> {
    const PartitionList list(rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_t* const asked =
        rd_kafka_topic_partition_list_add(list.get(), partition.topic.c_str(), partition.partition);
    asked->offset = timestamp;
    EVENTLOG_RETURN_IF_ERROR(client.StatusOf(
        rd_kafka_offsets_for_times(client.get(), list.get(), kRequestTimeoutMs), call));
    EVENTLOG_RETURN_IF_ERROR(client.StatusOf(asked->err, call));
    return asked->offset;
  });
}

}  // namespace

absl::StatusOr<RemoteTopic> DescribeRemoteTopic(const Client& client, const std::string& name) {
  return Describe(client, name, TopicConfig());
}

absl::StatusOr<RemoteTopic> OpenRemoteTopic(const Client& client, const std::string& name,
                                            const TopicOptions& options, bool must_be_new) {
  EVENTLOG_RETURN_IF_ERROR(CheckKafkaSupports(options));
  EVENTLOG_ASSIGN_OR_RETURN(const TopicConfig asked, internal::ConfigFromOptions(options));
  const absl::Duration deadline =
      Clock::System()->Monotonic() + absl::Milliseconds(kRequestTimeoutMs);
  while (true) {
    absl::StatusOr<RemoteTopic> remote = Describe(client, name, asked);
    if (remote.ok() && must_be_new) {
      return MakeError(ErrorReason::kTopicExists, fmt::format("topic {} already exists", name));
    }
    if (remote.ok()) {
      EVENTLOG_RETURN_IF_ERROR(internal::Annotate(CheckCompatible(remote->config, options),
                                                  "existing topic " + std::string(name)));
    }
    if (!absl::IsNotFound(remote.status())) return remote;
    const absl::Status created =
        CreateTopic(client,
                    {name, asked.partitions, /*replication_factor=*/-1, SharedConfigs(asked)})
            .status();
    // The topic exists, but the broker that answered Describe does not know it yet. Wait and retry.
    if (absl::IsAlreadyExists(created) && Clock::System()->Monotonic() < deadline) {
      rd_kafka_poll(client.get(), kPollIntervalMs);
      continue;
    }
    EVENTLOG_RETURN_IF_ERROR(created);
    must_be_new = false;
  }
}

absl::Status AlterRemoteTopic(const Client& client, const std::string& name,
                              const TopicOptions& options, const AlterTopicOptions& how) {
  EVENTLOG_RETURN_IF_ERROR(CheckKafkaSupports(options));
  EVENTLOG_ASSIGN_OR_RETURN(const RemoteTopic remote, DescribeRemoteTopic(client, name));
  EVENTLOG_ASSIGN_OR_RETURN(const TopicConfig altered,
                            internal::AlteredConfig(remote.config, options));
  const absl::Status stay = internal::CheckKeysStay(remote.config, altered);
  for (int32_t i = 0; !how.force && !stay.ok() && i < remote.config.partitions; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks ends, WatermarksOf(client, {name, i}));
    if (ends.high_watermark > ends.log_start_offset)
      return internal::Annotate(stay, "topic " + name);
  }
  if (altered.partitions != remote.config.partitions) {
    EVENTLOG_RETURN_IF_ERROR(AddPartitions(client, name, altered.partitions));
    AwaitChange(client, [&] {
      const auto now = DescribeRemoteTopic(client, name);
      return now.ok() && now->config.partitions < altered.partitions;
    });
  }
  const Configs configs = SharedConfigs(altered);
  const Configs before = SharedConfigs(remote.config);
  if (configs == before) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(SetConfigs(client, name, configs));
  AwaitChange(client, [&] {
    const auto now = DescribeRemoteTopic(client, name);
    return now.ok() && SharedConfigs(now->config) == before;
  });
  return absl::OkStatus();
}

absl::Status DeleteRemoteTopic(const Client& client, const std::string& name) {
  const Owned<rd_kafka_DeleteTopic_t, rd_kafka_DeleteTopic_destroy> unwanted(
      rd_kafka_DeleteTopic_new(name.c_str()));
  const std::string call = fmt::format("deleting topic {} in the cluster", name);
  EVENTLOG_ASSIGN_OR_RETURN(
      const Event event, CallAdmin(client, RD_KAFKA_ADMIN_OP_DELETETOPICS, call, false,
                                   [&](const auto* options, auto* queue) {
                                     rd_kafka_DeleteTopic_t* list = unwanted.get();
                                     rd_kafka_DeleteTopics(client.get(), &list, 1, options, queue);
                                   }));
  std::size_t count = 0;
  const auto* const results =
      rd_kafka_DeleteTopics_result_topics(rd_kafka_event_DeleteTopics_result(event.get()), &count);
  const absl::Status deleted = ResultOf(client, results[0], call);
  EVENTLOG_RETURN_IF_ERROR(absl::IsNotFound(deleted) ? UnknownTopic(name) : deleted);
  AwaitChange(client, [&] {
    const auto counts = CountPartitions(client);
    return counts.ok() && counts->contains(name);
  });
  return absl::OkStatus();
}

absl::Status DeleteRemoteRecords(const Client& client, const TopicPartition& partition,
                                 int64_t offset) {
  EVENTLOG_RETURN_IF_ERROR(Resolve(client, partition, OffsetSpec::At(offset)).status());
  return Retry(client, [&] { return DeleteRecordsOnce(client, partition, offset); });
}

absl::StatusOr<Watermarks> WatermarksOf(const Client& client, const TopicPartition& partition) {
  const std::string call = fmt::format("fetching the watermarks of {}-{} from the cluster",
                                       partition.topic, partition.partition);
  // rd_kafka_query_watermark_offsets is not used: if only one of its two requests fails, it can
  // report an empty partition instead of the error.
  Watermarks found;
  EVENTLOG_ASSIGN_OR_RETURN(found.log_start_offset,
                            ListOffset(client, partition, RD_KAFKA_OFFSET_BEGINNING, call));
  EVENTLOG_ASSIGN_OR_RETURN(found.high_watermark,
                            ListOffset(client, partition, RD_KAFKA_OFFSET_END, call));
  found.last_stable_offset = found.high_watermark;
  found.log_end_offset = found.high_watermark;
  return found;
}

absl::StatusOr<int64_t> Resolve(const Client& client, const TopicPartition& partition,
                                const OffsetSpec& spec) {
  using Kind = internal::OffsetSpecAccess::Kind;
  const int64_t value = internal::OffsetSpecAccess::value(spec);
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks now, WatermarksOf(client, partition));
  switch (internal::OffsetSpecAccess::kind(spec)) {
    case Kind::kEarliest:
      return now.log_start_offset;
    case Kind::kLast:
      return std::max(now.log_start_offset, now.high_watermark - value);
    case Kind::kAt: {
      if (value >= now.log_start_offset && value <= now.high_watermark) return value;
      const bool is_below = value < now.log_start_offset;
      return internal::WithActualOffset(
          MakeError(is_below ? ErrorReason::kBelowLogStart : ErrorReason::kBeyondHighWatermark,
                    fmt::format("{}-{}: offset {} is not between the log start offset {} and the "
                                "high watermark {}",
                                partition.topic, partition.partition, value, now.log_start_offset,
                                now.high_watermark)),
          is_below ? now.log_start_offset : now.high_watermark);
    }
    case Kind::kForTimestamp: {
      const std::string call = fmt::format("looking up a timestamp in {}-{} in the cluster",
                                           partition.topic, partition.partition);
      EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, ListOffset(client, partition, value, call));
      return offset >= 0 ? offset : now.high_watermark;
    }
    case Kind::kLatest:
    case Kind::kCommitted:
      break;
  }
  return now.high_watermark;
}

}  // namespace eventlog::inline v1::kafka_client
