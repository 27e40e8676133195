// Messages that produce, fetch and look up records. Names and versions follow Kafka's protocol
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

constexpr int8_t kReadCommitted = 1;  // Kafka's isolation level; 0 is read_uncommitted

struct ProduceRequest {
  static constexpr Api kApi = api::kProduce;
  struct Partition {
    int32_t index = 0;
    std::optional<BytesInFrame> records = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, records); }
  };
  using Topic = TopicOrIdWith<Partition, 13>;
  std::optional<std::string> transactional_id = {};
  int16_t acks = 0;
  int32_t timeout_ms = 0;
  std::vector<Topic> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(transactional_id, acks, timeout_ms, topics); }
};

struct ProduceResponse {
  struct RecordError {
    int32_t batch_index = 0;
    std::optional<std::string> message = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(batch_index, message); }
  };
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    int64_t base_offset = -1;
    int64_t log_append_time_ms = -1;
    int64_t log_start_offset = -1;
    std::vector<RecordError> record_errors = {};
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index, error_code, base_offset, log_append_time_ms);
      if (fields.Since(5)) KAFKA_FIELDS(log_start_offset);
      if (fields.Since(8)) KAFKA_FIELDS(record_errors, error_message);
    }
  };
  using Topic = TopicOrIdWith<Partition, 13>;
  std::vector<Topic> topics = {};
  int32_t throttle_time_ms = 0;
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topics, throttle_time_ms); }
};

struct FetchRequest {
  static constexpr Api kApi = api::kFetch;
  struct Partition {
    int32_t index = 0;
    int32_t current_leader_epoch = -1;
    int64_t fetch_offset = 0;
    int32_t last_fetched_epoch = -1;
    int64_t log_start_offset = -1;
    int32_t max_bytes = 0;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index);
      if (fields.Since(9)) KAFKA_FIELDS(current_leader_epoch);
      KAFKA_FIELDS(fetch_offset);
      if (fields.Since(12)) KAFKA_FIELDS(last_fetched_epoch);
      if (fields.Since(5)) KAFKA_FIELDS(log_start_offset);
      KAFKA_FIELDS(max_bytes);
    }
  };
  using Topic = TopicOrIdWith<Partition, 13>;
  using ForgottenTopic = TopicOrIdWith<int32_t, 13>;
  int32_t replica_id = -1;
  int32_t max_wait_ms = 0;
  int32_t min_bytes = 0;
  int32_t max_bytes = 0;
  int8_t isolation_level = 0;
  int32_t session_id = 0;
  int32_t session_epoch = -1;
  std::vector<Topic> topics = {};
  std::vector<ForgottenTopic> forgotten_topics = {};
  std::string rack_id = {};
  void Fields(FieldVisitor& fields) {
    if (fields.UpTo(14)) KAFKA_FIELDS(replica_id);
    KAFKA_FIELDS(max_wait_ms, min_bytes, max_bytes, isolation_level);
    if (fields.Since(7)) KAFKA_FIELDS(session_id, session_epoch);
    KAFKA_FIELDS(topics);
    if (fields.Since(7)) KAFKA_FIELDS(forgotten_topics);
    if (fields.Since(11)) KAFKA_FIELDS(rack_id);
  }
};

struct FetchResponse {
  struct AbortedTransaction {
    int64_t producer_id = 0;
    int64_t first_offset = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(producer_id, first_offset); }
  };
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    int64_t high_watermark = -1;
    int64_t last_stable_offset = -1;
    int64_t log_start_offset = -1;
    std::optional<std::vector<AbortedTransaction>> aborted_transactions = {};
    int32_t preferred_read_replica = -1;
    BytesInPieces records = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index, error_code, high_watermark, last_stable_offset);
      if (fields.Since(5)) KAFKA_FIELDS(log_start_offset);
      KAFKA_FIELDS(aborted_transactions);
      if (fields.Since(11)) KAFKA_FIELDS(preferred_read_replica);
      KAFKA_FIELDS(records);
    }
  };
  using Topic = TopicOrIdWith<Partition, 13>;
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  int32_t session_id = 0;
  std::vector<Topic> topics = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms);
    if (fields.Since(7)) KAFKA_FIELDS(error_code, session_id);
    KAFKA_FIELDS(topics);
  }
};

struct ListOffsetsRequest {
  static constexpr Api kApi = api::kListOffsets;
  struct Partition {
    int32_t index = 0;
    int32_t current_leader_epoch = -1;
    int64_t timestamp = 0;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index);
      if (fields.Since(4)) KAFKA_FIELDS(current_leader_epoch);
      KAFKA_FIELDS(timestamp);
    }
  };
  using Topic = TopicWith<Partition>;
  int32_t replica_id = -1;
  int8_t isolation_level = 0;
  std::vector<Topic> topics = {};
  int32_t timeout_ms = 0;
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(replica_id);
    if (fields.Since(2)) KAFKA_FIELDS(isolation_level);
    KAFKA_FIELDS(topics);
    if (fields.Since(10)) KAFKA_FIELDS(timeout_ms);
  }
};

struct ListOffsetsResponse {
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    int64_t timestamp = -1;
    int64_t offset = -1;
    int32_t leader_epoch = -1;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index, error_code, timestamp, offset);
      if (fields.Since(4)) KAFKA_FIELDS(leader_epoch);
    }
  };
  using Topic = TopicWith<Partition>;
  int32_t throttle_time_ms = 0;
  std::vector<Topic> topics = {};
  void Fields(FieldVisitor& fields) {
    if (fields.Since(2)) KAFKA_FIELDS(throttle_time_ms);
    KAFKA_FIELDS(topics);
  }
};

struct OffsetForLeaderEpochRequest {
  static constexpr Api kApi = api::kOffsetForLeaderEpoch;
  struct Partition {
    int32_t index = 0;
    int32_t current_leader_epoch = -1;
    int32_t leader_epoch = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, current_leader_epoch, leader_epoch); }
  };
  using Topic = TopicWith<Partition>;
  int32_t replica_id = -2;
  std::vector<Topic> topics = {};
  void Fields(FieldVisitor& fields) {
    if (fields.Since(3)) KAFKA_FIELDS(replica_id);
    KAFKA_FIELDS(topics);
  }
};

struct OffsetForLeaderEpochResponse {
  struct Partition {
    ErrorCode error_code = ErrorCode::kNone;
    int32_t index = 0;
    int32_t leader_epoch = -1;
    int64_t end_offset = -1;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(error_code, index, leader_epoch, end_offset); }
  };
  using Topic = TopicWith<Partition>;
  int32_t throttle_time_ms = 0;
  std::vector<Topic> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, topics); }
};

struct DeleteRecordsRequest {
  static constexpr Api kApi = api::kDeleteRecords;
  struct Partition {
    int32_t index = 0;
    int64_t offset = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, offset); }
  };
  using Topic = TopicWith<Partition>;
  std::vector<Topic> topics = {};
  int32_t timeout_ms = 0;
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(topics, timeout_ms); }
};

struct DeleteRecordsResponse {
  struct Partition {
    int32_t index = 0;
    int64_t low_watermark = -1;
    ErrorCode error_code = ErrorCode::kNone;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, low_watermark, error_code); }
  };
  using Topic = TopicWith<Partition>;
  int32_t throttle_time_ms = 0;
  std::vector<Topic> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, topics); }
};

struct InitProducerIdRequest {
  static constexpr Api kApi = api::kInitProducerId;
  std::optional<std::string> transactional_id = {};
  int32_t transaction_timeout_ms = 0;
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(transactional_id, transaction_timeout_ms);
    if (fields.Since(3)) KAFKA_FIELDS(producer_id, producer_epoch);
  }
};

struct InitProducerIdResponse {
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, producer_id, producer_epoch);
  }
};

}  // namespace eventlog::inline v1::kafka
