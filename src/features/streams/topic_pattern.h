// Topic name patterns, in which `*` matches any sequence of characters.
#pragma once

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "base/glob.h"

namespace eventlog::inline v1::streams_internal {

inline bool IsPattern(const std::string& name) { return name.find('*') != std::string::npos; }

// Returns whether all characters other than `*` are valid in a topic name.
inline bool CanMatch(const std::string& pattern) {
  return std::all_of(pattern.begin(), pattern.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '.' || c == '_' || c == '-' ||
           c == '*';
  });
}

inline bool Matches(const std::string& pattern, const std::string& topic) {
  return internal::MatchesGlob(pattern, topic);
}

}  // namespace eventlog::inline v1::streams_internal
