// A topic's complete config, and its conversions to and from two other forms: the caller's
// TopicOptions, in which a field can be unset, and the text that the catalog stores under Kafka's
// config names.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/options.h"

namespace eventlog::inline v1::internal {

inline constexpr int32_t kMaxPartitions = 10'000;
inline constexpr int64_t kUnlimited = -1;  // Kafka's value for unlimited retention
inline constexpr std::string_view kKafkaPrefix = "kafka.";
inline constexpr std::string_view kManagedKey = "managed";

using ConfigPairs = std::vector<std::pair<std::string, std::string>>;

struct TopicConfig {
  int32_t partitions = 1;
  Durability durability = Durability::kDisk;
  CompressionType compression_type = CompressionType::kNone;
  int64_t segment_bytes = int64_t{64} << 20;
  int64_t batch_bytes = int64_t{64} << 10;
  int64_t segment_ms = int64_t{7} * 24 * 3600 * 1000;
  int64_t retention_ms = kUnlimited;
  int64_t retention_bytes = kUnlimited;
  int64_t linger_ms = 0;
  CleanupPolicy cleanup_policy = CleanupPolicy::kDelete;
  bool key_index = false;
  int64_t delete_retention_ms = int64_t{24} * 3600 * 1000;
  int64_t min_compaction_lag_ms = 0;
  int64_t max_compaction_lag_ms = kUnlimited;
  int64_t min_cleanable_dirty_permille = 500;
  int64_t retain_for_groups_bytes = kUnlimited;
  bool managed = false;                             // see eventlog/managed_topic.h; never changes
  std::vector<std::string> retain_for_groups = {};  // sorted
  // Configs that only matter to Kafka clients, in the order in which they were set. Each key has
  // the prefix "kafka.", and each value is any non-empty text.
  ConfigPairs kafka = {};

  // Whether the topic supports lookups by key: Topic::Latest, Topic::History and expected_version.
  bool HasKeys() const { return key_index || cleanup_policy != CleanupPolicy::kDelete; }
  friend bool operator==(const TopicConfig&, const TopicConfig&) = default;
};

// Returns the config of a new topic with these options. Validates each field, and then the
// combinations of fields. Fails with InvalidArgument (kInvalidOption) and a message that lists all
// validation errors.
absl::StatusOr<TopicConfig> ConfigFromOptions(const TopicOptions& options);

// Returns a copy of `stored` in which the fields that are set in `asked` are overridden. Validates
// the result like ConfigFromOptions. The number of partitions can only grow.
absl::StatusOr<TopicConfig> AlteredConfig(const TopicConfig& stored, const TopicOptions& asked);
// Checks a change for a topic that has records. Fails with InvalidArgument (kInvalidOption) if it
// adds partitions to a compacted topic.
absl::Status CheckKeysStay(const TopicConfig& stored, const TopicConfig& altered);

// Checks that every field set in `asked` has the stored value. Otherwise fails with
// FailedPrecondition (kConfigMismatch) and a message that names each differing field with both
// values. Fails with InvalidArgument like ConfigFromOptions.
absl::Status CheckCompatible(const TopicConfig& stored, const TopicOptions& asked);

// Returns options with every field set, for describing a topic. Configs without a dedicated field
// are in `configs`.
TopicOptions ToOptions(const TopicConfig& config);

// Returns all configs except the number of partitions, as the key-value strings that the catalog
// stores.
ConfigPairs ToConfigPairs(const TopicConfig& config);
// The reverse of ToConfigPairs. Configs that are not stored get their defaults. Fails with
// Unimplemented (kNewerFormat) if this eventlog version does not know a key or an enum value. Fails
// with DataLoss (kCorruptData) if a numeric value is malformed or out of range, a key is
// duplicated, or `partitions` is out of range.
absl::StatusOr<TopicConfig> FromConfigPairs(int32_t partitions, const ConfigPairs& pairs);

// Returns Kafka's min.insync.replicas, which is 1 unless it is set.
int32_t MinInSyncReplicas(const TopicConfig& config);
// Returns TopicConfig::managed of stored configs.
bool IsManaged(const ConfigPairs& pairs);

// Returns each config that users set, with its valid values, for help texts: {"durability", "disk,
// process or replicated"}.
ConfigPairs ConfigRanges();

// Checks Kafka's rule for topic names: 1 to 249 characters from a-z, A-Z, 0-9, '.', '_' and '-',
// and not "." or "..". Fails with InvalidArgument (kInvalidTopicName).
absl::Status CheckTopicName(std::string_view name);
// Fails with PermissionDenied (kReservedTopic) if the name is that of an internal topic.
absl::Status CheckNotReserved(std::string_view name);
// Runs CheckTopicName and CheckNotReserved, for a topic that an application creates, alters or
// deletes.
absl::Status CheckUserTopicName(std::string_view name);

}  // namespace eventlog::inline v1::internal
