// Injected faults and recorded requests, for tests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "eventlog/testing/test_broker.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// A limit on the memory of the whole process, for a broker that shares the heap of the tests.
struct MemoryLimit {
  std::size_t (*used_bytes)() = nullptr;
  std::size_t max_bytes = 0;
  std::string message = {};  // for the producers whose requests are rejected
  uint32_t rejections = 0;   // incremented for each rejected request
};

// Thread-safe.
class Faults {
 public:
  // Applies `limit` to every test broker of this process, which must be single-threaded. A Produce
  // request that would exceed it fails with POLICY_VIOLATION, which clients do not retry. Recorded
  // requests use at most an eighth of it. `limit` must outlive the brokers.
  static void SetMemoryLimit(MemoryLimit* limit);

  // Returns InvalidArgument if no API has this name. "" means all APIs.
  static absl::Status CheckApi(std::string_view api);
  // Returns InvalidArgument if Kafka has no such API or error, or if the fault has no effect.
  absl::Status Inject(KafkaFault fault);
  // Returns the injected faults that can still be triggered.
  std::vector<KafkaFault> Left() const;
  void Heal();
  std::vector<KafkaRequest> Requests(std::string_view api) const;
  void ForgetRequests();

  void Record(const Exchange& exchange);
  // Returns the oldest fault for each of these parts of a request that `broker` has received (see
  // request_parts.h). The request counts once for each fault. If it exceeds the memory limit, also
  // adds the limit's message to the response.
  std::map<TopicPartition, KafkaFault> Take(Exchange* exchange, int32_t broker,
                                            const std::vector<TopicPartition>& parts,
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
