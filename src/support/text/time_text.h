// Parses and formats numbers and timestamps.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::text {

// Parses a non-negative decimal number without a sign.
std::optional<int64_t> ParseNumber(std::string_view text);

// Parses an RFC 3339 time into milliseconds since 1970. Also accepts a space between date and time,
// which many tools print. Returns nullopt for invalid input and for times before 1970.
std::optional<int64_t> ParseRfc3339(std::string_view text);

// Parses "1700000000000", "@1700000000000" or an RFC 3339 time into milliseconds since 1970. For
// other input, returns InvalidArgument with `option` in the message.
absl::StatusOr<int64_t> ParseTimeMs(std::string_view option, std::string_view text);

// Checks that `time` is in milliseconds. Returns InvalidArgument if it looks like a present-day
// timestamp in seconds, microseconds or nanoseconds, which as milliseconds would be older or newer
// than all records. A user who really means that time can write it as a date.
absl::Status CheckMilliseconds(std::string_view option, int64_t time);

// Formats a time as RFC 3339 in UTC, with millisecond precision.
std::string TimeText(int64_t time_ms);

}  // namespace eventlog::inline v1::text
