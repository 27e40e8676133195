#include "event_store/validation.h"

#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "event_store/event_format.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

absl::Status CheckTags(const std::vector<std::string>& tags) {
  if (tags.size() > kMaxEventTags) {
    return Invalid(fmt::format("it has {} tags; the limit is {}", tags.size(), kMaxEventTags));
  }
  for (const std::string& tag : tags) EVENTLOG_RETURN_IF_ERROR(CheckName("a tag", tag));
  return absl::OkStatus();
}

absl::Status CheckFilter(const EventFilter& filter) {
  if (!filter.stream.has_value() && filter.tags.empty() && filter.types.empty()) {
    return Invalid("it has no stream, tag or type; use an empty query to match all events");
  }
  for (const std::string& type : filter.types) EVENTLOG_RETURN_IF_ERROR(CheckName("a type", type));
  if (filter.stream.has_value()) {
    EVENTLOG_RETURN_IF_ERROR(CheckName("the stream name", *filter.stream));
  }
  return CheckTags(filter.tags);
}

}  // namespace

std::string Quoted(std::string_view name) {
  return fmt::format("\"{}\"", absl::Utf8SafeCHexEscape(internal::ToAbsl(name)));
}

absl::Status Invalid(std::string_view message) {
  return internal::MakeError(ErrorReason::kInvalidOption, message);
}

absl::Status CheckName(std::string_view what, std::string_view name) {
  return name.empty() ? Invalid(fmt::format("{} is empty", what)) : CheckOptionalName(what, name);
}

absl::Status CheckOptionalName(std::string_view what, std::string_view name) {
  if (name.size() <= kMaxEventNameBytes) return absl::OkStatus();
  return Invalid(
      fmt::format("{} has {} bytes; the limit is {}", what, name.size(), kMaxEventNameBytes));
}

absl::Status CheckAtLeast(std::string_view what, int64_t value, int64_t minimum) {
  if (value >= minimum) return absl::OkStatus();
  return Invalid(fmt::format("{} is {}; it must be {} or more", what, value, minimum));
}

absl::Status CheckEvent(const NewEvent& event) {
  EVENTLOG_RETURN_IF_ERROR(event.encoding_error);
  EVENTLOG_RETURN_IF_ERROR(CheckName("the type", event.type));
  EVENTLOG_RETURN_IF_ERROR(CheckOptionalName("the stream name", event.stream));
  EVENTLOG_RETURN_IF_ERROR(CheckAtLeast("schema_version", event.schema_version, 1));
  if (event.expected_version < kAnyVersion) {
    return Invalid(
        fmt::format("expected_version is {}; it must be a position, kNoStream or kAnyVersion",
                    event.expected_version));
  }
  if (event.stream.empty() && event.expected_version != kAnyVersion) {
    return Invalid("expected_version needs a stream");
  }
  for (const Header& header : event.metadata.view()) {
    if (!IsReservedHeader(header.key)) continue;
    return Invalid(fmt::format("the metadata name {} begins with the reserved \"@\" or \"el.\"",
                               Quoted(header.key)));
  }
  return CheckTags(event.tags);
}

absl::Status CheckQuery(const EventQuery& query) {
  for (std::size_t i = 0; i < query.size(); ++i) {
    const absl::Status checked = CheckFilter(query[i]);
    if (!checked.ok()) return internal::Annotate(checked, fmt::format("filter {} of the query", i));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::event_store_internal
