#include "kafka/topics/topic_configs.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/text.h"
#include "eventlog/status_macros.h"
#include "kafka/request/topology.h"
#include "kafka/topics/known_configs.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr std::string_view kCompression = "compression.type";
constexpr std::string_view kCleanupPolicy = "cleanup.policy";
constexpr std::string_view kLz4 = "lz4";
constexpr std::string_view kRetention[] = {"retention.ms", "retention.bytes"};
// How an empty value is stored, because setting a config to "" removes it.
constexpr std::string_view kEmpty = "\"\"";

bool IsRetention(std::string_view name) {
  return std::find(std::begin(kRetention), std::end(kRetention), name) != std::end(kRetention);
}
bool Deletes(std::string_view cleanup_policy) {
  return cleanup_policy.find("delete") != std::string_view::npos;
}

// Returns the key under which the engine stores a Kafka config that it does not interpret itself.
std::string KeptName(std::string_view name) {
  return std::string(internal::kKafkaPrefix) + std::string(name);
}

absl::Status Keep(const KnownConfig& known, std::string_view text, TopicOptions* options) {
  return SetConfig(options, KeptName(known.name), text == known.default_value ? "" : text);
}

// Normalizes a value as Kafka reports it: canonical numbers, and lists without spaces.
std::string Normalized(std::string text) {
  std::erase(text, ' ');
  int64_t number = 0;
  return absl::SimpleAtoi(text, &number) ? std::to_string(number) : text;
}

// Maps a Kafka config value to the nearest value that the engine supports.
std::string NearestValue(std::string_view name, const std::string& text) {
  constexpr int64_t kMaxMs = std::numeric_limits<int64_t>::max() / 1'000'000;
  constexpr int64_t kUnlimited = -1;
  if (name == kCompression) return std::string(text == kLz4 ? kLz4 : "none");
  // An empty policy never deletes records. It maps to "delete" without retention limits.
  if (name == kCleanupPolicy && text.empty()) return "delete";
  if (name == kCleanupPolicy && text == "delete,compact") return "compact,delete";
  int64_t number = 0;
  if (!absl::SimpleAtoi(text, &number)) return text;
  if (name == "segment.bytes") number = std::clamp(number, int64_t{64} << 10, int64_t{1} << 30);
  const bool can_be_unlimited = IsRetention(name) || name == "max.compaction.lag.ms";
  const bool is_time = name.ends_with(".ms");
  if (can_be_unlimited && is_time && number > kMaxMs) number = kUnlimited;
  if (can_be_unlimited && number == 0) number = 1;
  if (is_time) number = std::min(number, kMaxMs);
  return std::to_string(number);
}

// Returns whether the topic's current setting still equals NearestValue of this Kafka value.
bool IsInEffect(const internal::TopicConfig& config, std::string_view name,
                const std::string& text) {
  TopicOptions options;
  if (name == kCleanupPolicy && !Deletes(text)) {
    options = {.retention = absl::InfiniteDuration(), .retention_bytes = internal::kUnlimited};
  }
  return SetConfig(&options, name, NearestValue(name, text)).ok() &&
         internal::CheckCompatible(config, options).ok();
}

// Sets one config. A null value restores its default.
absl::Status SetTopicConfig(const std::string& name, const std::optional<std::string>& value,
                            TopicOptions* options) {
  const KnownConfig* const known = FindKnownConfig(ResourceType::kTopic, name);
  if (known == nullptr && value.has_value()) return SetConfig(options, name, *value);
  const ConfigValues defaults = TopicConfigValues({});
  const auto standard = defaults.find(name);
  if (standard == defaults.end()) return absl::OkStatus();  // unknown config: nothing to reset
  if (known == nullptr) return SetConfig(options, name, standard->second);  // eventlog-specific
  const std::string text = value.has_value() ? Normalized(*value) : standard->second;
  EVENTLOG_RETURN_IF_ERROR(CheckConfigValue(*known, text));
  if (known->use == KnownConfig::Use::kKept) return Keep(*known, text, options);
  const std::string nearest = NearestValue(name, text);
  EVENTLOG_RETURN_IF_ERROR(SetConfig(options, name, nearest));
  const bool is_same = text == nearest && name != kCompression;
  return Keep(*known, is_same ? known->default_value : text.empty() ? kEmpty : text, options);
}

int64_t KeptNumber(const internal::TopicConfig& config, std::string_view name) {
  const std::string_view standard = FindKnownConfig(ResourceType::kTopic, name)->default_value;
  const std::string key = KeptName(name);
  const auto kept = std::find_if(config.kafka.begin(), config.kafka.end(),
                                 [&key](const auto& pair) { return pair.first == key; });
  int64_t number = 0;
  if (kept != config.kafka.end() && absl::SimpleAtoi(kept->second, &number)) return number;
  return absl::SimpleAtoi(internal::ToAbsl(standard), &number) ? number : 0;
}

}  // namespace

ConfigValues TopicConfigValues(const internal::TopicConfig& config) {
  ConfigValues values;
  for (const KnownConfig& known : KnownConfigs(ResourceType::kTopic)) {
    values.emplace(known.name, known.default_value);
  }
  ConfigValues kept;
  for (auto& [name, value] : internal::ToConfigPairs(config)) {
    if (name == kReplicasConfig || (name == kCompression && value != kLz4)) continue;
    const bool is_kept = name.starts_with(internal::kKafkaPrefix);
    (is_kept ? kept[name.substr(internal::kKafkaPrefix.size())] : values[name]) = std::move(value);
  }
  // Report the value that a Kafka client has set, unless the application has since changed that
  // config through eventlog's API. The loop relies on the map's order: cleanup.policy, which can
  // disable the retention limits, is processed before them.
  for (auto& [name, value] : kept) {
    if (value == kEmpty) value = "";
    const KnownConfig* const known = FindKnownConfig(ResourceType::kTopic, name);
    const bool is_ignored = IsRetention(name) && !Deletes(values[std::string(kCleanupPolicy)]);
    const bool is_of_log = known != nullptr && known->use == KnownConfig::Use::kLog;
    if (!is_of_log || is_ignored || IsInEffect(config, name, value)) values[name] = value;
  }
  return values;
}

absl::Status SetTopicConfigs(const internal::TopicConfig& before,
                             const std::vector<Config>& configs, TopicOptions* options) {
  ConfigValues values = TopicConfigValues(before);
  const ConfigValues defaults = TopicConfigValues({});
  for (const Config& config : configs) {
    EVENTLOG_RETURN_IF_ERROR(SetTopicConfig(config.name, config.value, options));
    const auto standard = defaults.find(config.name);
    if (config.value.has_value()) {
      values[config.name] = Normalized(*config.value);
    } else if (standard != defaults.end()) {
      values[config.name] = standard->second;
    }
  }
  const bool deletes = Deletes(values[std::string(kCleanupPolicy)]);
  for (const std::string_view name : kRetention) {
    const std::string& value = values[std::string(name)];
    EVENTLOG_RETURN_IF_ERROR(SetTopicConfig(std::string(name), value, options));
    if (deletes) continue;
    EVENTLOG_RETURN_IF_ERROR(SetConfig(options, name, "-1"));
    EVENTLOG_RETURN_IF_ERROR(Keep(*FindKnownConfig(ResourceType::kTopic, name), value, options));
  }
  return absl::OkStatus();
}

absl::Status OverrideTopicConfigs(const std::vector<Config>& configs, TopicOptions* options) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto before, internal::ConfigFromOptions(*options));
  return SetTopicConfigs(before, configs, options);
}

absl::Status ResetTopicConfigs(TopicOptions* options) {
  absl::Status status;
  for (const KnownConfig& known : KnownConfigs(ResourceType::kTopic)) {
    status.Update(SetTopicConfig(std::string(known.name), std::nullopt, options));
  }
  return status;
}

BatchRules BatchRulesOf(const internal::TopicConfig& config) {
  const std::pair<std::string, std::string> append_time = {KeptName("message.timestamp.type"),
                                                           "LogAppendTime"};
  return {
      .max_bytes = KeptNumber(config, "max.message.bytes"),
      .max_decompressed = KeptNumber(config, "max.decompressed.message.bytes"),
      .max_before_ms = KeptNumber(config, "message.timestamp.before.max.ms"),
      .max_after_ms = KeptNumber(config, "message.timestamp.after.max.ms"),
      .append_time =
          std::find(config.kafka.begin(), config.kafka.end(), append_time) != config.kafka.end(),
  };
}

}  // namespace eventlog::inline v1::kafka
