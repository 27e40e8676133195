// Queues a log's events until a Python thread fetches them.
#pragma once

#include <semaphore.h>

#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "calls.h"
#include "eventlog/observer.h"

namespace eventlog::python {

// Thread-safe. Copies share their events.
class Events {
 public:
  // Returns an observer that adds events to this queue.
  Observer observer() const;
  // Waits for the next event, and returns its `logging` level and message. Returns None after End.
  nb::object Next() const;
  void End() const;

 private:
  struct Event {
    int level = 0;
    std::string message = {};
  };
  struct Mailbox {
    Mailbox() { sem_init(&count, 0, 0); }
    void Put(std::optional<Event> event);
    std::optional<Event> Take();

    sem_t count = {};  // a forked child cannot destroy a condition variable that has a waiter
    std::mutex mutex;
    std::deque<std::optional<Event>> events;
  };

  std::shared_ptr<Mailbox> mailbox_ = std::make_shared<Mailbox>();
};

void BindEvents(nb::module_& module);

}  // namespace eventlog::python
