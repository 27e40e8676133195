// The test broker's control API, which tests in any language can call: JSON over HTTP, on the Kafka
// port. docs/kafka.md lists the requests.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "engine/engine.h"
#include "kafka/request/brokers.h"
#include "kafka/request/faults.h"
#include "net/http_message.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// The objects that the control requests act on. They must outlive the routes. `advance` and `reset`
// are called on the event loop thread.
struct TestControl {
  net::Loop* loop = nullptr;
  std::shared_ptr<internal::Engine> engine = {};
  int32_t num_partitions = 1;  // default partition count for new topics
  Faults* faults = nullptr;
  Brokers* brokers = nullptr;
  std::function<void(absl::Duration by)> advance = {};  // advances the clock
  std::function<void()> reset = {};                     // restores the initial state
};

std::vector<net::HttpRoute> ControlRoutes(const TestControl& control);

}  // namespace eventlog::inline v1::kafka
