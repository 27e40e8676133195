// Keeps the events for the log's observer until the thread holds no lock.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "eventlog/observer.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class EventQueue {
 public:
  struct Event {
    LogEvent::Kind kind = LogEvent::Kind::kRecovered;
    std::string topic = {};
    int32_t partition = -1;
    int64_t bytes = 0;
    absl::Duration duration = {};
    std::string message = {};
  };

  // Keeps a copy of each event that this thread pushes while the object exists.
  class Tap {
   public:
    explicit Tap(std::vector<Event>* copies);
    ~Tap();
    Tap(const Tap&) = delete;
    Tap& operator=(const Tap&) = delete;
  };

  explicit EventQueue(Observer observer) : observer_(std::move(observer)) {}

  // May be called anywhere, under any lock.
  void Push(Event event);
  // Calls the observer with the events that were pushed, in order and on one thread at a time,
  // inside a CallbackScope. No other call waits for a lock that is held meanwhile.
  void Deliver() {
    if (waiting_.load(std::memory_order_acquire)) DeliverAll();
  }

 private:
  void DeliverAll();
  void DeliverWaiting() ABSL_EXCLUSIVE_LOCKS_REQUIRED(delivery_mutex_);

  const Observer observer_;
  Mutex delivery_mutex_;  // its holder calls the observer; taken by TryLock only
  std::atomic<bool> waiting_{false};
  Mutex mutex_;
  std::vector<Event> events_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
