// Maps the error codes of librdkafka and Kafka to status codes, using a single table.
//
//   InvalidArgument    permanently rejected: a record because of its size, timestamp or missing
//                      key, or a topic because of its name or configs
//   PermissionDenied   authorization failed
//   Unauthenticated    the login was rejected, or one side does not trust the other's certificate
//   NotFound           the topic or partition does not exist
//   Aborted            a newer client with the same name has fenced this one
//   Cancelled          the record was dropped with its transaction, which may succeed if retried
//   Unavailable        no response, or a transient error: the same call may succeed later
//   Unimplemented      the cluster or librdkafka is too old
//   Internal           all other errors
#pragma once

#include <librdkafka/rdkafka.h>

#include "absl/status/status.h"

namespace eventlog::inline v1::kafka_client {

absl::StatusCode CodeOf(rd_kafka_resp_err_t error);

// Adds an ErrorReason to `status`, which must have been created from `error`. If `error` maps to a
// reason, the result has the same message, and the code and reason that a local log would return.
// Otherwise `status` is returned unchanged.
absl::Status WithReason(rd_kafka_resp_err_t error, absl::Status status);

}  // namespace eventlog::inline v1::kafka_client
