// A position in a partition, as given on the command line: the beginning, the end, an offset, a
// distance from the end, or a time.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "eventlog/options.h"

namespace eventlog::inline v1::cli {

// The accepted syntax, for help texts and error messages.
inline constexpr char kOffsetArgHelp[] =
    "beginning, end, an offset, -N (the last N offsets of each partition), a time such as "
    "2026-11-21T16:08:00Z, or @MILLISECONDS since 1970";

struct OffsetArg {
  enum class Kind { kBeginning, kEnd, kOffset, kNewest, kTime };
  Kind kind = Kind::kBeginning;
  // The offset (kOffset), the distance from the end (kNewest) or milliseconds since 1970 (kTime).
  int64_t value = 0;

  OffsetSpec ToSpec() const;
  friend bool operator==(const OffsetArg&, const OffsetArg&) = default;
};

// Parses a position in the syntax that kOffsetArgHelp describes. If `text` is invalid, returns
// InvalidArgument with a message that names `option` and lists the accepted values.
absl::StatusOr<OffsetArg> ParseOffsetArg(std::string_view option, std::string_view text);

}  // namespace eventlog::inline v1::cli
