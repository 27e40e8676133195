#include "stored_events.h"

#include <utility>

#include "records.h"

namespace eventlog::python {
namespace {

std::vector<std::string> FromTexts(nb::handle texts) {
  std::vector<std::string> all;
  for (const nb::handle text : texts) all.push_back(FromText(text));
  return all;
}

nb::tuple TagsOf(const StoredEvent& event) {
  nb::list tags;
  for (const std::string& tag : event.tags) tags.append(ToText(tag));
  return nb::tuple(tags);
}

nb::dict MetadataOf(const StoredEvent& event) {
  nb::dict metadata;
  for (const Header& header : event.metadata.view()) {
    metadata[ToText(header.key)] = ToText(header.value.view());
  }
  return metadata;
}

nb::object ErasureOf(const StoredEvent& event) {
  if (!event.erasure.has_value()) return nb::none();
  return nb::make_tuple(ToText(event.erasure->stream), ToText(event.erasure->tag));
}

}  // namespace

StoredEvent::StoredEvent(const EventView& view)
    : position(view.position()),
      commit_position(view.commit_position()),
      timestamp_ms(absl::ToUnixMillis(view.timestamp())),
      schema_version(view.schema_version()),
      stream(view.stream()),
      type(view.type()),
      data(view.data()),
      command_id(view.command_id()),
      metadata(view.metadata()),
      erasure(view.erasure()) {
  for (const std::string_view tag : view.tags()) tags.emplace_back(tag);
}

std::string FromText(nb::handle text) {
  if (!nb::isinstance<nb::str>(text)) {
    throw nb::type_error((std::string("expected a str, not ") + nb::repr(text).c_str()).c_str());
  }
  const auto bytes =
      nb::steal<nb::bytes>(PyUnicode_AsEncodedString(text.ptr(), "utf-8", "surrogateescape"));
  if (!bytes.is_valid()) throw nb::python_error();
  return {bytes.c_str(), bytes.size()};
}

std::vector<NewEvent> ToNewEvents(nb::handle events) {
  std::vector<NewEvent> all;
  for (const nb::handle item : events) {
    const auto fields = nb::cast<nb::tuple>(item);
    NewEvent event = {FromText(fields[0]),
                      FromText(fields[1]),
                      std::string(Bytes(fields[2], "the data of an event").view().view()),
                      FromTexts(fields[3]),
                      nb::cast<int64_t>(fields[4]),
                      nb::cast<int32_t>(fields[5])};
    event.former_types = FromTexts(fields[7]);
    for (const auto [name, value] : nb::cast<nb::dict>(fields[6])) {
      event.metadata.Add(FromText(name), FromText(value));
    }
    all.push_back(std::move(event));
  }
  return all;
}

EventQuery ToQuery(nb::handle filters) {
  EventQuery query;
  for (const nb::handle item : filters) {
    const auto fields = nb::cast<nb::tuple>(item);
    query.push_back({std::nullopt, FromTexts(fields[1]), FromTexts(fields[2])});
    if (!fields[0].is_none()) query.back().stream = FromText(fields[0]);
  }
  return query;
}

void BindStoredEvents(nb::module_& module) {
  using Event = const StoredEvent&;
  nb::class_<StoredEvent>(module, "StoredEvent")
      .def_ro("position", &StoredEvent::position)
      .def_ro("commit_position", &StoredEvent::commit_position)
      .def_ro("millis", &StoredEvent::timestamp_ms)
      .def_ro("schema_version", &StoredEvent::schema_version)
      .def_prop_ro("stream", [](Event event) { return ToText(event.stream); })
      .def_prop_ro("type", [](Event event) { return ToText(event.type); })
      .def_prop_ro("command_id", [](Event event) { return ToText(event.command_id); })
      .def_prop_ro("data",
                   [](Event event) { return nb::bytes(event.data.data(), event.data.size()); })
      .def_prop_ro("tags", TagsOf)
      .def_prop_ro("metadata", MetadataOf)
      .def_prop_ro("erasure", ErasureOf);
}

}  // namespace eventlog::python
