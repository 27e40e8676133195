#include "kafka/console/event_stores.h"

#include <algorithm>
#include <map>
#include <string>

#include "eventlog/event_store.h"
#include "eventlog/status_macros.h"
#include "kafka/http/json.h"
#include "text/event_store_json.h"
#include "text/time_text.h"

namespace eventlog::inline v1::kafka {
namespace {

using StoreJson = nlohmann::ordered_json;
using StoreParameters = std::map<std::string, std::string>;

constexpr int64_t kStorePageRows = 50;
constexpr std::size_t kPreviewBytes = 1024;

// Opens the store that the request names, and responds with the result of `respond`. `others` are
// the other parameters that the request may have.
net::HttpResponse WithEventStore(
    ConsoleLog* log, const net::HttpRequest::Fields& parameters,
    std::initializer_list<const char*> others,
    absl::FunctionRef<absl::StatusOr<StoreJson>(const EventStore&, StoreParameters&)> respond) {
  StoreParameters wanted = {{"store", ""}};
  for (const char* const name : others) wanted[name];
  for (const auto& [name, value] : parameters) {
    if (!wanted.contains(name)) return Refuse(400, "unknown parameter: " + name);
    wanted[name] = value;
  }
  Log handle = log->Handle();
  const absl::StatusOr<std::vector<std::string>> names = ListEventStores(handle);
  if (!names.ok()) return Refuse(names.status());
  if (std::find(names->begin(), names->end(), wanted["store"]) == names->end()) {
    return Refuse(404, "there is no event store " + wanted["store"]);
  }
  const absl::StatusOr<EventStore> store = EventStore::Open(handle, wanted["store"]);
  if (!store.ok()) return Refuse(store.status());
  const absl::StatusOr<StoreJson> answer = respond(*store, wanted);
  return answer.ok() ? Done(*answer) : Refuse(answer.status());
}

EventQuery QueryIn(StoreParameters& wanted) {
  EventFilter filter;
  if (!wanted["stream"].empty()) filter.stream = wanted["stream"];
  if (!wanted["tag"].empty()) filter.tags = {wanted["tag"]};
  if (!wanted["type"].empty()) filter.types = {wanted["type"]};
  if (!filter.stream.has_value() && filter.tags.empty() && filter.types.empty()) return {};
  return {filter};
}

// Cuts UTF-8 text between two characters.
std::string_view PreviewOf(std::string_view data) {
  std::size_t size = std::min(data.size(), kPreviewBytes);
  while (size > 0 && size < data.size() && (data[size] & 0xC0) == 0x80) --size;
  return data.substr(0, size);
}

StoreJson JsonOfEvent(const EventView& event, bool is_whole) {
  StoreJson json = {{"position", event.position()},
                    {"time_ms", absl::ToUnixMillis(event.timestamp())},
                    {"stream", text::JsonOfBytes(event.stream())},
                    {"type", text::JsonOfBytes(event.type())},
                    {"schema_version", event.schema_version()},
                    {"command_id", text::JsonOfBytes(event.command_id())},
                    {"data", text::JsonOfBytes(is_whole ? event.data() : PreviewOf(event.data()))},
                    {"data_bytes", event.data().size()},
                    {"tags", StoreJson::array()},
                    {"metadata", StoreJson::array()}};
  for (const std::string_view tag : event.tags()) json["tags"].push_back(text::JsonOfBytes(tag));
  const Headers metadata = is_whole ? event.metadata() : Headers();
  for (const Header& header : metadata.view()) {
    json["metadata"].push_back(
        StoreJson::array({text::JsonOfBytes(header.key), text::JsonOfBytes(header.value)}));
  }
  return json;
}

}  // namespace

net::HttpResponse DescribeStore(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  const auto describe = [log](const EventStore& store, auto& wanted) -> absl::StatusOr<StoreJson> {
    EVENTLOG_ASSIGN_OR_RETURN(const EventStoreDescription description, store.Describe());
    EVENTLOG_ASSIGN_OR_RETURN(const auto subscriptions, store.ListSubscriptions());
    EVENTLOG_ASSIGN_OR_RETURN(std::vector<ErasureSummary> erasures, store.ListErasures());
    std::reverse(erasures.begin(), erasures.end());
    const int64_t before = text::ParseNumber(wanted["before"]).value_or(INT64_MAX);
    std::erase_if(erasures, [before](const auto& each) { return each.position >= before; });
    const bool has_more = std::ssize(erasures) > kStorePageRows;
    if (has_more) erasures.resize(kStorePageRows);
    StoreJson json = text::JsonOfStore(description, subscriptions);
    json["erasures"] = text::JsonOfErasures(erasures);
    json["more"] = has_more;
    json["writable"] = log->IsWritable();
    return json;
  };
  return WithEventStore(log, parameters, {"before"}, describe);
}

net::HttpResponse ListStoreNames(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  const auto list = [](const EventStore& store, auto& wanted) -> absl::StatusOr<StoreJson> {
    const std::map<std::string, NameQuery::Kind> kinds = {{"streams", NameQuery::Kind::kStream},
                                                          {"types", NameQuery::Kind::kType},
                                                          {"tags", NameQuery::Kind::kTag}};
    const auto kind = kinds.find(wanted["kind"]);
    if (kind == kinds.end())
      return absl::InvalidArgumentError("kind must be streams, types or tags");
    EVENTLOG_ASSIGN_OR_RETURN(
        std::vector<NameSummary> names,
        store.ListNames({kind->second, wanted["prefix"], wanted["after"], kStorePageRows + 1}));
    const bool has_more = std::ssize(names) > kStorePageRows;
    if (has_more) names.pop_back();
    return StoreJson{{"names", text::JsonOfNames(names)}, {"more", has_more}};
  };
  return WithEventStore(log, parameters, {"kind", "prefix", "after"}, list);
}

net::HttpResponse ReadStoreEvents(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  const auto read = [](const EventStore& store, auto& wanted) -> absl::StatusOr<StoreJson> {
    const std::optional<int64_t> before =
        wanted["before"].empty() ? INT64_MAX : text::ParseNumber(wanted["before"]);
    if (!before.has_value()) return absl::InvalidArgumentError("before must be a position");
    const bool is_whole = !wanted["whole"].empty();
    const bool is_forward = wanted["order"] == "oldest";
    const int64_t after = text::ParseNumber(wanted["after"]).value_or(kStartPosition);
    EventPage page;
    EVENTLOG_RETURN_IF_ERROR(store.Read(
        QueryIn(wanted), {after, *before, is_whole ? 1 : kStorePageRows, !is_forward}, &page));
    StoreJson json = {{"events", StoreJson::array()}, {"more", !page.caught_up()}};
    for (const EventView& event : page) json["events"].push_back(JsonOfEvent(event, is_whole));
    return json;
  };
  return WithEventStore(log, parameters,
                        {"stream", "tag", "type", "before", "after", "order", "whole"}, read);
}

net::HttpResponse CountStoreEvents(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  const auto count = [](const EventStore& store, auto& wanted) -> absl::StatusOr<StoreJson> {
    EventRange range;
    EventPage page;
    int64_t events = 0;
    do {
      EVENTLOG_RETURN_IF_ERROR(store.Read(QueryIn(wanted), range, &page));
      for (const EventView& event : page) {
        range.after = event.position();
        ++events;
      }
    } while (!page.caught_up());
    return StoreJson{{"count", events}};
  };
  return WithEventStore(log, parameters, {"stream", "tag", "type"}, count);
}

net::HttpResponse EraseStoreEvents(ConsoleLog* log, const net::HttpRequest::Fields& parameters) {
  const auto erase = [](const EventStore& store, auto& wanted) -> absl::StatusOr<StoreJson> {
    EVENTLOG_ASSIGN_OR_RETURN(
        const HiddenEvents hidden,
        store.Hide({{wanted["stream"], wanted["tag"]}}, absl::ZeroDuration()));
    EVENTLOG_RETURN_IF_ERROR(store.FinishErasures());
    return StoreJson{{"count", hidden.events}};
  };
  return WithEventStore(log, parameters, {"stream", "tag"}, erase);
}

}  // namespace eventlog::inline v1::kafka
