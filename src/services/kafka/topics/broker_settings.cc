#include "kafka/topics/broker_settings.h"

#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "base/error.h"
#include "base/text.h"
#include "eventlog/status_macros.h"
#include "kafka/topics/known_configs.h"

namespace eventlog::inline v1::kafka {
namespace {

// Returns the config that describes the values of a setting, or null if there is no such setting.
const KnownConfig* FindSetting(const std::string& name) {
  if (const std::string_view of_topic = TopicConfigFor(name); !of_topic.empty()) {
    return FindKnownConfig(ResourceType::kTopic, of_topic);
  }
  const KnownConfig* const own = FindKnownConfig(ResourceType::kBroker, name);
  if (own != nullptr || !name.starts_with(kGroupSettings)) return own;
  return FindKnownConfig(ResourceType::kGroup, name.substr(kGroupSettings.size()));
}

absl::Status CheckSetting(const std::string& name, const std::string& value) {
  const KnownConfig* const known = FindSetting(name);
  if (known == nullptr) {
    return absl::InvalidArgumentError("unknown or unsupported broker setting " + name +
                                      "; see docs/reference/test-broker.md for the supported ones");
  }
  KnownConfig setting = ForTests(*known);
  setting.name = name;
  return CheckConfigValue(setting, value);
}

}  // namespace

BrokerSettings::BrokerSettings(const KafkaServerOptions& options)
    : values_{{"num.partitions", std::to_string(options.num_partitions)},
              {"auto.create.topics.enable", options.auto_create_topics ? "true" : "false"}},
      topic_defaults_{.partitions = options.num_partitions} {}

absl::StatusOr<BrokerSettings> BrokerSettings::Create(const KafkaServerOptions& options,
                                                      const ConfigValues& values) {
  BrokerSettings settings(options);
  std::vector<Config> of_topics;
  for (const auto& [name, value] : values) {
    EVENTLOG_RETURN_IF_ERROR(CheckSetting(name, value));
    settings.values_[name] = value;
    const std::string_view of_topic = TopicConfigFor(name);
    if (!of_topic.empty()) of_topics.push_back({std::string(of_topic), value});
  }
  settings.topic_defaults_.partitions = static_cast<int32_t>(settings.Number("num.partitions"));
  if (of_topics.empty()) return settings;
  absl::Status valid = SetTopicConfigs({}, of_topics, &settings.topic_defaults_);
  valid.Update(internal::ConfigFromOptions(settings.topic_defaults_).status());
  if (!valid.ok()) return internal::Annotate(valid, "the broker settings for topics are invalid");
  return settings;
}

std::string_view BrokerSettings::TextOf(std::string_view name) const {
  const auto set = values_.find(std::string(name));
  if (set != values_.end()) return set->second;
  return FindKnownConfig(ResourceType::kBroker, name)->default_value;
}

int64_t BrokerSettings::Number(std::string_view name) const {
  int64_t number = 0;
  return absl::SimpleAtoi(internal::ToAbsl(TextOf(name)), &number) ? number : 0;
}

}  // namespace eventlog::inline v1::kafka
