// Lets a test wait until a topic has a given number of records. The broker does the waiting, so it
// works the same in every language, even if the test uses fake timers.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "engine/engine.h"
#include "net/http_message.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread. Requires a memory log.
class RecordWaits {
 public:
  RecordWaits(net::Loop* loop, std::shared_ptr<internal::Engine> engine)
      : loop_(loop), engine_(std::move(engine)) {}

  // Starts a wait. `body` is JSON such as {"topic": "orders", "count": 3, "timeout_ms": 10000}.
  // Replies when the topic has at least `count` committed records. On timeout, replies with status
  // 408 and a sample of the records that exist.
  void Add(std::string_view body, net::HttpReply reply);

 private:
  struct Wait {
    std::string topic = {};
    int64_t count = 1;
    int64_t timeout_ms = 10'000;
    absl::Duration deadline = {};
    net::HttpReply reply = {};
  };

  void CheckWaits();
  // Replies if the wait has succeeded, failed or timed out. Returns false if it is still pending.
  bool TryComplete(Wait* wait) const;
  std::string TimeoutMessage(const Wait& wait) const;

  net::Loop* const loop_;
  const std::shared_ptr<internal::Engine> engine_;
  std::list<Wait> waits_;
  std::unique_ptr<net::Loop::Planned> next_check_;
};

}  // namespace eventlog::inline v1::kafka
