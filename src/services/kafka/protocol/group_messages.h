// Messages for consumer group membership and offsets. Names and versions follow Kafka's protocol
// guide; wire.h explains the field lists.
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

struct OffsetCommitRequest {
  static constexpr Api kApi = api::kOffsetCommit;
  struct Partition {
    int32_t index = 0;
    int64_t committed_offset = 0;
    int32_t committed_leader_epoch = -1;
    std::optional<std::string> committed_metadata = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index, committed_offset);
      if (fields.Since(6)) KAFKA_FIELDS(committed_leader_epoch);
      KAFKA_FIELDS(committed_metadata);
    }
  };
  using Topic = TopicOrIdWith<Partition, 10>;
  std::string group_id = {};
  int32_t generation_id = -1;
  std::string member_id = {};
  std::optional<std::string> group_instance_id = {};
  int64_t retention_time_ms = -1;
  std::vector<Topic> topics = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(group_id, generation_id, member_id);
    if (fields.Since(7)) KAFKA_FIELDS(group_instance_id);
    if (fields.UpTo(4)) KAFKA_FIELDS(retention_time_ms);
    KAFKA_FIELDS(topics);
  }
};

struct OffsetCommitResponse {
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, error_code); }
  };
  using Topic = TopicOrIdWith<Partition, 10>;
  int32_t throttle_time_ms = 0;
  std::vector<Topic> topics = {};
  void Fields(FieldVisitor& fields) {
    if (fields.Since(3)) KAFKA_FIELDS(throttle_time_ms);
    KAFKA_FIELDS(topics);
  }
};

struct OffsetFetchRequest {
  static constexpr Api kApi = api::kOffsetFetch;
  using Topic = TopicOrIdWith<int32_t, 10>;
  struct Group {
    std::string group_id = {};
    std::optional<std::string> member_id = {};
    int32_t member_epoch = -1;
    std::optional<std::vector<Topic>> topics = {};  // null: all topics
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(group_id);
      if (fields.Since(9)) KAFKA_FIELDS(member_id, member_epoch);
      KAFKA_FIELDS(topics);
    }
  };
  std::string group_id = {};
  std::optional<std::vector<Topic>> topics = {};
  std::vector<Group> groups = {};
  bool require_stable = false;
  void Fields(FieldVisitor& fields) {
    if (fields.UpTo(7)) KAFKA_FIELDS(group_id, topics);
    if (fields.Since(8)) KAFKA_FIELDS(groups);
    if (fields.Since(7)) KAFKA_FIELDS(require_stable);
  }
};

struct OffsetFetchResponse {
  struct Partition {
    int32_t index = 0;
    int64_t committed_offset = -1;
    int32_t committed_leader_epoch = -1;
    std::optional<std::string> metadata = "";
    ErrorCode error_code = ErrorCode::kNone;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index, committed_offset);
      if (fields.Since(5)) KAFKA_FIELDS(committed_leader_epoch);
      KAFKA_FIELDS(metadata, error_code);
    }
  };
  using Topic = TopicOrIdWith<Partition, 10>;
  struct Group {
    std::string group_id = {};
    std::vector<Topic> topics = {};
    ErrorCode error_code = ErrorCode::kNone;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(group_id, topics, error_code); }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Topic> topics = {};
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<Group> groups = {};
  void Fields(FieldVisitor& fields) {
    if (fields.Since(3)) KAFKA_FIELDS(throttle_time_ms);
    if (fields.UpTo(7)) KAFKA_FIELDS(topics);
    if (fields.Since(2) && fields.UpTo(7)) KAFKA_FIELDS(error_code);
    if (fields.Since(8)) KAFKA_FIELDS(groups);
  }
};

enum class CoordinatorType : int8_t { kGroup = 0, kTransaction = 1, kShare = 2 };

struct FindCoordinatorRequest {
  static constexpr Api kApi = api::kFindCoordinator;
  std::string key = {};
  CoordinatorType key_type = CoordinatorType::kGroup;
  std::vector<std::string> coordinator_keys = {};
  void Fields(FieldVisitor& fields) {
    if (fields.UpTo(3)) KAFKA_FIELDS(key);
    if (fields.Since(1)) KAFKA_FIELDS(key_type);
    if (fields.Since(4)) KAFKA_FIELDS(coordinator_keys);
  }
};

struct FindCoordinatorResponse {
  struct Coordinator {
    std::string key = {};
    int32_t node_id = -1;
    std::string host = {};
    int32_t port = -1;
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(key, node_id, host, port, error_code, error_message);
    }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  int32_t node_id = -1;
  std::string host = {};
  int32_t port = -1;
  std::vector<Coordinator> coordinators = {};
  void Fields(FieldVisitor& fields) {
    if (fields.Since(1)) KAFKA_FIELDS(throttle_time_ms);
    if (fields.UpTo(3)) KAFKA_FIELDS(error_code);
    if (fields.Since(1) && fields.UpTo(3)) KAFKA_FIELDS(error_message);
    if (fields.UpTo(3)) KAFKA_FIELDS(node_id, host, port);
    if (fields.Since(4)) KAFKA_FIELDS(coordinators);
  }
};

struct JoinGroupRequest {
  static constexpr Api kApi = api::kJoinGroup;
  struct Protocol {
    std::string name = {};
    Bytes metadata = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name, metadata); }
  };
  std::string group_id = {};
  int32_t session_timeout_ms = 0;
  int32_t rebalance_timeout_ms = -1;
  std::string member_id = {};
  std::optional<std::string> group_instance_id = {};
  std::string protocol_type = {};
  std::vector<Protocol> protocols = {};
  std::optional<std::string> reason = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(group_id, session_timeout_ms);
    if (fields.Since(1)) KAFKA_FIELDS(rebalance_timeout_ms);
    KAFKA_FIELDS(member_id);
    if (fields.Since(5)) KAFKA_FIELDS(group_instance_id);
    KAFKA_FIELDS(protocol_type, protocols);
    if (fields.Since(8)) KAFKA_FIELDS(reason);
  }
};

struct JoinGroupResponse {
  struct Member {
    std::string member_id = {};
    std::optional<std::string> group_instance_id = {};
    Bytes metadata = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(member_id);
      if (fields.Since(5)) KAFKA_FIELDS(group_instance_id);
      KAFKA_FIELDS(metadata);
    }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  int32_t generation_id = -1;
  std::optional<std::string> protocol_type = {};
  std::optional<std::string> protocol_name = "";
  std::string leader = {};
  bool skip_assignment = false;
  std::string member_id = {};
  std::vector<Member> members = {};
  void Fields(FieldVisitor& fields) {
    if (fields.Since(2)) KAFKA_FIELDS(throttle_time_ms);
    KAFKA_FIELDS(error_code, generation_id);
    if (fields.Since(7)) KAFKA_FIELDS(protocol_type);
    KAFKA_FIELDS(protocol_name, leader);
    if (fields.Since(9)) KAFKA_FIELDS(skip_assignment);
    KAFKA_FIELDS(member_id, members);
  }
};

struct HeartbeatRequest {
  static constexpr Api kApi = api::kHeartbeat;
  std::string group_id = {};
  int32_t generation_id = 0;
  std::string member_id = {};
  std::optional<std::string> group_instance_id = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(group_id, generation_id, member_id);
    if (fields.Since(3)) KAFKA_FIELDS(group_instance_id);
  }
};

struct HeartbeatResponse {
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  void Fields(FieldVisitor& fields) {
    if (fields.Since(1)) KAFKA_FIELDS(throttle_time_ms);
    KAFKA_FIELDS(error_code);
  }
};

struct LeaveGroupRequest {
  static constexpr Api kApi = api::kLeaveGroup;
  struct Member {
    std::string member_id = {};
    std::optional<std::string> group_instance_id = {};
    std::optional<std::string> reason = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(member_id, group_instance_id);
      if (fields.Since(5)) KAFKA_FIELDS(reason);
    }
  };
  std::string group_id = {};
  std::string member_id = {};
  std::vector<Member> members = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(group_id);
    if (fields.UpTo(2)) KAFKA_FIELDS(member_id);
    if (fields.Since(3)) KAFKA_FIELDS(members);
  }
};

struct LeaveGroupResponse {
  struct Member {
    std::string member_id = {};
    std::optional<std::string> group_instance_id = {};
    ErrorCode error_code = ErrorCode::kNone;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(member_id, group_instance_id, error_code); }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<Member> members = {};
  void Fields(FieldVisitor& fields) {
    if (fields.Since(1)) KAFKA_FIELDS(throttle_time_ms);
    KAFKA_FIELDS(error_code);
    if (fields.Since(3)) KAFKA_FIELDS(members);
  }
};

struct SyncGroupRequest {
  static constexpr Api kApi = api::kSyncGroup;
  struct Assignment {
    std::string member_id = {};
    Bytes assignment = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(member_id, assignment); }
  };
  std::string group_id = {};
  int32_t generation_id = 0;
  std::string member_id = {};
  std::optional<std::string> group_instance_id = {};
  std::optional<std::string> protocol_type = {};
  std::optional<std::string> protocol_name = {};
  std::vector<Assignment> assignments = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(group_id, generation_id, member_id);
    if (fields.Since(3)) KAFKA_FIELDS(group_instance_id);
    if (fields.Since(5)) KAFKA_FIELDS(protocol_type, protocol_name);
    KAFKA_FIELDS(assignments);
  }
};

struct SyncGroupResponse {
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> protocol_type = {};
  std::optional<std::string> protocol_name = {};
  Bytes assignment = {};
  void Fields(FieldVisitor& fields) {
    if (fields.Since(1)) KAFKA_FIELDS(throttle_time_ms);
    KAFKA_FIELDS(error_code);
    if (fields.Since(5)) KAFKA_FIELDS(protocol_type, protocol_name);
    KAFKA_FIELDS(assignment);
  }
};

struct DescribeGroupsRequest {
  static constexpr Api kApi = api::kDescribeGroups;
  std::vector<std::string> groups = {};
  bool include_authorized_operations = false;
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(groups);
    if (fields.Since(3)) KAFKA_FIELDS(include_authorized_operations);
  }
};

// The protocol type of consumer groups. The next two structs are a member's subscription and the
// assignment that it receives from the group leader. Later versions of these structs append fields,
// which we ignore.
inline constexpr std::string_view kConsumerProtocol = "consumer";
struct ConsumerProtocolSubscription {
  int16_t version = 0;
  std::vector<std::string> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(version, topics); }
};
struct ConsumerProtocolAssignment {
  struct Topic {
    std::string topic = {};
    std::vector<int32_t> partitions = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topic, partitions); }
  };
  int16_t version = 0;
  std::vector<Topic> assigned_partitions = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(version, assigned_partitions); }
};

template <typename Message>
bool DecodeConsumerProtocol(std::string_view bytes, Message* message) {
  Decoder decoder(bytes, /*version=*/0, /*flexible=*/false);
  message->Fields(decoder);
  return decoder.ok();
}

struct DescribeGroupsResponse {
  struct Member {
    std::string member_id = {};
    std::optional<std::string> group_instance_id = {};
    std::string client_id = {};
    std::string client_host = {};
    Bytes metadata = {};
    Bytes assignment = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(member_id);
      if (fields.Since(4)) KAFKA_FIELDS(group_instance_id);
      KAFKA_FIELDS(client_id, client_host, metadata, assignment);
    }
  };
  struct Group {
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    std::string group_id = {};
    std::string group_state = {};
    std::string protocol_type = {};
    std::string protocol_data = {};
    std::vector<Member> members = {};
    int32_t authorized_operations = INT32_MIN;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(error_code);
      if (fields.Since(6)) KAFKA_FIELDS(error_message);
      KAFKA_FIELDS(group_id, group_state, protocol_type, protocol_data, members);
      if (fields.Since(3)) KAFKA_FIELDS(authorized_operations);
    }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Group> groups = {};
  void Fields(FieldVisitor& fields) {
    if (fields.Since(1)) KAFKA_FIELDS(throttle_time_ms);
    KAFKA_FIELDS(groups);
  }
};

struct ListGroupsRequest {
  static constexpr Api kApi = api::kListGroups;
  std::vector<std::string> states_filter = {};
  std::vector<std::string> types_filter = {};
  void Fields(FieldVisitor& fields) {
    if (fields.Since(4)) KAFKA_FIELDS(states_filter);
    if (fields.Since(5)) KAFKA_FIELDS(types_filter);
  }
};

struct ListGroupsResponse {
  struct Group {
    std::string group_id = {};
    std::string protocol_type = {};
    std::string group_state = {};
    std::string group_type = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(group_id, protocol_type);
      if (fields.Since(4)) KAFKA_FIELDS(group_state);
      if (fields.Since(5)) KAFKA_FIELDS(group_type);
    }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<Group> groups = {};
  void Fields(FieldVisitor& fields) {
    if (fields.Since(1)) KAFKA_FIELDS(throttle_time_ms);
    KAFKA_FIELDS(error_code, groups);
  }
};

struct DeleteGroupsRequest {
  static constexpr Api kApi = api::kDeleteGroups;
  std::vector<std::string> groups = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(groups); }
};

struct DeleteGroupsResponse {
  struct Result {
    std::string group_id = {};
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(group_id, error_code);
      if (fields.Since(3)) KAFKA_FIELDS(error_message);
    }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Result> results = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, results); }
};

struct OffsetDeleteRequest {
  static constexpr Api kApi = api::kOffsetDelete;
  struct Partition {
    int32_t index = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index); }
  };
  std::string group_id = {};
  std::vector<TopicWith<Partition>> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(group_id, topics); }
};

struct OffsetDeleteResponse {
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, error_code); }
  };
  ErrorCode error_code = ErrorCode::kNone;
  int32_t throttle_time_ms = 0;
  std::vector<TopicWith<Partition>> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(error_code, throttle_time_ms, topics); }
};

}  // namespace eventlog::inline v1::kafka
