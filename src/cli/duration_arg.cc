#include "cli/duration_arg.h"

#include "fmt/format.h"

namespace eventlog::inline v1::cli {

absl::StatusOr<absl::Duration> ParseDurationArg(std::string_view option, const std::string& text,
                                                absl::Duration otherwise) {
  if (text.empty()) return otherwise;
  // absl::ParseDuration does not accept days, so parse them as hours and multiply by 24.
  const bool is_in_days = text.ends_with('d');
  const std::string parsed = is_in_days ? text.substr(0, text.size() - 1) + "h" : text;
  const bool has_one_unit = text.find_first_not_of("0123456789.") == text.size() - 1;
  absl::Duration duration;
  if ((has_one_unit || !is_in_days) && absl::ParseDuration(parsed, &duration) &&
      duration > absl::ZeroDuration()) {
    return is_in_days ? 24 * duration : duration;
  }
  return absl::InvalidArgumentError(fmt::format(
      "{} must be a positive number with the unit ms, s, m, h or d, such as 26h, but is {}", option,
      text));
}

}  // namespace eventlog::inline v1::cli
