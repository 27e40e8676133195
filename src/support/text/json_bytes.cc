#include "text/json_bytes.h"

#include <charconv>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "base/utf8.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/escape.h"
#include "text/json_scan.h"
#include "text/json_text.h"

namespace eventlog::inline v1::text {
namespace {

// Returns whether `text` is valid UTF-8 from `from` on, which must be a character boundary.
bool IsUtf8(std::string_view text, std::size_t from) {
  std::size_t bytes = 1;
  for (std::size_t at = from; at < text.size() && bytes > 0; at += bytes) {
    bytes = internal::Utf8CharBytes(text, at);
  }
  return bytes > 0;
}

absl::Status AddHeader(const char* what, std::string_view key, std::string_view value,
                       Headers* headers) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto key_bytes, BytesFromJson(what, key));
  EVENTLOG_ASSIGN_OR_RETURN(const auto value_bytes, BytesFromJson(what, value));
  if (!key_bytes.has_value()) return absl::InvalidArgumentError("a header key must not be null");
  headers->Add(*key_bytes, value_bytes.has_value() ? BytesView(*value_bytes) : BytesView());
  return absl::OkStatus();
}

}  // namespace

std::optional<std::string_view> Base64In(std::string_view text) {
  if (!text.starts_with('{')) return std::nullopt;
  // Split the whole object only if its first member fits.
  const RawMembers members = JsonMembers(text, 1);
  const bool found = !members.empty() && members[0].second.starts_with('"') &&
                     StringOf(members[0].first) == "base64" && JsonMembers(text).size() == 1;
  return found ? std::optional(members[0].second) : std::nullopt;
}

void AppendBytes(const BytesView& bytes, std::string* to) {
  if (bytes.is_null()) {
    to->append("null");
    return;
  }
  const std::string_view text = bytes.view();
  const std::size_t plain = FindSpecial(text, 0);
  if (plain == text.size()) {
    absl::StrAppend(to, "\"", internal::ToAbsl(text), "\"");
    return;
  }
  if (!IsUtf8(text, plain)) {
    absl::StrAppend(to, "{\"base64\":\"", absl::Base64Escape(internal::ToAbsl(text)), "\"}");
    return;
  }
  to->push_back('"');
  to->append(text, 0, plain);
  for (std::size_t from = plain; from < text.size();) {
    AppendEscaped(text[from++], to);
    const std::size_t special = FindSpecial(text, from);
    to->append(text, from, special - from);
    from = special;
  }
  to->push_back('"');
}

void AppendHeaders(const HeadersView& headers, std::string* to) {
  to->push_back('[');
  for (const Header& header : headers) {
    to->append(to->back() == '[' ? "[" : ",[");
    AppendBytes(header.key, to);
    to->push_back(',');
    AppendBytes(header.value, to);
    to->push_back(']');
  }
  to->push_back(']');
}

bool IsBytes(std::string_view text) {
  return text == "null" || text.starts_with('"') || Base64In(text).has_value();
}

absl::StatusOr<std::optional<std::string>> BytesFromJson(const char* what, std::string_view text) {
  if (text == "null") return std::optional<std::string>();
  if (text.starts_with('"')) return std::optional(StringOf(text));
  const auto encoded = Base64In(text);
  if (!encoded.has_value()) {
    return absl::InvalidArgumentError(
        fmt::format("\"{}\" must be a string, null or {{\"base64\":\"...\"}}", what));
  }
  std::string bytes;
  if (!absl::Base64Unescape(StringOf(*encoded), &bytes)) {
    return absl::InvalidArgumentError(
        fmt::format("\"{}\" contains invalid base64 in {{\"base64\":\"...\"}}", what));
  }
  return std::optional(std::move(bytes));
}

absl::Status HeadersFromJson(const char* what, std::string_view text, Headers* headers) {
  if (text.starts_with('{')) {
    for (const auto& [key, value] : JsonMembers(text)) {
      EVENTLOG_RETURN_IF_ERROR(AddHeader(what, key, value, headers));
    }
    return absl::OkStatus();
  }
  if (!text.starts_with('[')) {
    return absl::InvalidArgumentError(
        fmt::format("\"{}\" must be an object or an array of [key, value] pairs", what));
  }
  for (const std::string_view pair : JsonElements(text)) {
    const auto parts = pair.starts_with('[') ? JsonElements(pair) : std::vector<std::string_view>();
    if (parts.size() != 2) {
      return absl::InvalidArgumentError(
          fmt::format("\"{}\" has an element that is not [key, value]", what));
    }
    EVENTLOG_RETURN_IF_ERROR(AddHeader(what, parts[0], parts[1], headers));
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> IntegerFromJson(const char* what, std::string_view text, int64_t max) {
  int64_t number = -1;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  if (parsed.ec == std::errc() && parsed.ptr == text.data() + text.size() && number >= 0 &&
      number <= max) {
    return number;
  }
  return absl::InvalidArgumentError(
      fmt::format("\"{}\" must be an integer from 0 to {}", what, max));
}

}  // namespace eventlog::inline v1::text
