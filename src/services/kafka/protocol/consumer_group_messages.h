// Messages of the newer consumer group protocol (KIP-848). Names and versions follow Kafka's
// protocol guide; wire.h explains the field lists.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kafka/protocol/api.h"
#include "kafka/protocol/error_code.h"
#include "kafka/protocol/wire.h"

namespace eventlog::inline v1::kafka {

struct ConsumerGroupHeartbeatRequest {
  static constexpr Api kApi = api::kConsumerGroupHeartbeat;
  struct Topic {
    Uuid topic_id = {};
    std::vector<int32_t> partitions = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topic_id, partitions); }
  };
  std::string group_id = {};
  std::string member_id = {};
  int32_t member_epoch = 0;  // 0: join, −1: leave, −2: leave temporarily
  std::optional<std::string> instance_id = {};
  std::optional<std::string> rack_id = {};
  int32_t rebalance_timeout_ms = -1;
  // In the following fields, null means unchanged since the last heartbeat.
  std::optional<std::vector<std::string>> subscribed_topic_names = {};
  std::optional<std::string> subscribed_topic_regex = {};
  std::optional<std::string> server_assignor = {};
  std::optional<std::vector<Topic>> topic_partitions = {};  // currently owned by the member
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(group_id, member_id, member_epoch, instance_id, rack_id, rebalance_timeout_ms,
                 subscribed_topic_names);
    if (fields.Since(1)) KAFKA_FIELDS(subscribed_topic_regex);
    KAFKA_FIELDS(server_assignor, topic_partitions);
  }
};

// Share groups have the same response.
template <typename AssignedTopic>
struct GroupHeartbeatResponse {
  using Topic = AssignedTopic;
  struct Assignment {
    std::vector<Topic> topic_partitions = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topic_partitions); }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  std::optional<std::string> member_id = {};
  int32_t member_epoch = 0;
  int32_t heartbeat_interval_ms = 0;
  std::optional<Assignment> assignment = {};  // null: the assignment is unchanged
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, error_message, member_id, member_epoch,
                 heartbeat_interval_ms, assignment);
  }
};
using ConsumerGroupHeartbeatResponse = GroupHeartbeatResponse<ConsumerGroupHeartbeatRequest::Topic>;

struct ConsumerGroupDescribeRequest {
  static constexpr Api kApi = api::kConsumerGroupDescribe;
  std::vector<std::string> group_ids = {};
  bool include_authorized_operations = false;
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(group_ids, include_authorized_operations); }
};

struct DescribedAssignment {
  struct Topic {
    Uuid topic_id = {};
    std::string topic_name = {};
    std::vector<int32_t> partitions = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topic_id, topic_name, partitions); }
  };
  std::vector<Topic> topic_partitions = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topic_partitions); }
};

template <typename DescribedMember>
struct GroupDescribeResponse {
  using Assignment = DescribedAssignment;
  using Topic = Assignment::Topic;
  using Member = DescribedMember;
  struct Group {
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    std::string group_id = {};
    std::string group_state = {};
    int32_t group_epoch = 0;
    int32_t assignment_epoch = 0;
    std::string assignor_name = {};
    std::vector<Member> members = {};
    int32_t authorized_operations = INT32_MIN;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(error_code, error_message, group_id, group_state, group_epoch, assignment_epoch,
                   assignor_name, members, authorized_operations);
    }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Group> groups = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, groups); }
};

struct DescribedConsumer {
  std::string member_id = {};
  std::optional<std::string> instance_id = {};
  std::optional<std::string> rack_id = {};
  int32_t member_epoch = 0;
  std::string client_id = {};
  std::string client_host = {};
  std::vector<std::string> subscribed_topic_names = {};
  std::optional<std::string> subscribed_topic_regex = {};
  DescribedAssignment assignment = {};
  DescribedAssignment target_assignment = {};
  int8_t member_type = 1;  // 1: the member uses the KIP-848 consumer protocol
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(member_id, instance_id, rack_id, member_epoch, client_id, client_host,
                 subscribed_topic_names, subscribed_topic_regex, assignment, target_assignment);
    if (fields.Since(1)) KAFKA_FIELDS(member_type);
  }
};
using ConsumerGroupDescribeResponse = GroupDescribeResponse<DescribedConsumer>;

}  // namespace eventlog::inline v1::kafka
