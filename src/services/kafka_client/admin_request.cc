#include "kafka_client/admin_request.h"

#include "eventlog/status_macros.h"

namespace eventlog::inline v1::kafka_client {

absl::StatusOr<Event> CallAdmin(
    const Client& client, rd_kafka_admin_op_t call, std::string_view name, bool only_check,
    absl::FunctionRef<void(rd_kafka_AdminOptions_t*, rd_kafka_queue_t*)> send_request) {
  const Queue queue(rd_kafka_queue_new(client.get()));
  const Owned<rd_kafka_AdminOptions_t, rd_kafka_AdminOptions_destroy> options(
      rd_kafka_AdminOptions_new(client.get(), call));
  rd_kafka_AdminOptions_set_request_timeout(options.get(), kRequestTimeoutMs, nullptr, 0);
  if (only_check) rd_kafka_AdminOptions_set_validate_only(options.get(), 1, nullptr, 0);
  send_request(options.get(), queue.get());
  Event event(rd_kafka_queue_poll(queue.get(), 2 * kRequestTimeoutMs));
  if (event == nullptr) return client.StatusOf(RD_KAFKA_RESP_ERR__TIMED_OUT, name);
  EVENTLOG_RETURN_IF_ERROR(client.StatusOf(rd_kafka_event_error(event.get()), name));
  return event;
}

absl::Status ResultOf(const Client& client, const rd_kafka_topic_result_t* result,
                      std::string_view name) {
  const rd_kafka_resp_err_t error = rd_kafka_topic_result_error(result);
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return absl::OkStatus();
  const char* const why = rd_kafka_topic_result_error_string(result);
  return client.StatusOf(
      rd_kafka_error_new(error, "%s", why == nullptr ? rd_kafka_err2str(error) : why), name);
}

absl::Status ResultOf(const Client& client, const rd_kafka_group_result_t* result,
                      std::string_view name) {
  const rd_kafka_error_t* const error = rd_kafka_group_result_error(result);
  return error == nullptr ? absl::OkStatus() : client.StatusOf(rd_kafka_error_code(error), name);
}

}  // namespace eventlog::inline v1::kafka_client
