// The JSON form of arbitrary bytes: a string, null, or {"base64":"..."} if they are not UTF-8. The
// parsers take valid JSON, and return InvalidArgument with the member's name `what` in the message.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::text {

void AppendBytes(const BytesView& bytes, std::string* to);
// Appends an array of [key, value] pairs.
void AppendHeaders(const HeadersView& headers, std::string* to);

// Returns the quoted X in {"base64":"X"}, or nullopt for any other JSON, including an object with
// additional members or a non-string value.
std::optional<std::string_view> Base64In(std::string_view text);
// Returns whether `text` has a form that BytesFromJson accepts.
bool IsBytes(std::string_view text);
// Returns nullopt for null.
absl::StatusOr<std::optional<std::string>> BytesFromJson(const char* what, std::string_view text);
// `text` is an object, whose names may repeat, or an array of [key, value] pairs.
absl::Status HeadersFromJson(const char* what, std::string_view text, Headers* headers);
absl::StatusOr<int64_t> IntegerFromJson(const char* what, std::string_view text, int64_t max);

}  // namespace eventlog::inline v1::text
