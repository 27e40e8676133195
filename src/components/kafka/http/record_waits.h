// Tests that wait until a topic has so many records. The broker waits for them, so it works in
// every language alike, and also where a test has stopped its own clocks.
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

// For the loop's thread, and for a log in memory.
class RecordWaits {
 public:
  RecordWaits(net::Loop* loop, std::shared_ptr<internal::Engine> engine)
      : loop_(loop), engine_(std::move(engine)) {}

  // `body`: {"topic": "orders", "count": 3, "timeout_ms": 10000}. Replies when the topic has at
  // least so many committed records; after the timeout with 408 and what has come instead.
  void Add(std::string_view body, net::HttpReply reply);

 private:
  struct Wait {
    std::string topic = {};
    int64_t count = 1;
    int64_t timeout_ms = 10'000;
    absl::Duration deadline = {};
    net::HttpReply reply = {};
  };

  void Look();
  // False: it goes on.
  bool Ends(Wait* wait) const;
  std::string WhatCameInstead(const Wait& wait) const;

  net::Loop* const loop_;
  const std::shared_ptr<internal::Engine> engine_;
  std::list<Wait> waits_;
  std::unique_ptr<net::Loop::Planned> next_look_;
};

}  // namespace eventlog::inline v1::kafka
