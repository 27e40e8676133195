// The configs that Kafka clients know, with this server's defaults.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "kafka/protocol/admin_messages.h"

namespace eventlog::inline v1::kafka {

// Configs of KIP-848 consumer groups.
inline constexpr std::string_view kHeartbeatConfig = "consumer.heartbeat.interval.ms";
inline constexpr std::string_view kSessionConfig = "consumer.session.timeout.ms";
// Configs of share groups.
inline constexpr std::string_view kShareHeartbeatConfig = "share.heartbeat.interval.ms";
inline constexpr std::string_view kShareSessionConfig = "share.session.timeout.ms";
inline constexpr std::string_view kShareLockConfig = "share.record.lock.duration.ms";
inline constexpr std::string_view kShareLimitConfig = "share.delivery.count.limit";
inline constexpr std::string_view kShareIsolationConfig = "share.isolation.level";
inline constexpr std::string_view kShareMaxLocksConfig = "share.partition.max.record.locks";
inline constexpr std::string_view kShareResetConfig = "share.auto.offset.reset";
// With this prefix, the name of a group config is that of the broker setting with its default.
inline constexpr std::string_view kGroupSettings = "group.";

struct KnownConfig {
  // The config types of DescribeConfigs.
  enum class Type : int8_t {
    kBoolean = 1,
    kString = 2,
    kInt = 3,
    kLong = 5,
    kDouble = 6,
    kList = 7
  };
  enum class Use : int8_t {
    kKept,   // stored and reported to clients, but has no effect unless BatchRules uses it
    kLog,    // maps to eventlog's own topic config of the same name
    kFixed,  // read-only
  };

  std::string_view name;
  Type type = Type::kString;
  std::string_view default_value;
  Use use = Use::kKept;
  std::string_view words = {};  // comma-separated allowed values; empty allows any value
  // `least` and `most` are the inclusive range of a numeric value.
  int64_t least = std::numeric_limits<int64_t>::min();
  int64_t most = std::numeric_limits<int64_t>::max();
};

// Returns the configs of a resource type; empty for an unsupported type.
absl::Span<const KnownConfig> KnownConfigs(ResourceType type);
// Returns null if the config is unknown.
const KnownConfig* FindKnownConfig(ResourceType type, std::string_view name);
// Returns the broker config that provides a topic config's default, or an empty string.
std::string_view BrokerConfigFor(std::string_view topic_config);
// Returns the topic config whose default a broker config sets, or an empty string.
std::string_view TopicConfigFor(std::string_view broker_config);
// Returns the config without its minimum, if that would make a test wait.
KnownConfig ForTests(KnownConfig config);
// Parses a kShareResetConfig value (earliest, latest or by_duration:P1DT2H30M) into the timestamp
// at which a share group starts in a new topic. Returns nullopt if it is invalid.
std::optional<absl::Time> ParseShareReset(const std::string& text, absl::Time now);
// Returns InvalidArgument if the value is invalid for this config.
absl::Status CheckConfigValue(const KnownConfig& config, const std::string& value);

}  // namespace eventlog::inline v1::kafka
