// Buffers events for the log's observer until they can be delivered with no lock held.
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

  // While a Tap exists, each event that the current thread pushes is also copied to `copies`.
  class Tap {
   public:
    explicit Tap(std::vector<Event>* copies);
    ~Tap();
    Tap(const Tap&) = delete;
    Tap& operator=(const Tap&) = delete;
  };

  explicit EventQueue(Observer observer) : observer_(std::move(observer)) {}

  // Queues an event. May be called on any thread, while holding any lock.
  void Push(Event event);
  // Calls the observer with the pushed events, in order and on one thread at a time, inside a
  // CallbackScope. If another thread is already delivering, returns without waiting for it, so a
  // slow observer blocks no other thread.
  void Deliver() EVENTLOG_LOCKS(mutex_) {
    if (waiting_.load(std::memory_order_acquire)) DeliverAll();
  }

 private:
  void DeliverAll() EVENTLOG_LOCKS(mutex_);
  void DeliverWaiting() ABSL_EXCLUSIVE_LOCKS_REQUIRED(delivery_mutex_) EVENTLOG_LOCKS(mutex_);

  const Observer observer_;
  Mutex delivery_mutex_;  // held while calling the observer; acquired only by TryLock
  std::atomic<bool> waiting_{false};
  Mutex mutex_;
  std::vector<Event> events_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
