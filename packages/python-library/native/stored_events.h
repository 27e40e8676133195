// Converts the events and queries of an event store between Python and the library.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "calls.h"
#include "eventlog/event_store.h"

namespace eventlog::python {

// A copy of an EventView. Needs no GIL.
struct StoredEvent {
  explicit StoredEvent(const EventView& view);

  int64_t position;
  int64_t commit_position;
  int64_t timestamp_ms;
  int32_t schema_version;
  std::string stream;
  std::string type;
  std::string data;
  std::string command_id;
  std::vector<std::string> tags;
  Headers metadata;
  std::optional<Erasure> erasure;
};
using StoredEvents = std::vector<StoredEvent>;

// The inverse of ToText.
std::string FromText(nb::handle text);
// These take the tuples that _core.pyi describes.
std::vector<NewEvent> ToNewEvents(nb::handle events);
EventQuery ToQuery(nb::handle filters);

void BindStoredEvents(nb::module_& module);

}  // namespace eventlog::python
