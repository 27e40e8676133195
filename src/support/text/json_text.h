// Validates and splits JSON text without decoding it. This allows splitting incomplete input, and
// preserves duplicate member names and the exact text of numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"

namespace eventlog::inline v1::text {

inline constexpr std::string_view kJsonBlanks = " \t\r\n";

// Returns `text` without leading and trailing whitespace.
std::string_view WithoutBlanks(std::string_view text);

// Incrementally scans for the end of a JSON value in text that may still grow.
class JsonFinder {
 public:
  // Returns the position of the first character of `text` that is one of `letters` and is not
  // inside a string or a nested object or array. Returns npos if there is none. In that case, the
  // next call must pass the same text with more input appended, and continues the scan where this
  // call stopped.
  std::size_t Find(std::string_view text, std::string_view letters);

 private:
  std::size_t at_ = 0;
  int64_t depth_ = 0;
  bool in_string_ = false;
};

// The raw text of each member's name and value.
using RawMembers = std::vector<std::pair<std::string_view, std::string_view>>;

// Returns the first `most` members. `object` must be valid JSON.
RawMembers JsonMembers(std::string_view object, std::size_t most = std::string_view::npos);

// Returns the raw text of the first `most` elements. `array` must be valid JSON.
std::vector<std::string_view> JsonElements(std::string_view array,
                                           std::size_t most = std::string_view::npos);

// Returns the value that a JSON pointer (RFC 6901) such as "/customer/id" or "/items/0" selects in
// valid JSON, or nullopt if it does not exist. For duplicate member names, uses the first.
std::optional<std::string_view> JsonAt(std::string_view json, std::string_view pointer);

// Decodes a valid JSON string literal.
std::string StringOf(std::string_view quoted);

// Validates `text` as JSON in UTF-8, which may start with a byte-order mark. Numbers and nesting
// have no limit. Returns InvalidArgument with the position and cause of the syntax error:
// "`what`: at byte 7: ...". If `text` is an object, adds its members to `members` in the same pass.
absl::Status CheckJson(std::string_view what, std::string_view text, RawMembers* members = nullptr);

// Returns the JSON text without whitespace between tokens.
std::string CompactJson(std::string_view text);

}  // namespace eventlog::inline v1::text
