#include "kafka/topics/known_configs.h"

#include <re2/re2.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "base/text.h"
#include "catalog/topic_config.h"

namespace eventlog::inline v1::kafka {
namespace {

using Type = KnownConfig::Type;
using Use = KnownConfig::Use;

constexpr std::string_view kNever = "9223372036854775807";

constexpr KnownConfig kTopicConfigs[] = {
    {"cleanup.policy", Type::kList, "delete", Use::kLog},
    {"compression.gzip.level", Type::kInt, "-1"},
    {"compression.lz4.level", Type::kInt, "9"},
    {"compression.type", Type::kString, "producer", Use::kLog,
     "producer,uncompressed,none,gzip,snappy,lz4,zstd"},
    {"compression.zstd.level", Type::kInt, "3"},
    {"delete.retention.ms", Type::kLong, "86400000", Use::kLog},
    {"errors.deadletterqueue.group.enable", Type::kBoolean, "false"},
    {"file.delete.delay.ms", Type::kLong, "60000"},
    {"flush.messages", Type::kLong, kNever},
    {"flush.ms", Type::kLong, kNever},
    {"follower.replication.throttled.replicas", Type::kList, ""},
    {"index.interval.bytes", Type::kInt, "4096"},
    {"leader.replication.throttled.replicas", Type::kList, ""},
    {"local.retention.bytes", Type::kLong, "-2"},
    {"local.retention.ms", Type::kLong, "-2"},
    {"max.compaction.lag.ms", Type::kLong, kNever, Use::kLog},
    {"max.decompressed.message.bytes", Type::kInt, "2147483639", Use::kKept, {}, 0},
    {"max.message.bytes", Type::kInt, "1048588", Use::kKept, {}, 0},
    {"message.timestamp.after.max.ms", Type::kLong, "3600000"},
    {"message.timestamp.before.max.ms", Type::kLong, kNever},
    {"message.timestamp.type", Type::kString, "CreateTime", Use::kKept, "CreateTime,LogAppendTime"},
    {"min.cleanable.dirty.ratio", Type::kDouble, "0.5", Use::kLog},
    {"min.compaction.lag.ms", Type::kLong, "0", Use::kLog},
    {"min.insync.replicas", Type::kInt, "1", Use::kKept, {}, 1},
    {"preallocate", Type::kBoolean, "false"},
    {"remote.copy.lag.bytes", Type::kLong, "-1", Use::kKept, {}, -1},
    {"remote.copy.lag.ms", Type::kLong, "0", Use::kKept, {}, -1},
    {"remote.log.copy.disable", Type::kBoolean, "false"},
    {"remote.log.delete.on.disable", Type::kBoolean, "false"},
    {"remote.storage.enable", Type::kBoolean, "false"},
    {"retention.bytes", Type::kLong, "-1", Use::kLog},
    {"retention.ms", Type::kLong, "-1", Use::kLog},
    {"segment.bytes", Type::kInt, "", Use::kLog},
    {"segment.index.bytes", Type::kInt, "10485760"},
    {"segment.jitter.ms", Type::kLong, "0"},
    {"segment.ms", Type::kLong, "", Use::kLog},
    {"unclean.leader.election.enable", Type::kBoolean, "false"},
};

// Pairs of a topic config and the corresponding broker config.
constexpr std::pair<std::string_view, std::string_view> kBrokerNames[] = {
    {"cleanup.policy", "log.cleanup.policy"},
    {"compression.gzip.level", "compression.gzip.level"},
    {"compression.lz4.level", "compression.lz4.level"},
    {"compression.type", "compression.type"},
    {"compression.zstd.level", "compression.zstd.level"},
    {"delete.retention.ms", "log.cleaner.delete.retention.ms"},
    {"file.delete.delay.ms", "log.segment.delete.delay.ms"},
    {"flush.messages", "log.flush.interval.messages"},
    {"index.interval.bytes", "log.index.interval.bytes"},
    {"local.retention.bytes", "log.local.retention.bytes"},
    {"local.retention.ms", "log.local.retention.ms"},
    {"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"},
    {"max.decompressed.message.bytes", "max.decompressed.message.bytes"},
    {"max.message.bytes", "message.max.bytes"},
    {"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"},
    {"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms"},
    {"message.timestamp.type", "log.message.timestamp.type"},
    {"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio"},
    {"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"},
    {"min.insync.replicas", "min.insync.replicas"},
    {"preallocate", "log.preallocate"},
    {"remote.copy.lag.bytes", "log.remote.copy.lag.bytes"},
    {"remote.copy.lag.ms", "log.remote.copy.lag.ms"},
    {"retention.bytes", "log.retention.bytes"},
    {"segment.bytes", "log.segment.bytes"},
    {"segment.index.bytes", "log.index.size.max.bytes"},
    {"unclean.leader.election.enable", "unclean.leader.election.enable"},
};

constexpr KnownConfig kBrokerConfigs[] = {
    {"advertised.listeners", Type::kString, "", Use::kFixed},
    {"auto.create.topics.enable", Type::kBoolean, "true", Use::kFixed},
    {"broker.id", Type::kInt, "1", Use::kFixed},
    {"compression.type", Type::kString, "producer", Use::kFixed},
    {"default.replication.factor", Type::kInt, "1", Use::kFixed, {}, 1},
    {"delete.topic.enable", Type::kBoolean, "true", Use::kFixed},
    {"follower.replication.throttled.rate", Type::kLong, kNever},
    {"group.initial.rebalance.delay.ms", Type::kInt, "0", Use::kFixed, {}, 0},
    {"group.max.session.timeout.ms", Type::kInt, "1800000", Use::kFixed, {}, 1},
    {"group.min.session.timeout.ms", Type::kInt, "1", Use::kFixed, {}, 0},
    {"leader.replication.throttled.rate", Type::kLong, kNever},
    {"log.cleaner.threads", Type::kInt, "1"},
    {"log.cleanup.policy", Type::kList, "delete", Use::kFixed},
    {"log.retention.bytes", Type::kLong, "-1", Use::kFixed},
    {"log.retention.ms", Type::kLong, "-1", Use::kFixed},
    {"log.segment.bytes", Type::kInt, "67108864", Use::kFixed},
    {"message.max.bytes", Type::kInt, "1048588", Use::kFixed},
    {"min.insync.replicas", Type::kInt, "1", Use::kFixed},
    {"node.id", Type::kInt, "1", Use::kFixed},
    {"num.partitions", Type::kInt, "1", Use::kFixed, {}, 1, internal::kMaxPartitions},
    {"offset.metadata.max.bytes", Type::kInt, "4096", Use::kFixed, {}, 0},
    {"offsets.retention.minutes", Type::kInt, "2147483647", Use::kFixed, {}, 1},
    {"offsets.topic.replication.factor", Type::kInt, "1", Use::kFixed},
    {"replica.alter.log.dirs.io.max.bytes.per.second", Type::kLong, kNever},
    {"sasl.kerberos.min.time.before.relogin", Type::kLong, "60000"},
    {"transaction.max.timeout.ms", Type::kInt, "900000", Use::kFixed, {}, 1},
    {"transactional.id.expiration.ms", Type::kInt, "604800000", Use::kFixed, {}, 1},
};

constexpr KnownConfig kGroupConfigs[] = {
    {kHeartbeatConfig, Type::kInt, "5000", Use::kKept, {}, 1},
    {kSessionConfig, Type::kInt, "45000", Use::kKept, {}, 45'000},
    {kShareHeartbeatConfig, Type::kInt, "1000", Use::kKept, {}, 1},
    {kShareSessionConfig, Type::kInt, "45000", Use::kKept, {}, 45'000},
    {kShareLockConfig, Type::kInt, "30000", Use::kKept, {}, 15'000, 60'000},
    {kShareLimitConfig, Type::kInt, "5", Use::kKept, {}, 2, 10},
    {kShareIsolationConfig, Type::kString, "read_uncommitted", Use::kKept,
     "read_uncommitted,read_committed"},
    {kShareMaxLocksConfig, Type::kInt, "2000", Use::kKept, {}, 100},
    {kShareResetConfig, Type::kString, "latest"},
};

bool HasType(const KnownConfig& config, const std::string& value) {
  int64_t number = 0;
  double ratio = 0;
  switch (config.type) {
    case Type::kBoolean:
      return value == "true" || value == "false";
    case Type::kInt:
      return absl::SimpleAtoi(value, &number) && number >= config.least &&
             number <= std::min<int64_t>(config.most, std::numeric_limits<int32_t>::max());
    case Type::kLong:
      return absl::SimpleAtoi(value, &number) && number >= config.least && number <= config.most;
    case Type::kDouble:
      return absl::SimpleAtod(value, &ratio);
    default:
      return true;
  }
}

}  // namespace

absl::Span<const KnownConfig> KnownConfigs(ResourceType type) {
  switch (type) {
    case ResourceType::kTopic:
      return kTopicConfigs;
    case ResourceType::kBroker:
      return kBrokerConfigs;
    case ResourceType::kGroup:
      return kGroupConfigs;
  }
  return {};
}

const KnownConfig* FindKnownConfig(ResourceType type, std::string_view name) {
  const absl::Span<const KnownConfig> all = KnownConfigs(type);
  const auto found = std::find_if(all.begin(), all.end(),
                                  [name](const KnownConfig& known) { return known.name == name; });
  return found == all.end() ? nullptr : &*found;
}

std::string_view BrokerConfigFor(std::string_view topic_config) {
  const auto found =
      std::find_if(std::begin(kBrokerNames), std::end(kBrokerNames),
                   [topic_config](const auto& names) { return names.first == topic_config; });
  return found == std::end(kBrokerNames) ? std::string_view() : found->second;
}

std::string_view TopicConfigFor(std::string_view broker_config) {
  // Kafka does not list these two as synonyms, because they have no default.
  if (broker_config == "log.retention.ms") return "retention.ms";
  if (broker_config == "log.roll.ms") return "segment.ms";
  const auto found = std::ranges::find_if(
      kBrokerNames, [broker_config](const auto& names) { return names.second == broker_config; });
  return found == std::end(kBrokerNames) ? std::string_view() : found->first;
}

KnownConfig ForTests(KnownConfig config) {
  if (config.name.ends_with(".ms")) config.least = std::min<int64_t>(config.least, 1);
  return config;
}

std::optional<absl::Time> ParseShareReset(const std::string& text, absl::Time now) {
  if (text == "earliest") return absl::InfinitePast();
  if (text == "latest") return absl::InfiniteFuture();
  static const re2::RE2 by_duration("by_duration:P(?:(\\d{1,6})D)?(?:T([\\dHMS.]+))?");
  std::string days;
  std::string rest;
  if (!re2::RE2::FullMatch(text, by_duration, &days, &rest)) return std::nullopt;
  int64_t whole_days = 0;
  absl::Duration time;
  const bool is_good = (!days.empty() || !rest.empty()) &&
                       (days.empty() || absl::SimpleAtoi(days, &whole_days)) &&
                       (rest.empty() || absl::ParseDuration(absl::AsciiStrToLower(rest), &time));
  if (!is_good) return std::nullopt;
  return now - whole_days * absl::Hours(24) - time;
}

absl::Status CheckConfigValue(const KnownConfig& config, const std::string& value) {
  const std::vector<std::string> words =
      absl::StrSplit(internal::ToAbsl(config.words), ',', absl::SkipEmpty());
  const bool is_word =
      config.name == kShareResetConfig
          ? ParseShareReset(value, absl::UnixEpoch()).has_value()
          : words.empty() || std::find(words.begin(), words.end(), value) != words.end();
  if (is_word && HasType(config, value)) return absl::OkStatus();
  return absl::InvalidArgumentError("invalid value '" + value + "' for the config " +
                                    std::string(config.name));
}

}  // namespace eventlog::inline v1::kafka
