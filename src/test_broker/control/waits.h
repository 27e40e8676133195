// Lets a test wait for a condition. The broker does the waiting, so it works the same in every
// language, even if the test uses fake timers.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "net/http_message.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

struct WaitCondition {
  std::function<absl::StatusOr<bool>()> is_met = {};
  // Returns the error message for a wait that has timed out.
  std::function<std::string(int64_t timeout_ms)> explain = {};
};

// Use only on the event loop thread.
class Waits {
 public:
  static constexpr int64_t kDefaultTimeoutMs = 10'000;
  static constexpr int64_t kMaxTimeoutMs = 3'600'000;

  explicit Waits(net::Loop* loop) : loop_(loop) {}

  // Replies when the condition is met or fails, or with status 408 after `timeout_ms` of real time.
  void Add(WaitCondition condition, int64_t timeout_ms, net::HttpReply reply);

 private:
  struct Wait {
    WaitCondition condition = {};
    int64_t timeout_ms = 0;
    absl::Duration deadline = {};
    net::HttpReply reply = {};
  };

  void CheckWaits();
  // Replies if the wait has succeeded, failed or timed out. Returns false if it is still pending.
  static bool TryComplete(Wait* wait);

  net::Loop* const loop_;
  std::list<Wait> waits_;
  std::unique_ptr<net::Loop::Planned> next_check_;
};

}  // namespace eventlog::inline v1::kafka
