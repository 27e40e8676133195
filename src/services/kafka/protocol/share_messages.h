// Share group messages (KIP-932). Names and versions follow Kafka's protocol guide; wire.h explains
// the field lists.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kafka/protocol/api.h"
#include "kafka/protocol/consumer_group_messages.h"
#include "kafka/protocol/error_code.h"
#include "kafka/protocol/topic_with.h"
#include "kafka/protocol/wire.h"

namespace eventlog::inline v1::kafka {

// A topic that is identified by its id in all versions.
template <typename Partition>
using TopicIdWith = TopicOrIdWith<Partition, 0>;

struct ShareGroupHeartbeatRequest {
  static constexpr Api kApi = api::kShareGroupHeartbeat;
  std::string group_id = {};
  std::string member_id = {};
  int32_t member_epoch = 0;  // 0: join, −1: leave
  std::optional<std::string> rack_id = {};
  std::optional<std::vector<std::string>> subscribed_topic_names = {};  // null: unchanged
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(group_id, member_id, member_epoch, rack_id, subscribed_topic_names);
  }
};

using ShareGroupHeartbeatResponse = GroupHeartbeatResponse<TopicIdWith<int32_t>>;

struct ShareGroupDescribeRequest {
  static constexpr Api kApi = api::kShareGroupDescribe;
  std::vector<std::string> group_ids = {};
  bool include_authorized_operations = false;
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(group_ids, include_authorized_operations); }
};

struct DescribedShareMember {
  std::string member_id = {};
  std::optional<std::string> rack_id = {};
  int32_t member_epoch = 0;
  std::string client_id = {};
  std::string client_host = {};
  std::vector<std::string> subscribed_topic_names = {};
  DescribedAssignment assignment = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(member_id, rack_id, member_epoch, client_id, client_host, subscribed_topic_names,
                 assignment);
  }
};
using ShareGroupDescribeResponse = GroupDescribeResponse<DescribedShareMember>;

// How a member acknowledges the records that it has acquired.
enum class AcknowledgeType : int8_t {
  kGap = 0,  // the offset has no record
  kAccept = 1,
  kRelease = 2,
  kReject = 3,
  kRenew = 4,  // extend the acquisition lock
};

struct AcknowledgementBatch {
  int64_t first_offset = 0;
  int64_t last_offset = 0;
  // either one type for the whole range, or one for each offset
  std::vector<AcknowledgeType> acknowledge_types = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(first_offset, last_offset, acknowledge_types); }
};

// Acknowledgements for one partition.
struct PartitionAcknowledgements {
  int32_t index = 0;
  std::vector<AcknowledgementBatch> acknowledgement_batches = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, acknowledgement_batches); }
};

struct ShareFetchRequest {
  static constexpr Api kApi = api::kShareFetch;
  using Topic = TopicIdWith<PartitionAcknowledgements>;
  std::optional<std::string> group_id = {};
  std::optional<std::string> member_id = {};
  int32_t share_session_epoch = 0;  // 0: opens a session, −1: closes it
  int32_t max_wait_ms = 0;
  int32_t min_bytes = 0;
  int32_t max_bytes = 0;
  int32_t max_records = 0;
  int32_t batch_size = 0;
  int8_t share_acquire_mode = 0;
  bool is_renew_ack = false;
  std::vector<Topic> topics = {};
  std::vector<TopicIdWith<int32_t>> forgotten_topics = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(group_id, member_id, share_session_epoch, max_wait_ms, min_bytes, max_bytes,
                 max_records, batch_size);
    if (fields.Since(2)) KAFKA_FIELDS(share_acquire_mode, is_renew_ack);
    KAFKA_FIELDS(topics, forgotten_topics);
  }
};

struct ShareLeader {
  int32_t leader_id = -1;
  int32_t leader_epoch = -1;
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(leader_id, leader_epoch); }
};

struct ShareNodeEndpoint {
  int32_t node_id = 0;
  std::string host = {};
  int32_t port = 0;
  std::optional<std::string> rack = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(node_id, host, port, rack); }
};

struct ShareFetchResponse {
  struct AcquiredRecords {
    int64_t first_offset = 0;
    int64_t last_offset = 0;
    int16_t delivery_count = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(first_offset, last_offset, delivery_count); }
  };
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    ErrorCode acknowledge_error_code = ErrorCode::kNone;
    std::optional<std::string> acknowledge_error_message = {};
    ShareLeader current_leader = {};
    Bytes records = {};
    std::vector<AcquiredRecords> acquired_records = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index, error_code, error_message, acknowledge_error_code,
                   acknowledge_error_message, current_leader, records, acquired_records);
    }
  };
  using Topic = TopicIdWith<Partition>;
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  int32_t acquisition_lock_timeout_ms = 0;
  std::vector<Topic> topics = {};
  std::vector<ShareNodeEndpoint> node_endpoints = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, error_message, acquisition_lock_timeout_ms, topics,
                 node_endpoints);
  }
};

struct ShareAcknowledgeRequest {
  static constexpr Api kApi = api::kShareAcknowledge;
  std::optional<std::string> group_id = {};
  std::optional<std::string> member_id = {};
  int32_t share_session_epoch = 0;
  bool is_renew_ack = false;
  std::vector<ShareFetchRequest::Topic> topics = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(group_id, member_id, share_session_epoch);
    if (fields.Since(2)) KAFKA_FIELDS(is_renew_ack);
    KAFKA_FIELDS(topics);
  }
};

struct ShareAcknowledgeResponse {
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    ShareLeader current_leader = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index, error_code, error_message, current_leader);
    }
  };
  using Topic = TopicIdWith<Partition>;
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  int32_t acquisition_lock_timeout_ms = 0;
  std::vector<Topic> topics = {};
  std::vector<ShareNodeEndpoint> node_endpoints = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, error_message);
    if (fields.Since(2)) KAFKA_FIELDS(acquisition_lock_timeout_ms);
    KAFKA_FIELDS(topics, node_endpoints);
  }
};

struct DescribeShareGroupOffsetsRequest {
  static constexpr Api kApi = api::kDescribeShareGroupOffsets;
  struct Group {
    std::string group_id = {};
    std::optional<std::vector<TopicWith<int32_t>>> topics = {};  // null: all topics
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(group_id, topics); }
  };
  std::vector<Group> groups = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(groups); }
};

// A topic in a response that carries both its name and its id.
template <typename Partition>
struct NamedTopicWith {
  std::string topic_name = {};
  Uuid topic_id = {};
  std::vector<Partition> partitions = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topic_name, topic_id, partitions); }
};

struct DescribeShareGroupOffsetsResponse {
  struct Partition {
    int32_t index = 0;
    int64_t start_offset = -1;  // −1: the group has no start offset yet
    int32_t leader_epoch = 0;
    int64_t lag = -1;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index, start_offset, leader_epoch);
      if (fields.Since(1)) KAFKA_FIELDS(lag);
      KAFKA_FIELDS(error_code, error_message);
    }
  };
  using Topic = NamedTopicWith<Partition>;
  struct Group {
    std::string group_id = {};
    std::vector<Topic> topics = {};
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(group_id, topics, error_code, error_message); }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Group> groups = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, groups); }
};

struct AlterShareGroupOffsetsRequest {
  static constexpr Api kApi = api::kAlterShareGroupOffsets;
  struct Partition {
    int32_t index = 0;
    int64_t start_offset = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, start_offset); }
  };
  std::string group_id = {};
  std::vector<TopicWith<Partition>> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(group_id, topics); }
};

struct AlterShareGroupOffsetsResponse {
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, error_code, error_message); }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  std::vector<NamedTopicWith<Partition>> topics = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, error_message, topics);
  }
};

struct DeleteShareGroupOffsetsRequest {
  static constexpr Api kApi = api::kDeleteShareGroupOffsets;
  struct Topic {
    std::string name = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name); }
  };
  std::string group_id = {};
  std::vector<Topic> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(group_id, topics); }
};

struct DeleteShareGroupOffsetsResponse {
  struct Topic {
    std::string topic_name = {};
    Uuid topic_id = {};
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(topic_name, topic_id, error_code, error_message);
    }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  std::vector<Topic> topics = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, error_message, topics);
  }
};

}  // namespace eventlog::inline v1::kafka
