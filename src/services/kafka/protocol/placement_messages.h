// Messages about replica placement on brokers and log directories. Names and versions follow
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

struct AlterReplicaLogDirsRequest {
  static constexpr Api kApi = api::kAlterReplicaLogDirs;
  struct Directory {
    std::string path = {};
    std::vector<TopicWith<int32_t>> topics = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(path, topics); }
  };
  std::vector<Directory> dirs = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(dirs); }
};

struct AlterReplicaLogDirsResponse {
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, error_code); }
  };
  int32_t throttle_time_ms = 0;
  std::vector<TopicWith<Partition>> results = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, results); }
};

struct AlterPartitionReassignmentsRequest {
  static constexpr Api kApi = api::kAlterPartitionReassignments;
  struct Partition {
    int32_t index = 0;
    std::optional<std::vector<int32_t>> replicas = {};  // null: cancel the reassignment
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, replicas); }
  };
  int32_t timeout_ms = 60'000;
  bool allow_replication_factor_change = true;
  std::vector<TopicWith<Partition>> topics = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(timeout_ms);
    if (fields.Since(1)) KAFKA_FIELDS(allow_replication_factor_change);
    KAFKA_FIELDS(topics);
  }
};

struct AlterPartitionReassignmentsResponse {
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, error_code, error_message); }
  };
  int32_t throttle_time_ms = 0;
  bool allow_replication_factor_change = true;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  std::vector<TopicWith<Partition>> responses = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms);
    if (fields.Since(1)) KAFKA_FIELDS(allow_replication_factor_change);
    KAFKA_FIELDS(error_code, error_message, responses);
  }
};

struct ListPartitionReassignmentsRequest {
  static constexpr Api kApi = api::kListPartitionReassignments;
  int32_t timeout_ms = 60'000;
  std::optional<std::vector<TopicWith<int32_t>>> topics = {};  // null: all topics
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(timeout_ms, topics); }
};

struct ListPartitionReassignmentsResponse {
  struct Partition {
    int32_t index = 0;
    std::vector<int32_t> replicas = {};
    std::vector<int32_t> adding_replicas = {};
    std::vector<int32_t> removing_replicas = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index, replicas, adding_replicas, removing_replicas);
    }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  std::vector<TopicWith<Partition>> topics = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, error_message, topics);
  }
};

struct DescribeQuorumRequest {
  static constexpr Api kApi = api::kDescribeQuorum;
  struct Partition {
    int32_t index = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index); }
  };
  std::vector<TopicWith<Partition>> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topics); }
};

struct DescribeQuorumResponse {
  struct Replica {
    int32_t replica_id = 0;
    Uuid replica_directory_id = {};
    int64_t log_end_offset = 0;
    int64_t last_fetch_timestamp = -1;
    int64_t last_caught_up_timestamp = -1;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(replica_id);
      if (fields.Since(2)) KAFKA_FIELDS(replica_directory_id);
      KAFKA_FIELDS(log_end_offset);
      if (fields.Since(1)) KAFKA_FIELDS(last_fetch_timestamp, last_caught_up_timestamp);
    }
  };
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    int32_t leader_id = 0;
    int32_t leader_epoch = 0;
    int64_t high_watermark = 0;
    std::vector<Replica> current_voters = {};
    std::vector<Replica> observers = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index, error_code);
      if (fields.Since(2)) KAFKA_FIELDS(error_message);
      KAFKA_FIELDS(leader_id, leader_epoch, high_watermark, current_voters, observers);
    }
  };
  struct Listener {
    std::string name = {};
    std::string host = {};
    uint16_t port = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name, host, port); }
  };
  struct Node {
    int32_t node_id = 0;
    std::vector<Listener> listeners = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(node_id, listeners); }
  };
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  std::vector<TopicWith<Partition>> topics = {};
  std::vector<Node> nodes = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(error_code);
    if (fields.Since(2)) KAFKA_FIELDS(error_message);
    KAFKA_FIELDS(topics);
    if (fields.Since(2)) KAFKA_FIELDS(nodes);
  }
};

}  // namespace eventlog::inline v1::kafka
