// The faults that a test has asked for, and the requests that it can look at.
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
  // InvalidArgument: no request has this name. "" stands for all.
  static absl::Status CheckApi(std::string_view api);
  // InvalidArgument: Kafka has no such API or error, or the fault does nothing.
  absl::Status Inject(KafkaFault fault);
  // Those that have not met all their requests yet.
  std::vector<KafkaFault> Left() const;
  void Heal();
  std::vector<KafkaRequest> Requests(std::string_view api) const;
  void ForgetRequests();

  // Notes the request, and returns the fault that meets it. `broker`: the one that has got it.
  std::optional<KafkaFault> Meet(const Exchange& exchange, int32_t broker, TopicFinder* topics);

 private:
  // A request as it came. Few tests ask for its JSON, which takes longer to make than to serve it.
  struct Noted {
    Api api;
    int16_t version;
    std::string client_id;
    std::string body;
  };

  mutable internal::Mutex mutex_;
  std::list<KafkaFault> faults_ ABSL_GUARDED_BY(mutex_);  // oldest first
  std::deque<std::shared_ptr<const Noted>> requests_ ABSL_GUARDED_BY(mutex_);
  std::size_t request_bytes_ ABSL_GUARDED_BY(mutex_) = 0;  // of their bodies
};

}  // namespace eventlog::inline v1::kafka
