// The test broker's control API, which tests in any language can call: JSON over HTTP, on the Kafka
// port. docs/reference/test-broker.md lists the requests.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "engine/engine.h"
#include "kafka/groups/groups.h"
#include "net/http_message.h"
#include "net/loop.h"
#include "test_broker/clients/faults.h"
#include "test_broker/clients/live_members.h"
#include "test_broker/control/resetter.h"

namespace eventlog::inline v1::kafka {

// The objects that the control requests act on. They must outlive the routes. `advance` is called
// on the event loop thread.
struct TestControl {
  net::Loop* loop = nullptr;
  std::shared_ptr<internal::Engine> engine = {};
  Faults* faults = nullptr;
  Groups* groups = nullptr;
  const LiveMembers* live_members = nullptr;
  Resetter* resetter = nullptr;
  std::function<void(absl::Duration by)> advance = {};  // advances the clock
};

std::vector<net::HttpRoute> ControlRoutes(const TestControl& control);

}  // namespace eventlog::inline v1::kafka
