// Injected faults and recorded requests, for tests.
#pragma once

#include <cstddef>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "eventlog/testing/test_broker.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// Thread-safe.
class Faults {
 public:
  // Returns InvalidArgument if no API has this name. "" means all APIs.
  static absl::Status CheckApi(std::string_view api);
  // Returns InvalidArgument if Kafka has no such API or error, or if the fault has no effect.
  absl::Status Inject(KafkaFault fault);
  // Returns the injected faults that can still be triggered.
  std::vector<KafkaFault> Left() const;
  void Heal();
  std::vector<KafkaRequest> Requests(std::string_view api) const;
  void ForgetRequests();

  // Records the request, which `broker` received, and returns the fault that applies to it, if any.
  std::optional<KafkaFault> Intercept(const Exchange& exchange, int32_t broker,
                                      TopicFinder* topics);

 private:
  // A request as it was received. It is converted to JSON only on demand, because the conversion
  // costs more than serving the request, and few tests need it.
  struct RecordedRequest {
    Api api;
    int16_t version;
    std::string client_id;
    std::string body;
  };

  mutable internal::Mutex mutex_;
  std::list<KafkaFault> faults_ ABSL_GUARDED_BY(mutex_);  // oldest first
  std::deque<std::shared_ptr<const RecordedRequest>> requests_ ABSL_GUARDED_BY(mutex_);
  std::size_t request_bytes_ ABSL_GUARDED_BY(mutex_) = 0;  // total body size of requests_
};

}  // namespace eventlog::inline v1::kafka
