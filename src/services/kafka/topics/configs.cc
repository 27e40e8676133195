#include "kafka/topics/configs.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/topics/topic_manager.h"
#include "kafka/topics/known_configs.h"

namespace eventlog::inline v1::kafka {
namespace {

using ConfigChange = IncrementalAlterConfigsRequest::Change;
using Operation = IncrementalAlterConfigsRequest::Operation;
using Source = DescribeConfigsResponse::Source;
using Entries = std::vector<DescribeConfigsResponse::Entry>;

constexpr std::string_view kAllBrokers = "";
// Maximum number of brokers and groups that have non-default configs.
constexpr std::size_t kMaxResources = 1000;

// Returns the config source (topic, group or broker) that DescribeConfigs reports for a non-default
// value.
Source SourceOf(ResourceType type, std::string_view name) {
  switch (type) {
    case ResourceType::kTopic:
      return Source::kTopic;
    case ResourceType::kGroup:
      return Source::kGroup;
    case ResourceType::kBroker:
      break;
  }
  return name == kAllBrokers ? Source::kAllBrokers : Source::kBroker;
}

// Returns the comma-separated list with the elements of `change` appended or removed.
std::string ChangedList(const std::string& list, const ConfigChange& change) {
  std::vector<std::string> elements = absl::StrSplit(list, ',', absl::SkipEmpty());
  for (const std::string& element :
       std::vector<std::string>(absl::StrSplit(*change.value, ',', absl::SkipEmpty()))) {
    const auto found = std::find(elements.begin(), elements.end(), element);
    if (change.operation == Operation::kAppend) {
      if (found == elements.end()) elements.push_back(element);
    } else if (found != elements.end()) {
      elements.erase(found);
    }
  }
  return absl::StrJoin(elements, ",");
}

ConfigValues DefaultsOf(ResourceType type) {
  if (type == ResourceType::kTopic) return TopicConfigValues({});
  ConfigValues defaults;
  for (const KnownConfig& known : KnownConfigs(type)) {
    defaults.emplace(known.name, known.default_value);
  }
  return defaults;
}

Entries EntriesOf(ResourceType type, std::string_view name, ConfigValues values) {
  const ConfigValues defaults = DefaultsOf(type);
  if (name != kAllBrokers) values.insert(defaults.begin(), defaults.end());
  Entries entries;
  for (const auto& [key, value] : values) {
    const auto standard = defaults.find(key);
    const bool is_default = standard != defaults.end() && standard->second == value;
    DescribeConfigsResponse::Entry& entry = entries.emplace_back();
    entry.name = key;
    entry.value = value;
    entry.source = is_default ? Source::kDefault : SourceOf(type, name);
    const KnownConfig* const known = FindKnownConfig(type, key);
    if (known == nullptr) continue;
    entry.config_type = static_cast<int8_t>(known->type);
    entry.read_only = known->use == KnownConfig::Use::kFixed;
    if (entry.read_only && !is_default) entry.source = Source::kFixed;
  }
  return entries;
}

// Returns the synonyms of a config: its own value and source, and the default that it overrides.
std::vector<DescribeConfigsResponse::Synonym> SynonymsOf(
    ResourceType type, const DescribeConfigsResponse::Entry& entry) {
  std::vector<DescribeConfigsResponse::Synonym> synonyms;
  const bool is_topics = type == ResourceType::kTopic;
  if (!is_topics || entry.source != Source::kDefault) {
    synonyms.push_back({entry.name, entry.value, entry.source});
  }
  const std::string_view of_broker = is_topics ? BrokerConfigFor(entry.name) : std::string_view();
  if (!of_broker.empty()) {
    synonyms.push_back({std::string(of_broker), DefaultsOf(type).at(entry.name), Source::kDefault});
  }
  return synonyms;
}

bool HasDuplicateNames(const std::vector<ConfigChange>& changes) {
  for (auto change = changes.begin(); change != changes.end(); ++change) {
    const auto same = [change](const ConfigChange& other) { return other.name == change->name; };
    if (std::any_of(changes.begin(), change, same)) return true;
  }
  return false;
}

std::optional<Broker> FindBroker(const Cluster& cluster, const std::string& id) {
  for (const Broker& broker : cluster.brokers) {
    if (std::to_string(broker.node_id) == id) return broker;
  }
  return std::nullopt;
}

}  // namespace

Entries DescribeTopicConfigs(std::string_view name, const internal::TopicConfig& config) {
  return EntriesOf(ResourceType::kTopic, name, TopicConfigValues(config));
}

Configs::Outcome Configs::Values(const Resource& resource, ConfigValues* values) const {
  if (resource.type == ResourceType::kTopic) {
    const TopicFinder::Found found = topics_->ByName(resource.name);
    if (found.topic != nullptr) *values = TopicConfigValues(found.topic->config());
    return {found.error_code, ""};
  }
  const bool is_present = resource.type != ResourceType::kBroker || resource.name == kAllBrokers ||
                          FindBroker(brokers_->Describe({}), resource.name).has_value();
  if (KnownConfigs(resource.type).empty() || !is_present) {
    return Refuse(ErrorCode::kInvalidRequest,
                  "unknown broker id or unsupported config resource type");
  }
  internal::MutexLock lock(&mutex_);
  const auto found = set_.find(resource);
  if (found != set_.end()) *values = found->second;
  return {};
}

DescribeConfigsResponse Configs::Describe(const DescribeConfigsRequest& request,
                                          const net::Peer& peer) const {
  DescribeConfigsResponse response;
  for (const auto& wanted : request.resources) {
    DescribeConfigsResponse::Result& result = response.results.emplace_back();
    result.type = wanted.type;
    result.name = wanted.name;
    ConfigValues values;
    Outcome outcome = Values({wanted.type, wanted.name}, &values);
    result.error_code = outcome.first;
    if (outcome.first != ErrorCode::kNone) {
      if (!outcome.second.empty()) result.error_message = std::move(outcome.second);
      continue;
    }
    if (wanted.type == ResourceType::kBroker && wanted.name != kAllBrokers) {
      const Broker broker = FindBroker(brokers_->Describe(peer), wanted.name).value_or(Broker());
      values["broker.id"] = values["node.id"] = wanted.name;
      values.insert(settings_->values().begin(), settings_->values().end());
      values["default.replication.factor"] = std::to_string(brokers_->FactorOf({}));
      if (const internal::Replicas* const replicas = engine_->replicator().replicas()) {
        values["min.insync.replicas"] = std::to_string(replicas->Describe().min_in_sync);
      }
      values["advertised.listeners"] =
          "CLIENTS://" + net::Address{broker.host, static_cast<uint16_t>(broker.port)}.ToString();
    }
    result.configs = EntriesOf(wanted.type, wanted.name, std::move(values));
    const auto& keys = wanted.configuration_keys;
    if (keys.has_value() && !keys->empty()) {
      std::erase_if(result.configs, [&keys](const auto& entry) {
        return std::find(keys->begin(), keys->end(), entry.name) == keys->end();
      });
    }
    if (!request.include_synonyms) continue;
    for (auto& entry : result.configs) entry.synonyms = SynonymsOf(wanted.type, entry);
  }
  return response;
}

AlterConfigsResponse::Result Configs::ResultOf(const Resource& resource, Outcome outcome) {
  AlterConfigsResponse::Result result;
  result.error_code = outcome.first;
  if (outcome.first != ErrorCode::kNone) result.error_message = std::move(outcome.second);
  result.type = resource.type;
  result.name = resource.name;
  return result;
}

Configs::Outcome Configs::Resolve(const Resource& resource, const ConfigValues& values,
                                  const ConfigChange& change, Config* to) {
  to->name = change.name;
  if (change.operation == Operation::kDelete) return {};
  if (!change.value.has_value()) {
    return Refuse(ErrorCode::kInvalidRequest, change.name + " needs a value");
  }
  to->value = change.value;
  if (change.operation == Operation::kSet) return {};
  const KnownConfig* const known = FindKnownConfig(resource.type, change.name);
  if (known == nullptr || known->type != KnownConfig::Type::kList) {
    return Refuse(ErrorCode::kInvalidConfig,
                  change.name + " is not a list, so APPEND and SUBTRACT are invalid: use SET");
  }
  const auto value = values.find(change.name);
  to->value = ChangedList(value == values.end() ? std::string(known->default_value) : value->second,
                          change);
  return {};
}

AlterConfigsResponse Configs::Change(const IncrementalAlterConfigsRequest& request) {
  AlterConfigsResponse response;
  for (const auto& wanted : request.resources) {
    const Resource resource = {wanted.type, wanted.name};
    ConfigValues values;
    Outcome outcome = Values(resource, &values);
    if (HasDuplicateNames(wanted.configs)) {
      outcome = Refuse(ErrorCode::kInvalidRequest, "the request changes the same config twice");
    }
    std::vector<Config> configs;
    for (const auto& change : wanted.configs) {
      if (outcome.first != ErrorCode::kNone) break;
      outcome = Resolve(resource, values, change, &configs.emplace_back());
    }
    if (outcome.first == ErrorCode::kNone) {
      outcome = Apply(resource, configs, /*replaces=*/false, request.validate_only);
    }
    response.results.push_back(ResultOf(resource, std::move(outcome)));
  }
  return response;
}

AlterConfigsResponse Configs::Replace(const AlterConfigsRequest& request) {
  AlterConfigsResponse response;
  for (const auto& wanted : request.resources) {
    const Resource resource = {wanted.type, wanted.name};
    ConfigValues values;
    Outcome outcome = Values(resource, &values);
    if (outcome.first == ErrorCode::kNone) {
      outcome = Apply(resource, wanted.configs, /*replaces=*/true, request.validate_only);
    }
    response.results.push_back(ResultOf(resource, std::move(outcome)));
  }
  return response;
}

Configs::Outcome Configs::Apply(const Resource& resource, const std::vector<Config>& configs,
                                bool replaces, bool validate_only) {
  if (resource.type == ResourceType::kTopic) {
    return ApplyToTopic(resource.name, configs, replaces, validate_only);
  }
  for (const Config& config : configs) {
    const KnownConfig* const known = FindKnownConfig(resource.type, config.name);
    // deleting an unknown config is a no-op
    if (known == nullptr && !config.value.has_value()) continue;
    if (known == nullptr) {
      return Refuse(ErrorCode::kInvalidConfig, "unknown config " + config.name);
    }
    if (known->use == KnownConfig::Use::kFixed) {
      return Refuse(ErrorCode::kInvalidRequest, config.name + " cannot be changed");
    }
    if (!config.value.has_value()) continue;
    const KnownConfig allowed = engine_->options().memory ? ForTests(*known) : *known;
    const absl::Status good = CheckConfigValue(allowed, *config.value);
    if (!good.ok()) return Refuse(ErrorCode::kInvalidConfig, std::string(good.message()));
  }
  if (validate_only) return {};
  internal::MutexLock lock(&mutex_);
  if (set_.size() >= kMaxResources && !set_.contains(resource)) {
    return Refuse(ErrorCode::kPolicyViolation,
                  "cannot store the config: too many groups already have non-default configs");
  }
  ConfigValues& values = set_[resource];
  if (replaces) values.clear();
  for (const Config& config : configs) {
    values.erase(config.name);
    if (config.value.has_value()) values.emplace(config.name, *config.value);
  }
  if (values.empty()) set_.erase(resource);
  return {};
}

Configs::Outcome Configs::ApplyToTopic(const std::string& topic, const std::vector<Config>& configs,
                                       bool replaces, bool validate_only) {
  TopicOptions options;
  absl::Status status = replaces ? ResetTopicConfigs(&options) : absl::OkStatus();
  const TopicFinder::Found found = topics_->ByName(topic);
  const bool is_incremental = !replaces && found.topic != nullptr;
  status.Update(SetTopicConfigs(is_incremental ? found.topic->config() : internal::TopicConfig(),
                                configs, &options));
  if (status.ok() && !validate_only) status = engine_->topic_manager()->AlterTopic(topic, options);
  const bool is_invalid = absl::IsInvalidArgument(status);
  return {is_invalid ? ErrorCode::kInvalidConfig : CodeOf(status), std::string(status.message())};
}

ListConfigResourcesResponse Configs::List(const ListConfigResourcesRequest& request,
                                          int16_t version) const {
  // Version 0 of this request lists only client metrics resources, and this server has none.
  if (version == 0) return {};
  const auto& types = request.resource_types;
  const auto is_wanted = [&types](ResourceType type) {
    return types.empty() || std::find(types.begin(), types.end(), type) != types.end();
  };
  ListConfigResourcesResponse response;
  if (is_wanted(ResourceType::kTopic)) {
    for (std::string& name : engine_->topics().Names()) {
      response.config_resources.push_back({std::move(name), ResourceType::kTopic});
    }
  }
  if (is_wanted(ResourceType::kBroker)) {
    const Cluster cluster = brokers_->Describe({});
    for (const Broker& broker : cluster.brokers) {
      response.config_resources.push_back({std::to_string(broker.node_id), ResourceType::kBroker});
    }
  }
  internal::MutexLock lock(&mutex_);
  for (const auto& [resource, values] : set_) {
    if (resource.type != ResourceType::kGroup || !is_wanted(resource.type)) continue;
    response.config_resources.push_back({resource.name, resource.type});
  }
  return response;
}

std::optional<std::string> Configs::TextOfGroup(const std::string& group,
                                                std::string_view name) const {
  internal::MutexLock lock(&mutex_);
  if (const auto own = set_.find({ResourceType::kGroup, group}); own != set_.end()) {
    const auto value = own->second.find(std::string(name));
    if (value != own->second.end()) return value->second;
  }
  const auto setting = settings_->values().find(std::string(kGroupSettings).append(name));
  if (setting == settings_->values().end()) return std::nullopt;
  return setting->second;
}

std::optional<int64_t> Configs::OfGroup(const std::string& group, std::string_view name) const {
  const std::optional<std::string> text = TextOfGroup(group, name);
  int64_t number = 0;
  if (!text.has_value() || !absl::SimpleAtoi(*text, &number)) return std::nullopt;
  return number;
}

void Configs::Reset() {
  internal::MutexLock lock(&mutex_);
  set_.clear();
}

}  // namespace eventlog::inline v1::kafka
