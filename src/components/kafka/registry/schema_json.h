// The JSON of schemas, and of the requests that bring them.
#pragma once

#include <nlohmann/json.hpp>
#include <string_view>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::kafka {

// InvalidArgument: `what` is no JSON, or nested too deeply for functions that call themselves.
absl::StatusOr<nlohmann::json> ParseShallowJson(std::string_view what, std::string_view text);

}  // namespace eventlog::inline v1::kafka
