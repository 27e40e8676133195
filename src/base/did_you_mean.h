// Suggests a correction for a misspelled name.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace eventlog::inline v1::internal {

// The Levenshtein distance: the number of inserted, deleted and replaced bytes.
std::size_t EditDistance(std::string_view a, std::string_view b);

// Returns a suffix for an error message, such as "; did you mean orders?", that suggests the entry
// of `names` closest to `name`. Returns an empty string if every entry differs from `name` in more
// than a third of its characters.
std::string DidYouMean(std::string_view name, const std::vector<std::string>& names);

}  // namespace eventlog::inline v1::internal
