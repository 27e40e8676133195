// Messages that create, alter and delete topics. Names and versions follow Kafka's protocol guide;
// wire.h explains the field lists.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kafka/protocol/api.h"
#include "kafka/protocol/error_code.h"
#include "kafka/protocol/wire.h"

namespace eventlog::inline v1::kafka {

struct Config {
  std::string name = {};
  std::optional<std::string> value = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name, value); }
};

struct CreateTopicsRequest {
  static constexpr Api kApi = api::kCreateTopics;
  struct Assignment {
    int32_t partition = 0;
    std::vector<int32_t> broker_ids = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(partition, broker_ids); }
  };
  struct Topic {
    std::string name = {};
    int32_t num_partitions = -1;
    int16_t replication_factor = -1;
    std::vector<Assignment> assignments = {};
    std::vector<Config> configs = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(name, num_partitions, replication_factor, assignments, configs);
    }
  };
  std::vector<Topic> topics = {};
  int32_t timeout_ms = 0;
  bool validate_only = false;
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topics, timeout_ms, validate_only); }
};

struct CreateTopicsResponse {
  struct TopicConfig {
    std::string name = {};
    std::optional<std::string> value = {};
    bool read_only = false;
    int8_t config_source = 0;
    bool is_sensitive = false;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(name, value, read_only, config_source, is_sensitive);
    }
  };
  struct Topic {
    std::string name = {};
    Uuid topic_id = {};
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    int32_t num_partitions = -1;
    int16_t replication_factor = -1;
    std::optional<std::vector<TopicConfig>> configs = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(name);
      if (fields.Since(7)) KAFKA_FIELDS(topic_id);
      KAFKA_FIELDS(error_code, error_message);
      if (fields.Since(5)) KAFKA_FIELDS(num_partitions, replication_factor, configs);
    }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Topic> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, topics); }
};

struct DeleteTopicsRequest {
  static constexpr Api kApi = api::kDeleteTopics;
  struct Topic {
    std::optional<std::string> name = {};
    Uuid topic_id = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name, topic_id); }
  };
  std::vector<Topic> topics = {};
  std::vector<std::string> topic_names = {};
  int32_t timeout_ms = 0;
  void Fields(FieldVisitor& fields) {
    if (fields.Since(6)) KAFKA_FIELDS(topics);
    if (fields.UpTo(5)) KAFKA_FIELDS(topic_names);
    KAFKA_FIELDS(timeout_ms);
  }
};

struct DeleteTopicsResponse {
  struct Result {
    std::optional<std::string> name = {};
    Uuid topic_id = {};
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(name);
      if (fields.Since(6)) KAFKA_FIELDS(topic_id);
      KAFKA_FIELDS(error_code);
      if (fields.Since(5)) KAFKA_FIELDS(error_message);
    }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Result> results = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, results); }
};

struct CreatePartitionsRequest {
  static constexpr Api kApi = api::kCreatePartitions;
  struct Assignment {
    std::vector<int32_t> broker_ids = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(broker_ids); }
  };
  struct Topic {
    std::string name = {};
    int32_t count = 0;
    std::optional<std::vector<Assignment>> assignments = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name, count, assignments); }
  };
  std::vector<Topic> topics = {};
  int32_t timeout_ms = 0;
  bool validate_only = false;
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topics, timeout_ms, validate_only); }
};

struct CreatePartitionsResponse {
  struct Result {
    std::string name = {};
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name, error_code, error_message); }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Result> results = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, results); }
};

// The kinds of resource that have configs.
enum class ResourceType : int8_t { kTopic = 2, kBroker = 4, kGroup = 32 };

struct DescribeConfigsRequest {
  static constexpr Api kApi = api::kDescribeConfigs;
  struct Resource {
    ResourceType type = {};
    std::string name = {};
    std::optional<std::vector<std::string>> configuration_keys = {};  // null or empty: all configs
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(type, name, configuration_keys); }
  };
  std::vector<Resource> resources = {};
  bool include_synonyms = false;
  bool include_documentation = false;
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(resources, include_synonyms);
    if (fields.Since(3)) KAFKA_FIELDS(include_documentation);
  }
};

struct DescribeConfigsResponse {
  enum class Source : int8_t {
    kTopic = 1,
    kBroker = 2,
    kAllBrokers = 3,
    kFixed = 4,
    kDefault = 5,
    kGroup = 8
  };
  struct Synonym {
    std::string name = {};
    std::optional<std::string> value = {};
    Source source = Source::kDefault;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name, value, source); }
  };
  struct Entry {
    std::string name = {};
    std::optional<std::string> value = {};
    bool read_only = false;
    Source source = Source::kDefault;
    bool is_sensitive = false;
    std::vector<Synonym> synonyms = {};
    int8_t config_type = 0;
    std::optional<std::string> documentation = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(name, value, read_only, source, is_sensitive, synonyms);
      if (fields.Since(3)) KAFKA_FIELDS(config_type, documentation);
    }
  };
  struct Result {
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    ResourceType type = {};
    std::string name = {};
    std::vector<Entry> configs = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(error_code, error_message, type, name, configs);
    }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Result> results = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, results); }
};

struct IncrementalAlterConfigsRequest {
  static constexpr Api kApi = api::kIncrementalAlterConfigs;
  enum class Operation : int8_t { kSet = 0, kDelete = 1, kAppend = 2, kSubtract = 3 };
  struct Change {
    std::string name = {};
    Operation operation = Operation::kSet;
    std::optional<std::string> value = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name, operation, value); }
  };
  struct Resource {
    ResourceType type = {};
    std::string name = {};
    std::vector<Change> configs = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(type, name, configs); }
  };
  std::vector<Resource> resources = {};
  bool validate_only = false;
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(resources, validate_only); }
};

// Sets the given configs and resets all others to their defaults.
struct AlterConfigsRequest {
  static constexpr Api kApi = api::kAlterConfigs;
  struct Resource {
    ResourceType type = {};
    std::string name = {};
    std::vector<Config> configs = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(type, name, configs); }
  };
  std::vector<Resource> resources = {};
  bool validate_only = false;
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(resources, validate_only); }
};

// The response to both AlterConfigs and IncrementalAlterConfigs.
struct AlterConfigsResponse {
  struct Result {
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    ResourceType type = {};
    std::string name = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(error_code, error_message, type, name); }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Result> results = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, results); }
};

struct ListConfigResourcesRequest {
  static constexpr Api kApi = api::kListConfigResources;
  std::vector<ResourceType> resource_types = {};  // empty: all resource types
  void Fields(FieldVisitor& fields) {
    if (fields.Since(1)) KAFKA_FIELDS(resource_types);
  }
};

struct ListConfigResourcesResponse {
  struct Resource {
    std::string name = {};
    ResourceType type = ResourceType::kTopic;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(name);
      if (fields.Since(1)) KAFKA_FIELDS(type);
    }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<Resource> config_resources = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, config_resources);
  }
};

}  // namespace eventlog::inline v1::kafka
