// Translates between Kafka's topic configs and the library's topic options.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "catalog/topic_config.h"
#include "eventlog/options.h"
#include "kafka/protocol/admin_messages.h"

namespace eventlog::inline v1::kafka {

using ConfigValues = std::map<std::string, std::string>;  // config values, keyed by config name

// Applies `configs` on top of `before`; a null value restores the default. As in Kafka, a topic
// whose cleanup.policy lacks "delete" may have retention limits, which have no effect. They are
// only stored, because eventlog's own topic options reject that combination. Fails with
// InvalidArgument.
absl::Status SetTopicConfigs(const internal::TopicConfig& before,
                             const std::vector<Config>& configs, TopicOptions* options);
// Like SetTopicConfigs, for a new topic whose defaults are in *options.
absl::Status OverrideTopicConfigs(const std::vector<Config>& configs, TopicOptions* options);
// Resets all configs that Kafka clients know to their defaults.
absl::Status ResetTopicConfigs(TopicOptions* options);
// Returns all configs of a topic as clients have set them, including eventlog-specific ones.
ConfigValues TopicConfigValues(const internal::TopicConfig& config);

// The limits that a topic places on producers' batches.
struct BatchRules {
  int64_t max_bytes = 0;  // maximum size of a batch as received, which may be compressed
  int64_t max_decompressed = 0;
  // How far a record's timestamp may be before or after the broker's time.
  int64_t max_before_ms = 0;
  int64_t max_after_ms = 0;
  bool append_time = false;  // LogAppendTime: stamp records on arrival
};
BatchRules BatchRulesOf(const internal::TopicConfig& config);

}  // namespace eventlog::inline v1::kafka
