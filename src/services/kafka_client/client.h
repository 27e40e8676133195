// A librdkafka client handle that reports errors as absl::Status (see error_codes.h).
#pragma once

#include <librdkafka/rdkafka.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "eventlog/kafka_client.h"

namespace eventlog::inline v1::kafka_client {

// librdkafka configs as name-value pairs. The parameter `own` of the functions below holds the
// configs that eventlog sets, which users cannot override.
using Configs = std::vector<std::pair<std::string, std::string>>;
// The delivery report callback. rd_kafka_poll and rd_kafka_flush call it for each sent record.
using OnDelivery = void (*)(rd_kafka_t*, const rd_kafka_message_t*, void* opaque);

// Validates the options without connecting or reading files. Fails with InvalidArgument
// (kInvalidOption); the message lists all validation errors.
absl::Status CheckOptions(rd_kafka_type_t type, const KafkaClientOptions& options,
                          const Configs& own);

class Client {
 public:
  // Creates a client, which connects in the background. `events` selects the events that
  // rd_kafka_queue_poll returns instead of passing them to callbacks. Fails like CheckOptions, or
  // with an error that names an unusable file.
  static absl::StatusOr<Client> Open(rd_kafka_type_t type, const KafkaClientOptions& options,
                                     const Configs& own, OnDelivery on_delivery = nullptr,
                                     int events = 0);

  // Null before Open and after a move.
  rd_kafka_t* get() const { return client_.get(); }

  // Returns the value of a numeric librdkafka config.
  int64_t ConfigOf(const char* name) const;

  // Waits a few seconds for a broker to respond. Returns Unauthenticated as soon as all brokers
  // have rejected the client.
  absl::StatusOr<std::string> AwaitClusterId() const;

  // Converts the result of a librdkafka call to a status. The message begins with `call`. If no
  // broker is reachable, librdkafka reports only a timeout, so the last connection error is added
  // to the message. Runs pending callbacks.
  absl::Status StatusOf(rd_kafka_resp_err_t error, std::string_view call) const;
  // Like the overload above, for an error object. Destroys `error`. Null means OK.
  absl::Status StatusOf(rd_kafka_error_t* error, std::string_view call) const;
  // Like StatusOf, but does not poll for callbacks. Use it inside a callback, and after
  // rd_kafka_poll_set_consumer, because librdkafka then aborts the process if rd_kafka_poll
  // encounters a record.
  absl::Status ErrorOf(rd_kafka_resp_err_t error, std::string_view call) const;

 private:
  // The last connection error. Any thread in rd_kafka_poll may run the callback that sets it.
  struct ConnectionError {
    internal::Mutex mutex;
    rd_kafka_resp_err_t error ABSL_GUARDED_BY(mutex) = RD_KAFKA_RESP_ERR_NO_ERROR;
    std::string text ABSL_GUARDED_BY(mutex);
    absl::Duration noted ABSL_GUARDED_BY(mutex) = -absl::InfiniteDuration();
    // when all brokers were last reported down
    absl::Duration all_down ABSL_GUARDED_BY(mutex) = -absl::InfiniteDuration();
  };
  static void NoteError(rd_kafka_t* client, int error, const char* why, void* opaque);
  absl::Status Explain(rd_kafka_resp_err_t error, std::string_view why,
                       std::string_view call) const;

  struct Closer {
    // Destroys the client without leaving its consumer group, because leaving would block if the
    // cluster is unreachable. Blocks for at most five seconds, unless no thread can be started.
    void operator()(rd_kafka_t* client) const;
  };
  std::unique_ptr<ConnectionError> connection_error_;  // set by a callback
  std::string login_hint_;                             // appended to authentication errors
  std::unique_ptr<rd_kafka_t, Closer> client_;
};

}  // namespace eventlog::inline v1::kafka_client
