// Describes and changes the configs of topics, of the broker and of groups.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "engine/engine.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/request/brokers.h"
#include "kafka/request/topic_finder.h"
#include "kafka/topics/broker_settings.h"
#include "kafka/topics/topic_configs.h"

namespace eventlog::inline v1::kafka {

// Returns all configs of a topic, as DescribeConfigs lists them.
std::vector<DescribeConfigsResponse::Entry> DescribeTopicConfigs(
    std::string_view name, const internal::TopicConfig& config);

// Thread-safe. Functions that change topics block on disk I/O.
class Configs {
 public:
  Configs(internal::Engine* engine, TopicFinder* topics, const Brokers* brokers,
          const BrokerSettings* settings)
      : engine_(engine), topics_(topics), brokers_(brokers), settings_(settings) {}

  const BrokerSettings& settings() const { return *settings_; }
  DescribeConfigsResponse Describe(const DescribeConfigsRequest& request,
                                   const net::Peer& peer) const EVENTLOG_LOCKS(mutex_);
  AlterConfigsResponse Change(const IncrementalAlterConfigsRequest& request) EVENTLOG_LOCKS(mutex_);
  AlterConfigsResponse Replace(const AlterConfigsRequest& request) EVENTLOG_LOCKS(mutex_);
  ListConfigResourcesResponse List(const ListConfigResourcesRequest& request,
                                   int16_t version) const;
  // Returns the value that clients or the broker settings have set for a group config, or nullopt.
  std::optional<std::string> TextOfGroup(const std::string& group, std::string_view name) const;
  // Like TextOfGroup, but parses the value as an integer.
  std::optional<int64_t> OfGroup(const std::string& group, std::string_view name) const;
  // Clears all broker and group configs.
  void Reset();

 private:
  struct Resource {
    ResourceType type = ResourceType::kTopic;
    std::string name = {};
    friend auto operator<=>(const Resource&, const Resource&) = default;
  };
  // An error code and message for the client.
  using Outcome = std::pair<ErrorCode, std::string>;

  static Outcome Refuse(ErrorCode code, std::string why) { return {code, std::move(why)}; }
  static AlterConfigsResponse::Result ResultOf(const Resource& resource, Outcome outcome);
  // Computes the value that results from an incremental change. A null value means the default.
  static Outcome Resolve(const Resource& resource, const ConfigValues& values,
                         const IncrementalAlterConfigsRequest::Change& change, Config* to);
  // Returns the non-default values of a broker or group, or all values of a topic.
  Outcome Values(const Resource& resource, ConfigValues* values) const EVENTLOG_LOCKS(mutex_);
  // Sets these configs. If `replaces` is set, resets all others to their defaults.
  Outcome Apply(const Resource& resource, const std::vector<Config>& configs, bool replaces,
                bool validate_only) EVENTLOG_LOCKS(mutex_);
  Outcome ApplyToTopic(const std::string& topic, const std::vector<Config>& configs, bool replaces,
                       bool validate_only);

  internal::Engine* const engine_;
  TopicFinder* const topics_;
  const Brokers* const brokers_;
  const BrokerSettings* const settings_;
  mutable internal::Mutex mutex_;
  // the configs that clients have set for brokers and groups
  std::map<Resource, ConfigValues> set_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::kafka
