// The client for admin requests to the coordinator of a group. It avoids three faults of
// librdkafka:
//   - The requests keep going to the cached coordinator, even after that broker has responded with
//     NOT_COORDINATOR. Only a new client looks up the coordinator again.
//   - A request stalls until its timeout if three lookups of the coordinator fail.
//   - A client without a group.id crashes if an OffsetFetch fails with NOT_COORDINATOR (librdkafka
//     issue 5040).
#pragma once

#include <memory>
#include <string>
#include <type_traits>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "eventlog/clock.h"
#include "eventlog/kafka_client.h"
#include "eventlog/status_macros.h"
#include "kafka_client/client.h"
#include "kafka_client/retry.h"

namespace eventlog::inline v1::kafka_client {

// Thread-safe. Connects at the first call.
class GroupClient {
 public:
  explicit GroupClient(KafkaClientOptions options);

  // Like Retry, but passes a client to `request`, and replaces that client if the request keeps
  // failing.
  template <typename Request>
  std::invoke_result_t<Request, const Client&> Call(const std::string& group,
                                                    const Request& request) EVENTLOG_LOCKS(mutex_) {
    const absl::Duration deadline = Clock::System()->Monotonic() + kRetryPeriod;
    while (true) {
      EVENTLOG_ASSIGN_OR_RETURN(const std::shared_ptr<const Client> client, Connect(group));
      const auto send = [&] { return request(*client); };
      auto result = Retry(*client, send, kReplaceAfter);
      if (!IsRetriable(result)) return result;
      Discard(client);
      if (Clock::System()->Monotonic() >= deadline) return result;
    }
  }

 private:
  // Long enough to repeat a request that has timed out.
  static constexpr absl::Duration kRetryPeriod = absl::Milliseconds(2 * kRequestTimeoutMs);
  static constexpr absl::Duration kReplaceAfter = absl::Seconds(1);

  // Returns the current client. Opens one if there is none.
  absl::StatusOr<std::shared_ptr<const Client>> Connect(const std::string& group)
      EVENTLOG_LOCKS(mutex_);
  // Makes the next Connect open a new client, unless another call has already replaced `client`.
  void Discard(const std::shared_ptr<const Client>& client) EVENTLOG_LOCKS(mutex_);

  KafkaClientOptions options_;
  internal::Mutex mutex_;
  std::shared_ptr<const Client> client_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::kafka_client
