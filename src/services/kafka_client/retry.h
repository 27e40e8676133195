// Retries of requests that a cluster rejects temporarily, for example while a partition leader or a
// group coordinator starts or moves. librdkafka retries only some of them itself.
#pragma once

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/clock.h"
#include "kafka_client/admin_request.h"
#include "kafka_client/client.h"

namespace eventlog::inline v1::kafka_client {

inline bool IsRetriable(const absl::Status& status) { return absl::IsUnavailable(status); }
template <typename T>
bool IsRetriable(const absl::StatusOr<T>& result) {
  return IsRetriable(result.status());
}

// Calls `request` until it returns something other than Unavailable, or `period` has passed, and
// returns its last result. The request must be safe to repeat.
template <typename Request>
auto Retry(const Client& client, const Request& request,
           absl::Duration period = absl::Milliseconds(kRequestTimeoutMs)) {
  const absl::Duration deadline = Clock::System()->Monotonic() + period;
  while (true) {
    auto result = request();
    if (!IsRetriable(result) || Clock::System()->Monotonic() >= deadline) return result;
    rd_kafka_poll(client.get(), kPollIntervalMs);
  }
}

}  // namespace eventlog::inline v1::kafka_client
