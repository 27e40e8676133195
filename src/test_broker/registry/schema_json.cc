#include "test_broker/registry/schema_json.h"

#include <utility>
#include <vector>

#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/json_text.h"

namespace eventlog::inline v1::kafka {

absl::StatusOr<nlohmann::json> ParseShallowJson(std::string_view what, std::string_view text) {
  constexpr int kMaxLevels = 200;
  EVENTLOG_RETURN_IF_ERROR(text::CheckJson(what, text));
  nlohmann::json whole = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (whole.is_discarded()) {
    return absl::InvalidArgumentError(fmt::format("{} has a number that is too large", what));
  }
  std::vector<std::pair<const nlohmann::json*, int>> left = {{&whole, 1}};
  while (!left.empty()) {
    const auto [part, level] = left.back();
    left.pop_back();
    if (!part->is_structured()) continue;
    if (level > kMaxLevels) {
      return absl::InvalidArgumentError(
          fmt::format("{} is nested more than {} levels deep", what, kMaxLevels));
    }
    for (const nlohmann::json& inner : *part) left.emplace_back(&inner, level + 1);
  }
  return whole;
}

}  // namespace eventlog::inline v1::kafka
