// Parses the durations of command-line options.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace eventlog::inline v1::cli {

// Parses a positive duration such as "90m" or "7d". Returns `otherwise` if the text is empty.
// InvalidArgument, with `option` in the message.
absl::StatusOr<absl::Duration> ParseDurationArg(std::string_view option, const std::string& text,
                                                absl::Duration otherwise);

}  // namespace eventlog::inline v1::cli
