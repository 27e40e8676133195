// Queues a log's events until a Python thread fetches them.
#pragma once

#include <unistd.h>

#include <condition_variable>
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
    ~Mailbox();
    void Put(std::optional<Event> event);
    std::optional<Event> Take();

    const pid_t process = getpid();
    std::unique_ptr<std::condition_variable> has_event =
        std::make_unique<std::condition_variable>();
    std::mutex mutex;
    std::deque<std::optional<Event>> events;
  };

  std::shared_ptr<Mailbox> mailbox_ = std::make_shared<Mailbox>();
};

void BindEvents(nb::module_& module);

}  // namespace eventlog::python
