#include "base/error.h"
#include "base/text.h"
#include "event_store/event_format.h"
#include "event_store/validation.h"
#include "eventlog/internal/typed_events.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {

std::string_view EventView::type() const {
  const HeadersView headers = record_->headers();
  if (headers.empty()) return {};
  const Header first = *headers.begin();
  return first.key == event_store_internal::kTypeHeader ? first.value.view() : std::string_view();
}

std::vector<std::string_view> EventView::tags() const {
  return event_store_internal::TagsIn(*record_);
}

int32_t EventView::schema_version() const {
  const int64_t version =
      event_store_internal::NumberIn(record_->headers(), event_store_internal::kSchemaHeader)
          .value_or(1);
  return static_cast<int32_t>(std::min<int64_t>(version, INT32_MAX));
}

Headers EventView::metadata() const {
  Headers metadata;
  for (const Header& header : record_->headers()) {
    if (!event_store_internal::IsReservedHeader(header.key)) metadata.Add(header.key, header.value);
  }
  return metadata;
}

std::string_view EventView::correlation_id() const {
  return record_->headers().Last(kCorrelationId).value_or("");
}

std::string_view EventView::causation_id() const {
  return record_->headers().Last(kCausationId).value_or("");
}

std::string_view EventView::command_id() const {
  return record_->headers().Last(event_store_internal::kCommandHeader).value_or("");
}

int64_t EventView::commit_position() const { return event_store_internal::CommitOf(*record_).last; }

std::optional<Erasure> EventView::erasure() const {
  return event_store_internal::ErasureIn(*record_);
}

Headers CausedBy(const EventView& cause) {
  const std::string position = std::to_string(cause.position());
  const std::string_view correlation = cause.correlation_id();
  return Headers({{kCorrelationId, correlation.empty() ? std::string_view(position) : correlation},
                  {kCausationId, position}});
}

absl::Status event_store_internal::DifferenceError(const NewEvent& event) {
  return Invalid(fmt::format(
      "the new event {} would be read with other values: its Serde omits a member, or rounds one; "
      "store the member, or define an operator== that ignores the difference",
      Quoted(event.type)));
}

absl::Status event_store_internal::DecodeError(const NewEvent& event, const absl::Status& why) {
  return Invalid(fmt::format(
      "the new event {}, version {}, could not be read if it were stored: {}", Quoted(event.type),
      event.schema_version,
      why.ok() ? "the aggregate of its stream lacks this type and version; add it to the variant"
               : internal::ToStd(why.message())));
}

absl::Status event_store_internal::DecodeError(const EventView& event, const absl::Status& why) {
  const std::string cause =
      event.erasure().has_value()
          ? "it is an erasure notice; check EventView::erasure first"
          : fmt::format("stream {}, type {}, version {}: {}", Quoted(event.stream()),
                        Quoted(event.type()), event.schema_version(),
                        why.ok() ? "this type and version is unknown; add it to the variant, or "
                                   "name it as the Previous of an event"
                                 : internal::ToStd(why.message()));
  return internal::WithActualOffset(
      absl::InvalidArgumentError(
          fmt::format("cannot decode the event at position {}: {}", event.position(), cause)),
      event.position());
}

}  // namespace eventlog::inline v1
