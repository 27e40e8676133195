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
      return kInfo;
    case LogEvent::Kind::kOwnerSilent:
    case LogEvent::Kind::kErasureIncomplete:
      return kWarning;
    default:
      return kError;
  }
}

}  // namespace

void Events::Mailbox::Put(std::optional<Event> event) {
  const std::lock_guard lock(mutex);
  events.push_back(std::move(event));
  sem_post(&count);
}

std::optional<Events::Event> Events::Mailbox::Take() {
  const GilRelease release;
  while (sem_wait(&count) != 0) continue;  // interrupted by a signal
  const std::lock_guard lock(mutex);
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
