// Patterns in which `*` matches any sequence of characters.
#pragma once

#include <cstddef>
#include <string_view>

namespace eventlog::inline v1::internal {

inline bool MatchesGlob(std::string_view pattern, std::string_view name) {
  std::size_t star = std::string_view::npos;  // index of the last `*` seen
  std::size_t after = 0;                      // index in `name` after that star's match
  std::size_t at = 0;
  for (std::size_t i = 0; i < name.size();) {
    if (at < pattern.size() && pattern[at] == '*') {
      star = at++;
      after = i;
    } else if (at < pattern.size() && pattern[at] == name[i]) {
      ++at;
      ++i;
    } else if (star != std::string_view::npos) {
      at = star + 1;
      i = ++after;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', at) == std::string_view::npos;
}

}  // namespace eventlog::inline v1::internal
