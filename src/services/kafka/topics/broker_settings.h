// A server's static configuration, under the names of Kafka's broker configs.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "eventlog/kafka_server.h"
#include "eventlog/options.h"
#include "kafka/topics/topic_configs.h"

namespace eventlog::inline v1::kafka {

// Immutable.
class BrokerSettings {
 public:
  explicit BrokerSettings(const KafkaServerOptions& options = {});
  // `values` take precedence over the options. Fails with InvalidArgument for a name that is no
  // setting, or an invalid value.
  static absl::StatusOr<BrokerSettings> Create(const KafkaServerOptions& options,
                                               const ConfigValues& values);

  // The next two functions require the name of a KnownConfig of brokers.
  int64_t Number(std::string_view name) const;
  bool IsOn(std::string_view name) const { return TextOf(name) == "true"; }
  const ConfigValues& values() const { return values_; }  // those that are set
  // The partition count and the configs that a new topic has, unless its creator sets others.
  const TopicOptions& topic_defaults() const { return topic_defaults_; }

 private:
  std::string_view TextOf(std::string_view name) const;

  ConfigValues values_;
  TopicOptions topic_defaults_;
};

}  // namespace eventlog::inline v1::kafka
