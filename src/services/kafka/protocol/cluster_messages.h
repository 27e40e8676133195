// Messages that describe the cluster, its topics and their partitions. Names and versions follow
// Kafka's protocol guide; wire.h explains the field lists.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kafka/protocol/api.h"
#include "kafka/protocol/error_code.h"
#include "kafka/protocol/topic_with.h"
#include "kafka/protocol/wire.h"

namespace eventlog::inline v1::kafka {

struct ApiVersionsRequest {
  static constexpr Api kApi = api::kApiVersions;
  std::string client_software_name = {};
  std::string client_software_version = {};
  std::optional<std::string> cluster_id = {};
  int32_t node_id = -1;
  void Fields(FieldVisitor& fields) {
    if (fields.Since(3)) KAFKA_FIELDS(client_software_name, client_software_version);
    if (fields.Since(5)) KAFKA_FIELDS(cluster_id, node_id);
  }
};

struct ApiVersionsResponse {
  struct Version {
    int16_t api_key = 0;
    int16_t min_version = 0;
    int16_t max_version = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(api_key, min_version, max_version); }
  };
  struct SupportedFeature {
    std::string name = {};
    int16_t min_version = 0;
    int16_t max_version = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name, min_version, max_version); }
  };
  struct FinalizedFeature {
    std::string name = {};
    int16_t max_version_level = 0;
    int16_t min_version_level = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name, max_version_level, min_version_level); }
  };
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<Version> api_keys = {};
  int32_t throttle_time_ms = 0;
  std::optional<std::vector<SupportedFeature>> supported_features = {};
  std::optional<int64_t> finalized_features_epoch = {};
  std::optional<std::vector<FinalizedFeature>> finalized_features = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(error_code, api_keys);
    if (fields.Since(1)) KAFKA_FIELDS(throttle_time_ms);
    fields.Tag(0, supported_features);
    fields.Tag(1, finalized_features_epoch);
    fields.Tag(2, finalized_features);
  }
};

struct Broker {
  int32_t node_id = 0;
  std::string host = {};
  int32_t port = 0;
  std::optional<std::string> rack = {};
};

struct MetadataRequest {
  static constexpr Api kApi = api::kMetadata;
  struct Topic {
    Uuid topic_id = {};
    std::optional<std::string> name = {};
    void Fields(FieldVisitor& fields) {
      if (fields.Since(10)) KAFKA_FIELDS(topic_id);
      KAFKA_FIELDS(name);
    }
  };
  // null (or empty in version 0) requests all topics
  std::optional<std::vector<Topic>> topics = {};
  bool allow_auto_topic_creation = true;
  bool include_cluster_authorized_operations = false;
  bool include_topic_authorized_operations = false;
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(topics);
    if (fields.Since(4)) KAFKA_FIELDS(allow_auto_topic_creation);
    if (fields.Since(8) && fields.UpTo(10)) KAFKA_FIELDS(include_cluster_authorized_operations);
    if (fields.Since(8)) KAFKA_FIELDS(include_topic_authorized_operations);
  }
};

struct MetadataResponse {
  struct Node : Broker {
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(node_id, host, port);
      if (fields.Since(1)) KAFKA_FIELDS(rack);
    }
  };
  struct Partition {
    ErrorCode error_code = ErrorCode::kNone;
    int32_t index = 0;
    int32_t leader_id = 0;
    int32_t leader_epoch = -1;
    std::vector<int32_t> replica_nodes = {};
    std::vector<int32_t> isr_nodes = {};
    std::vector<int32_t> offline_replicas = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(error_code, index, leader_id);
      if (fields.Since(7)) KAFKA_FIELDS(leader_epoch);
      KAFKA_FIELDS(replica_nodes, isr_nodes);
      if (fields.Since(5)) KAFKA_FIELDS(offline_replicas);
    }
  };
  struct Topic {
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> name = {};
    Uuid topic_id = {};
    bool is_internal = false;
    std::vector<Partition> partitions = {};
    int32_t topic_authorized_operations = INT32_MIN;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(error_code, name);
      if (fields.Since(10)) KAFKA_FIELDS(topic_id);
      if (fields.Since(1)) KAFKA_FIELDS(is_internal);
      KAFKA_FIELDS(partitions);
      if (fields.Since(8)) KAFKA_FIELDS(topic_authorized_operations);
    }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Node> brokers = {};
  std::optional<std::string> cluster_id = {};
  int32_t controller_id = -1;
  std::vector<Topic> topics = {};
  int32_t cluster_authorized_operations = INT32_MIN;
  ErrorCode error_code = ErrorCode::kNone;
  void Fields(FieldVisitor& fields) {
    if (fields.Since(3)) KAFKA_FIELDS(throttle_time_ms);
    KAFKA_FIELDS(brokers);
    if (fields.Since(2)) KAFKA_FIELDS(cluster_id);
    if (fields.Since(1)) KAFKA_FIELDS(controller_id);
    KAFKA_FIELDS(topics);
    if (fields.Since(8) && fields.UpTo(10)) KAFKA_FIELDS(cluster_authorized_operations);
    if (fields.Since(13)) KAFKA_FIELDS(error_code);
  }
};

struct DescribeClusterRequest {
  static constexpr Api kApi = api::kDescribeCluster;
  bool include_cluster_authorized_operations = false;
  int8_t endpoint_type = 1;
  bool include_fenced_brokers = false;
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(include_cluster_authorized_operations);
    if (fields.Since(1)) KAFKA_FIELDS(endpoint_type);
    if (fields.Since(2)) KAFKA_FIELDS(include_fenced_brokers);
  }
};

struct DescribeClusterResponse {
  struct Node : Broker {
    bool is_fenced = false;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(node_id, host, port, rack);
      if (fields.Since(2)) KAFKA_FIELDS(is_fenced);
    }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  int8_t endpoint_type = 1;
  std::string cluster_id = {};
  int32_t controller_id = -1;
  std::vector<Node> brokers = {};
  int32_t cluster_authorized_operations = INT32_MIN;
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, error_message);
    if (fields.Since(1)) KAFKA_FIELDS(endpoint_type);
    KAFKA_FIELDS(cluster_id, controller_id, brokers, cluster_authorized_operations);
  }
};

struct DescribeTopicPartitionsRequest {
  static constexpr Api kApi = api::kDescribeTopicPartitions;
  struct Topic {
    std::string name = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name); }
  };
  struct Cursor {
    std::string topic_name = {};
    int32_t partition_index = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topic_name, partition_index); }
  };
  std::vector<Topic> topics = {};  // empty: all topics
  int32_t response_partition_limit = 2000;
  std::optional<Cursor> cursor = {};  // first partition to return
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topics, response_partition_limit, cursor); }
};

struct DescribeTopicPartitionsResponse {
  struct Partition {
    ErrorCode error_code = ErrorCode::kNone;
    int32_t index = 0;
    int32_t leader_id = -1;
    int32_t leader_epoch = -1;
    std::vector<int32_t> replica_nodes = {};
    std::vector<int32_t> isr_nodes = {};
    std::optional<std::vector<int32_t>> eligible_leader_replicas = {};
    std::optional<std::vector<int32_t>> last_known_elr = {};
    std::vector<int32_t> offline_replicas = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(error_code, index, leader_id, leader_epoch, replica_nodes, isr_nodes,
                   eligible_leader_replicas, last_known_elr, offline_replicas);
    }
  };
  struct Topic {
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> name = {};
    Uuid topic_id = {};
    bool is_internal = false;
    std::vector<Partition> partitions = {};
    int32_t topic_authorized_operations = INT32_MIN;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(error_code, name, topic_id, is_internal, partitions,
                   topic_authorized_operations);
    }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Topic> topics = {};
  std::optional<DescribeTopicPartitionsRequest::Cursor> next_cursor = {};  // null: last page
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, topics, next_cursor); }
};

struct DescribeLogDirsRequest {
  static constexpr Api kApi = api::kDescribeLogDirs;
  std::optional<std::vector<TopicWith<int32_t>>> topics = {};  // null: all topics
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topics); }
};

struct DescribeLogDirsResponse {
  struct Partition {
    int32_t index = 0;
    int64_t size = 0;
    int64_t offset_lag = 0;
    bool is_future_key = false;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, size, offset_lag, is_future_key); }
  };
  struct Result {
    ErrorCode error_code = ErrorCode::kNone;
    std::string log_dir = {};
    std::vector<TopicWith<Partition>> topics = {};
    int64_t total_bytes = -1;
    int64_t usable_bytes = -1;
    bool is_cordoned = false;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(error_code, log_dir, topics);
      if (fields.Since(4)) KAFKA_FIELDS(total_bytes, usable_bytes);
      if (fields.Since(5)) KAFKA_FIELDS(is_cordoned);
    }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<Result> results = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms);
    if (fields.Since(3)) KAFKA_FIELDS(error_code);
    KAFKA_FIELDS(results);
  }
};

struct ElectLeadersRequest {
  static constexpr Api kApi = api::kElectLeaders;
  int8_t election_type = 0;
  std::optional<std::vector<TopicWith<int32_t>>> topic_partitions = {};  // null: all partitions
  int32_t timeout_ms = 0;
  void Fields(FieldVisitor& fields) {
    if (fields.Since(1)) KAFKA_FIELDS(election_type);
    KAFKA_FIELDS(topic_partitions, timeout_ms);
  }
};

struct ElectLeadersResponse {
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, error_code, error_message); }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<TopicWith<Partition>> replica_election_results = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms);
    if (fields.Since(1)) KAFKA_FIELDS(error_code);
    KAFKA_FIELDS(replica_election_results);
  }
};

struct DescribeProducersRequest {
  static constexpr Api kApi = api::kDescribeProducers;
  std::vector<TopicWith<int32_t>> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topics); }
};

struct DescribeProducersResponse {
  struct Producer {
    int64_t producer_id = -1;
    int32_t producer_epoch = -1;
    int32_t last_sequence = -1;
    int64_t last_timestamp = -1;
    int32_t coordinator_epoch = -1;
    int64_t current_txn_start_offset = -1;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(producer_id, producer_epoch, last_sequence, last_timestamp, coordinator_epoch,
                   current_txn_start_offset);
    }
  };
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    std::vector<Producer> active_producers = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index, error_code, error_message, active_producers);
    }
  };
  int32_t throttle_time_ms = 0;
  std::vector<TopicWith<Partition>> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, topics); }
};

}  // namespace eventlog::inline v1::kafka
