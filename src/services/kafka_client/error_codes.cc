#include "kafka_client/error_codes.h"

#include <algorithm>
#include <iterator>

#include "base/error.h"
#include "base/text.h"

namespace eventlog::inline v1::kafka_client {
namespace {

struct Meaning {
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;
  absl::StatusCode code = absl::StatusCode::kInternal;
  ErrorReason reason = ErrorReason::kNone;  // the reason that a local log would return
};

using Code = absl::StatusCode;
using Reason = ErrorReason;

constexpr Meaning kMeanings[] = {
    // Invalid records.
    {RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE, Code::kInvalidArgument, Reason::kRecordTooLarge},
    {RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE, Code::kInvalidArgument, Reason::kRecordTooLarge},
    {RD_KAFKA_RESP_ERR_INVALID_MSG_SIZE, Code::kInvalidArgument, Reason::kRecordTooLarge},
    {RD_KAFKA_RESP_ERR_OFFSET_METADATA_TOO_LARGE, Code::kInternal, Reason::kRecordTooLarge},
    {RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP, Code::kInvalidArgument, Reason::kInvalidOption},
    {RD_KAFKA_RESP_ERR_INVALID_RECORD, Code::kInvalidArgument, Reason::kInvalidOption},
    {RD_KAFKA_RESP_ERR_INVALID_MSG, Code::kInvalidArgument, Reason::kInvalidOption},
    // Unknown or invalid topics.
    {RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART, Code::kNotFound, Reason::kUnknownTopic},
    {RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC, Code::kNotFound, Reason::kUnknownTopic},
    {RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION, Code::kNotFound, Reason::kUnknownPartition},
    {RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS, Code::kAlreadyExists},
    {RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION, Code::kInvalidArgument, Reason::kInvalidTopicName},
    {RD_KAFKA_RESP_ERR_INVALID_PARTITIONS, Code::kInvalidArgument, Reason::kInvalidOption},
    {RD_KAFKA_RESP_ERR_INVALID_REPLICATION_FACTOR, Code::kInvalidArgument, Reason::kInvalidOption},
    {RD_KAFKA_RESP_ERR_INVALID_CONFIG, Code::kInvalidArgument, Reason::kInvalidOption},
    {RD_KAFKA_RESP_ERR_POLICY_VIOLATION, Code::kInvalidArgument, Reason::kInvalidOption},
    {RD_KAFKA_RESP_ERR_INVALID_TRANSACTION_TIMEOUT, Code::kInvalidArgument, Reason::kInvalidOption},
    // Authentication and authorization.
    {RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED, Code::kPermissionDenied},
    {RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED, Code::kPermissionDenied},
    {RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED, Code::kPermissionDenied},
    {RD_KAFKA_RESP_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED, Code::kPermissionDenied},
    {RD_KAFKA_RESP_ERR__AUTHENTICATION, Code::kUnauthenticated},
    {RD_KAFKA_RESP_ERR__SSL, Code::kUnauthenticated},
    {RD_KAFKA_RESP_ERR_SASL_AUTHENTICATION_FAILED, Code::kUnauthenticated},
    {RD_KAFKA_RESP_ERR_ILLEGAL_SASL_STATE, Code::kUnauthenticated},
    {RD_KAFKA_RESP_ERR_UNSUPPORTED_SASL_MECHANISM, Code::kUnauthenticated},
    // Fenced or replaced by another client.
    {RD_KAFKA_RESP_ERR__FENCED, Code::kAborted},
    {RD_KAFKA_RESP_ERR_PRODUCER_FENCED, Code::kAborted},
    {RD_KAFKA_RESP_ERR_INVALID_PRODUCER_EPOCH, Code::kAborted},
    {RD_KAFKA_RESP_ERR_FENCED_INSTANCE_ID, Code::kAborted, Reason::kGroupActive},
    {RD_KAFKA_RESP_ERR_UNKNOWN_MEMBER_ID, Code::kInternal, Reason::kGroupActive},
    {RD_KAFKA_RESP_ERR_ILLEGAL_GENERATION, Code::kInternal, Reason::kGroupActive},
    {RD_KAFKA_RESP_ERR__ASSIGNMENT_LOST, Code::kInternal, Reason::kGroupActive},
    {RD_KAFKA_RESP_ERR_INCONSISTENT_GROUP_PROTOCOL, Code::kInternal,
     Reason::kInconsistentGroupProtocol},
    // Records that were discarded with an aborted transaction. This includes an expired producer
    // ID: Kafka expires the ID after a week of inactivity, and then aborts the producer's next
    // transaction.
    {RD_KAFKA_RESP_ERR__PURGE_QUEUE, Code::kCancelled, Reason::kTimedOut},
    {RD_KAFKA_RESP_ERR__PURGE_INFLIGHT, Code::kCancelled, Reason::kTimedOut},
    {RD_KAFKA_RESP_ERR_INVALID_PRODUCER_ID_MAPPING, Code::kCancelled, Reason::kTimedOut},
    {RD_KAFKA_RESP_ERR_UNKNOWN_PRODUCER_ID, Code::kCancelled, Reason::kTimedOut},
    // No response.
    {RD_KAFKA_RESP_ERR__TRANSPORT, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR__RESOLVE, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR__TIMED_OUT, Code::kUnavailable, Reason::kTimedOut},
    {RD_KAFKA_RESP_ERR__TIMED_OUT_QUEUE, Code::kUnavailable, Reason::kTimedOut},
    {RD_KAFKA_RESP_ERR__MSG_TIMED_OUT, Code::kUnavailable, Reason::kTimedOut},
    {RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_NETWORK_EXCEPTION, Code::kUnavailable},
    // Transient errors.
    {RD_KAFKA_RESP_ERR__QUEUE_FULL, Code::kUnavailable, Reason::kBufferFull},
    {RD_KAFKA_RESP_ERR__WAIT_COORD, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_BROKER_NOT_AVAILABLE, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_REPLICA_NOT_AVAILABLE, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_FENCED_LEADER_EPOCH, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_UNKNOWN_LEADER_EPOCH, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_OFFSET_NOT_AVAILABLE, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_KAFKA_STORAGE_ERROR, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_COORDINATOR_LOAD_IN_PROGRESS, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_COORDINATOR_NOT_AVAILABLE, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_NOT_COORDINATOR, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_NOT_CONTROLLER, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_REBALANCE_IN_PROGRESS, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_REASSIGNMENT_IN_PROGRESS, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_CONCURRENT_TRANSACTIONS, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_UNSTABLE_OFFSET_COMMIT, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_THROTTLING_QUOTA_EXCEEDED, Code::kUnavailable},
    {RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS, Code::kUnavailable, Reason::kNotEnoughReplicas},
    {RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND, Code::kUnavailable,
     Reason::kNotEnoughReplicas},
    // Not supported by this version of the broker or of librdkafka.
    {RD_KAFKA_RESP_ERR_UNSUPPORTED_VERSION, Code::kUnimplemented},
    {RD_KAFKA_RESP_ERR_UNSUPPORTED_FOR_MESSAGE_FORMAT, Code::kUnimplemented},
    {RD_KAFKA_RESP_ERR__UNSUPPORTED_FEATURE, Code::kUnimplemented},
};

Meaning MeaningOf(rd_kafka_resp_err_t error) {
  const Meaning* const found =
      std::find_if(std::begin(kMeanings), std::end(kMeanings),
                   [error](const Meaning& meaning) { return meaning.error == error; });
  return found == std::end(kMeanings) ? Meaning() : *found;
}

}  // namespace

absl::StatusCode CodeOf(rd_kafka_resp_err_t error) { return MeaningOf(error).code; }

absl::Status WithReason(rd_kafka_resp_err_t error, absl::Status status) {
  const Meaning meaning = MeaningOf(error);
  // If `status` has another code than the table, that code is more specific, so keep it. An example
  // is a timeout that was caused by a rejected login.
  const bool is_more = status.code() != meaning.code;
  if (status.ok() || is_more || meaning.reason == ErrorReason::kNone) return status;
  return internal::MakeError(meaning.reason, internal::ToStd(status.message()));
}

}  // namespace eventlog::inline v1::kafka_client
