// JSON parsing for schemas and registry requests.
#pragma once

#include <nlohmann/json.hpp>
#include <string_view>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::kafka {

// Parses `text`. Fails with InvalidArgument if it is not JSON, or is nested so deeply that
// recursive functions could overflow the stack. `what` names the text in the error message.
absl::StatusOr<nlohmann::json> ParseShallowJson(std::string_view what, std::string_view text);

}  // namespace eventlog::inline v1::kafka
