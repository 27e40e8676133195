#include "events.h"

#include <utility>

namespace eventlog::python {
namespace {

int LevelOf(LogEvent::Kind kind) {
  enum { kDebug = 10, kInfo = 20, kWarning = 30, kError = 40 };  // `logging` levels
  switch (kind) {
    case LogEvent::Kind::kRolled:
    case LogEvent::Kind::kRetained:
    case LogEvent::Kind::kCompacted:
      return kDebug;
    case LogEvent::Kind::kRecovered:
    case LogEvent::Kind::kOwner:
    case LogEvent::Kind::kSteppedDown:
      return kInfo;
    case LogEvent::Kind::kOwnerSilent:
    case LogEvent::Kind::kErasureIncomplete:
    case LogEvent::Kind::kRetentionHeld:
    case LogEvent::Kind::kHeldBack:
    case LogEvent::Kind::kOneCopy:
      return kWarning;
    default:
      return kError;
  }
}

}  // namespace

// A forked child cannot notify or destroy a condition variable that has a waiter in the parent.
Events::Mailbox::~Mailbox() {
  if (getpid() != process) static_cast<void>(has_event.release());
}

void Events::Mailbox::Put(std::optional<Event> event) {
  const std::lock_guard lock(mutex);
  events.push_back(std::move(event));
  if (getpid() == process) has_event->notify_one();
}

std::optional<Events::Event> Events::Mailbox::Take() {
  const GilRelease release;
  std::unique_lock lock(mutex);
  has_event->wait(lock, [this] { return !events.empty(); });
  std::optional<Event> event = std::move(events.front());
  events.pop_front();
  return event;
}

Observer Events::observer() const {
  return [mailbox = mailbox_](const LogEvent& event) {
    mailbox->Put(Event{LevelOf(event.kind), std::string(event.message)});
  };
}

nb::object Events::Next() const {
  const std::optional<Event> event = mailbox_->Take();
  if (!event.has_value()) return nb::none();
  return nb::make_tuple(event->level, ToText(event->message));
}

void Events::End() const { mailbox_->Put(std::nullopt); }

void BindEvents(nb::module_& module) {
  nb::class_<Events>(module, "Events")
      .def(nb::init<>())
      .def("next", &Events::Next)
      .def("end", &Events::End);
}

}  // namespace eventlog::python
