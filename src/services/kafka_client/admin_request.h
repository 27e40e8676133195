// Synchronous admin requests. librdkafka delivers their responses as events on a queue.
#pragma once

#include <librdkafka/rdkafka.h>

#include <memory>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kafka_client/client.h"

namespace eventlog::inline v1::kafka_client {

inline constexpr int kRequestTimeoutMs = 5'000;  // timeout of one request
inline constexpr int kPollIntervalMs = 10;       // interval for polling a condition

template <auto destroy>
struct Destroyer {
  template <typename T>
  void operator()(T* object) const {
    destroy(object);
  }
};
// Owns a librdkafka object and releases it with `destroy`.
template <typename T, auto destroy>
using Owned = std::unique_ptr<T, Destroyer<destroy>>;
using Queue = Owned<rd_kafka_queue_t, rd_kafka_queue_destroy>;
using Event = Owned<rd_kafka_event_t, rd_kafka_event_destroy>;
using PartitionList = Owned<rd_kafka_topic_partition_list_t, rd_kafka_topic_partition_list_destroy>;

// Calls `send_request` and waits for the response. `name` describes the request in errors. With
// `only_check`, the cluster validates the request but changes nothing.
absl::StatusOr<Event> CallAdmin(
    const Client& client, rd_kafka_admin_op_t call, std::string_view name, bool only_check,
    absl::FunctionRef<void(rd_kafka_AdminOptions_t*, rd_kafka_queue_t*)> send_request);

// These overloads return the status of one topic or group in an admin response.
absl::Status ResultOf(const Client& client, const rd_kafka_topic_result_t* result,
                      std::string_view name);
absl::Status ResultOf(const Client& client, const rd_kafka_group_result_t* result,
                      std::string_view name);

}  // namespace eventlog::inline v1::kafka_client
