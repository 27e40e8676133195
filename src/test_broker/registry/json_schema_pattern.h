// Matches property names against the regular expressions of "patternProperties".
#pragma once

#include <optional>
#include <string_view>

namespace eventlog::inline v1::kafka {

// Returns whether `pattern` matches any part of `name`, in time proportional to the product of
// their lengths. Supports printable ASCII with literals, ".", character classes, \d, \w, the
// quantifiers "*", "+" and "?", and "^" and "$" at the ends. Returns nullopt for anything else.
std::optional<bool> SearchPropertyPattern(std::string_view pattern, std::string_view name);

}  // namespace eventlog::inline v1::kafka
