// Transaction messages. Names and versions follow Kafka's protocol guide; wire.h explains the field
// lists.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kafka/protocol/api.h"
#include "kafka/protocol/error_code.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/topic_with.h"
#include "kafka/protocol/wire.h"

namespace eventlog::inline v1::kafka {

struct AddPartitionsToTxnRequest {
  static constexpr Api kApi = api::kAddPartitionsToTxn;
  struct Transaction {
    std::string transactional_id = {};
    int64_t producer_id = -1;
    int16_t producer_epoch = -1;
    bool verify_only = false;
    std::vector<TopicWith<int32_t>> topics = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(transactional_id, producer_id, producer_epoch, verify_only, topics);
    }
  };
  std::vector<Transaction> transactions = {};  // replaces the fields below from version 4 on
  std::string transactional_id = {};
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  std::vector<TopicWith<int32_t>> topics = {};
  void Fields(FieldVisitor& fields) {
    if (fields.Since(4)) KAFKA_FIELDS(transactions);
    if (fields.UpTo(3)) KAFKA_FIELDS(transactional_id, producer_id, producer_epoch, topics);
  }
};

struct AddPartitionsToTxnResponse {
  struct Partition {
    int32_t index = 0;
    ErrorCode error_code = ErrorCode::kNone;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(index, error_code); }
  };
  using Topics = std::vector<TopicWith<Partition>>;
  struct Transaction {
    std::string transactional_id = {};
    Topics topics = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(transactional_id, topics); }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<Transaction> transactions = {};
  Topics topics = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms);
    if (fields.Since(4)) KAFKA_FIELDS(error_code, transactions);
    if (fields.UpTo(3)) KAFKA_FIELDS(topics);
  }
};

struct AddOffsetsToTxnRequest {
  static constexpr Api kApi = api::kAddOffsetsToTxn;
  std::string transactional_id = {};
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  std::string group_id = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(transactional_id, producer_id, producer_epoch, group_id);
  }
};

struct AddOffsetsToTxnResponse {
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, error_code); }
};

struct EndTxnRequest {
  static constexpr Api kApi = api::kEndTxn;
  std::string transactional_id = {};
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  bool committed = false;
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(transactional_id, producer_id, producer_epoch, committed);
  }
};

struct EndTxnResponse {
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code);
    if (fields.Since(5)) KAFKA_FIELDS(producer_id, producer_epoch);
  }
};

struct WriteTxnMarkersRequest {
  static constexpr Api kApi = api::kWriteTxnMarkers;
  struct Marker {
    int64_t producer_id = -1;
    int16_t producer_epoch = -1;
    bool transaction_result = false;  // true: commit, false: abort
    std::vector<TopicWith<int32_t>> topics = {};
    int32_t coordinator_epoch = 0;
    int8_t transaction_version = 0;
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(producer_id, producer_epoch, transaction_result, topics, coordinator_epoch);
      if (fields.Since(2)) KAFKA_FIELDS(transaction_version);
    }
  };
  std::vector<Marker> markers = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(markers); }
};

struct WriteTxnMarkersResponse {
  struct Marker {
    int64_t producer_id = -1;
    AddPartitionsToTxnResponse::Topics topics = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(producer_id, topics); }
  };
  std::vector<Marker> markers = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(markers); }
};

struct TxnOffsetCommitRequest {
  static constexpr Api kApi = api::kTxnOffsetCommit;
  struct Partition {
    int32_t index = 0;
    int64_t committed_offset = 0;
    int32_t committed_leader_epoch = -1;
    std::optional<std::string> committed_metadata = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(index, committed_offset);
      if (fields.Since(2)) KAFKA_FIELDS(committed_leader_epoch);
      KAFKA_FIELDS(committed_metadata);
    }
  };
  std::string transactional_id = {};
  std::string group_id = {};
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  int32_t generation_id = -1;
  std::string member_id = {};
  std::optional<std::string> group_instance_id = {};
  std::vector<TopicOrIdWith<Partition, 6>> topics = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(transactional_id, group_id, producer_id, producer_epoch);
    if (fields.Since(3)) KAFKA_FIELDS(generation_id, member_id, group_instance_id);
    KAFKA_FIELDS(topics);
  }
};

struct TxnOffsetCommitResponse {
  int32_t throttle_time_ms = 0;
  std::vector<TopicOrIdWith<OffsetCommitResponse::Partition, 6>> topics = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, topics); }
};

struct DescribeTransactionsRequest {
  static constexpr Api kApi = api::kDescribeTransactions;
  std::vector<std::string> transactional_ids = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(transactional_ids); }
};

struct DescribeTransactionsResponse {
  struct Transaction {
    ErrorCode error_code = ErrorCode::kNone;
    std::string transactional_id = {};
    std::string transaction_state = {};
    int32_t transaction_timeout_ms = 0;
    int64_t transaction_start_time_ms = -1;
    int64_t producer_id = -1;
    int16_t producer_epoch = -1;
    std::vector<TopicWith<int32_t>> topics = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(error_code, transactional_id, transaction_state, transaction_timeout_ms,
                   transaction_start_time_ms, producer_id, producer_epoch, topics);
    }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Transaction> transactions = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, transactions); }
};

struct ListTransactionsRequest {
  static constexpr Api kApi = api::kListTransactions;
  std::vector<std::string> state_filters = {};
  std::vector<int64_t> producer_id_filters = {};
  int64_t duration_filter = -1;  // only transactions open longer than this, in ms
  std::optional<std::string> transactional_id_pattern = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(state_filters, producer_id_filters);
    if (fields.Since(1)) KAFKA_FIELDS(duration_filter);
    if (fields.Since(2)) KAFKA_FIELDS(transactional_id_pattern);
  }
};

struct ListTransactionsResponse {
  struct Transaction {
    std::string transactional_id = {};
    int64_t producer_id = -1;
    std::string transaction_state = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(transactional_id, producer_id, transaction_state);
    }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<std::string> unknown_state_filters = {};
  std::vector<Transaction> transactions = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, unknown_state_filters, transactions);
  }
};

}  // namespace eventlog::inline v1::kafka
