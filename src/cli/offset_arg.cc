#include "cli/offset_arg.h"

#include "absl/time/time.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/time_text.h"

namespace eventlog::inline v1::cli {

OffsetSpec OffsetArg::ToSpec() const {
  switch (kind) {
    case Kind::kBeginning:
      return OffsetSpec::Earliest();
    case Kind::kEnd:
      return OffsetSpec::Latest();
    case Kind::kOffset:
      return OffsetSpec::At(value);
    case Kind::kNewest:
      return OffsetSpec::Last(value);
    case Kind::kTime:
      return OffsetSpec::ForTimestamp(absl::FromUnixMillis(value));
  }
  return OffsetSpec::Earliest();
}

absl::StatusOr<OffsetArg> ParseOffsetArg(std::string_view option, std::string_view text) {
  if (text == "beginning") return OffsetArg{OffsetArg::Kind::kBeginning};
  if (text == "end") return OffsetArg{OffsetArg::Kind::kEnd};
  if (const auto offset = text::ParseNumber(text))
    return OffsetArg{OffsetArg::Kind::kOffset, *offset};
  const std::string_view rest = text.substr(text.empty() ? 0 : 1);
  if (text.starts_with('-')) {
    if (const auto count = text::ParseNumber(rest))
      return OffsetArg{OffsetArg::Kind::kNewest, *count};
  } else if (text.starts_with('@')) {
    if (const auto time_ms = text::ParseNumber(rest)) {
      EVENTLOG_RETURN_IF_ERROR(text::CheckMilliseconds(option, *time_ms));
      return OffsetArg{OffsetArg::Kind::kTime, *time_ms};
    }
  } else if (const auto time_ms = text::ParseRfc3339(text)) {
    return OffsetArg{OffsetArg::Kind::kTime, *time_ms};
  }
  return absl::InvalidArgumentError(
      fmt::format("{} {}: invalid position; expected {}", option, text, kOffsetArgHelp));
}

}  // namespace eventlog::inline v1::cli
